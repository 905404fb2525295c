/** The functions that give a float for each native histogram, and ignore floats. */
import { estimateVariance } from '../histogram/estimates.ts';
import type { Histogram } from '../histogram/histogram.ts';
import { childrenOf, type Expression, type Selector } from '../syntax/ast.ts';

export const HISTOGRAM_VALUES: Readonly<Record<string, (histogram: Histogram) => number>> = {
  histogram_count: ({ count }) => count,
  histogram_sum: ({ sum }) => sum,
  histogram_avg: ({ sum, count }) => sum / count,
  histogram_stdvar: estimateVariance,
  histogram_stddev: (histogram) => Math.sqrt(estimateVariance(histogram)),
};

const READ_TOTALS = new Set(['histogram_count', 'histogram_sum', 'histogram_avg']);
const READ_BUCKETS = new Set([
  'histogram_quantile',
  'histogram_fraction',
  'histogram_stddev',
  'histogram_stdvar',
]);

/** Returns the selectors of which an expression uses only the counts and the sums. */
export function findTotalsSelectors(node: Expression, isInTotals = false): Selector[] {
  if (node.kind === 'selector') return isInTotals ? [node] : [];
  if (node.kind === 'range') return findTotalsSelectors(node.selector, isInTotals);
  const name = node.kind === 'call' ? node.name : '';
  const trims = node.kind === 'binary' && node.trims === true;
  if (node.kind === 'subquery' || trims || READ_BUCKETS.has(name)) return [];
  return childrenOf(node).flatMap((child) => findTotalsSelectors(child, isInTotals || READ_TOTALS.has(name)));
}
