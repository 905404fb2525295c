import { FakeClock } from '@ringwatch/kernel/fake';
import type { PartitionReplica } from '@ringwatch/replica';
import type { SubscriptionSource } from './subscription-stream.ts';

/** A broker that serves all partitions. */
export function soleSource(replicas: () => readonly PartitionReplica[]): SubscriptionSource {
  return {
    partitionCount: replicas().length,
    feedOf: (partition) => replicas()[partition]?.reader.feed,
    servesAll: () => true,
    replicasOf: () => [],
    relay: () => {
      throw new Error('a broker that serves all partitions must not use a relay');
    },
    httpPort: () => 0,
    clock: new FakeClock(),
  };
}
