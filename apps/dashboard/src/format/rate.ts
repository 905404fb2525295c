/** Converts counters to per-second rates, using the counter reset rule of `@ringwatch/metrics`. */
import { counterIncrease, counterLevel } from '@ringwatch/metrics';

/** Returns the rate since the counter was at level `before`, or undefined if no time has elapsed. */
export function rateBetween(
  before: number,
  beforeSeconds: number,
  now: number,
  nowSeconds: number,
): number | undefined {
  const elapsed = nowSeconds - beforeSeconds;
  if (elapsed <= 0) return undefined;
  return Math.min(Number.MAX_VALUE, counterIncrease(before, now) / elapsed);
}

/**
 * Converts a counter column to one rate per timestamp. The rate is null for the first reading, for absent
 * readings, and after a gap longer than `gapSeconds`, where it would be a guess.
 */
export function ratesOf(
  times: readonly number[],
  counter: readonly (number | null | undefined)[],
  gapSeconds: number,
): (number | null)[] {
  const rates: (number | null)[] = [];
  let before: { value: number; at: number } | undefined;
  for (let i = 0; i < times.length; i++) {
    const value = counter[i] ?? null;
    const at = times[i] as number;
    const usable = value !== null && before !== undefined && at - before.at <= gapSeconds;
    rates.push(usable && before ? (rateBetween(before.value, before.at, value, at) ?? null) : null);
    if (value !== null) before = { value: before ? counterLevel(before.value, value) : value, at };
  }
  return rates;
}
