/** Converts counters to per-second rates, using the counter reset rule of `@ringwatch/metrics`. */
import { increaseBetween } from '@ringwatch/metrics';

/** Returns the rate between two neighbouring readings, or undefined if no time has elapsed. */
export function rateBetween(
  before: number,
  beforeSeconds: number,
  now: number,
  nowSeconds: number,
): number | undefined {
  const elapsed = nowSeconds - beforeSeconds;
  if (elapsed <= 0) return undefined;
  return Math.min(Number.MAX_VALUE, increaseBetween(before, now) / elapsed);
}

/**
 * Converts a counter column to one rate per timestamp. The rate is null for the first reading, for absent
 * readings, and after a gap longer than `gapSeconds`, where it would be a guess.
 * @param elapsed returns the seconds between the readings at two indexes.
 */
export function ratesOf(
  times: readonly number[],
  counter: readonly (number | null | undefined)[],
  gapSeconds: number,
  elapsed = (from: number, to: number): number => (times[to] as number) - (times[from] as number),
): (number | null)[] {
  let before = -1;
  return times.map((time, at) => {
    const value = counter[at];
    if (typeof value !== 'number') return null;
    const from = before;
    before = at;
    if (from < 0 || time - (times[from] as number) > gapSeconds) return null;
    return rateBetween(counter[from] as number, 0, value, elapsed(from, at)) ?? null;
  });
}
