/** Derives the problems and warnings that `ringwatch health` prints from the firing built-in alerts. */
import type { RuleAlerts } from '@ringwatch/cluster/internal';
import { severityOfAlert } from '@ringwatch/health';
import { mayBeReportJob } from '@ringwatch/samples/internal';
import { BUILT_IN_RULES } from '../built-in-rules.ts';
import { stateOf } from '../rule-state.ts';

const LINES_PER_RULE_MAX = 10;

/** The alerts by rule key. Alerts about monitored hosts are neither problems nor warnings of ringwatch. */
type CommittedAlerts = ReadonlyMap<string, Pick<RuleAlerts, 'alerts'>>;

export function listSystemProblems(committed: CommittedAlerts): string[] {
  return listFiring(committed, (key) => severityOfAlert(key) === 'problem');
}

export function listSystemWarnings(committed: CommittedAlerts): string[] {
  return listFiring(committed, isWarningRule);
}

export function isWarningRule(key: string): boolean {
  return severityOfAlert(key) === 'warning';
}

function listFiring(committed: CommittedAlerts, isListed: (key: string) => boolean): string[] {
  const lines: string[] = [];
  for (const { key } of BUILT_IN_RULES) {
    if (!isListed(key)) continue;
    const alerts = [...(committed.get(key)?.alerts.values() ?? [])];
    const firing = alerts.filter(
      (alert) => stateOf(alert) === 'firing' && isSystemAlert(key, alert.labels['job']),
    );
    for (const { annotations } of firing.slice(0, LINES_PER_RULE_MAX))
      lines.push(`${key}: ${annotations['summary'] ?? 'firing'}`);
    const omitted = firing.length - LINES_PER_RULE_MAX;
    if (omitted > 0) lines.push(`${key}: ${omitted} more; see ringwatch alerts`);
  }
  return lines;
}

/** For a scraped machine, `HostOffline` replaces `RingwatchTargetDown`. */
function isSystemAlert(key: string, job: string | undefined): boolean {
  return key.startsWith('Ringwatch') || (key === 'HostOffline' && !mayBeReportJob(job));
}
