/** Decides how a firing built-in alert affects `ringwatch health`. */
import { CHECKS } from './checks.ts';
import type { Severity } from './evidence.ts';

/** The check `cluster` finds these conditions without a quorum, and without delay. */
const IN_CLUSTER_STATE = new Set([
  'RingwatchBrokerDown',
  'RingwatchBrokerLinkDown',
  'RingwatchBrokerSlow',
  'RingwatchNoLeader',
  'RingwatchUnderReplicated',
]);

/**
 * The rules that fail `ringwatch health`. Scripts depend on its exit status, so this list is closed, and
 * every further rule is a warning, unless a check owns it.
 */
const PROBLEM_RULES = new Set([
  'HostOffline',
  'RingwatchAccessRulesStale',
  'RingwatchAcknowledgementsSlow',
  'RingwatchBrokersUnreachable',
  'RingwatchCertificateExpiring',
  'RingwatchConfigurationDrift',
  'RingwatchConfigurationInconsistent',
  'RingwatchConsulUnreachable',
  'RingwatchDiskNearlyFull',
  'RingwatchLogUnflushed',
  'RingwatchNotificationsFailing',
  'RingwatchProcessDown',
  'RingwatchQueriesSlow',
  'RingwatchRedisEvictionEnabled',
  'RingwatchRedisMemoryHigh',
  'RingwatchRedisUnreachable',
  'RingwatchRepeatedElections',
  'RingwatchReportRateDoubled',
  'RingwatchReportRateHalved',
  'RingwatchReportsRejected',
  'RingwatchRuleEvaluationsMissed',
  'RingwatchRuleFailing',
  'RingwatchRuleTruncated',
  'RingwatchSamplesRefused',
  'RingwatchScrapeConfigInvalid',
  'RingwatchTargetDown',
]);

/** Returns undefined for a rule whose alerts are not findings. */
export function severityOfAlert(rule: string): Severity | undefined {
  const owner = CHECKS.find(({ alert }) => alert?.name === rule);
  if (owner !== undefined) return owner.severity;
  if (PROBLEM_RULES.has(rule)) return 'problem';
  return rule.startsWith('Ringwatch') && !IN_CLUSTER_STATE.has(rule) ? 'warning' : undefined;
}
