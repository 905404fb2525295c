/** Compares histograms: equality, and the counter resets between consecutive samples. */
import { align, areAligned, areCompatible } from './alignment.ts';
import { spreadCounts, uniteIndexes } from './arithmetic.ts';
import type { Buckets, Histogram } from './histogram.ts';

/** An empty bucket equals an absent one, NaN equals NaN, and reset hints do not count. */
export function areHistogramsEqual(a: Histogram, b: Histogram): boolean {
  return (
    areAligned(a, b) &&
    isSame(a.count, b.count) &&
    isSame(a.sum, b.sum) &&
    isSame(a.zeroCount, b.zeroCount) &&
    areBucketsEqual(a.positive, b.positive) &&
    areBucketsEqual(a.negative, b.negative)
  );
}

/** Returns whether `current` cannot be the result of adding observations to `previous`. */
export function isHistogramReset(previous: Histogram, current: Histogram): boolean {
  if (current.resetHint === 'reset') return true;
  if (current.resetHint === 'not_reset') return false;
  if (current.count < previous.count || !areCompatible(previous, current)) return true;
  // Without a reset, a producer can only lower the resolution and widen the zero bucket.
  if (current.schema > previous.schema || current.zeroThreshold < previous.zeroThreshold) return true;
  const [before, after] = align(previous, current);
  return (
    after.zeroThreshold !== current.zeroThreshold ||
    after.zeroCount < before.zeroCount ||
    hasDecrease(before.positive, after.positive) ||
    hasDecrease(before.negative, after.negative)
  );
}

/**
 * Returns the sample with the hint that Prometheus' storage derives from the previous sample.
 * @param onReset the hint of a sample that follows a reset.
 */
export function withDerivedHint(
  previous: Histogram | undefined,
  current: Histogram,
  onReset: 'reset' | 'unknown',
): Histogram {
  if (current.resetHint !== 'unknown' || previous === undefined || previous.resetHint === 'gauge')
    return current;
  return { ...current, resetHint: isHistogramReset(previous, current) ? onReset : 'not_reset' };
}

/** Hot path. */
function hasDecrease(before: Buckets, { indexes, counts }: Buckets): boolean {
  if (before.indexes === indexes) {
    for (let i = 0; i < counts.length; i++)
      if ((counts[i] as number) < (before.counts[i] as number)) return true;
    return false;
  }
  for (let i = 0, at = 0; i < before.indexes.length; i++) {
    const index = before.indexes[i] as number;
    while (at < indexes.length && (indexes[at] as number) < index) at++;
    const count = at < indexes.length && indexes[at] === index ? (counts[at] as number) : 0;
    if (count < (before.counts[i] as number)) return true;
  }
  return false;
}

function areBucketsEqual(a: Buckets, b: Buckets): boolean {
  const indexes = uniteIndexes(a.indexes, b.indexes);
  const others = spreadCounts(b, indexes);
  return spreadCounts(a, indexes).every((count, i) => isSame(count, others[i] as number));
}

function isSame(a: number, b: number): boolean {
  return a === b || Object.is(a, b);
}
