/**
 * The rules that are active without any configuration. The shipped Prometheus rule file and the reference
 * page are generated from them.
 *
 * 1. No expression reads further back than 14 minutes, so the retained log (15 minutes by default) can
 *    answer it while Redis is down.
 * 2. Rules about ringwatch select by metric name only, so they also work on metrics that Prometheus scrapes.
 *    Aggregations keep `job`, which separates the clusters that one Prometheus scrapes.
 * 3. Gauges are read over one minute instead of the lookback of five, so the last values of a stopped process
 *    expire soon. With a `for` of one minute, neither such a value nor a single burst of errors fires a rule.
 *
 * Tested by built-in-rules.spec.ts.
 */
import type { Rule } from './rule.ts';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
/** Equal to the interval at which processes report their own metrics. */
const INTERVAL_MS = 15 * SECOND;
const ALERTS_MAX = 1_000;
/** A rule about hosts can yield an alert for every host of a large fleet, as when a data center fails. */
const HOST_ALERTS_MAX = 10_000;

interface Definition {
  readonly name: string;
  readonly expression: string;
  readonly forMs: number;
  readonly keepFiringForMs?: number;
  readonly severity: 'warning' | 'critical';
  readonly summary: string;
  /** The consequence and the remedy. */
  readonly description: string;
}

const PERCENT = '{{ $value | humanizePercentage }}';
const INSTANCE = '{{ $labels.instance }}';

const latest = (selector: string): string => `last_over_time(${selector}[1m])`;
const worstOf = (metric: string): string => `max by (job) (${latest(metric)})`;
const disconnected = (target: string): string =>
  `count by (job, target) (${latest(`ringwatch_connection_up{${target}}`)} == 0)`;
const p99Of = (histogram: string): string =>
  `histogram_quantile(0.99, sum by (job, instance, le) (rate(${histogram}_bucket[2m])))`;

const ACCEPTED = 'ringwatch_reports_total{outcome="accepted"}';
const REPORT_RATE = `sum by (job) (rate(${ACCEPTED}[2m]))`;
const EARLIER_REPORT_RATE = `sum by (job) (rate(${ACCEPTED}[2m] offset 8m))`;
/** Excludes the first minutes of a new cluster, in which the earlier rate is not representative. */
const HAS_BASELINE = `count by (job) (last_over_time(${ACCEPTED}[1m] offset 13m))`;
/** In a smaller fleet, a single host changes the rate too much. */
const REPORTS_PER_SECOND_MIN = 5;

const HOSTS: readonly Definition[] = [
  {
    name: 'HostOffline',
    expression: 'up{job="ringwatch"} == 0',
    forMs: 30 * SECOND,
    severity: 'critical',
    summary: `Host ${INSTANCE} is offline`,
    description:
      'The host has stopped reporting. Check the machine, its agent and its network. If the host is ' +
      'retired, delete it.',
  },
];

const HOST_RESOURCES: readonly Definition[] = [
  {
    name: 'HostDiskNearlyFull',
    expression: 'filesystem_available_bytes / filesystem_size_bytes < 0.1',
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: `File system {{ $labels.mountpoint }} on ${INSTANCE} has ${PERCENT} of its space available`,
    description: 'Writes fail when the file system is full. Delete files or enlarge it.',
  },
  {
    // The second condition excludes new hosts, whose few samples extrapolate the writes of their startup.
    name: 'HostDiskFullWithinADay',
    expression:
      'filesystem_available_bytes / (-deriv(filesystem_available_bytes[10m]) > 0) < 86400 ' +
      'and filesystem_available_bytes offset 9m',
    forMs: 30 * MINUTE,
    keepFiringForMs: 10 * MINUTE,
    severity: 'warning',
    summary:
      `File system {{ $labels.mountpoint }} on ${INSTANCE} will be full in ` +
      '{{ $value | humanizeDuration }}',
    description:
      'The estimate extrapolates the last 10 minutes. Find the growing files, or enlarge the file system.',
  },
  {
    name: 'HostMemoryLow',
    expression: 'memory_available_bytes / memory_total_bytes < 0.1',
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has ${PERCENT} of its memory available`,
    description: 'The kernel may soon swap or kill processes. Reduce the load or add memory.',
  },
];

const CONNECTION: readonly Definition[] = [
  {
    name: 'RingwatchRedisUnreachable',
    expression: disconnected('target=~"redis|redis_config"'),
    forMs: MINUTE,
    severity: 'critical',
    summary: 'Redis is unreachable from {{ $value }} process(es) (target {{ $labels.target }})',
    description:
      'Brokers keep reports in their log until it is full, and queries of older data are partial. Check ' +
      'Redis and its credentials. The /readyz of each process names the cause.',
  },
  {
    name: 'RingwatchConsulUnreachable',
    expression: disconnected('target="consul"'),
    forMs: MINUTE,
    severity: 'warning',
    summary: 'Consul is unreachable from {{ $value }} process(es)',
    description:
      'Processes keep their last configuration and broker addresses, and the configuration cannot be ' +
      'changed. Check Consul and its leader, or config-sync if it embeds the store.',
  },
  {
    name: 'RingwatchBrokersUnreachable',
    expression: disconnected('target="broker"'),
    forMs: MINUTE,
    severity: 'critical',
    summary: 'No broker is reachable from {{ $value }} gateway(s) or agent(s)',
    description:
      'A disconnected gateway cannot run queries, and an agent buffers its reports on disk. Check the ' +
      "brokers' gRPC addresses, the network and the certificates.",
  },
];

const PERFORMANCE: readonly Definition[] = [
  {
    name: 'RingwatchAcknowledgementsSlow',
    expression: `${p99Of('ringwatch_acknowledgement_duration_seconds')} > 1`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Broker ${INSTANCE} has a p99 acknowledgement latency of {{ $value | humanizeDuration }}`,
    description:
      'Senders may time out and retry. Check ringwatch_fsync_duration_seconds for a slow disk, ' +
      "ringwatch_log_unflushed_bytes for backpressure, and the broker's CPU.",
  },
  {
    name: 'RingwatchQueriesSlow',
    expression: `${p99Of('ringwatch_query_duration_seconds')} > 10`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Broker ${INSTANCE} has a p99 query latency of {{ $value | humanizeDuration }}`,
    description:
      'Queries and rules may time out. Narrow the most expensive queries, enlarge the query caches, or add ' +
      'brokers.',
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

const CLUSTER: readonly Definition[] = [
  {
    name: 'RingwatchBrokerDown',
    expression: `${worstOf('ringwatch_brokers_down')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: '{{ $value }} broker(s) are down',
    description:
      'Another failure may cost the quorum. `ringwatch health` names the brokers. Restart them, or remove ' +
      'them from the cluster if they are lost.',
  },
  {
    name: 'RingwatchNoLeader',
    expression: `${worstOf('ringwatch_partitions_leaderless')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: '{{ $value }} partition(s) have no leader',
    description:
      "These partitions accept no reports. Restore a majority of their voters, and check the brokers' Raft " +
      'ports.',
  },
  {
    name: 'RingwatchUnderReplicated',
    expression: `${worstOf('ringwatch_partitions_under_replicated')} > 0`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: '{{ $value }} partition(s) have a voter that is down',
    description:
      'These partitions tolerate fewer failures. Restart the broker, or add a broker that can replace it.',
  },
  {
    // A rolling restart causes two to three elections per Raft group. The control group is the extra one.
    name: 'RingwatchRepeatedElections',
    expression:
      'sum by (job) (increase(ringwatch_elections_total[10m])) > ' +
      `5 * (${worstOf('ringwatch_partitions')} + 1)`,
    forMs: MINUTE,
    severity: 'warning',
    summary: 'Brokers started {{ $value | humanize }} elections in 10 minutes',
    description:
      'Each election pauses a partition. Check for packet loss between the brokers, slow fsyncs, CPU ' +
      'starvation and brokers that keep restarting.',
  },
];

const STORAGE: readonly Definition[] = [
  {
    name: 'RingwatchRedisMemoryHigh',
    expression:
      `max by (job) (${latest('ringwatch_redis_memory_used_bytes')} / ` +
      `(${latest('ringwatch_redis_memory_limit_bytes')} > 0)) > 0.9`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Redis uses ${PERCENT} of its maxmemory`,
    description:
      'Redis rejects writes when it is full. Raise maxmemory, shorten the retention, or add a storage ' +
      'cluster.',
  },
  {
    name: 'RingwatchRedisEvictionEnabled',
    expression: `${worstOf('ringwatch_redis_eviction_enabled')} > 0`,
    forMs: MINUTE,
    severity: 'warning',
    summary: 'Redis has an eviction policy',
    description: 'Redis may silently drop reports. Set maxmemory-policy to noeviction on every server.',
  },
  {
    name: 'RingwatchDiskNearlyFull',
    expression: `${latest('ringwatch_disk_available_bytes')} / ${latest('ringwatch_disk_size_bytes')} < 0.1`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `The data disk of broker ${INSTANCE} has ${PERCENT} of its space available`,
    description:
      'A broker with a full disk cannot append reports. Enlarge the disk, or lower --store-bytes-max or ' +
      '--log-bytes-max.',
  },
  {
    name: 'RingwatchLogUnflushed',
    expression: `${latest('ringwatch_log_unflushed_bytes')} / ${latest('ringwatch_log_limit_bytes')} > 0.24`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Unflushed reports fill ${PERCENT} of the log of broker ${INSTANCE}`,
    description:
      'The store is slow or unreachable. Brokers delay acknowledgements at 25% and reject reports at 40%. ' +
      'Restore the store, or raise --log-bytes-max.',
  },
];

const CONFIGURATION: readonly Definition[] = [
  {
    name: 'RingwatchCertificateExpiring',
    // Processes of earlier releases lack the second metric.
    expression:
      `${latest('certificate_expiry_timestamp_seconds')} - time() < 14 * 86400 ` +
      `unless ${latest('certificate_renewal_due_timestamp_seconds')} > time()`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `The certificate of ${INSTANCE} expires in {{ $value | humanizeDuration }}`,
    description: 'Peers reject an expired certificate. Renew it; the process reloads it without a restart.',
  },
  {
    name: 'RingwatchConfigurationDrift',
    expression: 'sum by (job) (increase(ringwatch_config_drift_total[10m])) > 0',
    forMs: 0,
    severity: 'warning',
    summary: 'The Redis copy of the configuration was edited directly',
    description:
      'config-sync has reverted the edit, and lists it at /api/v1/status. Make changes through the ' +
      'configuration API.',
  },
  {
    name: 'RingwatchConfigurationInconsistent',
    expression: ['unreadable', 'held', 'orphans']
      .map((problem) => `${worstOf(`ringwatch_config_${problem}`)} > 0`)
      .join(' or '),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: 'The configuration has unreadable, held or orphaned documents',
    description:
      "Processes may use outdated settings. config-sync's /api/v1/status names the documents. Rewrite or " +
      'delete them, or release the hold.',
  },
];

/** The built-in rules for another default interval. Costly groups stay proportionally slower. */
export function builtInRulesEvery(intervalMs: number): Rule[] {
  return BUILT_IN_RULES.map((rule) => ({
    ...rule,
    intervalMs: (rule.intervalMs / INTERVAL_MS) * intervalMs,
  }));
}

function groupOf(
  group: string,
  definitions: readonly Definition[],
  { intervalMs = INTERVAL_MS, limit = ALERTS_MAX } = {},
): readonly Rule[] {
  return definitions.map(({ name, expression, forMs, keepFiringForMs = 0, severity, ...annotations }) => ({
    key: name,
    name,
    group,
    intervalMs,
    expression,
    forMs,
    keepFiringForMs,
    labels: { severity },
    annotations,
    limit,
    isCapped: true,
    isBuiltIn: true,
  }));
}

export const BUILT_IN_RULES: readonly Rule[] = [
  ...groupOf('ringwatch-hosts', HOSTS, { limit: HOST_ALERTS_MAX }),
  ...groupOf('ringwatch-host-resources', HOST_RESOURCES, { intervalMs: MINUTE, limit: HOST_ALERTS_MAX }),
  ...groupOf('ringwatch-connection', CONNECTION),
  ...groupOf('ringwatch-performance', PERFORMANCE),
  ...groupOf('ringwatch-cluster', CLUSTER),
  ...groupOf('ringwatch-storage', STORAGE),
  ...groupOf('ringwatch-configuration', CONFIGURATION),
];

export function builtInRule(key: string): Rule | undefined {
  return BUILT_IN_RULES.find((rule) => rule.key === key);
}
