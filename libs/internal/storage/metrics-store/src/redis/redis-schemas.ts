/** The schemas of stored reports, each under `monitor:schema:{hash}`. Writers keep renewing their TTL. */
import { Fault, type Clock } from '@ringwatch/kernel';
import { SchemaTable, type Schema } from '@ringwatch/metrics';
import { scriptCommand, type KeyedCommand, type RedisClient } from '@ringwatch/redis-client';
import {
  lifetimeMsOf,
  retentionFor,
  WRITE_SCHEMA,
  writeSchemaCall,
  type Keyspace,
} from '@ringwatch/redis-keyspace';
import type { StoreIdentity } from '../metrics-store.ts';

/** A schema is rewritten after this long, so that it outlives every report that needs it. */
const REFRESH_MS = 3_600_000;

export interface RedisSchemasOptions {
  readonly client: Pick<RedisClient, 'call'>;
  readonly keyspace: Keyspace;
  readonly clock: Clock;
}

interface Written {
  /** The monotonic time of the write. */
  readonly atMs: number;
  /** The TTL that was set. */
  readonly ttlMs: number;
}

export class RedisSchemas {
  readonly table = new SchemaTable();
  /** The last write of each schema to the current server, by hash. */
  #written = new Map<string, Written>();
  #identity = '';

  constructor(private readonly options: RedisSchemasOptions) {}

  /**
   * Returns the schema writes that are due, and a function to call once they have succeeded.
   * @param historyMs the retention of the reports that need the schemas.
   */
  writesFor(
    schemas: Iterable<Schema>,
    historyMs = 0,
  ): { commands: readonly KeyedCommand[]; written: () => void } {
    const ttlMs = lifetimeMsOf('schema', retentionFor(historyMs)) as number;
    const staleMs = this.options.clock.monotonicMs() - REFRESH_MS;
    const due = new Set<Schema>();
    for (const schema of schemas) {
      const last = this.#written.get(schema.hash);
      if (last === undefined || last.atMs < staleMs || last.ttlMs < ttlMs) due.add(schema);
    }
    const commands = Array.from(due, ({ hash, keys }): KeyedCommand => {
      return scriptCommand(WRITE_SCHEMA, writeSchemaCall(this.options.keyspace, hash, keys, ttlMs));
    });
    // Capture the map: if the server changes before it replies, this write must not count for the new one.
    const known = this.#written;
    const written = (): void => {
      const atMs = this.options.clock.monotonicMs();
      for (const schema of due) {
        known.set(schema.hash, { atMs, ttlMs });
        // Cache the schema, so that reads need not fetch it.
        this.table.intern(schema);
      }
    };
    return { commands, written };
  }

  /**
   * Sets the server's identity. After a change, schemas are rewritten with the next reports that use them.
   */
  belongTo({ server, data }: StoreIdentity): void {
    const identity = `${server}/${data}`;
    if (identity !== this.#identity) this.#written = new Map();
    this.#identity = identity;
  }

  /** @throws {Fault} `data_loss` if the schema is missing. */
  async get(hash: string): Promise<Schema> {
    const known = this.table.get(hash);
    if (known !== undefined) return known;
    const { client, keyspace } = this.options;
    const key = keyspace.schema(hash);
    const keys = (await client.call({ key, name: 'get', args: [key] })) as string | null;
    if (keys === null) throw new Fault('data_loss', `schema ${hash} is not in Redis`);
    return this.table.intern({ hash, keys: keys === '' ? [] : keys.split('\n') });
  }
}
