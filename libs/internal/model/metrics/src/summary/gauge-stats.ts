/**
 * The statistics of a gauge in a summary: count, min, max, sum, last.
 *
 * If the sum is outside the range of float64, sum and count are stored multiplied by {@link LARGE_SCALE}.
 * `sum / count` is then still the mean, and a count between 0 and 1 identifies the case.
 */
import { roundingError, Sum } from '../sum.ts';
import { shortestDecimal } from './shortest-decimal.ts';

/** An hour has fewer than 2^24 reports of a host, so a scaled count is below 1 and a scaled sum is finite. */
const LARGE_SCALE = 2 ** -24;
/** Rounding changes a sum by at most this fraction (of 1, if the sum is smaller). */
const ROUNDING_MAX = 1e-12;

/** Adds a value. Returns the rounding error of the sum, which the caller accumulates. */
export function addGaugeValue(stats: Float64Array, at: number, value: number): number {
  const count = stats[at] as number;
  stats[at] = count + 1;
  if (count === 0) {
    stats.fill(value, at + 1, at + 5);
    return 0;
  }
  const before = stats[at + 3] as number;
  const sum = before + value;
  if (value < (stats[at + 1] as number)) stats[at + 1] = value;
  if (value > (stats[at + 2] as number)) stats[at + 2] = value;
  stats[at + 3] = sum;
  stats[at + 4] = value;
  return roundingError(before, value, sum);
}

/** Merges the statistics of a later span into `stats`. Both must have values. */
export function joinGauge(stats: Float64Array, at: number, next: Float64Array, nextAt: number): void {
  const sum = new Sum();
  const count = addGaugeSum(sum, stats, at) + addGaugeSum(sum, next, nextAt);
  stats[at + 1] = Math.min(stats[at + 1] as number, next[nextAt + 1] as number);
  stats[at + 2] = Math.max(stats[at + 2] as number, next[nextAt + 2] as number);
  stats[at + 4] = next[nextAt + 4] as number;
  setGaugeSum(stats, at, count, sum);
}

/** Adds the sum of a gauge's values to `sum`, and returns their count. */
export function addGaugeSum(sum: Sum, stats: Float64Array, at: number): number {
  const count = stats[at] as number;
  const stored = stats[at + 3] as number;
  const scale = count < 1 ? LARGE_SCALE : 1;
  // Release 3ab8ab0 stored an overflow as Infinity. The sum can be recovered if all values are equal.
  if (!Number.isFinite(stored) && stats[at + 1] === stats[at + 2])
    sum.add((stats[at + 1] as number) * (count * LARGE_SCALE), LARGE_SCALE);
  else sum.add(stored, scale);
  return count / scale;
}

/** Stores count and sum. Min and max must be up to date. */
export function setGaugeSum(stats: Float64Array, at: number, count: number, sum: Sum): void {
  const { value } = sum;
  const scaled = sum.scaledBy(LARGE_SCALE);
  const isLarge = !Number.isFinite(value) && Number.isFinite(scaled) && count * LARGE_SCALE < 1;
  stats[at] = isLarge ? count * LARGE_SCALE : count;
  stats[at + 3] = isLarge ? scaled : roundGaugeSum(stats, at, value);
}

/** Removes the error that decimal values have as float64, so that the sum compresses like the values. */
export function roundGaugeSum(stats: Float64Array, at: number, sum: number): number {
  const greatest = Math.max(Math.abs(stats[at + 1] as number), Math.abs(stats[at + 2] as number));
  const error = 2 * Number.EPSILON * greatest * (stats[at] as number);
  return shortestDecimal(sum, Math.min(error, ROUNDING_MAX * Math.max(1, Math.abs(sum))));
}

/** Returns the number of values for a count as it is stored. */
export function unscaledCount(count: number): number {
  return count < 1 ? count / LARGE_SCALE : count;
}
