/** Cuts a query result to the default limit of its rule. */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import { chargedHostOf, HOST_WEIGHT_MAX } from '../isolation/host-shares.ts';
import type { Alert, RuleSample } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import type { RuleQueryResult } from './ports.ts';

const NAMED_HOSTS_MAX = 3;

export interface TruncatedResult {
  readonly samples: readonly RuleSample[];
  /** Returns true if the alert may be absent from `samples` only because of the truncation. */
  readonly mayOmit: (alert: Alert) => boolean;
  /** Undefined if the result is complete. */
  readonly fault: Fault | undefined;
}

export function truncateResult(rule: Rule, result: RuleQueryResult): TruncatedResult {
  const isOverLimit = rule.isCapped === true && result.samples.length > rule.limit;
  const samples = isOverLimit ? result.samples.slice(0, rule.limit) : result.samples;
  if (result.truncatedHosts === undefined)
    return { samples, mayOmit: () => isOverLimit, fault: isOverLimit ? tooManyAlerts(rule) : undefined };
  const hostIds = new Set(result.truncatedHosts);
  for (const omitted of result.samples.slice(samples.length)) hostIds.add(chargedHostOf(omitted));
  return {
    samples,
    mayOmit: (alert) => hostIds.has(chargedHostOf(alert)),
    fault: hostIds.size > 0 ? hostsOverShare(rule, [...hostIds]) : undefined,
  };
}

function tooManyAlerts({ limit }: Rule): Fault {
  const detail =
    `the rule yields more than ${limit} alerts, so the others are not raised and none can resolve; ` +
    'aggregate the expression, or raise --rule-alerts-max (RINGWATCH_RULE_ALERTS_MAX)';
  return new Fault('out_of_range', detail, { reason: 'alert_limit' });
}

function hostsOverShare({ limit }: Rule, hostIds: readonly string[]): Fault {
  const named = hostIds.slice(0, NAMED_HOSTS_MAX).map((hostId) => preview(hostId));
  const detail =
    `the rule omits series of ${hostIds.length} host(s), such as ${named.join(', ')}, so their alerts are ` +
    `incomplete and cannot resolve (limits: ${HOST_WEIGHT_MAX} alerts per host and ${limit} in total); ` +
    'send fewer series or shorter labels for these hosts';
  return new Fault('out_of_range', detail, { reason: 'alert_limit' });
}
