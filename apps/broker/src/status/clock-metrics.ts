import type { ClockHold, GuardedClock } from '@ringwatch/kernel';
import type { Metrics } from '@ringwatch/service';

/** Exports the hold on deletion. All gauges are 0 without a hold. */
export function publishClockHold(clock: GuardedClock, metrics: Metrics): void {
  const gauge = (name: string, help: string, field: keyof ClockHold): unknown =>
    metrics.gauge(name, help, [], () => (clock.hold?.[field] ?? 0) / 1_000);
  gauge('ringwatch_clock_held_seconds', 'How far the clock is ahead of the time of deletion', 'aheadMs');
  gauge('ringwatch_clock_jump_seconds', 'The largest unconfirmed jump of the clock', 'jumpMs');
  gauge('ringwatch_clock_hold_remaining_seconds', 'Running time until that jump is accepted', 'remainingMs');
}
