/** Derives the problems that `ringwatch health` prints from the firing built-in alerts. */
import type { RuleAlerts } from '@ringwatch/cluster/internal';
import { mayBeReportJob } from '@ringwatch/samples/internal';
import { BUILT_IN_RULES } from '../built-in-rules.ts';
import { stateOf } from '../rule-state.ts';

const LINES_PER_RULE_MAX = 10;

/** The command reads these conditions from the cluster state, which needs no quorum and has no delay. */
const IN_CLUSTER_STATE = new Set(['RingwatchBrokerDown', 'RingwatchNoLeader', 'RingwatchUnderReplicated']);

/** @param committed the alerts by rule key. Alerts about monitored hosts are not problems of ringwatch. */
export function listSystemProblems(committed: ReadonlyMap<string, Pick<RuleAlerts, 'alerts'>>): string[] {
  const problems: string[] = [];
  for (const { key } of BUILT_IN_RULES) {
    if (IN_CLUSTER_STATE.has(key)) continue;
    const alerts = [...(committed.get(key)?.alerts.values() ?? [])];
    const firing = alerts.filter(
      (alert) => stateOf(alert) === 'firing' && isSystemAlert(key, alert.labels['job']),
    );
    for (const { annotations } of firing.slice(0, LINES_PER_RULE_MAX))
      problems.push(`${key}: ${annotations['summary'] ?? 'firing'}`);
    const omitted = firing.length - LINES_PER_RULE_MAX;
    if (omitted > 0) problems.push(`${key}: ${omitted} more; see ringwatch alerts`);
  }
  return problems;
}

/** For a scraped machine, `HostOffline` replaces `RingwatchTargetDown`. */
function isSystemAlert(key: string, job: string | undefined): boolean {
  return key.startsWith('Ringwatch') || (key === 'HostOffline' && !mayBeReportJob(job));
}
