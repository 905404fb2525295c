/**
 * The packed tier's keys in a simulated store. It reimplements the scripts of libs/redis-keyspace for the
 * commands that production code sends, and redis-model.contract.spec.ts compares it with a real Redis.
 */
import { createHash } from 'node:crypto';
import { chunkSchemaHash, splitChunks, openChunk } from '@ringwatch/metrics';
import type { KeyedCommand, RedisReply } from '@ringwatch/redis-client';
import { DELETE_CHUNKS, Keyspace, WRITE_CHUNKS, WRITE_SCHEMA } from '@ringwatch/redis-keyspace';
import { FENCE_SERIES, REPLACE_VALUE } from '@ringwatch/redis-keyspace/internal';
import type { StoredReport } from './truth.ts';

type Hash = Readonly<Record<string, string>>;
type Value = Buffer | Hash;

const keyspace = new Keyspace();
const END_BYTES = 4;
const FENCE = 'packed_series_fence';

export class SimulatedRedis {
  readonly values = new Map<string, Value>();
  /** The host and timestamp of every report ever written. */
  readonly taken = new Set<string>();

  /** The first forbidden operation that was observed. */
  violation: string | undefined;

  /** @param put changes {@link values} so that it can be undone. */
  constructor(private readonly put: (key: string, value: Value | undefined) => void) {}

  run({ name, args, lua, isBinary = false }: KeyedCommand): RedisReply {
    const key = String(args[0]);
    switch (name) {
      case 'get': {
        const value = this.values.get(key) ?? null;
        return [null, isBinary ? value : ((value as Buffer | null)?.toString() ?? null)];
      }
      case 'hget':
      case 'hmget': {
        const found = args.slice(1).map((field) => this.#hash(key)[String(field)] ?? null);
        return [null, name === 'hget' ? found[0] : found];
      }
      case 'hkeys':
      case 'zrangebyscore':
        return [null, []]; // The days with rollups, which no simulated replica builds.
      case 'evalsha': {
        const count = Number(args[1]);
        const keys = args.slice(2, 2 + count).map(String);
        const rest = args.slice(2 + count) as (string | Buffer)[];
        if (lua === WRITE_SCHEMA.lua) {
          this.put(keys[0] as string, Buffer.from(rest[0] as string));
          return [null, 1];
        }
        if (lua === FENCE_SERIES.lua) return [null, this.#fence(keys[0] as string, rest)];
        if (lua === REPLACE_VALUE.lua)
          return this.#isFenced(keys[0], rest[1], rest)
            ? [new Error('FENCED')]
            : [null, this.#replace(keys, rest)];
        if (lua !== WRITE_CHUNKS.lua) return [null, this.#forget(keys, rest, lua)];
        return this.#isFenced(keys[1], rest[5], rest)
          ? [new Error('FENCED')]
          : [null, this.#write(keys, rest)];
      }
    }
    // The host list, which no simulated process reads.
    return [null, 1];
  }

  /** By host and timestamp. */
  hosts(): Map<string, Map<number, StoredReport>> {
    const hosts = new Map<string, Map<number, StoredReport>>();
    for (const [key, value] of this.values) {
      const ref = keyspace.parse(key);
      if (ref?.kind !== 'chunk' || !Buffer.isBuffer(value)) continue;
      const reports = hosts.get(ref.hostId) ?? new Map<number, StoredReport>();
      hosts.set(ref.hostId, reports);
      for (const bytes of splitChunks(value)) {
        const report = { schema: { hash: chunkSchemaHash(bytes) } };
        for (const timestamp of openChunk(bytes).timestamps()) reports.set(timestamp, { report });
      }
    }
    return hosts;
  }

  #hash(key: string): Hash {
    return (this.values.get(key) as Hash | undefined) ?? {};
  }

  /** See `seriesFenceCheck`. */
  #isFenced(host: string | undefined, log: unknown, args: readonly (string | Buffer)[]): boolean {
    const [position, fencedLog] = this.#hash(host as string)[FENCE]?.split(' ') ?? [];
    return fencedLog === log && Number(args.at(-1)) < Number(position);
  }

  /** See `FENCE_SERIES`. */
  #fence(host: string, args: readonly (string | Buffer)[]): number {
    const [, log, , position] = args as readonly string[];
    if (this.#isFenced(host, log, args)) return 0;
    this.put(host, { ...this.#hash(host), [FENCE]: `${position} ${log}` });
    return 1;
  }

  /** See `REPLACE_VALUE`. Only chunks are replaced. */
  #replace([host, key]: readonly string[], args: readonly (string | Buffer)[]): number {
    const [, log, , digest, value] = args;
    const seen = this.#hash(host as string);
    if (seen['packed_log'] === log && Number(args.at(-1)) < Number(seen['packed_deleted'] || -1)) return 1;
    const stored = this.values.get(key as string) as Buffer | undefined;
    if (stored === undefined || createHash('sha1').update(stored).digest('hex') !== digest) return 0;
    this.put(key as string, value === '' ? undefined : (value as Buffer));
    return 1;
  }

  /** See `WRITE_CHUNKS`. */
  #write([chunks, host]: readonly string[], args: readonly (string | Buffer)[]): unknown {
    const [bytes, end, data, isAppended, , log, index, , window] = args;
    const width = args.at(-2) as string;
    const seen = this.#hash(host as string);
    const position = Number(index);
    if (seen['packed_log'] === log && position <= Number(seen['packed_deleted'] || -1)) return -4;
    const stored = (this.values.get(chunks as string) as Buffer | undefined) ?? Buffer.alloc(0);
    const isKnown = stored.length === Number(bytes) && stored.subarray(-END_BYTES).equals(end as Buffer);
    if (!isKnown) return stored;
    const ref = keyspace.parse(chunks as string);
    const before = lifetimesIn(stored);
    for (const [timestamp, lifetime] of lifetimesIn(data as Buffer)) {
      this.taken.add(`${ref?.kind === 'chunk' && ref.hostId} ${timestamp}`);
      if ((before.get(timestamp) ?? lifetime) !== lifetime)
        this.violation ??= `${chunks}: the lifetime of ${timestamp} has changed`;
    }
    this.put(
      chunks as string,
      isAppended === '1' ? Buffer.concat([stored, data as Buffer]) : (data as Buffer),
    );
    const isLogged = log !== '';
    const written =
      seen['packed_log'] === log ? Math.max(position, Number(seen['packed_written'] || -1)) : position;
    this.put(host as string, {
      packed_deleted: '',
      ...seen,
      ...(isLogged && { packed_log: log as string, packed_written: String(written) }),
      packed_first: String(Math.min(Number(window), Number(seen['packed_first'] ?? Infinity))),
      packed_last: String(Math.max(Number(window), Number(seen['packed_last'] ?? -Infinity))),
      packed_window: width,
    });
    return 1;
  }

  /** See `DELETE_CHUNKS`. */
  #forget([host, ...chunks]: readonly string[], args: readonly (string | Buffer)[], lua?: string): unknown {
    if (lua !== DELETE_CHUNKS.lua) throw new Error('the simulated Redis does not implement this Lua script');
    const [, log, index, isLast] = args;
    const seen = this.#hash(host as string);
    const last = Math.max(Number(seen['packed_deleted'] || -1), Number(seen['packed_written'] || -1));
    if (seen['packed_log'] === log && last > Number(index)) return -1;
    if (this.#isFenced(host, log, [index as string])) return -1;
    for (const key of chunks) this.put(key, undefined);
    this.put(host as string, {
      ...(isLast === '0' && seen),
      packed_log: log as string,
      packed_deleted: index as string,
      packed_written: '',
    });
    return 1;
  }
}

/** Returns each report's retention in seconds, by timestamp. */
function lifetimesIn(chunks: Buffer): Map<number, number> {
  const lifetimes = new Map<number, number>();
  for (const bytes of splitChunks(chunks)) {
    const chunk = openChunk(bytes);
    for (const timestamp of chunk.timestamps())
      if (!lifetimes.has(timestamp)) lifetimes.set(timestamp, chunk.lifetimeSeconds);
  }
  return lifetimes;
}
