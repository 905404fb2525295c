/** A native histogram, as Prometheus defines it. A histogram is never modified after it is made. */

/** The schema of a histogram whose buckets have explicit bounds. */
export const CUSTOM_SCHEMA = -53;
export const SCHEMA_MIN = -4;
export const SCHEMA_MAX = 8;

/** The buckets on one side of zero. An absent bucket is empty. Histograms may share these arrays. */
export interface Buckets {
  /** Strictly ascending. */
  readonly indexes: ArrayLike<number>;
  /** The observations in each bucket. The counts are not cumulative, and may be 0. */
  readonly counts: ArrayLike<number>;
}

export interface Histogram {
  /**
   * From -4 to 8: the positive bucket i is (base^(i-1), base^i], where base is 2^(2^-schema). With -53, it is
   * (customBounds[i-1], customBounds[i]], and the outer buckets reach to infinity.
   */
  readonly schema: number;
  readonly count: number;
  readonly sum: number;
  /** The zero bucket is [-zeroThreshold, zeroThreshold]. Both fields are 0 with custom bounds. */
  readonly zeroThreshold: number;
  readonly zeroCount: number;
  readonly positive: Buckets;
  readonly negative: Buckets;
  /** Only for schema -53: strictly ascending, and without +Inf. */
  readonly customBounds?: readonly number[] | undefined;
  /** Whether a counter reset precedes this sample. With `unknown`, the previous sample decides. */
  readonly resetHint: 'unknown' | 'reset' | 'not_reset' | 'gauge';
}

export const NO_BUCKETS: Buckets = { indexes: [], counts: [] };
