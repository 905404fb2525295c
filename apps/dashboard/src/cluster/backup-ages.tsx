import type { Cluster } from '@ringwatch/contracts';
import { describeDuration } from '@ringwatch/kernel';
import type { JSX } from 'preact';
import { formatAge } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import './backup-ages.css';

/** The age of each scheduled backup. */
export function BackupAges({ backups }: Pick<Cluster, 'backups'>): JSX.Element | null {
  if (backups === undefined) return null;
  return (
    <section class="backup-ages" aria-label="Backups">
      {backups.schedules.length === 0 && (
        <p class="muted">
          No backup is scheduled. Its age appears here after{' '}
          <code>ringwatch store backup DESTINATION --incremental --expect-every 1d</code>.
        </p>
      )}
      {backups.schedules.map(({ destination, everyMs, ageMs, hasCompleted, isOverdue }) => (
        <p
          key={destination}
          class={`note ${isOverdue || hasCompleted === false ? 'note-warn' : 'note-info'}`}
        >
          <span>
            <b>
              {isOverdue && 'Overdue. '}
              {describeEvent(hasCompleted)} {formatAge(ageMs)} ago
            </b>{' '}
            to <code>{shownName(destination)}</code>, expected every {describeDuration(everyMs)}.
          </span>
        </p>
      ))}
    </section>
  );
}

function describeEvent(hasCompleted: boolean | undefined): string {
  if (hasCompleted === undefined) return 'Last backup or first attempt';
  return hasCompleted ? 'Last backup' : 'No backup has completed. First attempt';
}
