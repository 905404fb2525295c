import type { JSX } from 'preact';
import { ChangesLink } from '../changes/changes-link.tsx';
import type { Labels } from '../chart/prometheus-api.ts';
import { SYSTEM_JOB } from '../system/system-job.ts';
import { checkOf, hostOf } from './active-alerts.ts';
import { alertQueries } from './alert-queries.ts';
import type { ChartedRule } from './rules-api.ts';

/** A cause precedes its alert by up to the window of a typical rate. */
const ALERT_MARGIN_SECONDS = 300;

export interface AlertChangesLinkProps {
  readonly labels: Labels;
  readonly rule: ChartedRule;
  /** When the rule's condition began to hold, in Unix seconds. */
  readonly activeAt: number;
}

/** Ranks the onset of an alert: the series of its host, or else those of the targets behind its rule. */
export function AlertChangesLink({ labels, rule, activeAt }: AlertChangesLinkProps): JSX.Element | null {
  // The machine behind a checked address is unknown.
  if (checkOf(labels) !== undefined) return null;
  const onset = Math.round(activeAt);
  const frozen = { start: onset - ALERT_MARGIN_SECONDS, end: onset + ALERT_MARGIN_SECONDS };
  const host = labels['job'] === SYSTEM_JOB ? undefined : hostOf(labels);
  if (host !== undefined) return <ChangesLink host={host} frozen={frozen} />;
  if (rule.query === '') return null;
  // The alert's labels narrow the selectors, so that the alert of one job ranks no other job.
  return <ChangesLink matches={[alertQueries(rule, labels).value]} ranksTargets frozen={frozen} />;
}
