import { BROKER, latest, MINUTE, PROCESS, wasDown, worstOf, type Definition } from './definition.ts';

const failing = (cause: string): string => worstOf(`ringwatch_rule_failing{cause="${cause}"}`, 'rule');

/** These outages have their own alerts, and make data or configuration unavailable to many rules. */
const OUTAGE =
  `${wasDown('ringwatch_connection_up{target=~"redis|consul"}')} ` +
  'or max_over_time(ringwatch_partitions_leaderless[1m]) > 0';

const DIGEST = 'ringwatch_notification_receivers_digest';
const DIFFERING_KINDS = `${worstOf(DIGEST, 'kind')} != min by (job, kind) (${latest(DIGEST)})`;

const RULE =
  '{{ if eq $labels.rule "(others)" }}{{ $value }} more rule(s){{ else }}rule {{ $labels.rule }}{{ end }}';

export const ALERTING: readonly Definition[] = [
  {
    // The series ends with the failure, and is read for one more minute.
    name: 'RingwatchRuleFailing',
    expression: `${failing('error')} or (${failing('unavailable')} unless on (job) (${OUTAGE}))`,
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: `Evaluations of ${RULE} fail`,
    description:
      'A failing rule resolves no alerts, and may not raise alerts or record series. `ringwatch alerts` ' +
      'prints the error. Correct the rule or disable it.',
  },
  {
    name: 'RingwatchRuleTruncated',
    expression: failing('truncated'),
    forMs: MINUTE,
    severity: 'warning',
    summary: `The alerts of ${RULE} exceed the limit`,
    description:
      'Alerts past the limit are not raised, and the others cannot resolve. Aggregate the expression, or ' +
      'raise --rule-alerts-max (RINGWATCH_RULE_ALERTS_MAX). In a built-in rule, this affects only the ' +
      'hosts that `ringwatch alerts` names; send fewer series for them.',
  },
  {
    name: 'RingwatchRuleEvaluationsMissed',
    expression: 'increase(ringwatch_rule_evaluations_missed_total[2m]) > 0',
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `Broker ${BROKER} missed about {{ printf "%.0f" $value }} rule evaluation(s) in 2 minutes`,
    description:
      'Alerts are late, and recorded series have gaps. Narrow the most expensive rules, lengthen their ' +
      'interval, or give the broker more CPU.',
  },
  {
    name: 'RingwatchNotificationsFailing',
    expression: `${worstOf('ringwatch_notification_receiver_failing', 'receiver')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: 'Notifications to {{ $labels.receiver }} are not delivered',
    description:
      'The receiver is unreachable or rejects notifications, or one of its templates fails. ' +
      "`ringwatch alerts deliveries` names the cause. Check the receiver's address and credentials.",
  },
  {
    name: 'RingwatchNotificationConfigFailing',
    expression: `${worstOf('ringwatch_notification_config_failing', 'source')} > 0`,
    forMs: MINUTE,
    severity: 'warning',
    summary: 'A broker or gateway cannot apply its {{ $labels.source }}',
    description:
      'The process keeps its previous receivers, and would not start with an invalid file. Its /readyz ' +
      'names the cause. Correct the file, or restore the discovery of Alertmanagers.',
  },
  {
    // A recent change means that a rolling restart is distributing new receivers.
    name: 'RingwatchReceiversDiffer',
    expression: `count by (job) (${DIFFERING_KINDS}) unless on (job) changes(${DIGEST}[10m]) > 0`,
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: 'The brokers and gateways have different receivers; see ringwatch alerts test',
    description:
      'After a failover, alerts may reach nobody. `ringwatch alerts test` names the processes that differ. ' +
      'Start every broker and gateway with the same --receivers, --alertmanager-url and --webhook-url.',
  },
  {
    name: 'RingwatchNotificationsDropped',
    expression: 'sum by (job) (increase(ringwatch_notifications_dropped_total[10m])) > 0',
    forMs: 0,
    severity: 'warning',
    summary: 'About {{ printf "%.0f" $value }} notification(s) were dropped in 10 minutes',
    description:
      'A receiver rejected them, or was unreachable until they expired or its queue was full. ' +
      '`ringwatch alerts` lists the current alerts, and `ringwatch alerts test` checks the receivers.',
  },
  {
    name: 'RingwatchOwnSeriesDropped',
    expression:
      'sum by (job, instance) (increase(ringwatch_self_reports_dropped_total[2m])) > 0 or ' +
      'sum by (job, instance) (increase(ringwatch_alert_series_write_failures_total[2m])) > 0',
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `Process ${PROCESS} cannot store all its self-reports or ALERTS series`,
    description:
      'Rules that read these series may miss a failure. The log of the process names the refusal and the ' +
      'limit to raise.',
  },
];
