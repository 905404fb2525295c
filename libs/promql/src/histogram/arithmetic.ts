/** Adds, subtracts and scales histograms. */
import { align, areCompatible, areListsEqual } from './alignment.ts';
import { NO_BUCKETS, type Buckets, type Histogram } from './histogram.ts';

type ResetHint = Histogram['resetHint'];

/** Returns undefined if one histogram has exponential buckets and the other has custom buckets. */
export function addHistograms(a: Histogram, b: Histogram): Histogram | undefined {
  return areCompatible(a, b) ? combine(a, b, 1, mergeHints(a.resetHint, b.resetHint)) : undefined;
}

/** As {@link addHistograms}. A difference is a gauge histogram. */
export function subtractHistograms(a: Histogram, b: Histogram): Histogram | undefined {
  return areCompatible(a, b) ? combine(a, b, -1, 'gauge') : undefined;
}

/** Multiplies the sum and all counts. A negative factor gives a gauge histogram. */
export function scaleHistogram(histogram: Histogram, factor: number): Histogram {
  return rescale(histogram, factor, 1);
}

/** A division by zero removes all buckets but the zero bucket. */
export function divideHistogram(histogram: Histogram, divisor: number): Histogram {
  const quotient = rescale(histogram, 1, divisor);
  return divisor === 0 ? { ...quotient, positive: NO_BUCKETS, negative: NO_BUCKETS } : quotient;
}

/** Returns the hint of a sum. */
export function mergeHints(a: ResetHint, b: ResetHint): ResetHint {
  if (a === b) return a;
  return a === 'gauge' || b === 'gauge' ? 'gauge' : 'unknown';
}

function combine(left: Histogram, right: Histogram, sign: 1 | -1, resetHint: ResetHint): Histogram {
  const [a, b] = align(left, right);
  return {
    schema: a.schema,
    count: a.count + sign * b.count,
    sum: a.sum + sign * b.sum,
    zeroThreshold: a.zeroThreshold,
    zeroCount: a.zeroCount + sign * b.zeroCount,
    positive: combineBuckets(a.positive, b.positive, sign),
    negative: combineBuckets(a.negative, b.negative, sign),
    customBounds: a.customBounds,
    resetHint,
  };
}

/** Hot path. Counts are plain arrays, because a typed array of this size is allocated off the heap. */
function combineBuckets(a: Buckets, b: Buckets, sign: 1 | -1): Buckets {
  if (b.indexes.length === 0) return a;
  const indexes = uniteIndexes(a.indexes, b.indexes);
  const counts = spreadCounts(a, indexes);
  const others = indexes.length === b.indexes.length ? b.counts : spreadCounts(b, indexes);
  for (let i = 0; i < counts.length; i++) (counts[i] as number) += sign * (others[i] as number);
  return { indexes, counts };
}

/** Returns `a` itself if it has all indexes of `b`. */
export function uniteIndexes(a: ArrayLike<number>, b: ArrayLike<number>): ArrayLike<number> {
  if (areListsEqual(a, b)) return a;
  const united: number[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const index = Math.min(a[i] ?? Infinity, b[j] ?? Infinity);
    united.push(index);
    if (a[i] === index) i++;
    if (b[j] === index) j++;
  }
  return united.length === a.length ? a : united;
}

/** Returns a count for each of `indexes`, which must include the buckets' own. */
export function spreadCounts(buckets: Buckets, indexes: ArrayLike<number>): number[] {
  const counts = new Array<number>(indexes.length);
  let next = 0;
  for (let i = 0; i < indexes.length; i++) {
    const isPresent = next < buckets.indexes.length && buckets.indexes[next] === indexes[i];
    counts[i] = isPresent ? (buckets.counts[next] as number) : 0;
    if (isPresent) next++;
  }
  return counts;
}

function rescale(histogram: Histogram, factor: number, divisor: number): Histogram {
  return {
    schema: histogram.schema,
    count: (histogram.count * factor) / divisor,
    sum: (histogram.sum * factor) / divisor,
    zeroThreshold: histogram.zeroThreshold,
    zeroCount: (histogram.zeroCount * factor) / divisor,
    positive: rescaleBuckets(histogram.positive, factor, divisor),
    negative: rescaleBuckets(histogram.negative, factor, divisor),
    customBounds: histogram.customBounds,
    resetHint: factor < 0 || divisor < 0 ? 'gauge' : histogram.resetHint,
  };
}

/** An empty bucket stays empty, as an absent one does, even if the factor is not finite. */
function rescaleBuckets({ indexes, counts }: Buckets, factor: number, divisor: number): Buckets {
  if (indexes.length === 0) return NO_BUCKETS;
  const scaled = new Array<number>(counts.length);
  for (let i = 0; i < counts.length; i++) {
    const count = counts[i] as number;
    scaled[i] = count === 0 ? 0 : (count * factor) / divisor;
  }
  return { indexes, counts: scaled };
}
