import { ClusterRollups, peerSources, Snapshots } from '@ringwatch/cluster-node';
import type { OpenedPartitions } from '../open-partitions.ts';

/** Creates the services behind the snapshot and backup routes. `self` is this broker's member id. */
export async function openBackup(
  dataDir: string,
  self: string,
  { partitions, control, raft, store, clusters }: OpenedPartitions,
): Promise<{ readonly snapshots: Snapshots; readonly rollups: ClusterRollups }> {
  const { clusterId } = partitions;
  const sources = peerSources(partitions);
  const isShared = clusters !== undefined;
  return {
    snapshots: await Snapshots.open({ dataDir, clusterId, partitions, raft, store, sources }),
    rollups: new ClusterRollups({ self, partitions, isShared, state: () => control.state }),
  };
}
