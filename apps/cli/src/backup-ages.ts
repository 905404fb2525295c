/** Formats the age of the scheduled backups. */
import type { Cluster } from '@ringwatch/contracts';
import { describeDuration } from '@ringwatch/kernel';
import { asLines } from '@ringwatch/operator-client';
import { ago } from './cluster-view.ts';

const UNSCHEDULED = 'backup: none is scheduled; see --expect-every in ringwatch store backup --help';

export function formatBackups({ backups }: Pick<Cluster, 'backups'>): string {
  if (backups === undefined) return '';
  const lines = backups.schedules.map(({ destination, everyMs, ageMs, hasCompleted, isOverdue }) => {
    const expectation = `${isOverdue ? 'overdue, ' : ''}expected every ${describeDuration(everyMs)}`;
    return `backup to ${destination}: ${describeEvent(hasCompleted)} ${ago(ageMs)} ago (${expectation})`;
  });
  return asLines(lines.length === 0 ? [UNSCHEDULED] : lines);
}

function describeEvent(hasCompleted: boolean | undefined): string {
  if (hasCompleted === undefined) return 'last completed or first attempted';
  return hasCompleted ? 'last completed' : 'never completed, first attempted';
}
