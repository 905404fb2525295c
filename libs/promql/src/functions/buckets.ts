/** Estimates from the buckets of one classic histogram at one time. */

/** Cumulative counts by upper bound. The bounds are ascending and distinct. */
export interface Buckets {
  readonly bounds: number[];
  readonly counts: number[];
}

/** Counts that differ by less than this fraction differ by rounding only. */
const COUNT_TOLERANCE = 1e-12;

/** Makes the counts monotonic. @returns true if a count was really lower than the count before. */
export function repairCounts({ counts }: Buckets): boolean {
  let isRepaired = false;
  for (let i = 1; i < counts.length; i++) {
    const [previous, count] = [counts[i - 1] as number, counts[i] as number];
    const isRounding = Math.abs(count - previous) < COUNT_TOLERANCE * (Math.abs(count) + Math.abs(previous));
    isRepaired ||= count < previous && !isRounding;
    if (count < previous || isRounding) counts[i] = previous;
  }
  return isRepaired;
}

/** Interpolates linearly within a bucket. The first bucket starts at 0, unless its bound is not positive. */
export function bucketQuantile(q: number, { bounds, counts }: Buckets): number {
  if (Number.isNaN(q)) return q;
  if (q < 0 || q > 1) return q * Infinity;
  const total = counts.at(-1) as number;
  if (bounds.at(-1) !== Infinity || bounds.length < 2 || total === 0) return Number.NaN;
  const rank = q * total;
  const bucket = bucketOfRank(rank, counts);
  if (bucket === bounds.length - 1) return bounds.at(-2) as number;
  const [upper, count] = [bounds[bucket] as number, counts[bucket] as number];
  if (bucket === 0 && upper <= 0) return upper;
  const [lower, below] = [bounds[bucket - 1] ?? 0, counts[bucket - 1] ?? 0];
  return lower + (upper - lower) * ((rank - below) / (count - below));
}

/** A binary search, as in Prometheus. If a count is NaN, a linear search could find another bucket. */
function bucketOfRank(rank: number, counts: readonly number[]): number {
  let [low, high] = [0, counts.length - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((counts[middle] as number) >= rank) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The estimated fraction of the observations between two values. */
export function bucketFraction(lower: number, upper: number, buckets: Buckets): number {
  const total = buckets.counts.at(-1) as number;
  if (buckets.bounds.at(-1) !== Infinity || total === 0 || Number.isNaN(lower) || Number.isNaN(upper))
    return Number.NaN;
  if (lower >= upper) return 0;
  return (Math.min(rankOf(upper, buckets), total) - Math.min(rankOf(lower, buckets), total)) / total;
}

/** The estimated number of observations up to `value`. */
function rankOf(value: number, { bounds, counts }: Buckets): number {
  const bucket = bounds.findIndex((bound) => bound > value);
  if (bucket < 0) return counts.at(-1) as number;
  const [upper, count] = [bounds[bucket] as number, counts[bucket] as number];
  const [lower, below] = [bounds[bucket - 1] ?? (upper > 0 ? 0 : -Infinity), counts[bucket - 1] ?? 0];
  if (value <= lower) return below;
  return lower === -Infinity ? count : below + ((count - below) * (value - lower)) / (upper - lower);
}
