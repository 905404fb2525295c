/**
 * Schedules measurements at multiples of the interval in wall-clock time, so that all hosts' reports align.
 *
 * 1. Measurements never overlap: a slow measurement delays the next.
 * 2. A timestamp is never repeated, because (host, timestamp) is a report's key. After a small backward step
 *    of the system clock, sampling pauses until the clock has caught up.
 */
import { sleep, type Clock } from '@ringwatch/kernel';

/** A larger backward step is treated as a clock correction, and sampling continues from the new time. */
const STEP_BACK_MAX_MS = 60_000;

/** Calls `measure` with Unix seconds until `signal` aborts. An error from `measure` ends the loop. */
export async function sampleEvery(
  intervalMs: number,
  clock: Clock,
  signal: AbortSignal,
  measure: (timestamp: number, seconds: number) => Promise<void>,
): Promise<void> {
  let lastMs = Number.NEGATIVE_INFINITY;
  let lastMonotonicMs = clock.monotonicMs() - intervalMs;
  let nowMs = clock.nowMs();
  while (!signal.aborted) {
    await sleep(clock, Math.ceil(intervalMs - (nowMs % intervalMs)), signal);
    // Read the clock once: after an early timer, a second read could pass the boundary and skip a
    // measurement.
    nowMs = clock.nowMs();
    const slotMs = Math.floor(nowMs / intervalMs) * intervalMs;
    if (signal.aborted || (slotMs <= lastMs && lastMs - slotMs < STEP_BACK_MAX_MS)) continue;
    const seconds = (clock.monotonicMs() - lastMonotonicMs) / 1_000;
    lastMs = slotMs;
    lastMonotonicMs = clock.monotonicMs();
    await measure(slotMs / 1_000, seconds);
    nowMs = clock.nowMs();
  }
}
