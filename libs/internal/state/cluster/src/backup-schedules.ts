/** The scheduled backups: a part of the control group's state, from which brokers alert when they stop. */
import { Fault } from '@ringwatch/kernel';

const SCHEDULES_MAX = 16;

export interface BackupSchedule {
  /** A folder or an S3 URL. */
  readonly destination: string;
  readonly everyMs: number;
  /** The end of the last complete backup, or else the start of the first attempt. Unix milliseconds. */
  readonly sinceMs: number;
  /** Whether `sinceMs` is the end of a backup. Snapshots omit it, so it is then unknown until a backup. */
  readonly hasCompleted?: boolean | undefined;
}

export interface BackupScheduleChange extends Pick<BackupSchedule, 'destination' | 'everyMs'> {
  /** False at the start of a backup. */
  readonly isComplete: boolean;
  /** The proposer's wall time. */
  readonly atMs: number;
}

/** Returns the fields of a schedule that a snapshot stores. */
export function toSavedSchedule({ destination, everyMs, sinceMs }: BackupSchedule): BackupSchedule {
  return { destination, everyMs, sinceMs };
}

/** An interval of 0 removes the schedule. @returns the new schedules, or the refusal. */
export function changeSchedules(
  schedules: readonly BackupSchedule[],
  { destination, everyMs, isComplete, atMs }: BackupScheduleChange,
): readonly BackupSchedule[] | Fault {
  const known = schedules.find((schedule) => schedule.destination === destination);
  const others = schedules.filter((schedule) => schedule !== known);
  if (everyMs === 0) {
    if (known !== undefined) return others;
    const names = others.map((schedule) => schedule.destination).join(', ') || 'none';
    const detail = `no backup to ${destination} is scheduled; the scheduled destinations are: ${names}`;
    return new Fault('not_found', detail, { reason: 'schedule_unknown' });
  }
  if (others.length >= SCHEDULES_MAX) {
    const detail =
      `cannot expect backups to ${destination}: the limit is ${SCHEDULES_MAX} destinations; ` +
      'remove one with ringwatch store backups unschedule';
    return new Fault('failed_precondition', detail, { reason: 'too_many_schedules' });
  }
  const sinceMs = isComplete || known === undefined ? atMs : known.sinceMs;
  const hasCompleted = isComplete || known === undefined ? isComplete : known.hasCompleted;
  return [...others, { destination, everyMs, sinceMs, hasCompleted }];
}
