/** Derives the settings that a leader writes to its partition's log. */
import type { StorePhase } from '@ringwatch/cluster';
import { hasFeature, RESERVE_FRACTION } from '@ringwatch/kernel';
import type { MetricsStore } from '@ringwatch/metrics-store';
import { OTHER_HOSTS_FACTOR, type PartitionSettings } from '@ringwatch/partition';
import type { SettingsHolder } from '../settings/settings-holder.ts';

/** The name of the main Redis target in the partitions' logs. */
const REDIS_TARGET: MetricsStore['kind'] = 'redis';

/**
 * Returns the partition settings that cluster version `version` supports. Without Redis, each broker stores
 * all hosts in its embedded store, so only the rounding and the bucket of a route apply.
 */
export function partitionSettings(
  settings: SettingsHolder,
  phase: StorePhase,
  version: number,
): PartitionSettings {
  const { newHostsPerHourMax, newSchemasPerHostHourMax } = settings.current.limits;
  const isPacked = hasFeature(version, 'packedHistory');
  const isRounding = hasFeature(version, 'rounding');
  const hasBuckets = hasFeature(version, 'buckets');
  const routing =
    phase !== 'embedded'
      ? hasFeature(version, 'storageRoutes') && settings.routing({ isPacked, isRounding, hasBuckets })
      : isRounding && settings.localRouting(hasBuckets);
  const others = hasFeature(version, 'hostKinds') && { otherHostsFactor: OTHER_HOSTS_FACTOR };
  const reserve = hasFeature(version, 'hostReserve') && { newHostsReserve: RESERVE_FRACTION };
  const correction = hasFeature(version, 'clockCorrection') && { correctsClock: true };
  const switching = phase === 'both' && { switchesTo: REDIS_TARGET };
  const storage = routing && { storage: { ...routing, ...switching } };
  return { newHostsPerHourMax, newSchemasPerHostHourMax, ...others, ...reserve, ...correction, ...storage };
}
