import type { JSX } from 'preact';
import { formatInstant } from '../../format/instant.ts';
import type { HostRoute } from '../../route.ts';
import { shownName } from '../../shell/shown-name.ts';
import { TopicLink } from '../linked-chart.tsx';
import type { Health } from './use-health.ts';

const SUBJECTS_MAX = 5;

export interface FaultListProps {
  readonly route: HostRoute;
  readonly health: Health;
}

/** The faults of a machine, each with a link to its chart. */
export function FaultList({ route, health: { faults, silentSince } }: FaultListProps): JSX.Element | null {
  if (faults.length === 0) return null;
  return (
    <ul class="machine-faults" aria-label="Faults">
      {faults.map(({ title, topic, tone, subjects }) => (
        <li key={title}>
          <TopicLink class={`note-${tone}`} to={{ ...route, chart: topic }}>
            <b>
              {title}
              {subjects.length > 1 && 's'}:
            </b>{' '}
            <bdi>{subjects.slice(0, SUBJECTS_MAX).map(shownName).join(', ')}</bdi>
            {subjects.length > SUBJECTS_MAX && ` and ${subjects.length - SUBJECTS_MAX} more`}
          </TopicLink>
        </li>
      ))}
      {silentSince !== undefined && (
        <li class="muted">as of the last data, {formatInstant(Math.floor(silentSince))}</li>
      )}
    </ul>
  );
}
