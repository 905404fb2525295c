/** Derives the settings that a leader writes to its partition's log. */
import type { StorePhase } from '@ringwatch/cluster';
import { RESERVE_FRACTION } from '@ringwatch/kernel';
import type { MetricsStore } from '@ringwatch/metrics-store';
import { OTHER_HOSTS_FACTOR, type PartitionSettings } from '@ringwatch/partition';
import type { SettingsHolder } from '../settings/settings-holder.ts';

/** The name of the main Redis target in the partitions' logs. */
const REDIS_TARGET: MetricsStore['kind'] = 'redis';

/**
 * Without Redis, each broker stores all hosts in its embedded store, so only the rounding and the bucket of a
 * route apply. A log without one of the constant settings replays with the former rule.
 */
export function partitionSettings(settings: SettingsHolder, phase: StorePhase): PartitionSettings {
  const { newHostsPerHourMax, newSchemasPerHostHourMax } = settings.current.limits;
  const routing = phase === 'embedded' ? settings.localRouting() : settings.routing();
  const switching = phase === 'both' && { switchesTo: REDIS_TARGET };
  return {
    newHostsPerHourMax,
    newSchemasPerHostHourMax,
    otherHostsFactor: OTHER_HOSTS_FACTOR,
    newHostsReserve: RESERVE_FRACTION,
    correctsClock: true,
    keepsPast: true,
    ...(routing && { storage: { ...routing, ...switching } }),
  };
}
