/**
 * The read port. Every query reads partitions through it, and never touches a replica directly.
 *
 * 1. Partitions are addressed by number. The local and routed readers pass one contract suite.
 * 2. Requests and batches consist of JSON values, `Uint8Array` and `Float64Array`, so that they can cross a
 *    thread or the network.
 * 3. A read reflects every report that was acknowledged before it began, or its batches report gaps.
 * 4. Reads are pulled: a reader works only while its consumer waits, and stops when the signal aborts.
 */
import type { BlocksBatch, BlocksRequest } from './blocks-batch.ts';
import type { FragmentBatch, FragmentRequest } from './fragment-batch.ts';
import type { CohortsBatch, CohortsRequest, HostsBatch, HostsRequest } from './host-batch.ts';
import type { ReadBarrier } from './read-barrier.ts';
import type { ReportsBatch, ReportsRequest } from './report-batch.ts';
import type { RevisionsBatch, RevisionsRequest } from './revision-batch.ts';
import type { ScanBatch, ScanRequest } from './scan-batch.ts';
import type { SealedBatch, SealedRequest } from './sealed-batch.ts';
import type { StatusBatch, StatusRequest } from './status-batch.ts';
import type { SummaryBatch, SummaryRequest } from './summary-batch.ts';

/** The kinds of read. A new kind adds a line here, a function to `LocalReader` and a `RoutedKind`. */
export interface Reads {
  readonly scan: { readonly request: ScanRequest; readonly batch: ScanBatch };
  readonly hosts: { readonly request: HostsRequest; readonly batch: HostsBatch };
  readonly cohorts: { readonly request: CohortsRequest; readonly batch: CohortsBatch };
  readonly reports: { readonly request: ReportsRequest; readonly batch: ReportsBatch };
  readonly revisions: { readonly request: RevisionsRequest; readonly batch: RevisionsBatch };
  readonly summaries: { readonly request: SummaryRequest; readonly batch: SummaryBatch };
  readonly rollups: { readonly request: SummaryRequest; readonly batch: SummaryBatch };
  readonly partitions: { readonly request: StatusRequest; readonly batch: StatusBatch };
  readonly fragment: { readonly request: FragmentRequest; readonly batch: FragmentBatch };
  readonly blocks: { readonly request: BlocksRequest; readonly batch: BlocksBatch };
  readonly sealed: { readonly request: SealedRequest; readonly batch: SealedBatch };
}

export type ReadKind = keyof Reads;

/** The kinds that a peer may request. */
const READ_KINDS: Record<Exclude<ReadKind, 'blocks'>, true> = {
  scan: true,
  hosts: true,
  cohorts: true,
  reports: true,
  revisions: true,
  summaries: true,
  rollups: true,
  partitions: true,
  fragment: true,
  sealed: true,
};

export function isReadKind(kind: string): kind is ReadKind {
  return Object.hasOwn(READ_KINDS, kind);
}

export interface Read<K extends ReadKind = ReadKind> {
  readonly kind: K;
  /** A scan returns its hosts in this order of partitions. */
  readonly partitions: readonly number[];
  readonly request: Reads[K]['request'];
  /** True if another broker has already chosen this broker's replicas, so the read is not routed again. */
  readonly isAssigned?: boolean;
}

export interface ReadContext {
  readonly signal: AbortSignal;
  /** The work that the query has done so far. When reads compete, the lowest value goes first. Default 0. */
  readonly work?: () => number;
  /** Shared by the reads of one query. Without it, each read waits for the read index itself. */
  readonly barrier?: ReadBarrier | undefined;
}

export interface PartitionReader {
  /** @throws the signal's reason after an abort; a `Fault` if the read cannot be completed. */
  read<K extends ReadKind>(read: Read<K>, context: ReadContext): AsyncIterable<Reads[K]['batch']>;
}
