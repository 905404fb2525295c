/**
 * The schemas that stored reports need, each under `monitor:schema:{hash}`: the writer keeps them alive.
 */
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

/**
 * A schema is written again after this long, so that it outlives every report that needs it, milliseconds.
 */
const REFRESH_MS = 3_600_000;

export interface RedisSchemasOptions {
  readonly client: Pick<RedisClient, 'call'>;
  readonly keyspace: Keyspace;
  readonly clock: Clock;
}

interface Written {
  /** Monotonic. */
  readonly atMs: number;
  /** How long it was to be kept. */
  readonly ttlMs: number;
}

export class RedisSchemas {
  readonly table = new SchemaTable();
  /** The last write of each, by its hash, to the server as it is known. */
  #written = new Map<string, Written>();
  #identity = '';

  constructor(private readonly options: RedisSchemasOptions) {}

  /**
   * The writes of schemas that are due, and what to call when they have succeeded.
   * @param historyMs how long the reports that need them live.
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
    // The server may turn out to be another one before it answers: then this tells nothing of it.
    const known = this.#written;
    const written = (): void => {
      const atMs = this.options.clock.monotonicMs();
      for (const schema of due) {
        known.set(schema.hash, { atMs, ttlMs });
        // What is written is read without asking for it.
        this.table.intern(schema);
      }
    };
    return { commands, written };
  }

  /** Another server may lack them: they are written again with the next reports that need them. */
  belongTo({ server, data }: StoreIdentity): void {
    const identity = `${server}/${data}`;
    if (identity !== this.#identity) this.#written = new Map();
    this.#identity = identity;
  }

  /** @throws {Fault} `data_loss` when it is not there. */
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
