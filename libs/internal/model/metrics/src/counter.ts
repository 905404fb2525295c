/**
 * Counter reset detection, shared by typed queries, summaries, rollups and the dashboard. PromQL has
 * Prometheus' rule instead, in which every fall is a reset.
 *
 * A counter only increases, and resets to zero when its source restarts. Some counters also dip without a
 * reset, such as the kernel's iowait and idle times, or a sum that loses one of its terms. Treated as a
 * reset, a dip of 0.01 s would look like minutes of work.
 *
 * The rule compares neighbouring samples only, so a total does not depend on how a range is split into steps:
 *
 * 1. A rise counts.
 * 2. A fall of less than one eighth is a dip and counts 0. (VictoriaMetrics uses the same threshold.)
 * 3. A larger fall is a reset, and the increase is the new sample.
 */

/** A fall of at least this fraction of the previous sample is a reset. */
const RESET_FRACTION = 1 / 8;

/** Returns a counter's increase between two neighbouring samples. It is never negative. */
export function increaseBetween(previous: number, sample: number): number {
  if (sample >= previous) return sample - previous;
  return isReset(previous, sample) ? Math.max(0, sample) : 0;
}

export function isReset(previous: number, sample: number): boolean {
  return sample < previous && previous - sample >= previous * RESET_FRACTION;
}
