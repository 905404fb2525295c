/** Reports which partitions accept writes, as far as this broker can tell. */
import type { NodeId } from '@ringwatch/raft';
import { FILL_MAX } from '@ringwatch/replica';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { FullStore } from '../membership/greeting-protocol.ts';
import type { LinkMonitor } from '../membership/link-monitor.ts';
import type { OtherBrokers } from '../membership/other-brokers.ts';

export interface WriteAvailabilityOptions {
  readonly partitions: Pick<ReplicaSet, 'count' | 'failed' | 'local' | 'partitionOf'>;
  readonly others: Pick<OtherBrokers, 'conditions'>;
  readonly links: Pick<LinkMonitor, 'canForwardTo'>;
  /** Returns the current leader of any partition, hosted or not, or 0 if this broker knows none. */
  readonly leaderOf: (partition: number) => NodeId;
}

export class WriteAvailability {
  constructor(private readonly options: WriteAvailabilityOptions) {}

  /** False if this broker can commit to no partition, neither as its leader nor by forwarding. */
  get canCommit(): boolean {
    const { partitions, links, leaderOf } = this.options;
    const running = this.#all.filter((partition) => !partitions.failed.has(partition));
    return running.map(leaderOf).some((leader) => leader !== 0 && links.canForwardTo(leader));
  }

  /**
   * Returns a test for the hosts whose partition has no leader or whose store is full, or undefined if all
   * writes are accepted.
   */
  findBlockedHosts(): ((hostId: string) => boolean) | undefined {
    const { partitions, others, leaderOf } = this.options;
    const leaderless = this.#all.filter((partition) => leaderOf(partition) === 0);
    const fullElsewhere = others.conditions.flatMap(({ fullStores }) => fullStores);
    const full = [...listFullStores(partitions), ...fullElsewhere];
    if (leaderless.length + full.length === 0) return undefined;
    return (hostId) => {
      const partition = partitions.partitionOf(hostId);
      if (leaderless.includes(partition)) return true;
      // Without a replica the route is unknown, so any full store of the partition counts.
      const route = partitions.local.get(partition)?.replica.state.routes.clusterAt(hostId, Infinity);
      return full.some(([at, cluster]) => at === partition && cluster === (route ?? cluster));
    };
  }

  get #all(): number[] {
    return Array.from({ length: this.options.partitions.count }, (_, partition) => partition);
  }
}

/** Lists the full stores of the partitions that this broker leads. */
export function listFullStores({ local }: Pick<ReplicaSet, 'local'>): FullStore[] {
  const full: FullStore[] = [];
  for (const [partition, { replica }] of local) {
    if (!replica.isLeading) continue;
    for (const cluster of replica.state.routes.clusters)
      if (replica.targets.fillOf(cluster) > FILL_MAX) full.push([partition, cluster]);
  }
  return full;
}
