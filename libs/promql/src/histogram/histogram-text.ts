/** The text of a histogram, as Prometheus writes it in the label of `count_values`. */
import { formatDecimal } from '../text.ts';
import { listBuckets } from './bounds.ts';
import type { Histogram } from './histogram.ts';

/** `{count:3, sum:4.5, [-0.001,0.001]:1, (1,2]:2}` */
export function formatHistogram(histogram: Histogram): string {
  const items = [`count:${formatShort(histogram.count)}`, `sum:${formatShort(histogram.sum)}`];
  for (const { lower, upper, lowerInclusive, upperInclusive, count } of listBuckets(histogram)) {
    const bounds = `${formatShort(lower)},${formatShort(upper)}`;
    items.push(`${lowerInclusive ? '[' : '('}${bounds}${upperInclusive ? ']' : ')'}:${formatShort(count)}`);
  }
  return `{${items.join(', ')}}`;
}

/** Go's `%g`: an exponent has at least two digits. */
function formatShort(value: number): string {
  const magnitude = Math.abs(value);
  const hasExponent = magnitude > 0 && magnitude < Infinity && (magnitude < 1e-4 || magnitude >= 1e6);
  return hasExponent ? value.toExponential().replace(/(?<=e[+-])\d$/, '0$&') : formatDecimal(value);
}
