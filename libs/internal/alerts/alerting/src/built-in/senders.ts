/** The rules about data that brokers do not store, and about the series budget. */
import { BROKER, latest, MINUTE, PERCENT, worstOf, type Definition } from './definition.ts';

const SENDER = 'sender {{ $labels.sender }}';
const WITH_OWN_RULE = 'series_budget|schemas_full|native_histogram|delta|resource_collision';
const LASTS_SECONDS = 300;
const ENDS = `The alert ends ${LASTS_SECONDS / 60} minutes after the last loss.`;
const FREE_MEMORY =
  'Drop series at the sender, remove unwanted hosts with `ringwatch hosts delete`, or give the brokers ' +
  'more memory with --memory-bytes (RINGWATCH_MEMORY_BYTES).';

/** The senders that lost data in the last `seconds`. */
function droppedWithin(seconds: number, matcher: string, ...labels: readonly string[]): string {
  const selector = `ringwatch_sender_last_drop_timestamp_seconds{${matcher}}`;
  return `time() - ${worstOf(selector, 'sender', ...labels)} < ${seconds}`;
}

export const SENDERS: readonly Definition[] = [
  {
    name: 'RingwatchSeriesBudgetNearlyFull',
    expression: `${latest('ringwatch_series_bytes')} / ${latest('ringwatch_series_budget_bytes')} > 0.8`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `Active series use ${PERCENT} of their memory budget on broker ${BROKER}`,
    description:
      'At 100%, brokers refuse new histograms. Once floats alone reach it, they refuse the largest ' +
      "sender's new series. The query " +
      '`sum by (sender) (ringwatch_series_sender_bytes)` ranks the senders. ' +
      FREE_MEMORY,
  },
  {
    name: 'RingwatchSeriesBudgetReached',
    expression: droppedWithin(LASTS_SECONDS, 'reason=~"series_budget|schemas_full"'),
    forMs: 0,
    severity: 'critical',
    summary: `Brokers have no memory for new series of ${SENDER}`,
    description:
      'Its new series are refused, and its existing series continue. The Cardinality page shows the ' +
      `largest metrics and labels. ${FREE_MEMORY} ${ENDS}`,
  },
  {
    name: 'RingwatchNativeHistogramsDropped',
    expression: droppedWithin(LASTS_SECONDS, 'reason="native_histogram"', 'metric'),
    forMs: 0,
    severity: 'warning',
    summary:
      `Native or exponential histograms of ${SENDER} are not stored` +
      '{{ if $labels.metric }}, such as {{ $labels.metric }}{{ end }}',
    description:
      "The broker's log names the series and the reason. At a limit on series, memory or rate, brokers " +
      'refuse histograms before floats: raise the limit, or lower histogramSchemaMax in brokers/settings, ' +
      'which frees series after 15 minutes. For too many custom buckets, raise histogramBucketsMax. ' +
      `To discard a histogram on purpose, add it to dropSeries. ${ENDS}`,
  },
  {
    // The overlap of an old and a new pod in a rolling update does not fire.
    name: 'RingwatchResourcesCollide',
    expression: droppedWithin(180, 'reason="resource_collision"', 'metric'),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Several OTLP processes of ${SENDER} write the same series, such as {{ $labels.metric }}`,
    description:
      'Their values are mixed, because their labels do not tell them apart. Give each process its own ' +
      'service.instance.id, or add an attribute in which they differ to promoteResourceAttributes.',
  },
  {
    // A single rejection does not fire: its sender got the error, and may be a person who tries the API.
    name: 'RingwatchSenderRejected',
    expression: droppedWithin(120, `reason!~"${WITH_OWN_RULE}"`, 'reason'),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `Brokers keep rejecting data of ${SENDER}: {{ $labels.reason }}`,
    description:
      'The responses to the sender name the value and the limit. Correct the sender or its token, or raise ' +
      'the limit.',
  },
  {
    name: 'RingwatchValuesConflict',
    expression:
      'sum by (job) (increase(ringwatch_samples_conflicting_total[2m])) > 0 or ' +
      'sum by (job) (delta(ringwatch_store_refused_reports[5m]) > 0)',
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: 'Brokers discard acknowledged values that conflict with stored values',
    description:
      "The first value is kept, and the broker's log names the series or the host. Give each sender " +
      'its own labels or host id.',
  },
];
