/** The batch: the only form in which data leaves a source. */
import type { Labels, Series, SeriesTable } from '@ringwatch/promql';
import type { KeyedSeries } from '../model/rolled-series.ts';
import type { ScannedHost } from '../port/scan-batch.ts';

/** The computed `up` counts as reported. An alias yields to a stored series with the same labels. */
export type SeriesOrigin = 'imported' | 'reported' | 'alias';
/** Only seconds keep the exact timestamps of reports. The times of rollups are always milliseconds. */
export type TimeUnit = 'ms' | 's';

/** The key of the series that has a sample for each report: its interval in milliseconds, or 0. */
export const REPORTS_KEY = '';

/** Fewer timestamps are cheaper to compare again than to remember. */
const SHARED_ROWS_MIN = 64;
/** The series of a host share their array of timestamps, so it is checked once. */
const distinctTimes = new WeakSet<Float64Array>();

export type BatchHost = Pick<ScannedHost, 'hostId' | 'skipsReports'>;

/** The host of a batch that has series of several hosts. */
export const SEVERAL_HOSTS: BatchHost = { hostId: '' };

interface BatchFields {
  readonly valueType: 'float';
  readonly host: BatchHost;
  readonly origin: SeriesOrigin;
  readonly unit: TimeUnit;
  /** Ascending by key. */
  readonly series: readonly KeyedSeries[];
  /** The same series in the kernel's memory. If it is set, reading `series` copies them. */
  readonly table?: SeriesTable | undefined;
  /** A label set for each run of series with equal `HOST_LABELS`. Undefined if the runs are unknown. */
  readonly targets?: readonly Labels[] | undefined;
}

export interface SampleBatch extends BatchFields {
  readonly kind: 'samples';
}

/** Aggregates stand in for the samples of some intervals: as the rollups of a series, or as summaries. */
export interface AggregateBatch extends BatchFields {
  readonly kind: 'aggregates';
  /** In time order. Only a request with `summaries` gets them. */
  readonly summaries?: readonly SummaryColumns[];
}

export type Batch = SampleBatch | AggregateBatch;

/** The statistics of one interval: a column for each key, with a row of `STATS` numbers for each host. */
export interface SummaryColumns {
  /** Unix seconds. */
  readonly start: number;
  /** A row whose host id is empty does not count. */
  readonly hostIds: readonly string[];
  readonly keys: readonly string[];
  readonly stats: readonly Float64Array[];
  /** For an hour of one host: the number of its reports. */
  readonly reports?: number;
}

export function createBatch(
  { host, origin, unit }: Pick<Batch, 'host' | 'origin' | 'unit'>,
  series: readonly KeyedSeries[],
  targets?: readonly Labels[],
): Batch {
  const kind = series.some(({ rolled }) => rolled !== undefined) ? 'aggregates' : 'samples';
  return { kind, valueType: 'float', host, origin, unit, series, targets };
}

export function countSeriesIn(batch: Batch): number {
  return batch.table?.size ?? batch.series.length;
}

export function isEmptyBatch(batch: Batch): boolean {
  return batch.kind === 'samples' && countSeriesIn(batch) === 0;
}

/** Returns the series with timestamps in seconds. */
export function seriesInSeconds({ series, unit }: Batch): readonly KeyedSeries[] {
  if (unit === 's') return series;
  return series.map((one) => ({ ...one, timestamps: one.timestamps.map((timeMs) => timeMs / 1_000) }));
}

/** Rounds timestamps from seconds to milliseconds, which may make neighbours equal. */
export function roundToMs(times: Float64Array): Float64Array {
  return times.map((time) => Math.round(time * 1_000));
}

/** Returns the values of a series at `times`, which include all of its timestamps. NaN means absent. */
export function alignValues(series: Omit<Series, 'labels'> | undefined, times: Float64Array): Float64Array {
  if (series?.values.length === times.length) return series.values;
  const aligned = new Float64Array(times.length).fill(Number.NaN);
  let next = 0;
  for (let row = 0; row < times.length; row++) {
    if (series === undefined || series.timestamps[next] !== times[row]) continue;
    aligned[row] = series.values[next] as number;
    next++;
  }
  return aligned;
}

/** Drops absent values, and keeps the first value of each timestamp. */
export function presentSamples(allTimestamps: Float64Array, allValues: Float64Array): Omit<Series, 'labels'> {
  if (!hasAbsent(allValues) && !hasRepeats(allTimestamps))
    return { timestamps: allTimestamps, values: allValues };
  const timestamps = new Float64Array(allValues.length);
  const values = new Float64Array(allValues.length);
  let count = 0;
  for (let row = 0; row < allValues.length; row++) {
    if (Number.isNaN(allValues[row]) || (count > 0 && timestamps[count - 1] === allTimestamps[row])) continue;
    timestamps[count] = allTimestamps[row] as number;
    values[count++] = allValues[row] as number;
  }
  return { timestamps: timestamps.slice(0, count), values: values.slice(0, count) };
}

/** Hot path: `includes(NaN)` takes three times as long. */
export function hasAbsent(values: Float64Array): boolean {
  // Only NaN fails the comparison.
  for (let row = 0; row < values.length; row++) {
    const value = values[row] as number;
    if (!(value >= -Infinity)) return true;
  }
  return false;
}

function hasRepeats(timestamps: Float64Array): boolean {
  if (distinctTimes.has(timestamps)) return false;
  for (let row = 1; row < timestamps.length; row++) if (timestamps[row] === timestamps[row - 1]) return true;
  if (timestamps.length >= SHARED_ROWS_MIN) distinctTimes.add(timestamps);
  return false;
}
