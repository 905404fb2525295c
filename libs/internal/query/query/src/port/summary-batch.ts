/** The request and the batches of the reads `summaries` and `rollups`. */
import type { SummarisedHosts } from '@ringwatch/metrics';
import type { Expiry, TimeRange } from '../model/expiry.ts';
import type { BatchCompleteness } from './batch-completeness.ts';

export interface SummaryRequest extends TimeRange {
  readonly hostIds: readonly string[];
  /** Empty: all metrics. */
  readonly metrics: readonly string[];
  readonly expiry: Expiry;
  /** For `rollups`: only the hours before each host's first report, which a restore has added. */
  readonly onlyRestored?: true;
}

/** A range that has no usable summary. The consumer must scan it. */
export interface RawPiece extends TimeRange {
  readonly kind: 'raw';
  readonly hostIds: readonly string[];
}

/** The summaries of one window. A row whose host id is empty does not count. */
export interface WindowPiece extends TimeRange {
  readonly kind: 'window';
  readonly tables: readonly Omit<SummarisedHosts, 'index'>[];
}

/** The rollups of consecutive hours of one host. `stats` has the statistics of each key in turn. */
export interface HoursPiece extends TimeRange {
  readonly kind: 'hours';
  /** Set in a response to `onlyRestored`. */
  readonly isRestored?: true;
  readonly hostId: string;
  readonly hours: readonly {
    readonly start: number;
    readonly reports: number;
    readonly keys: readonly string[];
    readonly stats: Float64Array;
  }[];
}

export type Piece = RawPiece | WindowPiece | HoursPiece;

/**
 * The pieces of a host do not overlap, and together they hold all of its data in the range. A batch's pieces
 * are in no order, but a host's pieces in a later batch are later in time.
 */
export interface SummaryBatch extends BatchCompleteness {
  readonly pieces: readonly Piece[];
  /** The ranges in which the result lacks every report that has expired. */
  readonly uncovered: readonly TimeRange[];
}
