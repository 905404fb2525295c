/** Assembles the objects through which a broker reaches the partitions of other brokers. */
import type { Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { LeaderPoller } from './leader-poller.ts';
import type { LocalPartitions } from './local-writes.ts';
import { PartitionDirectory, type ClusterLocator } from './partition-directory.ts';
import type { PeerChannels } from './peer-channels.ts';
import type { Peers } from './peers.ts';
import { WriteRouter } from './write-router.ts';

export interface RoutingOptions extends ClusterLocator {
  readonly peers: Peers;
  readonly channels: PeerChannels;
}

export interface Routing {
  readonly directory: PartitionDirectory;
  readonly channels: PeerChannels;
  readonly writes: WriteRouter;
  readonly poller: LeaderPoller;
}

export function createRouting(
  partitions: LocalPartitions & { readonly clusterId: string },
  { routing, nodeId, clock }: { routing: RoutingOptions; nodeId: NodeId; clock: Clock },
): Routing {
  const options = {
    ...routing,
    nodeId,
    localLeaderOf: (partition: number) => partitions.local.get(partition)?.leader ?? 0,
    serves: (partition: number) => partitions.serves(partition),
  };
  const directory = new PartitionDirectory(options);
  const writes = new WriteRouter({ ...options, directory, partitions, clock });
  const poller = new LeaderPoller({ ...options, clusterId: partitions.clusterId, directory, clock });
  return { directory, channels: routing.channels, writes, poller };
}
