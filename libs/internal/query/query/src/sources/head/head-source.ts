/** The head as a source of one query. The query passes the read barrier of each partition once. */
import type { Missing } from '@ringwatch/replica';
import type { HeadSnapshot } from '@ringwatch/series-index';
import { isNeeded, type Past, type PastRequest } from '../../model/past.ts';
import type {
  BatchStream,
  Claim,
  Listing,
  ListRequest,
  Selector,
  SeriesRequest,
  Slice,
  Source,
  SourceRead,
} from '../source.ts';
import type { Barrier } from './feed-protocol.ts';
import { HeadCursor } from './head-cursor.ts';
import { HeadPlan, type HeadView } from './head-plan.ts';
import type { Head } from './head.ts';
import type { HostedHead } from './host-origin.ts';
import { IndexListing } from './index-listing.ts';

const NO_GAPS: readonly Missing[] = [];

interface Passed {
  /** A later head may belong to another replica, which has not passed the barrier. 0 admits no head. */
  readonly serialMax: number;
  readonly gaps: readonly Missing[];
}

export class HeadSource implements Source, HeadView {
  nowMs: number;
  /** By partition. */
  readonly #passed = new Map<number, Passed>();
  readonly #passedAll: Passed | undefined;
  readonly #snapshots = new Map<HostedHead, HeadSnapshot>();
  #isDisposed = false;

  /**
   * @param immediate the barrier of all partitions, if it came with the query.
   * @param awaitLoad runs after each barrier, because a barrier may start a new head.
   */
  constructor(
    readonly head: Head,
    private readonly requestBarrier: (partitions: readonly number[]) => Promise<Barrier>,
    immediate?: Barrier,
    private readonly awaitLoad?: () => Promise<void>,
  ) {
    this.#passedAll = immediate && { serialMax: head.serial, gaps: NO_GAPS };
    this.nowMs = immediate?.nowMs ?? 0;
  }

  async select(read: SourceRead<SeriesRequest>): Promise<Claim> {
    const { isDurable = false, reportTimes } = read.request;
    if (isDurable || reportTimes !== undefined) return { streams: [], remaining: read.slices };
    const streams: BatchStream[] = [];
    const remaining: Slice[] = [];
    for (const slice of read.slices) {
      const plan = await HeadPlan.of(this, read, slice, 'samples');
      const hasMatches = plan.heads.some(({ matches }) => matches.length > 0);
      if (hasMatches) streams.push(new HeadCursor(read.context, plan).batches());
      remaining.push(...plan.remaining);
    }
    return { streams, remaining };
  }

  async list(read: SourceRead<ListRequest>, listing: Listing): Promise<readonly Slice[]> {
    const { isDurable = false, matchers } = read.request;
    if (isDurable) return read.slices;
    const needs = matchers.length === 0 && listing.of !== 'series' ? 'postings' : 'labels';
    const remaining: Slice[] = [];
    for (const slice of read.slices) {
      const plan = await HeadPlan.of(this, read, slice, needs);
      await read.context.run(new IndexListing(plan, listing, this.nowMs).run());
      remaining.push(...plan.remaining);
    }
    return remaining;
  }

  async pasts(
    read: SourceRead<Selector & PastRequest>,
    found: Past[],
    next: Slice,
  ): Promise<readonly Slice[]> {
    const { context, request } = read;
    // One barrier then serves both reads.
    await this.pass(context.partitionsOf(next.hostIds));
    const remaining: Slice[] = [];
    for (const slice of read.slices) {
      const partitions = slice.partitions ?? context.partitionsOf(slice.hostIds);
      const lacking = partitions.filter((partition) => this.headOf(partition) === undefined);
      if (lacking.length > 0) remaining.push({ ...slice, partitions: lacking });
      for (const partition of partitions) {
        const pasts = this.headOf(partition)?.pasts;
        if (pasts === undefined) continue;
        context.addGaps(this.gapsOf(partition));
        for (const past of slice.hostIds?.map((hostId) => pasts.get(hostId)) ?? pasts.values())
          if (past !== undefined && isNeeded(past, request) && read.admits(past.hostId, 'reported'))
            found.push(past);
      }
    }
    return remaining;
  }

  async pass(partitions: readonly number[]): Promise<void> {
    if (this.#passedAll === undefined) await this.#passBarrier(partitions);
    if (this.awaitLoad !== undefined) await this.awaitLoad();
  }

  headOf(partition: number): HostedHead | undefined {
    const { serialMax } = (this.#passedAll ?? this.#passed.get(partition)) as Passed;
    const head = this.head.of(partition);
    return head !== undefined && head.serial <= serialMax ? head : undefined;
  }

  gapsOf(partition: number): readonly Missing[] {
    return this.#passed.get(partition)?.gaps ?? NO_GAPS;
  }

  snapshotOf(head: HostedHead): HeadSnapshot {
    const snapshot = this.#snapshots.getOrInsertComputed(head, () => head.openSnapshot());
    // A failed query may have left a selector running.
    if (this.#isDisposed) snapshot[Symbol.dispose]();
    return snapshot;
  }

  /** Closes the snapshots. Call it when the query has ended. */
  [Symbol.dispose](): void {
    this.#isDisposed = true;
    for (const snapshot of this.#snapshots.values()) snapshot[Symbol.dispose]();
  }

  async #passBarrier(partitions: readonly number[]): Promise<void> {
    const remaining = partitions.filter((partition) => !this.#passed.has(partition));
    if (remaining.length === 0) return;
    const { nowMs, remote, behind } = await this.requestBarrier(remaining);
    this.nowMs = nowMs;
    const serialMax = this.head.serial;
    for (const partition of remaining) this.#passed.set(partition, { serialMax, gaps: NO_GAPS });
    for (const partition of remote) this.#passed.set(partition, { serialMax: 0, gaps: NO_GAPS });
    for (const { partition, gaps } of behind) this.#passed.set(partition, { serialMax, gaps });
  }
}
