/** Derives the problems and warnings that `ringwatch health` prints from the firing built-in alerts. */
import type { RuleAlerts } from '@ringwatch/cluster';
import { severityOfAlert, type Severity } from '@ringwatch/health';
import { mayBeReportJob } from '@ringwatch/samples';
import { BUILT_IN_RULES, builtInRule } from '../built-in-rules.ts';
import { stateOf, type Alert } from '../rule-state.ts';
import { DATA_MISSING } from '../rule.ts';

const LINES_PER_RULE_MAX = 10;

/** The alerts by rule key. Alerts about monitored hosts are neither problems nor warnings of ringwatch. */
type CommittedAlerts = ReadonlyMap<string, Pick<RuleAlerts, 'alerts'>>;

export function listSystemProblems(committed: CommittedAlerts): string[] {
  return listFiring(committed, 'problem');
}

export function listSystemWarnings(committed: CommittedAlerts): string[] {
  return listFiring(committed, 'warning');
}

export function isWarningRule(key: string): boolean {
  return severityOfAlert(key) === 'warning';
}

function listFiring(committed: CommittedAlerts, severity: Severity): string[] {
  const lines: string[] = [];
  for (const { key } of BUILT_IN_RULES) {
    if (severityOfAlert(key) === undefined) continue;
    const alerts = [...(committed.get(key)?.alerts.values() ?? [])];
    const firing = alerts.filter(
      (alert) => stateOf(alert) === 'firing' && severityOf(key, alert) === severity,
    );
    for (const { annotations } of firing.slice(0, LINES_PER_RULE_MAX))
      lines.push(`${key}: ${annotations['summary'] ?? 'firing'}`);
    const omitted = firing.length - LINES_PER_RULE_MAX;
    if (omitted > 0) lines.push(`${key}: ${omitted} more; see ringwatch alerts`);
  }
  return lines;
}

/** An alert that only lasts because its host is offline is not listed. */
function severityOf(key: string, { labels, annotations }: Alert): Severity | undefined {
  if (!isSystemAlert(key, labels['job']) || DATA_MISSING in annotations) return undefined;
  const isMinorFailure = key.startsWith('RingwatchRule') && hidesNoOutage(labels['rule'] ?? '');
  return isMinorFailure ? 'warning' : severityOfAlert(key);
}

/**
 * A failed rule hides its own alerts. That is only a warning if they are neither critical nor problems of
 * ringwatch. A user's rule may guard anything, so its failure is a problem.
 */
function hidesNoOutage(failedKey: string): boolean {
  const rule = builtInRule(failedKey);
  if (rule === undefined) return false;
  return rule.labels['severity'] !== 'critical' && severityOfAlert(failedKey) !== 'problem';
}

/** For a scraped machine, `HostOffline` replaces `RingwatchTargetDown`. */
function isSystemAlert(key: string, job: string | undefined): boolean {
  return key.startsWith('Ringwatch') || (key === 'HostOffline' && !mayBeReportJob(job));
}
