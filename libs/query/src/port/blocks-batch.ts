/** The read that tells a query which history blocks it may open itself. It never leaves the broker. */
import type { BucketAddress, LiveBlock } from '@ringwatch/history-blocks';
import type { BlockMark } from '@ringwatch/metrics/internal';
import type { BatchCompleteness } from './partition-reader.ts';
import type { ScannedHost, ScanRequest } from './scan-batch.ts';

export interface BlocksRequest extends Pick<
  ScanRequest,
  'start' | 'scope' | 'hostIds' | 'matchers' | 'sources'
> {
  /** By partition: the generation of the catalogue that the caller already has, or -1. */
  readonly generations: readonly number[];
}

export type ReportingHost = Pick<ScannedHost, 'hostId' | 'labels' | 'intervalMs' | 'newest' | 'latestUp'>;

export interface SealedPartition {
  readonly partition: number;
  /** The raw blocks. Undefined if the caller has them. */
  readonly blocks: readonly LiveBlock[] | undefined;
  /** The hosts that may have selected series, by id. */
  readonly importing: readonly string[];
  readonly reporting: readonly ReportingHost[];
}

export interface SealedView {
  readonly bucket: BucketAddress;
  readonly mark: BlockMark;
  /** The partitions that the view covers, including those without a selected host. */
  readonly covered: readonly number[];
  readonly partitions: readonly SealedPartition[];
  /** Before this time, the raw blocks are all there is to read. Unix seconds. */
  readonly sealedUntil: number;
  readonly nowMs: number;
}

export interface BlocksBatch extends BatchCompleteness {
  /** Undefined if every partition must be scanned. */
  readonly view?: SealedView;
}
