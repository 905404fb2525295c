/**
 * The staleness markers of reports, which are derived and not stored. Besides ending with its host, a series
 * of an agent ends at the first report that lacks it although its source is complete.
 */
import { SOURCE_BY_METRIC } from '@ringwatch/metrics';
import { findRun } from '@ringwatch/partition';
import { METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { HOUR_MS, mergeSeries } from '@ringwatch/samples';
import type { TimeSpan } from '@ringwatch/series-index';
import type { Past } from '../../model/past.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { listedValues } from '../../model/series-filter.ts';
import type { SeriesRequest } from '../source.ts';

/** A report may come this much before its interval has passed. */
const EARLY_PART = 0.1;

/** By the matchers of a cached expression. */
const subjectSelectors = new WeakMap<readonly Matcher[], boolean>();

/** Whether the selector may match a series of a program, a mount or another subject that can end. */
export function mayHaveSubjects(matchers: readonly Matcher[]): boolean {
  return subjectSelectors.getOrInsertComputed(
    matchers,
    () => listedValues(matchers, METRIC_NAME)?.some((name) => SOURCE_BY_METRIC.has(name)) ?? true,
  );
}

export function sourceOf({ labels }: KeyedSeries): string | undefined {
  return SOURCE_BY_METRIC.get(labels[METRIC_NAME] ?? '');
}

/** A rollup reaches beyond the range. The hours of the present have none yet. */
export function widenForRollups(request: SeriesRequest, nowMs: number): TimeSpan {
  const { startMs, endMs, rollups } = request;
  if (rollups === undefined || startMs > nowMs - HOUR_MS) return { startMs, endMs };
  return { startMs: startMs - HOUR_MS, endMs: Math.min(endMs + HOUR_MS, Math.max(endMs, nowMs)) };
}

/**
 * Hot path: most series are in every report, and need no further read.
 * @returns the time of the first sample that is not followed by the next report's, or Infinity.
 */
export function findFirstLapse(series: KeyedSeries, { runs }: Past, { endMs }: TimeSpan): number {
  const { condensed } = series;
  const parts =
    condensed === undefined ? [series] : [...condensed, series].filter((part) => part.values.length > 0);
  if (parts.length > 1) parts.sort((a, b) => (a.timestamps[0] as number) - (b.timestamps[0] as number));
  let previousMs = parts[0]?.timestamps[0];
  if (previousMs === undefined) return Infinity;
  const last = findRun(runs, endMs);
  let intervalMs = Infinity;
  for (let i = Math.max(0, findRun(runs, previousMs)); i <= last; i++)
    intervalMs = Math.min(intervalMs, runs[i]?.intervalMs ?? Infinity);
  for (const { timestamps, counts } of parts) {
    for (let row = 0; row < timestamps.length; row++) {
      const timeMs = timestamps[row] as number;
      const samples = counts === undefined ? 1 : (counts[row] as number) - (counts[row - 1] ?? 0);
      if (timeMs - previousMs > (samples + 0.5) * intervalMs) return previousMs;
      previousMs = Math.max(previousMs, timeMs);
    }
  }
  const reportedMs = runs[last]?.lastMs ?? -Infinity;
  const isDue = reportedMs <= endMs || endMs - previousMs >= (1 - EARLY_PART) * intervalMs;
  return reportedMs > previousMs && isDue ? previousMs : Infinity;
}

/** Returns the first of the `completeTimes` in each gap between the samples, and after the last. */
export function findSubjectEnds({ timestamps }: KeyedSeries, completeTimes: Float64Array): number[] {
  const endsMs: number[] = [];
  let next = firstAbove(completeTimes, timestamps[0] ?? Infinity);
  for (let row = 0; row < timestamps.length; row++) {
    while ((completeTimes[next] ?? Infinity) <= (timestamps[row] as number)) next++;
    const completeMs = completeTimes[next] ?? Infinity;
    if (completeMs < (timestamps[row + 1] ?? Infinity)) endsMs.push(completeMs);
  }
  return endsMs;
}

/** The condensed runs of an instant selector consist of the samples that it needs. */
export function withoutRuns(series: KeyedSeries): KeyedSeries {
  const { key, labels, rolled, condensed } = series;
  if (condensed === undefined) return series;
  const parts = [...condensed, series].sort((a, b) => (a.timestamps[0] ?? 0) - (b.timestamps[0] ?? 0));
  return { ...mergeSeries(parts.map((part) => ({ ...part, key }))), labels, rolled };
}

/** Adds the first marker after each sample or rollup. A sample wins its timestamp. */
export function addMarkers(series: KeyedSeries, markersMs: readonly number[]): KeyedSeries {
  if (markersMs.length === 0) return series;
  const { key, labels, rolled } = series;
  const size = series.values.length + markersMs.length;
  const timestamps = new Float64Array(size);
  const values = new Float64Array(size);
  const stale = new Uint8Array(size);
  let length = 0;
  let from = 0;
  const copyUntil = (to: number): void => {
    timestamps.set(series.timestamps.subarray(from, to), length);
    values.set(series.values.subarray(from, to), length);
    if (series.stale !== undefined) stale.set(series.stale.subarray(from, to), length);
    length += to - from;
    from = to;
  };
  for (const timeMs of markersMs.toSorted((a, b) => a - b)) {
    copyUntil(firstAbove(series.timestamps, timeMs));
    const hasEnded = rolled === undefined && (length === 0 || stale[length - 1] === 1);
    if (hasEnded || timestamps[length - 1] === timeMs) continue;
    timestamps[length] = timeMs;
    values[length] = Number.NaN;
    stale[length++] = 1;
  }
  copyUntil(series.values.length);
  if (length === series.values.length) return series;
  const [times, all, flags] = [
    timestamps.subarray(0, length),
    values.subarray(0, length),
    stale.subarray(0, length),
  ];
  return { key, labels, timestamps: times, values: all, stale: flags, rolled };
}
