/**
 * Defines which series of `/metrics` a self-report contains. Every new set of series is a new schema in the
 * store, so a process fixes its set at the first report. Label values that may first occur later must
 * therefore be listed in {@link LABEL_VALUES}, unless their metric is one of {@link SUBJECT_METRICS}.
 */
import { FAULT_CODES } from '@ringwatch/kernel';

type LabelValues = Readonly<Record<string, readonly string[]>>;

/** Of the Node.js runtime metrics, only heap size and event-loop delay are reported. */
const OMITTED = /^nodejs_(?!heap_size_|eventloop_lag_seconds$|eventloop_lag_p99_seconds$)/;

/** Labels with unbounded values. Their counters and histograms are summed; gauges report the maximum. */
const AGGREGATED_LABELS: ReadonlySet<string> = new Set(['route', 'method', 'client', 'name', 'reason']);

/** By metric name: the label values that may be absent at startup. */
export const LABEL_VALUES: Readonly<Record<string, LabelValues>> = {
  ringwatch_capacity_used_ratio: { limit: ['store', 'log', 'head', 'series', 'cpu', 'disk', 'redis'] },
  ringwatch_client_limit_used_ratio: {
    limit: ['reportsPerSecond', 'samplesPerSecond', 'newHostsPerHour', 'queries', 'viewers'],
  },
  ringwatch_grpc_requests_total: { code: ['OK', ...FAULT_CODES.map((code) => code.toUpperCase())] },
  ringwatch_http_requests_total: { code: ['2xx', '3xx', '4xx', '5xx'] },
  ringwatch_readiness_check_state: { check: ['bootstrap', 'discovery'] },
  ringwatch_reports_total: { outcome: ['accepted', 'duplicate', 'late', 'refused'] },
};

/**
 * The metrics whose labels name the subject of an alert. They keep all labels, and may add series later.
 * Their owners bound the number of series.
 */
const SUBJECT_METRICS: ReadonlySet<string> = new Set([
  'ringwatch_backup_age_seconds',
  'ringwatch_backup_interval_seconds',
  'ringwatch_broker_down',
  'ringwatch_broker_link_down',
  'ringwatch_broker_missing_votes',
  'ringwatch_broker_slow',
  'ringwatch_ha_pair_problem',
  'ringwatch_history_loss_timestamp_seconds',
  'ringwatch_notification_config_failing',
  'ringwatch_notification_receiver_failing',
  'ringwatch_partition_leaderless',
  'ringwatch_replica_lag_entries',
  'ringwatch_rule_failing',
  'ringwatch_samples_refused_total',
  'ringwatch_sender_last_drop_timestamp_seconds',
  'ringwatch_series_sender_bytes',
  'ringwatch_storage_cluster_eviction_enabled',
  'ringwatch_storage_cluster_memory_used_ratio',
  'ringwatch_storage_cluster_up',
]);

export function namesSubjects(metric: string): boolean {
  return SUBJECT_METRICS.has(metric);
}

export function isReported(metric: string): boolean {
  return !OMITTED.test(metric);
}

export function isAggregated(metric: string, label: string): boolean {
  return AGGREGATED_LABELS.has(label) && !namesSubjects(metric);
}

/** Maps an HTTP status to its class, such as `5xx`. Other values are unchanged. */
export function reportedValue(label: string, value: string): string {
  return label === 'code' && /^\d{3}$/.test(value) ? `${value[0]}xx` : value;
}
