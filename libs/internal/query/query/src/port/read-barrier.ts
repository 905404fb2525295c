import type { Missing, ReplicaReader } from '@ringwatch/replica';
import type { ReplicaHosting } from './status-batch.ts';

/** The partitions that a broker hosts. */
export interface HostedPartitions {
  /** @throws {Fault} if the partition has stopped. */
  replica(partition: number): ReplicaReader;
  /**
   * Waits until the replica has applied every report that was acknowledged before the call.
   * @returns a gap if that cannot be confirmed, or if the partition has stopped.
   */
  catchUp(partition: number): Promise<readonly Missing[]>;
  /** True if no partition needs {@link catchUp}, because this broker is the only voter of each. */
  areCurrent?(): boolean;
  /**
   * Returns an object that stays the same while this broker serves the partition without interruption, and
   * undefined while it does not serve it. Without this method, every partition is always served.
   */
  tenureOf?(partition: number): object | undefined;
  /** Without it, the read `partitions` reports zeros. */
  hostingOf?(partition: number): ReplicaHosting;
}

/** Lets all reads of one query wait for a replica's read index only once. */
export class ReadBarrier {
  /** By partition. */
  readonly #waits = new Map<
    number,
    { readonly tenure: unknown; readonly gaps: Promise<readonly Missing[]> }
  >();

  /** @param shared the barrier of several queries, which need only the entries before the first of them. */
  constructor(private readonly shared?: ReadBarrier) {}

  /** As `HostedPartitions.catchUp`, for the entries that were acknowledged before the query began. */
  catchUp(partitions: HostedPartitions, partition: number): Promise<readonly Missing[]> {
    const tenure = partitions.tenureOf?.(partition);
    const known = this.#waits.get(partition);
    if (known !== undefined && known.tenure === tenure) return known.gaps;
    const gaps = this.shared ? this.shared.#join(partitions, partition) : partitions.catchUp(partition);
    this.#waits.set(partition, { tenure, gaps });
    return gaps;
  }

  /** A failure affects only the queries that were waiting, because the next query tries again. */
  async #join(partitions: HostedPartitions, partition: number): Promise<readonly Missing[]> {
    const gaps = await this.catchUp(partitions, partition);
    if (gaps.length > 0) this.#waits.delete(partition);
    return gaps;
  }
}
