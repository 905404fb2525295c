/**
 * Relates the deltas in a range to the time that they cover. A range of 135 s holds 13 or 14 deltas of 10 s,
 * so their plain sum is up to 4% off. Only a steady series is corrected: the sum of sporadic deltas, and of a
 * series that starts or ends within the range, is exact as it is.
 */
import { firstAbove } from '@ringwatch/promql/internal';

/** Replicas that share a series give it a pattern of this many deltas, which repeats with their interval. */
const PATTERN_MAX = 16;
/** The jitter of an export, as a share of the mean gap. */
const JITTER = 0.1;
/** A longer gap may be a pause between sporadic deltas, unless it occurs three times. */
const USUAL_INTERVAL_MS_MAX = 66_000;
/** A smaller correction is omitted, so that whole counts stay whole despite jitter. */
const CORRECTION_MIN = 0.005;
/** A range with a single export does not show the interval. This time before the range holds two more. */
export const LOOKBEHIND_MS = 2 * USUAL_INTERVAL_MS_MAX;

/** Returns whether a range needs the timestamps before it. Aligned replicas export within one second. */
export function needsLookbehind(inRange: Float64Array, rangeMs: number): boolean {
  return rangeMs < LOOKBEHIND_MS && (inRange.at(-1) as number) - (inRange[0] as number) < 1_000;
}

export function sliceTimes(timesMs: Float64Array, afterMs: number, untilMs: number): Float64Array {
  return timesMs.subarray(firstAbove(timesMs, afterMs), firstAbove(timesMs, untilMs));
}

/**
 * Returns the factor from the sum of the deltas after `startMs` to the increase in their range.
 * @param timesMs the timestamps up to `endMs`. Those before the range only help to find the interval.
 */
export function findCoverageFactor(timesMs: Float64Array, startMs: number, endMs: number): number {
  const count = timesMs.length - firstAbove(timesMs, startMs);
  if (count === 0) return 1;
  for (let size = 1; size <= PATTERN_MAX && 2 * size <= timesMs.length; size++) {
    const recent = timesMs.subarray(-Math.max(count, 2 * size));
    const intervalMs = findInterval(recent, size);
    if (intervalMs === undefined) continue;
    const gapMs = intervalMs / size;
    const previousMs = (recent[size - 1] as number) - intervalMs;
    const nextMs = (recent.at(-size) as number) + intervalMs;
    if (previousMs > startMs + JITTER * gapMs || nextMs < endMs - JITTER * gapMs) continue;
    const factor = (endMs - startMs) / (count * gapMs);
    return Math.abs(factor - 1) < CORRECTION_MIN ? 1 : factor;
  }
  return 1;
}

/** Returns the time after which a pattern of `size` deltas repeats, or undefined if it does not. */
function findInterval(timesMs: Float64Array, size: number): number | undefined {
  const { length } = timesMs;
  const repeats = Math.floor((length - 1) / size);
  const intervalMs = ((timesMs[repeats * size] as number) - (timesMs[0] as number)) / repeats;
  if (intervalMs > USUAL_INTERVAL_MS_MAX && repeats < 3) return undefined;
  for (let i = size; i < length; i++) {
    const ownMs = (timesMs[i] as number) - (timesMs[i - size] as number);
    if (Math.abs(ownMs - intervalMs) > (JITTER * intervalMs) / size) return undefined;
  }
  return intervalMs;
}
