/** Operations on the series of a result, whose samples are floats or native histograms. */
import type { QuerySeries } from '@ringwatch/kernel/text';

export function hasHistograms({ histograms = [] }: QuerySeries): boolean {
  return histograms.length > 0;
}

export function hasSamples(series: QuerySeries): boolean {
  return series.values.length > 0 || hasHistograms(series);
}

export function filterSamples(series: QuerySeries, isKept: (seconds: number) => boolean): QuerySeries {
  const { metric, values, histograms } = series;
  return {
    metric,
    values: values.filter(([seconds]) => isKept(seconds)),
    ...(histograms && { histograms: histograms.filter(([seconds]) => isKept(seconds)) }),
  };
}
