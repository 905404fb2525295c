/**
 * Applies the brokers' rules of ownership before any app starts, because config-sync would write its copy of
 * the configuration into the other system's database. The launcher only reads the record.
 */
import { toFault } from '@ringwatch/kernel';
import {
  findRefusal,
  isOwnedBy,
  OwnerStore,
  probeProcess,
  type Occupancy,
} from '@ringwatch/metrics-store/ownership';
import { RedisClient } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { hasLegacyLog, readClusterId, readsFromRedis } from '../folder/data-folder.ts';
import type { LastStart } from '../folder/last-start.ts';
import type { StartOptions } from '../start-options.ts';
import { toAddress } from './server-urls.ts';

/** @returns whether the system takes over the history of another. @throws an error with the remedy. */
export async function checkRedisOwner(
  url: string,
  { data, replacesRedis = false, takesOverRedis }: StartOptions,
  last: LastStart | undefined,
): Promise<boolean> {
  const address = toAddress(url);
  const clusterId = readClusterId(data);
  const isKnown = clusterId !== undefined && (last?.redis ?? address) === address;
  let occupancy: Occupancy;
  try {
    occupancy = await readOccupancy(url);
  } catch (error) {
    // The folder's own Redis may be partly down. The brokers read the record before they use it.
    if (isKnown) return false;
    throw new Error(`cannot read the owner of ${address}: ${toFault(error).detail}`, { cause: error });
  }
  if (isOwnedBy(occupancy, clusterId)) return false;
  const isMigrated = hasLegacyLog(data);
  const refusal = findRefusal(occupancy, {
    clusterId,
    isNew: clusterId === undefined,
    isMigrated,
    takesOver: takesOverRedis,
    probe: probeProcess,
  });
  if (refusal !== undefined) throw new Error(`cannot start on ${address}: ${refusal}.`);
  const hasHistory = occupancy.record !== undefined || occupancy.writers.length > 0;
  if (clusterId === undefined) return hasHistory && !isMigrated;
  // A former owner that takes its database back finds its history there.
  if (hasHistory || isKnown || replacesRedis || !readsFromRedis(data)) return false;
  throw new Error(
    `cannot start on ${address}: it lacks the history of ${data}, which last used ${last?.redis}. ` +
      'Give that Redis with --redis URL. If it is lost, add --replace-redis to continue without ' +
      'its history.',
  );
}

async function readOccupancy(url: string): Promise<Occupancy> {
  const client = new RedisClient({ url });
  const keys = new Keyspace({ profile: client.isCluster ? 'tagged' : 'bare' });
  try {
    await client.ready();
    return await new OwnerStore((commands) => client.send(commands), keys).read();
  } finally {
    await client.close();
  }
}
