/** Passes batches to a typed query: in seconds, and with summaries decoded as rollups. */
import { createRowRollup, isCounter, readRow, STATS, type Rollup } from '@ringwatch/metrics';
import { firstAbove } from '@ringwatch/promql/internal';
import { isPartKey } from '@ringwatch/samples';
import type { Steps } from '@ringwatch/series-index';
import type { Condensed, Condenser } from '@ringwatch/top-k';
import type { TimeRange } from '../model/expiry.ts';
import type { KeyedSeries } from '../model/rolled-series.ts';
import { REPORTS_KEY, seriesInSeconds, type Batch, type SummaryColumns } from '../sources/batch.ts';
import { interleave } from './condensed-runs.ts';

/** The work that one summary counts as, in samples. */
const SUMMARY_WORK = 10;

const decoded = createRowRollup();

/** Each series arrives in time order, as samples, as summaries or as a mix of both. */
export interface SeriesSink {
  /** `values` has one value per timestamp; NaN means absent. */
  addSamples(hostId: string, key: string, times: Float64Array, values: Float64Array): void;
  /** Adds the rollup of a window or an hour that starts at `time`. It is valid only during the call. */
  addSummary?(hostId: string, key: string, time: number, rollup: Rollup): void;
  /** With it, some samples of reports arrive condensed. */
  readonly condensed?:
    | {
        readonly condenserOf: (key: string) => Condenser;
        add(hostId: string, key: string, run: Condensed): void;
      }
    | undefined;
  /** Returns false for a series whose samples the sink ignores. */
  readonly wants?: (hostId: string, key: string) => boolean;
  /** Receives the timestamps of all reports, including the reports without a selected series. */
  readonly addReports?: ((times: Float64Array) => void) | undefined;
  /** As {@link addReports}, for the intervals that summaries serve. */
  readonly addIntervals?: ((intervals: readonly SummaryColumns[]) => void) | undefined;
}

/**
 * @param unusable receives the spans of rollups that the range cuts, or that mix in a value that is not
 * finite.
 */
export function* feedSink(
  sink: SeriesSink,
  batches: readonly Batch[],
  range: TimeRange,
  unusable: TimeRange[],
): Steps<void> {
  for (const batch of batches) {
    const { hostId } = batch.host;
    if (batch.kind === 'aggregates' && batch.summaries !== undefined)
      yield* feedSummaries(sink, batch.summaries);
    for (const series of seriesInSeconds(batch)) {
      if (series.key === REPORTS_KEY) sink.addReports?.(series.timestamps);
      else if (isWanted(sink, batch, series.key)) {
        const skipped = feedSeries(sink, hostId, series, range);
        if (skipped !== undefined) unusable.push(skipped);
      }
      yield series.values.length;
    }
  }
}

/** A typed query sees only the count of a native histogram. */
function isWanted({ wants }: SeriesSink, { host, origin }: Batch, key: string): boolean {
  if (origin === 'imported' && isPartKey(key)) return false;
  return wants?.(host.hostId, key) ?? true;
}

/** Hot path. */
function* feedSummaries(sink: SeriesSink, summaries: readonly SummaryColumns[]): Steps<void> {
  sink.addIntervals?.(summaries);
  for (const columns of summaries) {
    for (let column = 0; column < columns.keys.length; column++) feedColumn(sink, columns, column);
    yield columns.keys.length * columns.hostIds.length * SUMMARY_WORK;
  }
}

function feedColumn(sink: SeriesSink, { start, hostIds, keys, stats }: SummaryColumns, column: number): void {
  const key = keys[column] as string;
  const own = stats[column] as Float64Array;
  const ofCounter = isCounter(key);
  for (let row = 0; row < hostIds.length; row++) {
    const hostId = hostIds[row] as string;
    if (hostId !== '' && own[row * STATS] !== 0)
      sink.addSummary?.(hostId, key, start, readRow(own, row * STATS, ofCounter, decoded));
  }
}

/** @returns the span of the first unusable rollup. */
function feedSeries(
  sink: SeriesSink,
  hostId: string,
  series: KeyedSeries,
  range: TimeRange,
): TimeRange | undefined {
  const { key, timestamps: times, rolled, condensed } = series;
  const values = withoutInfinities(series.values);
  if (condensed !== undefined) {
    for (const run of interleave({ timestamps: times, values }, condensed, 1_000)) {
      if (run.counts === undefined) sink.addSamples(hostId, key, run.timestamps, run.values);
      else sink.condensed?.add(hostId, key, run as Condensed);
    }
    return undefined;
  }
  let unusable: TimeRange | undefined;
  let from = 0;
  for (const rollup of rolled?.rollups ?? []) {
    const start = rollup.firstMs / 1_000;
    const last = rollup.lastMs / 1_000;
    if (last < range.start || start >= range.end || Number.isNaN(rollup.min)) continue;
    if (start < range.start || last >= range.end || !Number.isFinite(rollup.sum)) {
      unusable ??= { start, end: last };
      continue;
    }
    const to = firstAbove(times, (rollup.firstMs - 1) / 1_000);
    if (from < to) sink.addSamples(hostId, key, times.subarray(from, to), values.subarray(from, to));
    sink.addSummary?.(hostId, key, start, rollup);
    from = firstAbove(times, last);
  }
  if (from === 0) sink.addSamples(hostId, key, times, values);
  else sink.addSamples(hostId, key, times.subarray(from), values.subarray(from));
  return unusable;
}

/** Typed responses have only finite numbers, so any other value counts as absent. */
function withoutInfinities(values: Float64Array): Float64Array {
  if (!values.includes(Infinity) && !values.includes(-Infinity)) return values;
  return values.map((value) => (Number.isFinite(value) ? value : Number.NaN));
}
