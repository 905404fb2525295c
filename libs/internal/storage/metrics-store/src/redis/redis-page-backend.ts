/** Reads pages, their directories and their schemas from Redis, for samples and for their rollups. */
import { isWrongType, redisFault } from '@ringwatch/redis-client';
import { PAGE_FIELDS } from '@ringwatch/redis-keyspace';
import {
  decodePageDirectory,
  type PageBackend,
  type ReplicaRead,
  type SchemaRef,
  type WindowRef,
} from '@ringwatch/samples';
import type { HistoryLink } from './redis-link.ts';

/** Stands for a value of the wrong type, which readers then report as corrupt. */
const WRONG_TYPE = Buffer.alloc(0);

export interface PageKeys {
  window(ref: WindowRef): string;
  schema(ref: SchemaRef): string;
}

type Values = Promise<(Buffer | undefined)[]>;

export class RedisPageBackend implements PageBackend {
  constructor(
    private readonly link: HistoryLink,
    private readonly keys: PageKeys,
    readonly windowSeconds: number,
    readonly windows: PageBackend['windows'],
  ) {}

  directories(refs: readonly WindowRef[], read?: ReplicaRead): Values {
    return this.#get(
      refs.map((ref) => [this.keys.window(ref), PAGE_FIELDS.directory]),
      read,
    );
  }

  pages(pages: Parameters<PageBackend['pages']>[0], read?: ReplicaRead): Values {
    return this.#get(
      pages.map((page) => [this.keys.window(page), String(page.entry.index)]),
      read,
    );
  }

  schemas(refs: readonly SchemaRef[]): Values {
    return this.#get(refs.map((ref) => [this.keys.schema(ref), PAGE_FIELDS.keys]));
  }

  async hasSchemas(refs: readonly SchemaRef[]): Promise<boolean[]> {
    const uses = await this.#get(refs.map((ref) => [this.keys.schema(ref), PAGE_FIELDS.uses]));
    return uses.map((value) => value !== undefined);
  }

  /** Returns the keys of those of `windows` that have pages, after the keys of their schemas. */
  async keysOf(hostId: string, windows: Iterable<number>): Promise<string[]> {
    const refs = Array.from(windows, (window) => ({ hostId, window }));
    const stored = await this.directories(refs);
    const entries = stored.flatMap((directory) => decodePageDirectory(directory).entries);
    const hashes = new Set(entries.map(({ schemaHash }) => schemaHash));
    const schemas = Array.from(hashes, (hash) => this.keys.schema({ hostId, hash }));
    return [
      ...schemas,
      ...refs.filter((_, i) => stored[i] !== undefined).map((ref) => this.keys.window(ref)),
    ];
  }

  async #get(fields: readonly (readonly [key: string, field: string])[], read?: ReplicaRead): Values {
    if (fields.length === 0) return [];
    const { client } = this.link;
    const commands = fields.map(([key, field]) => ({
      key,
      name: 'hget',
      args: [key, field],
      isBinary: true,
    }));
    const { replies, stalenessMs } = read
      ? await client.read(commands)
      : { replies: await client.send(commands), stalenessMs: 0 };
    if (read) read.stalenessMs = Math.max(read.stalenessMs, stalenessMs);
    return replies.map(([error, value]) => {
      if (error === null) return (value as Buffer | null) ?? undefined;
      if (isWrongType(error)) return WRONG_TYPE;
      throw redisFault(error);
    });
  }
}
