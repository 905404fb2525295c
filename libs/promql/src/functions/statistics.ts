/** Numerically careful statistics over `values[from]` to `values[to - 1]`. */

/** The rounding error of `total = sum + value`, for compensated (Kahan-Neumaier) summation. */
export function roundingError(sum: number, value: number, total: number): number {
  if (!Number.isFinite(total)) return 0;
  return Math.abs(sum) >= Math.abs(value) ? sum - total + value : value - total + sum;
}

/** The sum of the values, each multiplied by `scale`. */
export function sumOf(values: ArrayLike<number>, from: number, to: number, scale = 1): number {
  let [sum, error] = [0, 0];
  for (let i = from; i < to; i++) {
    const value = (values[i] as number) * scale;
    const total = sum + value;
    error += roundingError(sum, value, total);
    sum = total;
  }
  return sum + error;
}

/** Scaling by this power of two is exact, and keeps any sum of finite values finite. */
export const OVERFLOW_SCALE = 2 ** -64;

export function meanOf(values: ArrayLike<number>, from: number, to: number): number {
  const sum = sumOf(values, from, to);
  return Number.isFinite(sum)
    ? sum / (to - from)
    : sumOf(values, from, to, OVERFLOW_SCALE) / (to - from) / OVERFLOW_SCALE;
}

/** The population variance, from the distances to the mean. */
export function varianceOf(values: ArrayLike<number>, from: number, to: number): number {
  // Relative to the first value, so that equal values give exactly 0.
  const origin = values[from] as number;
  const offsets = Float64Array.from({ length: to - from }, (_, i) => (values[from + i] as number) - origin);
  const mean = meanOf(offsets, 0, offsets.length);
  return meanOf(
    offsets.map((offset) => (offset - mean) ** 2),
    0,
    offsets.length,
  );
}

/** Interpolates linearly between ranks. NaN counts as the lowest value. Sorts `values` in place. */
export function quantileOf(q: number, values: Float64Array): number {
  if (Number.isNaN(q) || values.length === 0) return Number.NaN;
  if (q < 0 || q > 1) return q * Infinity;
  values.sort(); // NaN sorts last here.
  const nans = values.length - 1 - values.findLastIndex((value) => !Number.isNaN(value));
  const at = (rank: number): number => values[Math.min(rank, values.length - 1) - nans] ?? Number.NaN;
  const rank = q * (values.length - 1);
  const weight = rank - Math.floor(rank);
  return at(Math.floor(rank)) * (1 - weight) + at(Math.floor(rank) + 1) * weight;
}

/** The least-squares line through samples: its slope per second, and its value at `originMs`. */
export function fitLine(
  timestamps: Float64Array,
  values: Float64Array,
  originMs: number,
): { slope: number; intercept: number } {
  const first = values[0] as number;
  if (values.every((value) => value === first))
    return Number.isFinite(first)
      ? { slope: 0, intercept: first }
      : { slope: Number.NaN, intercept: Number.NaN };
  const xs = timestamps.map((timeMs) => (timeMs - originMs) / 1_000);
  const total = (column: Float64Array): number => sumOf(column, 0, column.length);
  const [n, sumX, sumY] = [xs.length, total(xs), total(values)];
  const covariance = total(xs.map((x, i) => x * (values[i] as number))) - (sumX * sumY) / n;
  const slope = covariance / (total(xs.map((x) => x * x)) - (sumX * sumX) / n);
  return { slope, intercept: sumY / n - (slope * sumX) / n };
}
