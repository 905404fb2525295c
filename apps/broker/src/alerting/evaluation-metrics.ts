import type { PeerQueries } from '@ringwatch/alerting-node';
import { countFailingRules, type RuleEvaluator } from '@ringwatch/alerting';
import type { ServiceProcess } from '@ringwatch/service';

export function publishEvaluation(
  { metrics }: ServiceProcess,
  evaluator: RuleEvaluator,
  peerQueries: PeerQueries,
): void {
  const counters = [
    ['ringwatch_rule_evaluations_total', 'Evaluations of alerting and recording rules', 'evaluated'],
    ['ringwatch_rule_evaluation_failures_total', 'Evaluations that failed or had a partial result', 'failed'],
    [
      'ringwatch_rule_evaluations_missed_total',
      'Evaluations skipped because earlier ones ran late',
      'missed',
    ],
    [
      'ringwatch_alert_series_write_failures_total',
      'Evaluations whose ALERTS series were not stored completely',
      'alertWritesFailed',
    ],
  ] as const;
  for (const [name, help, count] of counters) metrics.counter(name, help, [], () => evaluator.counts[count]);
  metrics.counter(
    'ringwatch_rule_peer_queries_total',
    'Rule queries that this broker ran for the evaluating broker',
    [],
    () => peerQueries.served,
  );
  metrics.gauges('ringwatch_rule_failing', 'Rules whose last evaluation failed', ['rule', 'cause'], () =>
    evaluator.isEvaluating ? countFailingRules(evaluator.statuses) : [],
  );
  metrics.gauges('ringwatch_alerts', 'Alerts by state; 0 unless this broker evaluates', ['state'], () =>
    (['pending', 'firing'] as const).map((state) => [{ state }, evaluator.countAlerts(state)]),
  );
}
