/** The request and the batches of the read `reports`. */
import type { Expiry, TimeRange } from '../model/expiry.ts';
import type { BatchCompleteness } from './batch-completeness.ts';
import type { PackedReports } from './packed-reports.ts';

export interface HostRange extends TimeRange {
  readonly hostId: string;
  readonly partition: number;
}

export interface ReportsRequest {
  /** Ranges of partitions that the read does not address are ignored. */
  readonly ranges: readonly HostRange[];
  /** Empty: all metrics. */
  readonly metrics: readonly string[];
  /** The first or the last `limit` reports of each range, or the report whose timestamp is its `start`. */
  readonly pick: 'first' | 'last' | 'exact';
  readonly limit: number;
}

export interface RangeResult {
  readonly hostId: string;
  /** Oldest first. */
  readonly reports: PackedReports;
  /** For `first`: the timestamp of the first report beyond the limit. */
  readonly nextStart: number | undefined;
  /** Undefined if the partition has no such host. */
  readonly expiry: Expiry | undefined;
}

export interface ReportsBatch extends BatchCompleteness {
  readonly results: readonly RangeResult[];
}
