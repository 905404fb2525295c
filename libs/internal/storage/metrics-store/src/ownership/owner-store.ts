/** Reads and replaces the ownership record of a Redis database. */
import { redisFault, type RedisClient, type RedisReply } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';
import { parseOwnerRecord, type Occupancy, type OwnerRecord } from './owner-record.ts';

const PAGE_PARTITIONS = 32;
const PARTITIONS_MAX = 4_096;
const COMPARE_AND_SET = `
  if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
  redis.call('SET', KEYS[1], ARGV[2])
  return 1`;

export interface StoredOccupancy extends Occupancy {
  /** The stored record, or '' without one. */
  readonly text: string;
}

/** Each method throws a `Fault` if Redis fails. */
export class OwnerStore {
  constructor(
    private readonly send: RedisClient['send'],
    private readonly keys: Keyspace,
  ) {}

  async read(): Promise<StoredOccupancy> {
    const key = this.keys.owner();
    const [text] = (await this.send([{ key, name: 'get', args: [key] }])).map(valueOf);
    if (typeof text === 'string') return { text, record: parseOwnerRecord(key, text), writers: [] };
    return { text: '', record: undefined, writers: await this.#readWriters() };
  }

  /** Returns false if the record has changed since `read`. */
  async replace(read: StoredOccupancy, record: OwnerRecord): Promise<boolean> {
    const key = this.keys.owner();
    const args = [COMPARE_AND_SET, 1, key, read.text, JSON.stringify(record)];
    const [reply] = (await this.send([{ key, name: 'eval', args }])).map(valueOf);
    return reply === 1;
  }

  /** Every release writes watermarks. Any server of a Redis Cluster may have lost its own. */
  async #readWriters(): Promise<string[]> {
    const writers = new Set<string>();
    for (let first = 0; first < PARTITIONS_MAX; first += PAGE_PARTITIONS) {
      const keys = this.keys.beacons.flatMap((beacon) =>
        Array.from({ length: PAGE_PARTITIONS }, (_, i) => this.keys.watermark(first + i, beacon)),
      );
      const replies = await this.send(keys.map((key) => ({ key, name: 'hkeys', args: [key] })));
      const fields = replies.flatMap((reply) => valueOf(reply) as string[]);
      if (fields.length === 0) break;
      for (const field of fields) writers.add(field.replace(/[+/].*/s, ''));
    }
    return [...writers];
  }
}

function valueOf([error, value]: RedisReply): unknown {
  if (error !== null) throw redisFault(error);
  return value;
}
