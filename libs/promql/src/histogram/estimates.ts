/**
 * Estimates from the buckets of one native histogram. Observations are taken to be uniform on a logarithmic
 * scale in an exponential bucket, and on a linear scale in the zero bucket and in a custom bucket.
 */
import { sumOf } from '../functions/statistics.ts';
import { listBuckets, readZeroBucket, type Bucket } from './bounds.ts';
import { CUSTOM_SCHEMA, type Buckets, type Histogram } from './histogram.ts';

/** A bucket with the bounds that an estimate assumes. */
export interface Interval extends Pick<Bucket, 'lower' | 'upper' | 'count'> {
  readonly isLinear: boolean;
}

/** Returns the value below which the fraction `q` of the observations lies. */
export function estimateQuantile(q: number, histogram: Histogram): number {
  if (q < 0 || q > 1) return q * Infinity;
  if (Number.isNaN(q) || histogram.count === 0) return Number.NaN;
  const intervals = listIntervals(histogram);
  // A search from the nearer end has less rounding error. NaN observations rank above all buckets.
  const isAscending = q < 0.5 || Number.isNaN(histogram.sum);
  if (!isAscending) intervals.reverse();
  const rank = (isAscending ? q : 1 - q) * histogram.count;
  let passed = 0;
  for (const interval of intervals) {
    passed += interval.count;
    if (!(passed >= rank)) continue;
    const reached = Math.min(passed, histogram.count);
    const below = isAscending ? rank - (reached - interval.count) : reached - rank;
    return valueAtShare(interval, below / interval.count);
  }
  return Number.isNaN(histogram.sum) ? Number.NaN : (intervals.at(-1)?.upper ?? 0);
}

/** Returns the fraction of the observations between two values. */
export function estimateFraction(lower: number, upper: number, histogram: Histogram): number {
  if (histogram.count === 0 || Number.isNaN(lower) || Number.isNaN(upper)) return Number.NaN;
  if (lower >= upper) return 0;
  const intervals = listIntervals(histogram);
  const total = Number.isNaN(histogram.sum) ? countInBuckets(histogram) : histogram.count;
  const rankOf = (value: number): number => Math.min(estimateRank(value, intervals) ?? total, total);
  return (rankOf(upper) - rankOf(lower)) / histogram.count;
}

/** Returns the population variance, with each observation at the middle of its bucket. */
export function estimateVariance(histogram: Histogram): number {
  const mean = histogram.sum / histogram.count;
  const squares = listBuckets(histogram).map(({ lower, upper, count }) => {
    const isLinear = histogram.schema === CUSTOM_SCHEMA || (lower <= 0 && upper >= 0);
    return count * (middleOf({ lower, upper, isLinear }) - mean) ** 2;
  });
  return sumOf(squares, 0, squares.length) / histogram.count;
}

/** An observation of NaN is in the count and in no bucket. */
export function hasNanObservations(histogram: Histogram): boolean {
  return Number.isNaN(histogram.sum) && countInBuckets(histogram) < histogram.count;
}

/** The zero bucket ends at zero if the histogram has buckets on only one side. */
export function readZeroInterval(histogram: Histogram): Interval {
  const { lower, upper, count } = readZeroBucket(histogram);
  const hasPositive = hasObservations(histogram.positive);
  const hasNegative = hasObservations(histogram.negative);
  return {
    lower: hasPositive && !hasNegative ? 0 : lower,
    upper: hasNegative && !hasPositive ? 0 : upper,
    count,
    isLinear: true,
  };
}

/** Returns the share of an interval's observations up to `value`, which must lie inside it. */
export function shareBelow({ lower, upper, isLinear }: Interval, value: number): number {
  if (isLinear) return (value - lower) / (upper - lower);
  return (logOf(value) - logOf(lower)) / (logOf(upper) - logOf(lower));
}

export function middleOf({ lower, upper, isLinear }: Omit<Interval, 'count'>): number {
  return isLinear ? (lower + upper) / 2 : Math.sign(upper) * Math.sqrt(lower * upper);
}

function listIntervals(histogram: Histogram): Interval[] {
  const isCustom = histogram.schema === CUSTOM_SCHEMA;
  return listBuckets(histogram).map(({ lower, upper, count }) => {
    if (!isCustom && lower <= 0 && upper >= 0) return readZeroInterval(histogram);
    // As in a classic histogram, the first bucket starts at 0, unless its bound is not positive.
    const startsAtZero = isCustom && lower === -Infinity && upper > 0;
    return { lower: startsAtZero ? 0 : lower, upper, count, isLinear: isCustom };
  });
}

/** Returns the number of observations up to `value`, or undefined if it lies above all buckets. */
function estimateRank(value: number, intervals: readonly Interval[]): number | undefined {
  let rank = 0;
  for (const interval of intervals) {
    if (value <= interval.lower) return rank;
    if (value < interval.upper)
      return rank + interval.count * (interval.lower === -Infinity ? 1 : shareBelow(interval, value));
    rank += interval.count;
  }
  return undefined;
}

/** The inverse of {@link shareBelow}. An unbounded custom bucket gives its finite bound. */
function valueAtShare({ lower, upper, isLinear }: Interval, share: number): number {
  if (isLinear && lower === -Infinity) return upper;
  if (isLinear && upper === Infinity) return lower;
  if (isLinear) return lower + (upper - lower) * share;
  return Math.sign(upper) * 2 ** (logOf(lower) + (logOf(upper) - logOf(lower)) * share);
}

function logOf(value: number): number {
  return Math.log2(Math.abs(value));
}

function countInBuckets(histogram: Histogram): number {
  return listBuckets(histogram).reduce((total, { count }) => total + count, 0);
}

function hasObservations({ counts }: Buckets): boolean {
  for (let i = 0; i < counts.length; i++) if (counts[i] !== 0) return true;
  return false;
}
