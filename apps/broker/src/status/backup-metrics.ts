import type { ControlGroup } from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import { isFromFuture } from '@ringwatch/kernel/internal/future';
import type { Metrics } from '@ringwatch/service';

/** Exports the scheduled backups. A cluster without any has no series. */
export function publishBackups(control: ControlGroup, metrics: Metrics, clock: Clock): void {
  /** By a `sinceMs` from the future: the monotonic time at which it was noticed. Its age counts from then. */
  const noticed = new Map<number, number>();
  const measureAgeMs = (sinceMs: number): number => {
    if (!isFromFuture(sinceMs, clock.nowMs())) return clock.nowMs() - sinceMs;
    for (const known of noticed.keys())
      if (!control.state.backups.some((schedule) => schedule.sinceMs === known)) noticed.delete(known);
    const noticedMs = noticed.get(sinceMs) ?? clock.monotonicMs();
    noticed.set(sinceMs, noticedMs);
    return clock.monotonicMs() - noticedMs;
  };
  metrics.gauges(
    'ringwatch_backup_age_seconds',
    'The time since the last complete scheduled backup, or else since the first attempt',
    ['destination'],
    () =>
      control.state.backups.map(({ destination, sinceMs }) => [
        { destination },
        measureAgeMs(sinceMs) / 1_000,
      ]),
  );
  metrics.gauges(
    'ringwatch_backup_interval_seconds',
    'The expected interval of a scheduled backup',
    ['destination'],
    () => control.state.backups.map(({ destination, everyMs }) => [{ destination }, everyMs / 1_000]),
  );
}
