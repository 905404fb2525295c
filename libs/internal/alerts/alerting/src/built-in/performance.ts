import { BROKER, MINUTE, PERCENT, type Definition } from './definition.ts';

const p99Of = (histogram: string): string =>
  `histogram_quantile(0.99, sum by (job, instance, le) (rate(${histogram}_bucket[2m])))`;

const ACCEPTED = 'ringwatch_reports_total{outcome="accepted"}';
const REPORT_RATE = `sum by (job) (rate(${ACCEPTED}[2m]))`;
const EARLIER_REPORT_RATE = `sum by (job) (rate(${ACCEPTED}[2m] offset 8m))`;
/** Excludes the first minutes of a new cluster, in which the earlier rate is not representative. */
const HAS_BASELINE = `count by (job) (last_over_time(${ACCEPTED}[1m] offset 13m))`;
/** In a smaller fleet, a single host changes the rate too much. */
const REPORTS_PER_SECOND_MIN = 5;

export const PERFORMANCE: readonly Definition[] = [
  {
    name: 'RingwatchAcknowledgementsSlow',
    expression: `${p99Of('ringwatch_acknowledgement_duration_seconds')} > 1`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Broker ${BROKER} has a p99 acknowledgement latency of {{ $value | humanizeDuration }}`,
    description:
      'Senders may time out and retry. Check ringwatch_fsync_duration_seconds for a slow disk, ' +
      "ringwatch_log_unflushed_bytes for backpressure, and the broker's CPU.",
  },
  {
    name: 'RingwatchQueriesSlow',
    expression: `${p99Of('ringwatch_query_duration_seconds')} > 10`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Broker ${BROKER} has a p99 query latency of {{ $value | humanizeDuration }}`,
    description:
      'Queries and rules may time out. Search the log of the broker for "slow query", which names each ' +
      'costly query and its client. Narrow these queries, enlarge the query caches, or add brokers.',
  },
  {
    name: 'RingwatchReportsRejected',
    expression:
      'sum by (job) (rate(ringwatch_reports_total{outcome="refused"}[1m])) / ' +
      'sum by (job) (rate(ringwatch_reports_total[1m])) > 0.05',
    forMs: MINUTE,
    severity: 'warning',
    summary: `Brokers reject ${PERCENT} of all reports`,
    description:
      "Measurements may be lost. The label reason of ringwatch_reports_refused_total on a broker's " +
      '/metrics names the cause. Correct the sender or raise the limit.',
  },
  {
    // Senders do not retry refused samples, so a single refusal is a loss and fires the rule.
    name: 'RingwatchSamplesRefused',
    expression:
      'sum by (job, reason) (increase(ringwatch_samples_refused_total{reason!="series_budget"}[5m])) > 0',
    forMs: MINUTE,
    severity: 'warning',
    summary: 'Brokers refused about {{ printf "%.0f" $value }} sample(s) in 5 minutes: {{ $labels.reason }}',
    description:
      "The samples are lost. The sender's log names the series. Correct the sender or raise the limit.",
  },
  {
    name: 'RingwatchReportRateHalved',
    expression:
      `${REPORT_RATE} / (${EARLIER_REPORT_RATE} >= ${REPORTS_PER_SECOND_MIN}) <= 0.5 ` +
      `and ${HAS_BASELINE}`,
    forMs: 4 * MINUTE,
    severity: 'warning',
    summary: `The report rate has fallen to ${PERCENT} of the rate 8 minutes earlier`,
    description:
      'Many hosts have stopped reporting or cannot reach the brokers. Check the offline hosts, the network ' +
      'and recent changes to the agents.',
  },
  {
    name: 'RingwatchReportRateDoubled',
    expression:
      `(${REPORT_RATE} >= ${REPORTS_PER_SECOND_MIN}) / (${EARLIER_REPORT_RATE} > 0) >= 2 ` +
      `and ${HAS_BASELINE}`,
    forMs: 4 * MINUTE,
    severity: 'warning',
    summary: 'The report rate is {{ $value | humanize }} times the rate 8 minutes earlier',
    description:
      'Storage fills faster. Check for new senders, shorter intervals and unstable host ids, and limit the ' +
      "sender's token if the increase is unintended.",
  },
];
