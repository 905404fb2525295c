import type { Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

/**
 * The clock by which reports expire. It follows the wall clock, but never goes back and advances at most at
 * twice real speed. A brief wall-clock jump therefore shortens the life of stored reports only by the
 * duration of the jump.
 */
export function expiryClock(clock: Clock = systemClock): Clock {
  let timeMs = clock.nowMs();
  let atMs = clock.monotonicMs();
  return {
    nowMs: () => {
      const passedMs = clock.monotonicMs() - atMs;
      atMs += passedMs;
      timeMs = Math.min(Math.max(clock.nowMs(), timeMs), timeMs + 2 * passedMs);
      return timeMs;
    },
    monotonicMs: () => clock.monotonicMs(),
    after: (delayMs, fire) => clock.after(delayMs, fire),
  };
}
