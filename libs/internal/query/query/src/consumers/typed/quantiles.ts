/** Quantiles, which queries name as percentiles: `p50`, `p95`, `p99.9`. */

const PERCENTILE = /^p(100|\d{1,2}(?:\.\d{1,3})?)$/;

/** @returns the quantile from 0 to 1, or undefined if `name` is not a percentile. */
export function parseQuantile(name: string): number | undefined {
  const percent = PERCENTILE.exec(name)?.[1];
  return percent === undefined ? undefined : Number(percent) / 100;
}

/** Interpolates linearly between the two nearest values, as PromQL does. `values` must not be empty. */
export function quantileOf(quantile: number, values: readonly number[]): number {
  const sorted = Float64Array.from(values).sort();
  const rank = quantile * (sorted.length - 1);
  const [lower, upper] = [sorted[Math.floor(rank)] as number, sorted[Math.ceil(rank)] as number];
  const weight = rank - Math.floor(rank);
  return lower === upper ? lower : lower * (1 - weight) + upper * weight;
}
