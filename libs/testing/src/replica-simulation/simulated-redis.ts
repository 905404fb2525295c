/**
 * The packed tier's keys in a simulated store. It reimplements the scripts of libs/redis-keyspace for the
 * commands that production code sends, and redis-model.contract.spec.ts compares it with a real Redis.
 */
import { splitChunks, openChunk } from '@ringwatch/metrics';
import type { KeyedCommand, RedisReply } from '@ringwatch/redis-client';
import { DELETE_CHUNKS, Keyspace, WRITE_CHUNKS, WRITE_SCHEMA } from '@ringwatch/redis-keyspace';

type Hash = Readonly<Record<string, string>>;
type Value = Buffer | Hash;

const keyspace = new Keyspace();
const END_BYTES = 4;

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
        return [null, lua === WRITE_CHUNKS.lua ? this.#write(keys, rest) : this.#forget(keys, rest, lua)];
      }
    }
    // The host list, which no simulated process reads.
    return [null, 1];
  }

  /** Timestamps by host. */
  hosts(): Map<string, Set<number>> {
    const hosts = new Map<string, Set<number>>();
    for (const [key, value] of this.values) {
      const ref = keyspace.parse(key);
      if (ref?.kind !== 'chunk' || !Buffer.isBuffer(value)) continue;
      const timestamps = hosts.get(ref.hostId) ?? new Set();
      hosts.set(ref.hostId, timestamps);
      for (const timestamp of lifetimesIn(value).keys()) timestamps.add(timestamp);
    }
    return hosts;
  }

  #hash(key: string): Hash {
    return (this.values.get(key) as Hash | undefined) ?? {};
  }

  /** See `WRITE_CHUNKS`. */
  #write([chunks, host]: readonly string[], args: readonly (string | Buffer)[]): unknown {
    const [bytes, end, data, isAppended, , log, index, , window] = args;
    const width = args.at(-1) as string;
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
