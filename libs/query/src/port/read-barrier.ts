import type { Missing } from '@ringwatch/replica';
import type { HostedPartitions } from './local-reader.ts';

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
