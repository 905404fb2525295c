/** Passes an imported series to a typed query: its rollups as summaries, and its other samples. */
import { isCounter } from '@ringwatch/metrics';
import { firstAbove } from '@ringwatch/promql/internal';
import type { Rollup } from '@ringwatch/samples/internal';
import type { TimeRange } from '../model/expiry.ts';
import type { SeriesSink } from '../sources/summaries/history-reader.ts';
import type { KeyedSeries } from '../sources/windows/page-decoder.ts';

/**
 * Typed responses have only finite numbers, so any other value counts as absent.
 * @returns the spans of the rollups that were unusable: the range cuts them, or they mix in such values.
 */
export function feedSeries(
  sink: SeriesSink,
  hostId: string,
  series: KeyedSeries,
  range: TimeRange,
): TimeRange[] {
  const { key, timestamps, values, rolled } = series;
  const times = timestamps.map((timeMs) => timeMs / 1_000);
  const finite = values.map((value) => (Number.isFinite(value) ? value : Number.NaN));
  const unusable: TimeRange[] = [];
  let from = 0;
  for (const rollup of rolled?.rollups ?? []) {
    const start = rollup.firstMs / 1_000;
    const last = rollup.lastMs / 1_000;
    if (last < range.start || start >= range.end || Number.isNaN(rollup.min)) continue;
    if (start < range.start || last >= range.end || !Number.isFinite(rollup.sum)) {
      unusable.push({ start, end: last });
      continue;
    }
    const to = firstAbove(timestamps, rollup.firstMs - 1);
    if (from < to) sink.addSamples(hostId, key, times.subarray(from, to), finite.subarray(from, to));
    sink.addSummary?.(hostId, key, start, summaryOf(rollup, isCounter(key)), 0);
    from = firstAbove(timestamps, rollup.lastMs);
  }
  if (from === 0) sink.addSamples(hostId, key, times, finite);
  else sink.addSamples(hostId, key, times.subarray(from), finite.subarray(from));
  return unusable;
}

function summaryOf(
  { count, first, last, min, max, sum, loss, dips }: Rollup,
  ofCounter: boolean,
): Float64Array {
  return ofCounter
    ? Float64Array.of(count, first, last, loss - dips, last)
    : Float64Array.of(count, min, max, sum, last);
}
