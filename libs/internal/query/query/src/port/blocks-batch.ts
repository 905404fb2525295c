/** The read that tells a query which history blocks it may open itself. It never leaves the broker. */
import type { BlockOrigin, BucketMap, LiveBlock, Tombstone } from '@ringwatch/history-blocks';
import type { BlockMark } from '@ringwatch/metrics';
import type { Expiry } from '../model/expiry.ts';
import type { BatchCompleteness } from './batch-completeness.ts';
import type { ScannedHost, ScanRequest } from './scan-batch.ts';

export interface BlocksRequest extends Pick<
  ScanRequest,
  'start' | 'scope' | 'hostIds' | 'matchers' | 'sources'
> {
  /** By partition: the generation of the catalogue that the caller already has, or -1. */
  readonly generations: readonly number[];
  /** Omits a partition whose local store has lost history in the range, which another replica may have. */
  readonly avoidsLosses?: boolean;
}

export type ReportingHost = Pick<ScannedHost, 'hostId' | 'labels'>;

/** A selected host whose samples may have expired, or been evicted, within the range. */
export interface ExpiredHost {
  readonly hostId: string;
  readonly origin: BlockOrigin;
  readonly expiry: Expiry;
  /** The times of its oldest and newest data, as far as they are known. Unix milliseconds. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** A series deletion may have removed the data at `firstMs`. */
  readonly isFirstDeleted: boolean;
}

export interface SealedPartition {
  readonly partition: number;
  /** Undefined if the caller has them. */
  readonly blocks: readonly LiveBlock[] | undefined;
  /** The hosts that may have selected series, by id. */
  readonly importing: readonly string[];
  readonly reporting: readonly ReportingHost[];
  readonly expired: readonly ExpiredHost[];
  /** By host id: the series deletions that the store has yet to apply. */
  readonly pendingTombstones: ReadonlyMap<string, readonly Tombstone[]> | undefined;
}

export interface SealedView {
  readonly buckets: BucketMap;
  readonly mark: BlockMark;
  /** The partitions that the view covers, including those without a selected host. */
  readonly covered: readonly number[];
  readonly partitions: readonly SealedPartition[];
  /** Before this time, the blocks are all there is to read. Unix seconds. */
  readonly sealedUntil: number;
  /** A full store has evicted the samples before this time. Unix seconds. */
  readonly evictedUntil: number;
  readonly nowMs: number;
}

export interface BlocksBatch extends BatchCompleteness {
  /** Undefined if every partition must be scanned. */
  readonly view?: SealedView;
}
