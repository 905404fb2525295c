import type { Series } from '@ringwatch/promql';

/** Returns the series without its histogram samples, whose `values` are counts. */
export function floatsOf<T extends Omit<Series, 'labels'>>(series: T): T {
  const { timestamps, values, stale, histograms } = series;
  if (histograms === undefined) return series;
  const isFloat = (_: number, row: number): boolean => histograms[row] === undefined;
  return {
    ...series,
    timestamps: timestamps.filter(isFloat),
    values: values.filter(isFloat),
    stale: stale?.filter(isFloat),
    histograms: undefined,
  };
}
