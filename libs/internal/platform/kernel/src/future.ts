/** Recognises the times that were recorded while a clock was ahead. */

/**
 * The tolerated skew between two clocks, and the default of `limits.futureMaxMs`. Partitions apply their
 * entries with it, so a change needs a new cluster version.
 */
export const SKEW_MS_MAX = 300_000;

/**
 * Returns whether skew cannot explain that `timeMs` is after `nowMs`. Code that keeps the highest time it has
 * seen must not wait for such a time, which may be years away.
 */
export function isFromFuture(timeMs: number, nowMs: number): boolean {
  return timeMs > nowMs + SKEW_MS_MAX;
}
