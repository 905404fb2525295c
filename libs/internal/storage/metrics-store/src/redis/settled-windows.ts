/** The windows and the days of rollups in Redis, as a sealer lists, reads and removes them. */
import { Fault } from '@ringwatch/kernel';
import { chunkSchemaHash, decodeDay, splitChunks } from '@ringwatch/metrics';
import { isWrongType, redisFault, scriptCommand, type KeyedCommand } from '@ringwatch/redis-client';
import { formatSeconds, type LogPosition } from '@ringwatch/redis-keyspace';
import {
  REMOVE_SEALED,
  removeSealedCall,
  SEALED_FIELD,
  SKIP_EMPTY_WINDOWS,
  skipEmptyWindowsCall,
  type SealedValue,
} from '@ringwatch/redis-keyspace/internal';
import { decodePageDirectory, type PageBackend } from '@ringwatch/samples';
import type { HistoryLink } from './redis-link.ts';

/** These limits keep a script, and a round of commands, within a few milliseconds. */
const SKIPPED_PER_CALL = 144;
const REMOVED_PER_ROUND = 256;

export interface SettledWindow extends SealedValue {
  /** Chunks or pages, in their order of precedence, or one day. */
  readonly values: readonly Uint8Array[];
}

/** By hash: the keys of a schema, or a page schema as it is stored. */
type Schemas = Map<string, readonly string[] | Uint8Array>;
type Resolution = 'raw' | 'hourly';

export class SettledWindows {
  constructor(
    private readonly link: HistoryLink,
    private readonly backends: Readonly<Record<'pages' | 'rollups', PageBackend>>,
  ) {}

  /** Returns the ascending starts of the windows or days before `end` that may have data. Unix seconds. */
  list(hostId: string, resolution: Resolution, end: number): Promise<number[]> {
    return resolution === 'raw' ? this.#listWindows(hostId, end) : this.#listDays(hostId, end);
  }

  /** Reads from the primary, and adds the schemas. Pages that are incomplete or changing are left out. */
  async read(
    hostId: string,
    resolution: Resolution,
    starts: readonly number[],
    schemas: Schemas,
  ): Promise<SettledWindow[]> {
    const isRaw = resolution === 'raw';
    const parts = await Promise.all([
      this.#readReports(hostId, isRaw ? 'chunks' : 'summaries', starts, schemas),
      this.#readPages(hostId, isRaw ? 'pages' : 'rollups', starts, schemas),
    ]);
    return parts.flat();
  }

  /** Removes the windows that are unchanged. See `removeSealedCall`. */
  async remove(windows: readonly SettledWindow[], flushed: LogPosition, listedIndex: number): Promise<void> {
    for (let from = 0; from < windows.length; from += REMOVED_PER_ROUND) {
      const round = windows.slice(from, from + REMOVED_PER_ROUND);
      const calls = round.map((window) => removeSealedCall(this.link.keys, window, flushed, listedIndex));
      await this.#send(calls.map((call) => scriptCommand(REMOVE_SEALED, call)));
    }
  }

  /** Returns the index from which the log lists the blocks of all removed windows of the host. */
  async readListedIndex(hostId: string, log: string): Promise<number> {
    const key = this.link.keys.host(hostId);
    const [position] = await this.#send([{ key, name: 'hget', args: [key, SEALED_FIELD] }]);
    return typeof position === 'string' && position.endsWith(` ${log}`) ? Number.parseInt(position, 10) : 0;
  }

  /** It also shortens the host's range of windows, so that later reads skip the empty ones. */
  async #listWindows(hostId: string, end: number): Promise<number[]> {
    const windows = [...(await this.backends.pages.windows(hostId, 0, end))];
    while (windows.length > 0) {
      const some = windows.slice(0, SKIPPED_PER_CALL);
      const call = skipEmptyWindowsCall(this.link.keys, hostId, some);
      const [skipped] = await this.#send([scriptCommand(SKIP_EMPTY_WINDOWS, call)]);
      windows.splice(0, Number(skipped));
      if (skipped !== some.length) break;
    }
    return windows;
  }

  async #listDays(hostId: string, end: number): Promise<number[]> {
    const key = this.link.keys.rollup(hostId);
    const [fields] = await this.#send([{ key, name: 'hkeys', args: [key] }]);
    const reported = ((fields ?? []) as string[]).map(Number).filter((day) => day < end);
    const imported = await this.backends.rollups.windows(hostId, 0, end);
    return [...new Set([...reported, ...imported])].sort((a, b) => a - b);
  }

  async #readReports(
    hostId: string,
    kind: 'chunks' | 'summaries',
    starts: readonly number[],
    schemas: Schemas,
  ): Promise<SettledWindow[]> {
    const { keys } = this.link;
    const commands = starts.map((start): KeyedCommand => {
      const key = kind === 'chunks' ? keys.chunk(hostId, start) : keys.rollup(hostId);
      if (kind === 'chunks') return { key, name: 'get', args: [key], isBinary: true };
      return { key, name: 'hget', args: [key, formatSeconds(start)], isBinary: true };
    });
    const windows: SettledWindow[] = [];
    for (const [i, expected] of (await this.#send(commands)).entries()) {
      if (!Buffer.isBuffer(expected)) continue;
      const values = (kind === 'chunks' ? splitChunks(expected) : [expected]).map(copyBytes);
      try {
        const hashes =
          kind === 'chunks'
            ? values.map(chunkSchemaHash)
            : decodeDay(expected).map(({ head }) => head.schemaHash);
        for (const hash of hashes) schemas.set(hash, (await this.link.schemas.get(hash)).keys);
      } catch (error) {
        // The job reports a corrupt value and a lost schema.
        if (error instanceof Fault && error.retryable) throw error;
      }
      windows.push({ hostId, kind, start: starts[i] as number, expected, values, schemaHashes: [] });
    }
    return windows;
  }

  async #readPages(
    hostId: string,
    kind: 'pages' | 'rollups',
    starts: readonly number[],
    schemas: Schemas,
  ): Promise<SettledWindow[]> {
    const backend = this.backends[kind];
    const directories = await backend.directories(starts.map((window) => ({ hostId, window })));
    const listed = starts.map((window, i) => ({
      window,
      expected: directories[i],
      ...decodePageDirectory(directories[i]),
    }));
    const wanted = listed.flatMap(({ window, entries }) =>
      entries.map((entry) => ({ hostId, window, entry })),
    );
    const pages = [...(await backend.pages(wanted))];
    const hashes = [...new Set(wanted.map(({ entry }) => entry.schemaHash))].filter(
      (hash) => !schemas.has(hash),
    );
    for (const [i, stored] of (await backend.schemas(hashes.map((hash) => ({ hostId, hash })))).entries())
      if (stored !== undefined) schemas.set(hashes[i] as string, copyBytes(stored));
    return listed.flatMap(({ window: start, expected, entries, hasLoss }) => {
      const own = pages.splice(0, entries.length);
      const isComplete = entries.every(
        ({ size, schemaHash }, i) => own[i]?.length === size && schemas.has(schemaHash),
      );
      if (expected === undefined || hasLoss || !isComplete) return [];
      const schemaHashes = [...new Set(entries.map(({ schemaHash }) => schemaHash))];
      return { hostId, kind, start, expected, values: (own as Uint8Array[]).map(copyBytes), schemaHashes };
    });
  }

  /** A key of the wrong type gives null. */
  async #send(commands: readonly KeyedCommand[]): Promise<unknown[]> {
    return (await this.link.client.send(commands)).map(([error, value]) => {
      if (error !== null && !isWrongType(error)) throw redisFault(error);
      return error === null ? value : null;
    });
  }
}

/** A reply is a view of a socket's buffer, all of which a message to another thread would copy. */
function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}
