/** Derives the settings that a leader writes to its partition's log. */
import type { StorePhase } from '@ringwatch/cluster';
import { RESERVE_FRACTION } from '@ringwatch/kernel';
import type { MetricsStore } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, OTHER_HOSTS_FACTOR, type PartitionSettings } from '@ringwatch/partition';
import type { SettingsHolder } from '../settings/settings-holder.ts';

/** The name of the main Redis target in the partitions' logs. */
const REDIS_TARGET: MetricsStore['kind'] = 'redis';

/**
 * Without Redis, each broker stores all hosts in its embedded store, so only the rounding and the bucket of a
 * route apply. A log without one of the constant settings replays with the former rule.
 * @param seals whether a storage cluster keeps blocks. It applies once Redis is the only store.
 */
export function partitionSettings(
  settings: SettingsHolder,
  phase: StorePhase,
  seals: (cluster: string) => boolean,
): PartitionSettings {
  const { newHostsPerHourMax, newSchemasPerHostHourMax } = settings.current.limits;
  const routing = phase === 'embedded' ? settings.localRouting() : settings.routing();
  const switching = phase === 'both' && { switchesTo: REDIS_TARGET };
  const clusters = new Set([MAIN_CLUSTER, ...(routing?.routes ?? []).map(({ cluster }) => cluster)]);
  const sealing = phase === 'embedded' || phase === 'both' ? [] : [...clusters].filter(seals);
  return {
    newHostsPerHourMax,
    newSchemasPerHostHourMax,
    otherHostsFactor: OTHER_HOSTS_FACTOR,
    newHostsReserve: RESERVE_FRACTION,
    correctsClock: true,
    keepsPast: true,
    ...(routing && { storage: { ...routing, ...switching, ...(sealing.length > 0 && { sealing }) } }),
  };
}
