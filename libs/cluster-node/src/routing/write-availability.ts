/** Reports which partitions accept writes, as far as this broker can tell. */
import type { NodeId } from '@ringwatch/raft';
import type { Partitions } from '../hosting/partitions.ts';
import type { OtherBrokers } from '../membership/other-brokers.ts';

export interface WriteAvailabilityOptions {
  readonly partitions: Pick<Partitions, 'count' | 'failed' | 'full' | 'partitionOf'>;
  readonly others: Pick<OtherBrokers, 'conditions'>;
  /** Returns the current leader of any partition, hosted or not, or 0 if this broker knows none. */
  readonly leaderOf: (partition: number) => NodeId;
}

export class WriteAvailability {
  constructor(private readonly options: WriteAvailabilityOptions) {}

  /** False if this broker can commit to no partition, neither as its leader nor by forwarding. */
  get canCommit(): boolean {
    const { partitions, leaderOf } = this.options;
    return this.#all.some((partition) => !partitions.failed.has(partition) && leaderOf(partition) !== 0);
  }

  /**
   * Returns a test for the hosts whose partition has no leader or a full log, or undefined if every partition
   * accepts writes.
   */
  findBlockedHosts(): ((hostId: string) => boolean) | undefined {
    const { partitions, others, leaderOf } = this.options;
    const leaderless = this.#all.filter((partition) => leaderOf(partition) === 0);
    const fullElsewhere = others.conditions.flatMap(({ fullPartitions = [] }) => fullPartitions);
    const blocked = new Set([...leaderless, ...partitions.full, ...fullElsewhere]);
    if (blocked.size === 0) return undefined;
    return (hostId) => blocked.has(partitions.partitionOf(hostId));
  }

  get #all(): number[] {
    return Array.from({ length: this.options.partitions.count }, (_, partition) => partition);
  }
}
