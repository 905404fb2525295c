/** The links that lead to "What changed?". */
import type { JSX } from 'preact';
import { hostOf } from '../alerts/active-alerts.ts';
import type { Labels } from '../chart/prometheus-api.ts';
import { CHANGES, formatRoute, navigate, route, type ChangesRoute } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { SYSTEM_JOB } from '../system/system-job.ts';
import { chartSubjects, pressedChart } from './chart-subjects.ts';
import { joinSubjects } from './join-subjects.ts';

/** A cause precedes its alert by up to the window of a typical rate. */
const ALERT_MARGIN_SECONDS = 300;

type ChangesLinkProps = Partial<Pick<ChangesRoute, 'host' | 'matches' | 'frozen'>>;

function ChangesLink(props: ChangesLinkProps): JSX.Element {
  const { frozen, compare } = route.value;
  const to = { ...CHANGES, frozen, compare, ...props };
  return (
    <a class="button" href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
      What changed?
    </a>
  );
}

/** Ranks the paused range for the chart that it was selected on, or else for all charts of the page. */
export function RangeChangesLink(): JSX.Element | null {
  const here = route.value;
  if (here.page === 'host') return <ChangesLink host={here.hostId} />;
  // Each alert has its own link.
  if (here.page === 'changes' || here.page === 'alerts') return null;
  const subjects = chartSubjects.value;
  const pressed = pressedChart.value && subjects.get(pressedChart.value);
  const subject = pressed ?? joinSubjects([...subjects.values()]);
  if (subject.queries.length + subject.hosts.length === 0) return null;
  const [host, ...others] = subject.hosts;
  if (host !== undefined && others.length === 0) return <ChangesLink host={host} />;
  return <ChangesLink matches={subject.queries} />;
}

export interface AlertChangesLinkProps {
  readonly labels: Labels;
  /** The rule's expression. */
  readonly query: string;
  /** When the rule's condition began to hold, in Unix seconds. */
  readonly activeAt: number;
}

/** Ranks the onset of an alert: the series of its host, or else those of its rule. */
export function AlertChangesLink({ labels, query, activeAt }: AlertChangesLinkProps): JSX.Element | null {
  const onset = Math.round(activeAt);
  const frozen = { start: onset - ALERT_MARGIN_SECONDS, end: onset + ALERT_MARGIN_SECONDS };
  const host = labels['job'] === SYSTEM_JOB ? undefined : hostOf(labels);
  if (host !== undefined) return <ChangesLink host={host} frozen={frozen} />;
  return query === '' ? null : <ChangesLink matches={[query]} frozen={frozen} />;
}
