/** Lets the periodic tasks of a thread share their wake-ups, which are most of an idle process's CPU. */
import type { Clock } from './clock.ts';

/** A timer may fire this much early, which must not start the same period again. */
const EARLY_MS = 2;

/** Returns the delay until the next multiple of `periodMs` on the monotonic clock. */
export function alignedDelayMs(clock: Pick<Clock, 'monotonicMs'>, periodMs: number): number {
  const delayMs = periodMs - (Math.floor(clock.monotonicMs()) % periodMs);
  return delayMs > EARLY_MS ? delayMs : delayMs + periodMs;
}
