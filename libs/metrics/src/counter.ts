/**
 * Counter reset detection, shared by live charts, summaries and rollups.
 *
 * A counter only increases, and resets to zero when its source restarts. Some counters also dip slightly
 * without a reset, such as the kernel's iowait and idle times, or a sum that loses one of its terms. Treated
 * as a reset, a dip of 0.01 s would look like minutes of work. Each counter therefore has a level, which is
 * the baseline for the next increase:
 *
 * 1. A reading less than one eighth below the level is a dip. The increase is zero and the level is
 *    unchanged. (The threshold is the one in VictoriaMetrics' `removeCounterResets`.)
 * 2. A larger drop is a reset, and the increase is the reading itself.
 * 3. An increase is never negative. Without resets, the increases add up to the rise of the level.
 */

/** A drop of at least this fraction of the level is a reset. */
const RESET_FRACTION = 1 / 8;

/** Returns the level after `reading`, which is the baseline for the next {@link counterIncrease}. */
export function counterLevel(level: number, reading: number): number {
  return reading < level && !isReset(level, reading) ? level : reading;
}

/** Returns the counter's increase from `level` to `reading`. */
export function counterIncrease(level: number, reading: number): number {
  if (reading >= level) return reading - level;
  return isReset(level, reading) ? Math.max(0, reading) : 0;
}

function isReset(level: number, reading: number): boolean {
  return level - reading >= level * RESET_FRACTION;
}
