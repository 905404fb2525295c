/**
 * The rules that make one failure one incident. The targets are the consequences of the source.
 *
 * 1. No chain of these rules leads back to its first source, so some alert of an incident is always sent.
 * 2. An alert about lost data is no target, because the loss outlasts the incident.
 */
import { HOST_OFFLINE } from '../built-in/hosts.ts';
import { hostOf } from '../rule-state.ts';
import { LabelFilter } from '../silences/label-filter.ts';
import { equalLabels, type InhibitRule } from './inhibit-rule.ts';

export interface BuiltInInhibition {
  /** The alert name. */
  readonly source: string;
  /** Further matchers of the source. */
  readonly where?: string;
  /** Alert names. Undefined is every other alert of the source's host. */
  readonly targets?: readonly string[];
  readonly equal?: readonly string[];
}

const STALE_CONFIGURATION = ['RingwatchAccessRulesStale', 'RingwatchConfigurationInconsistent'];
const LATE_EVALUATIONS = ['RingwatchRepeatedElections', 'RingwatchRuleEvaluationsMissed'];
const SLOW_REQUESTS = [
  'RingwatchAcknowledgementsSlow',
  'RingwatchAgentSamplesUnsent',
  'RingwatchOwnSeriesDropped',
  'RingwatchQueriesSlow',
  'RingwatchReportRateDoubled',
  'RingwatchReportRateHalved',
  'RingwatchRuleFailing',
];

export const BUILT_IN_INHIBITIONS: readonly BuiltInInhibition[] = [
  { source: HOST_OFFLINE },
  { source: 'RingwatchBrokerDown', targets: ['RingwatchUnderReplicated'], equal: ['broker'] },
  { source: 'RingwatchBrokerDown', targets: LATE_EVALUATIONS },
  { source: 'RingwatchBrokerLinkDown', targets: LATE_EVALUATIONS },
  {
    source: 'RingwatchBrokerSlow',
    targets: ['RingwatchBrokerDown', 'RingwatchUnderReplicated'],
    equal: ['broker'],
  },
  { source: 'RingwatchBrokerSlow', targets: [...LATE_EVALUATIONS, ...SLOW_REQUESTS] },
  {
    source: 'RingwatchNoLeader',
    targets: [
      HOST_OFFLINE,
      'RingwatchBrokerDown',
      'RingwatchProcessDown',
      'RingwatchUnderReplicated',
      ...LATE_EVALUATIONS,
      ...SLOW_REQUESTS,
    ],
  },
  { source: 'RingwatchNoBrokerReachable', targets: ['RingwatchQuorumLost'] },
  {
    source: 'RingwatchRedisUnreachable',
    targets: [
      'RingwatchConfigurationInconsistent',
      'RingwatchLogUnflushed',
      'RingwatchRollupsFailing',
      ...SLOW_REQUESTS,
    ],
  },
  { source: 'RingwatchConsulUnreachable', targets: STALE_CONFIGURATION },
  { source: 'RingwatchConfigurationLost', targets: STALE_CONFIGURATION },
  {
    source: 'RingwatchProcessDown',
    where: 'app="config-sync"',
    targets: ['RingwatchConsulUnreachable', ...STALE_CONFIGURATION],
  },
];

export function compileBuiltInInhibitions(): InhibitRule[] {
  return BUILT_IN_INHIBITIONS.map(({ source, where = '', targets, equal = [] }) => ({
    source: new LabelFilter(`alertname="${source}" ${where}`),
    target: new LabelFilter(targets ? `alertname=~"${targets.join('|')}"` : `alertname!="${source}"`),
    keyOf: targets ? equalLabels(equal) : hostOf,
    isBuiltIn: true,
  }));
}
