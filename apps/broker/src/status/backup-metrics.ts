import type { ControlGroup } from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import type { Metrics } from '@ringwatch/service';

/** Exports the scheduled backups. A cluster without any has no series. */
export function publishBackups(control: ControlGroup, metrics: Metrics, clock: Clock): void {
  metrics.gauges(
    'ringwatch_backup_age_seconds',
    'The time since the last complete scheduled backup, or else since the first attempt',
    ['destination'],
    () =>
      control.state.backups.map(({ destination, sinceMs }) => [
        { destination },
        (clock.nowMs() - sinceMs) / 1_000,
      ]),
  );
  metrics.gauges(
    'ringwatch_backup_interval_seconds',
    'The expected interval of a scheduled backup',
    ['destination'],
    () => control.state.backups.map(({ destination, everyMs }) => [{ destination }, everyMs / 1_000]),
  );
}
