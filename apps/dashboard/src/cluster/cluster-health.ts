/** The states of the brokers and their partitions. */
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { SILENT_MS } from '@ringwatch/health';

/** `silent`: the broker has missed heartbeats but is not yet declared down. */
export type BrokerState = 'active' | 'maintenance' | 'silent' | 'leaving' | 'down';

export function stateOf({ state, silentMs, inMaintenance }: ClusterMember): BrokerState {
  if (state === 'down' || state === 'leaving') return state;
  if (silentMs > SILENT_MS) return 'silent';
  return inMaintenance ? 'maintenance' : 'active';
}

/** Returns the numbers of the partitions without a leader. They accept no reports. */
export function leaderless({ partitions }: Cluster): readonly number[] {
  return partitions.flatMap(({ leader }, number) => (leader === undefined ? [number] : []));
}
