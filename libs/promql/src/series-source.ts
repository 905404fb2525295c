/** The storage interface of the evaluator. */
import type { Table } from '@ringwatch/top-k';
import type { Histogram } from './histogram/histogram.ts';
import type { Matcher } from './matcher.ts';

/**
 * Label values by name, with the metric name under `__name__`. No value is empty. The object has no
 * prototype, because `constructor` and `__proto__` are valid label names.
 */
export type Labels = Readonly<Record<string, string>>;

/** One series as columns. The arrays may be shared between series, and must not be modified. */
export interface Series {
  readonly labels: Labels;
  /** Unix milliseconds, strictly ascending. */
  readonly timestamps: Float64Array;
  readonly values: Float64Array;
  /** 1 for each sample that is a staleness marker. Undefined if the series has no marker. */
  readonly stale?: Uint8Array | undefined;
  /**
   * The histogram of each sample that is one. Such a sample has its count in `values`. Undefined if the
   * series has only floats.
   */
  readonly histograms?: readonly (Histogram | undefined)[] | undefined;
  /**
   * The source has applied `SelectRequest.reduction`: the samples are its results, at the ends of the ranges.
   */
  readonly isReduced?: true;
  /**
   * Only for `SeriesSource.selectTables`: the samples are condensed for `SelectRequest.reduction`, and this
   * has the number of original samples up to each of them.
   */
  readonly counts?: Float64Array | undefined;
}

export interface SelectRequest {
  readonly matchers: readonly Matcher[];
  /** Unix milliseconds, both inclusive. A source may also return samples outside the range. */
  readonly startMs: number;
  readonly endMs: number;
  /**
   * A hint that only samples in (t - widthMs, t] are needed, for t = endMs, endMs - everyMs and so on. A
   * source may use it to skip data.
   */
  readonly steps?: { readonly everyMs: number; readonly widthMs: number } | undefined;
  /**
   * A hint of an instant selector: the time of its first step, in Unix milliseconds. Only the newest of a
   * series' samples up to this time is needed.
   */
  readonly firstInstantMs?: number | undefined;
  /** For ringwatch's own sources, with no compatibility promise: what the evaluator does with the samples. */
  readonly reduction?: RangeReduction | undefined;
}

/** A source that has aggregates in place of some samples may compute the results of a series itself. */
export interface RangeReduction {
  /** The name of a range function, or `instant`, whose results are samples and staleness markers. */
  readonly function: string;
  /** The ranges are (t - rangeMs, t], for t = startMs + i × stepMs and i below `count`. */
  readonly ends: { readonly startMs: number; readonly stepMs: number; readonly count: number };
  readonly rangeMs: number;
  /** Receives the source's remarks on the result. */
  readonly notes: { addAnnotation(level: 'info', text: string): void };
}

/** Series that share their timestamps, in the form that the kernels read. They have no staleness markers. */
export interface SeriesTable {
  readonly samples: Table;
  /** The number of series. */
  readonly size: number;
  /** True if {@link labels} returns label sets that already exist. */
  readonly hasLabelSets?: boolean;
  labels(column: number): Labels;
  /** One label. This is cheaper than building the label set. */
  label(column: number, name: string): string | undefined;
}

export interface SeriesSource {
  /**
   * Yields each matching series once, in batches. The evaluator does not retain a batch that it has reduced.
   */
  select(request: SelectRequest, signal: AbortSignal): AsyncIterable<readonly Series[]>;
  /** For ringwatch's own sources, with no compatibility promise: as `select`, with tables where possible. */
  readonly selectTables?: (
    request: SelectRequest,
    signal: AbortSignal,
  ) => AsyncIterable<readonly (SeriesTable | Series)[]>;
}
