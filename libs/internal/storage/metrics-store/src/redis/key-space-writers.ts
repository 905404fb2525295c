/** Finds the ringwatch clusters that write a Redis key space, by the watermarks that every release writes. */
import { redisFault, type RedisClient } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';
import { WATERMARK_LIFETIME_MS } from './redis-state.ts';

const PAGE_PARTITIONS = 32;
const PARTITIONS_MAX = 4_096;
const PTTL = { missing: -2, persistent: -1 };

/** The sum of each cluster's watermarks, by its id. The sum changes with each write. */
export type KeySpaceWriters = ReadonlyMap<string, number>;

/** @throws {Fault} if Redis is unavailable. */
export async function readKeySpaceWriters(
  client: Pick<RedisClient, 'send'>,
  keyspace: Keyspace,
): Promise<KeySpaceWriters> {
  const writers = new Map<string, number>();
  for (let first = 0; first < PARTITIONS_MAX; first += PAGE_PARTITIONS) {
    const keys = listWatermarks(keyspace, first);
    const replies = await client.send(keys.map((key) => ({ key, name: 'hgetall', args: [key] })));
    const fields = replies.flatMap(([error, hash]) => {
      if (error !== null) throw redisFault(error);
      return Object.entries(hash as Record<string, string>);
    });
    if (fields.length === 0) break;
    for (const [field, index] of fields) {
      const clusterId = field.replace(/[+/].*/s, '');
      writers.set(clusterId, (writers.get(clusterId) ?? 0) + (Number(index) || 0));
    }
  }
  return writers;
}

/** Returns the clusters that have written between two readings. */
export function listActiveWriters(before: KeySpaceWriters, after: KeySpaceWriters): string[] {
  return [...after.keys()].filter((clusterId) => after.get(clusterId) !== before.get(clusterId));
}

/**
 * Returns the time since the last write of a watermark, by the clock of Redis. Each write renews the key's
 * lifetime. A key without a lifetime has no known age, and counts as just written.
 * @throws {Fault} if Redis is unavailable.
 */
export async function readIdleMs(client: Pick<RedisClient, 'send'>, keyspace: Keyspace): Promise<number> {
  let idleMs = Number.POSITIVE_INFINITY;
  for (let first = 0; first < PARTITIONS_MAX; first += PAGE_PARTITIONS) {
    const keys = listWatermarks(keyspace, first);
    const replies = await client.send(keys.map((key) => ({ key, name: 'pttl', args: [key] })));
    const ages = replies.flatMap(([error, remainingMs]) => {
      if (error !== null) throw redisFault(error);
      if (remainingMs === PTTL.missing) return [];
      return remainingMs === PTTL.persistent ? 0 : WATERMARK_LIFETIME_MS - Number(remainingMs);
    });
    if (ages.length === 0) break;
    idleMs = Math.min(idleMs, ...ages);
  }
  return Math.max(0, idleMs);
}

function listWatermarks(keyspace: Keyspace, firstPartition: number): string[] {
  return Array.from({ length: PAGE_PARTITIONS }, (_, i) =>
    keyspace.watermark(firstPartition + i, keyspace.beacons[0]),
  );
}
