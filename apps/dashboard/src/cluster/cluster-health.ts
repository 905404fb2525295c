/** The health of the brokers. Every page shows it, so this file is part of the initial download. */
import type { Cluster, ClusterMember } from '@ringwatch/contracts';

/** `silent`: the broker has missed heartbeats but is not yet declared down. */
export type BrokerState = 'active' | 'maintenance' | 'silent' | 'leaving' | 'down';

/** Brokers exchange heartbeats every second. */
const SILENT_AFTER_MS = 3_000;

export function stateOf({ state, silentMs, inMaintenance }: ClusterMember): BrokerState {
  if (state === 'down' || state === 'leaving') return state;
  if (silentMs > SILENT_AFTER_MS) return 'silent';
  return inMaintenance ? 'maintenance' : 'active';
}

/** Returns the numbers of the partitions without a leader. They accept no reports. */
export function leaderless({ partitions }: Cluster): readonly number[] {
  return partitions.flatMap(({ leader }, number) => (leader === undefined ? [number] : []));
}

/** Describes why the cluster is degraded, such as `2 of 3 brokers`. Undefined if it is healthy. */
export function degradationOf(cluster: Cluster): string | undefined {
  const states = cluster.members.map(stateOf);
  const responding = states.filter((state) => state !== 'silent' && state !== 'down').length;
  if (responding < states.length) return `${responding} of ${states.length} brokers`;
  const lost = leaderless(cluster).length;
  return lost === 0 ? undefined : `${lost} of ${cluster.partitions.length} partitions without a leader`;
}
