/** A view of numbers shows the count of a native histogram, together with a warning. */
import { hasHistograms } from '@ringwatch/dashboards';
import { listSamples, type QuerySeries } from '@ringwatch/kernel/text';

const COUNTS_WARNING =
  'native histograms are shown as their counts; apply histogram_quantile or histogram_count to get a number';

export function withCounts(series: QuerySeries): QuerySeries {
  return { metric: series.metric, values: listSamples(series, ({ count }) => count) };
}

export function warnOfCounts(results: readonly { readonly series: readonly QuerySeries[] }[] = []): string[] {
  return results.some(({ series }) => series.some(hasHistograms)) ? [COUNTS_WARNING] : [];
}
