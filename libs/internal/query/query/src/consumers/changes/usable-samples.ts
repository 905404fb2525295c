/** Turns a selected series into the samples that a ranking compares. */
import type { Series } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { DELTA, TEMPORALITY_LABEL } from '@ringwatch/samples';
import type { ComparedSeries, Periods } from './step-values.ts';

export interface UsableSeries extends ComparedSeries {
  /** Set for a native histogram, whose `values` are its counts. */
  readonly sums?: Float64Array | undefined;
}

/**
 * Returns the finite samples within the periods, without staleness markers. A series with native histograms
 * loses its floats, and deltas become the totals of a counter.
 */
export function usableSamples(series: Series, periods: Periods): UsableSeries {
  const { labels, timestamps, values, stale, histograms } = series;
  const from = firstAbove(timestamps, periods.baselineStartMs);
  const to = firstAbove(timestamps, periods.endMs);
  const isUsable = (_: number, i: number): boolean =>
    Number.isFinite(values[from + i]) &&
    stale?.[from + i] !== 1 &&
    (histograms === undefined || histograms[from + i] !== undefined);
  const areAllUsable = values.subarray(from, to).every(isUsable);
  const keep = (column: Float64Array): Float64Array =>
    areAllUsable ? column.subarray(from, to) : column.subarray(from, to).filter(isUsable);
  const usable = { labels, timestamps: keep(timestamps), values: keep(values) };
  const sums = histograms && keep(Float64Array.from(histograms, (histogram) => histogram?.sum ?? Number.NaN));
  // Negative deltas belong to a value that also falls, so they are compared as they are.
  if (labels[TEMPORALITY_LABEL] === DELTA && usable.values.every((value) => value >= 0))
    return { ...usable, values: accumulate(usable.values), sums: sums && accumulate(sums), isCounter: true };
  if (histograms === undefined) return usable;
  return { ...usable, sums, isCounter: !histograms.some((histogram) => histogram?.resetHint === 'gauge') };
}

function accumulate(deltas: Float64Array): Float64Array {
  let total = 0;
  return deltas.map((delta) => {
    if (Number.isFinite(delta)) total += delta;
    return total;
  });
}
