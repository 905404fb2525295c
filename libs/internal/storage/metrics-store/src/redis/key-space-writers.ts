/** Finds the ringwatch clusters that write a Redis key space, by the watermarks that every release writes. */
import { redisFault, type RedisClient } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';

const PAGE_PARTITIONS = 32;
const PARTITIONS_MAX = 4_096;

/** The sum of each cluster's watermarks, by its id. The sum changes with each write. */
export type KeySpaceWriters = ReadonlyMap<string, number>;

/** @throws {Fault} if Redis is unavailable. */
export async function readKeySpaceWriters(
  client: Pick<RedisClient, 'send'>,
  keyspace: Keyspace,
): Promise<KeySpaceWriters> {
  const writers = new Map<string, number>();
  for (let first = 0; first < PARTITIONS_MAX; first += PAGE_PARTITIONS) {
    const keys = Array.from({ length: PAGE_PARTITIONS }, (_, i) =>
      keyspace.watermark(first + i, keyspace.beacons[0]),
    );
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
