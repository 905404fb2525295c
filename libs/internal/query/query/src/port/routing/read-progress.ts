/** Tracks the batches that a call has delivered, so that another replica can supply exactly the rest. */
import type { ReportsBatch, ReportsRequest } from '../report-batch.ts';
import type { ScanBatch, ScanRequest } from '../scan-batch.ts';
import type { SummaryBatch, SummaryRequest } from '../summary-batch.ts';

export interface Remainder<R> {
  readonly partitions: readonly number[];
  readonly request: R;
}

export interface ReadProgress<R, B> {
  record(batch: B): void;
  /** The reads that complete the call. Valid after at least one batch was recorded. */
  remainders(): readonly Remainder<R>[];
}

/** The progress of a kind that has one batch per call. */
export const SINGLE_BATCH: ReadProgress<never, unknown> = { record: () => undefined, remainders: () => [] };

/**
 * A scan resumes with the hosts that it has not delivered whole. Replicas cut a host into different parts.
 */
export class ScanProgress implements ReadProgress<ScanRequest, ScanBatch> {
  #partitions: readonly number[];
  /** The whole hosts of the partition that is being delivered. */
  #hostIds: string[] = [];

  constructor(
    private readonly request: ScanRequest,
    partitions: readonly number[],
  ) {
    this.#partitions = partitions;
  }

  record({ hosts, completes }: ScanBatch): void {
    if (completes === undefined) {
      for (const { hostId, isLast } of hosts) if (isLast) this.#hostIds.push(hostId);
      return;
    }
    this.#partitions = this.#partitions.filter((partition) => partition !== completes);
    this.#hostIds = [];
  }

  remainders(): readonly Remainder<ScanRequest>[] {
    const exceptHostIds = [...(this.request.exceptHostIds ?? []), ...this.#hostIds];
    return [{ partitions: this.#partitions, request: { ...this.request, exceptHostIds } }];
  }
}

/** The results of `reports` follow the order of the partitions, and then the order of the ranges. */
export class ReportsProgress implements ReadProgress<ReportsRequest, ReportsBatch> {
  #delivered = 0;

  constructor(
    private readonly request: ReportsRequest,
    private readonly partitions: readonly number[],
  ) {}

  record({ results }: ReportsBatch): void {
    this.#delivered += results.length;
  }

  remainders(): readonly Remainder<ReportsRequest>[] {
    const ranges = this.partitions
      .flatMap((partition) => this.request.ranges.filter((range) => range.partition === partition))
      .slice(this.#delivered);
    const partitions = [...new Set(ranges.map(({ partition }) => partition))];
    return [{ partitions, request: { ...this.request, ranges } }];
  }
}

/** Each host resumes at the end of the last piece that mentions it. */
export class SummaryProgress implements ReadProgress<SummaryRequest, SummaryBatch> {
  readonly #coveredUntil = new Map<string, number>();

  constructor(
    private readonly request: SummaryRequest,
    private readonly partitions: readonly number[],
    private readonly partitionOf: (hostId: string) => number,
  ) {}

  record({ pieces }: SummaryBatch): void {
    for (const piece of pieces) {
      if (piece.kind === 'hours') this.#cover([piece.hostId], piece.end);
      else if (piece.kind === 'raw') this.#cover(piece.hostIds, piece.end);
      else for (const { hostIds } of piece.tables) this.#cover(hostIds, piece.end);
    }
  }

  remainders(): readonly Remainder<SummaryRequest>[] {
    const { request, partitionOf } = this;
    const served = new Set(this.partitions);
    const byStart = new Map<number, string[]>();
    for (const hostId of request.hostIds) {
      const start = this.#coveredUntil.get(hostId) ?? request.start;
      if (start >= request.end || !served.has(partitionOf(hostId))) continue;
      if (byStart.get(start)?.push(hostId) === undefined) byStart.set(start, [hostId]);
    }
    return Array.from(byStart, ([start, hostIds]) => ({
      partitions: [...new Set(hostIds.map(partitionOf))],
      request: { ...request, start, hostIds },
    }));
  }

  #cover(hostIds: readonly string[], end: number): void {
    for (const hostId of hostIds)
      if (end > (this.#coveredUntil.get(hostId) ?? -Infinity)) this.#coveredUntil.set(hostId, end);
  }
}
