/**
 * Stores the single reports that arrive together, as after a commit tick, as one request per partition. Most
 * of the cost of a small request is fixed.
 *
 * 1. Each report keeps the policy of its sender, and gets the outcome that it would have had alone.
 * 2. A partition without a leader delays no report of another partition.
 * 3. To keep the order of batches, the caller calls {@link ReportJoiner.flush} before it stores another one.
 *
 * Tested by report-joiner.spec.ts.
 */
import { joinBlocks, type Block } from '@ringwatch/metrics';
import { ReportStatus } from '@ringwatch/partition';
import type { IngestResult } from './ingest-result.ts';
import type { IngestPartitions } from './ports.ts';
import type { HostPolicy, Policies } from './request-writer.ts';

/** The reports of one request. More would save little. */
export const JOINED_REPORTS_MAX = 256;

/** The result of a request, with the `ReportStatus` of each report that has no fault. */
export interface StoredRequest extends IngestResult {
  readonly statuses: Uint8Array;
}

interface Staged {
  readonly block: Block;
  readonly policy: HostPolicy | undefined;
  readonly resolve: (result: IngestResult) => void;
  readonly reject: (error: unknown) => void;
}

/** An import has limits of its own. */
export function isJoinable({ count, schemas }: Block, policy: HostPolicy | undefined): boolean {
  return count === 1 && schemas.length === 1 && policy?.isImporting !== true;
}

export class ReportJoiner {
  /** By partition. */
  readonly #staged = new Map<number, Staged[]>();

  constructor(
    private readonly partitions: IngestPartitions,
    private readonly store: (block: Block, policies: Policies) => Promise<StoredRequest>,
  ) {}

  /** Stores a block that {@link isJoinable}, after the microtasks that are already queued. */
  add(block: Block, policy: HostPolicy | undefined): Promise<IngestResult> {
    const partition = this.partitions.partitionOfBytes(block.hostIdBytesAt(block.start));
    if (this.#staged.size === 0) queueMicrotask(() => this.flush());
    return new Promise((resolve, reject) => {
      this.#staged.getOrInsertComputed(partition, () => []).push({ block, policy, resolve, reject });
    });
  }

  flush(): void {
    for (const [partition, staged] of this.#staged) {
      // Without a replica, the leader runs the admission checks, and those are for one sender.
      const size = this.partitions.writes.stateOf(partition) === undefined ? 1 : JOINED_REPORTS_MAX;
      for (let from = 0; from < staged.length; from += size)
        void this.#storeJoined(staged.slice(from, from + size));
    }
    this.#staged.clear();
  }

  async #storeJoined(staged: readonly Staged[]): Promise<void> {
    try {
      const policies = staged.map(({ policy }) => policy);
      const { statuses, refusals, applied } = await this.store(
        joinBlocks(staged.map(({ block }) => block)),
        policies,
      );
      const faults = new Map(refusals.map(({ index, fault }) => [index, fault]));
      for (const [i, { resolve }] of staged.entries()) {
        const fault = faults.get(i);
        const status = fault === undefined ? statuses[i] : undefined;
        resolve({
          accepted: Number(status === ReportStatus.accepted),
          duplicates: Number(status === ReportStatus.duplicate),
          late: Number(status === ReportStatus.late),
          refusals: fault === undefined ? [] : [{ index: 0, fault }],
          applied: fault === undefined ? applied : [],
        });
      }
    } catch (error) {
      for (const { reject } of staged) reject(error);
    }
  }
}
