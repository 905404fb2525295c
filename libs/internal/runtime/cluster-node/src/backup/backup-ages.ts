/** The age of each scheduled backup, for the cluster status and the metrics. */
import type { BackupSchedule } from '@ringwatch/cluster';
import type { Cluster } from '@ringwatch/contracts';
import { isFromFuture, type Clock } from '@ringwatch/kernel';

/** As in the built-in rule `RingwatchBackupOverdue`. */
const OVERDUE_INTERVALS = 1.5;

export class BackupAges {
  /** By a `sinceMs` from the future: the monotonic time at which it was noticed. Its age counts from then. */
  readonly #noticed = new Map<number, number>();

  constructor(
    private readonly schedules: () => readonly BackupSchedule[],
    private readonly clock: Clock,
  ) {}

  list(): NonNullable<Cluster['backups']>['schedules'] {
    return this.schedules().map((schedule) => {
      const { destination, everyMs, hasCompleted } = schedule;
      const ageMs = this.#measureAgeMs(schedule.sinceMs);
      const isOverdue = ageMs > OVERDUE_INTERVALS * everyMs;
      return { destination, everyMs, ageMs, hasCompleted, isOverdue };
    });
  }

  #measureAgeMs(sinceMs: number): number {
    const { clock } = this;
    if (!isFromFuture(sinceMs, clock.nowMs())) return clock.nowMs() - sinceMs;
    for (const known of this.#noticed.keys())
      if (!this.schedules().some((schedule) => schedule.sinceMs === known)) this.#noticed.delete(known);
    const noticedMs = this.#noticed.getOrInsertComputed(sinceMs, () => clock.monotonicMs());
    return clock.monotonicMs() - noticedMs;
  }
}
