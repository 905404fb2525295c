import {
  compileMatcher,
  evaluate,
  parse,
  parseSelector,
  reachOf,
  type Matcher,
  type Series,
  type SeriesSource,
} from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { BUILT_IN_RULES } from './built-in-rules.ts';
import type { Rule } from './rule.ts';

const MINUTE = 60;
const SAMPLE_EVERY = 15;
const END = 70 * MINUTE;
/** When the fault of a scenario begins. */
const FAULT = 20 * MINUTE;
const LOOKBACK_MS = 300_000;
const GIB = 2 ** 30;

/** A series' value at a time in seconds since the start, or undefined for no sample. */
type Signal = (seconds: number) => number | undefined;
/** Signals by selector. The default labels are those of a broker. */
type Scenario = Readonly<Record<string, Signal>>;

const flat = (value: number) => (): number => value;
const step =
  (before: number, after: number, at = FAULT) =>
  (t: number) =>
    t < at ? before : after;
const pulse = (normal: number, during: number, length: number) => (t: number) =>
  t >= FAULT && t < FAULT + length ? during : normal;
/** A counter with a rate per second that changes at the fault. */
const counter =
  (before: number, after = before) =>
  (t: number) =>
    before * Math.min(t, FAULT) + after * Math.max(0, t - FAULT);
/** Of 10 requests per second, `slow` take longer than `bound` from the fault on. */
const latency = (name: string, bound: number, slow: number): Scenario => ({
  [`${name}_bucket{le="0.1"}`]: counter(10, 10 - slow),
  [`${name}_bucket{le="${bound}"}`]: counter(10, 10 - slow),
  [`${name}_bucket{le="30"}`]: counter(10),
  [`${name}_bucket{le="+Inf"}`]: counter(10),
});

const HOST = '{job="ringwatch",instance="web-1"}';
const UP = `up${HOST}`;
const DISK = `filesystem_available_bytes${HOST}`;
const ACCEPTED = 'ringwatch_reports_total{outcome="accepted"}';
const REFUSED = 'ringwatch_reports_total{outcome="refused"}';
const ACKNOWLEDGEMENTS = 'ringwatch_acknowledgement_duration_seconds';
const QUERIES = 'ringwatch_query_duration_seconds';
const connection = (target: string): string => `ringwatch_connection_up{target="${target}"}`;
const storage = (gauge: string): string => `ringwatch_storage_cluster_${gauge}{storage_cluster="main"}`;
const BROKER_DOWN = 'ringwatch_broker_down{broker="broker-3"}';
const LINK_DOWN = 'ringwatch_broker_link_down{broker="broker-1",peer="broker-3"}';
const MISSING_VOTES = 'ringwatch_broker_missing_votes{broker="broker-3"}';
const LEADERLESS = 'ringwatch_partition_leaderless{partition="7"}';
const TARGET = 'up{job="node",instance="legacy-7"}';
const REFUSED_SAMPLES = 'ringwatch_samples_refused_total{reason="series_limit"}';
const RECEIVER = 'ringwatch_notification_receiver_failing{receiver="webhook"}';

const digest = (instance: string, kind = 'alerts'): string =>
  `ringwatch_notification_receivers_digest{instance="${instance}",kind="${kind}"}`;

const failingCheck = (id: string): Scenario => ({
  [`ringwatch_health_check_failing{check="${id}"}`]: step(0, 1),
});

const failingRule = (cause: string, length = END): Scenario => ({
  [`ringwatch_rule_failing{rule="PodDown",cause="${cause}"}`]: (t) =>
    t >= FAULT && t < FAULT + length ? 1 : undefined,
});

/** A process that reports from `start` to `stop`. Its `up` falls three intervals after its last report. */
function running(name: string, start: number, stop = END, app = 'visualization-gateway'): Scenario {
  const labels = `{app="${app}",instance="${name}"}`;
  return {
    [`process_start_time_seconds${labels}`]: (t) => (t >= start && t <= stop ? start : undefined),
    [`up${labels}`]: (t) => (t < start ? undefined : Number(t < stop + 3 * SAMPLE_EVERY)),
  };
}

/** A sender that loses data from the fault on, for `length` seconds. */
const dropping = (reason: string, length = 0): Scenario => ({
  [`ringwatch_sender_last_drop_timestamp_seconds{reason="${reason}",sender="web",metric="m"}`]: (t) =>
    t < FAULT ? undefined : Math.min(t, FAULT + length),
});
const clockHold = <T>(jump: T, held: T) => ({
  ringwatch_clock_hold_remaining_seconds: flat(80_000),
  ringwatch_clock_jump_seconds: jump,
  ringwatch_clock_held_seconds: held,
});
const loss = (cause: string): Scenario => ({
  [`ringwatch_history_loss_timestamp_seconds{cause="${cause}",storage="main"}`]: (t) =>
    t < FAULT ? undefined : 1,
});

const HEALTHY: Scenario = {
  ringwatch_backup_interval_seconds: flat(3_600),
  ringwatch_backup_age_seconds: flat(5_000),
  ringwatch_series_budget_bytes: flat(100),
  ringwatch_series_bytes: flat(70),
  ringwatch_store_limit_bytes: flat(100),
  ringwatch_store_bytes: flat(80),
  ringwatch_retention_seconds: flat(15 * 86_400),
  ringwatch_retention_effective_seconds: flat(15 * 86_400),
  ...running('gateway', 0),
  ...running('config-sync', 0, END, 'config-sync'),
  [TARGET]: flat(1),
  [REFUSED_SAMPLES]: flat(0),
  [RECEIVER]: flat(0),
  access_rules_age_seconds: flat(10),
  ringwatch_rule_evaluations_missed_total: flat(0),
  [UP]: flat(1),
  [`filesystem_size_bytes${HOST}`]: flat(100 * GIB),
  [DISK]: flat(50 * GIB),
  [`memory_total_bytes${HOST}`]: flat(8 * GIB),
  [`memory_available_bytes${HOST}`]: flat(2 * GIB),
  ...Object.fromEntries(['redis', 'redis_config', 'consul', 'broker'].map((to) => [connection(to), flat(1)])),
  ...latency(ACKNOWLEDGEMENTS, 1, 0),
  ...latency(QUERIES, 10, 0),
  [ACCEPTED]: counter(100),
  [REFUSED]: counter(0),
  [BROKER_DOWN]: flat(0),
  ringwatch_partitions: flat(16),
  [LEADERLESS]: flat(0),
  [MISSING_VOTES]: flat(0),
  ringwatch_elections_total: flat(17),
  [storage('up')]: flat(1),
  [storage('memory_used_ratio')]: flat(0.5),
  [storage('eviction_enabled')]: flat(0),
  ringwatch_disk_size_bytes: flat(100 * GIB),
  ringwatch_disk_available_bytes: flat(50 * GIB),
  ringwatch_log_limit_bytes: flat(GIB),
  ringwatch_log_unflushed_bytes: flat(0),
  certificate_expiry_timestamp_seconds: flat(90 * 86_400),
  ringwatch_config_drift_total: flat(0),
  ringwatch_config_unreadable: flat(0),
  ringwatch_config_unmerged: flat(0),
  ringwatch_config_held: flat(0),
  ringwatch_config_orphans: flat(0),
};

const shortCertificate = (dueSeconds: number): Scenario => ({
  certificate_expiry_timestamp_seconds: flat(dueSeconds + 12 * 3_600),
  certificate_renewal_due_timestamp_seconds: flat(dueSeconds),
});

const expiries = (verified: number, sent: number) => ({
  probe_ssl_last_chain_expiry_timestamp_seconds: flat(verified),
  probe_ssl_earliest_cert_expiry: flat(sent),
});

const FAULTS: readonly (readonly [rule: string, change: Scenario])[] = [
  ['HostOffline', { [UP]: step(1, 0) }],
  ['RingwatchTargetDown', { [TARGET]: step(1, 0) }],
  ['RingwatchScrapeConfigInvalid', { [`agent_scrape_config_valid${HOST}`]: step(1, 0) }],
  ['HostDiskNearlyFull', { [DISK]: step(11 * GIB, 9 * GIB) }],
  ['HostDiskFullWithinADay', { [DISK]: (t) => 50 * GIB - counter(0, GIB / 1_200)(t) }],
  ['HostMemoryLow', { [`memory_available_bytes${HOST}`]: step(2 * GIB, GIB / 2) }],
  ['RingwatchDiscoveryFailing', { agent_discovery_problems: step(0, 1) }],
  ['RingwatchJobWithoutTargets', { agent_discovery_empty: step(0, 1) }],
  ['RingwatchScrapeIncomplete', { agent_scrape_incomplete_targets: step(0, 1) }],
  ['RingwatchScrapeSettingIgnored', { agent_scrape_setting_ignored: step(0, 1) }],
  ['RingwatchScrapeJobSkipped', { agent_scrape_job_skipped: step(0, 1) }],
  ['RingwatchAgentBufferUnwritable', { 'agent_problem{kind="buffer_unwritable"}': step(0, 1) }],
  ['RingwatchAgentDataDropped', { 'agent_problem{kind="data_dropped"}': step(0, 1) }],
  ['RingwatchAgentDataRefused', { 'agent_problem{kind="data_refused"}': step(0, 1) }],
  ['RingwatchAgentSamplesUnsent', { 'agent_problem{kind="samples_unsent"}': step(0, 1) }],
  ['RingwatchAgentSeriesOmitted', { 'agent_problem{kind="series_omitted"}': step(0, 1) }],
  ['RingwatchAgentSourceFailing', { 'agent_problem{kind="source_failing"}': step(0, 1) }],
  ['CheckFailing', { probe_success: step(1, 0) }],
  ['CheckCertificateExpiring', { probe_ssl_earliest_cert_expiry: flat(FAULT + 14 * 86_400) }],
  // A root expires first; the server sends a needless expired certificate; no chain was verified.
  ['CheckCertificateExpiring', expiries(FAULT + 14 * 86_400, FAULT + 90 * 86_400)],
  ['CheckCertificateExpiring', expiries(FAULT + 14 * 86_400, 1)],
  ['CheckCertificateExpiring', expiries(-62_135_596_800, FAULT + 14 * 86_400)],
  ['RingwatchRedisUnreachable', { [storage('up')]: step(1, 0) }],
  ['RingwatchRedisUnreachable', { [connection('redis_config')]: step(1, 0) }],
  ['RingwatchConsulUnreachable', { [connection('consul')]: step(1, 0) }],
  ['RingwatchBrokersUnreachable', { [connection('broker')]: step(1, 0) }],
  ['RingwatchAcknowledgementsSlow', latency(ACKNOWLEDGEMENTS, 1, 0.5)],
  ['RingwatchQueriesSlow', latency(QUERIES, 10, 0.5)],
  ['RingwatchReportsRejected', { [REFUSED]: counter(0, 10) }],
  ['RingwatchSamplesRefused', { [REFUSED_SAMPLES]: step(0, 100) }],
  ['RingwatchReportRateHalved', { [ACCEPTED]: counter(100, 49) }],
  ['RingwatchReportRateHalved', { [ACCEPTED]: counter(100, 0) }],
  ['RingwatchReportRateDoubled', { [ACCEPTED]: counter(100, 201) }],
  ['RingwatchSeriesBudgetNearlyFull', { ringwatch_series_bytes: step(70, 90) }],
  [
    'RingwatchSeriesBudgetReached',
    {
      ...dropping('series_budget', END),
      'ringwatch_samples_refused_total{reason="series_budget"}': counter(0, 9),
    },
  ],
  ['RingwatchNativeHistogramsDropped', dropping('native_histogram')],
  ['RingwatchResourcesCollide', dropping('resource_collision', END)],
  ['RingwatchSenderRejected', dropping('http_413', END)],
  ['RingwatchValuesConflict', { ringwatch_samples_conflicting_total: counter(0, 1) }],
  ['RingwatchValuesConflict', { ringwatch_store_refused_reports: step(0, 1) }],
  ['RingwatchHaReplicaBehind', { 'ringwatch_ha_pair_problem{pair="eu",problem="late"}': step(0, 1) }],
  [
    'RingwatchHaSeriesDropped',
    { 'ringwatch_ha_pair_problem{pair="eu",problem="series_missing"}': step(0, 1) },
  ],
  [
    'RingwatchMachineCountedTwice',
    {
      'node_uname_info{job="ringwatch",nodename="a"}': flat(1),
      'node_uname_info{job="node",nodename="b"}': flat(1),
      'node_uname_info{job="node",nodename="a"}': (t) => (t < FAULT ? undefined : 1),
    },
  ],
  ['RingwatchBrokerDown', { [BROKER_DOWN]: step(0, 1) }],
  ['RingwatchBrokerLinkDown', { [LINK_DOWN]: step(0, 1) }],
  ['RingwatchBrokerSlow', { 'ringwatch_broker_slow{broker="broker-1",resource="disk"}': step(0, 1) }],
  ['RingwatchNoLeader', { [LEADERLESS]: step(0, 1) }],
  ['RingwatchUnderReplicated', { [MISSING_VOTES]: step(0, 16) }],
  ['RingwatchRepeatedElections', { ringwatch_elections_total: counter(0, 0.3) }],
  ['RingwatchRedisMemoryHigh', { [storage('memory_used_ratio')]: step(0.5, 0.95) }],
  ['RingwatchRedisEvictionEnabled', { [storage('eviction_enabled')]: step(0, 1) }],
  ['RingwatchDiskNearlyFull', { ringwatch_disk_available_bytes: step(50 * GIB, 9 * GIB) }],
  ['RingwatchLogUnflushed', { ringwatch_log_unflushed_bytes: step(0, GIB / 4) }],
  ['RingwatchSealingFailing', { ringwatch_sealing_failing: step(0, 1) }],
  ['RingwatchBucketFailing', { ringwatch_buckets_failing: step(0, 1) }],
  ['RingwatchBucketUnadopted', { ringwatch_bucket_unadopted_folders: step(0, 1) }],
  ['RingwatchSnapshotsFailing', { ringwatch_snapshots_failing: step(0, 3) }],
  ['RingwatchHistoryLost', loss('lost')],
  ['RingwatchHistoryCorrupt', loss('corrupt')],
  ['RingwatchHistoryStranded', loss('stranded')],
  ['RingwatchDeletionHeld', clockHold(step(16 * 3_600, 2 * 86_400), step(16 * 3_600, 2 * 86_400))],
  ['RingwatchDeletionHeld', clockHold(flat(3_600), step(86_400, 4 * 86_400))],
  ['RingwatchStoreFillingUp', { ringwatch_retention_effective_seconds: step(15 * 86_400, 9 * 86_400) }],
  ['RingwatchStoreFillingUp', { ringwatch_store_bytes: step(80, 95) }],
  ['RingwatchHistoryEvicted', { ringwatch_store_bytes: step(80, 100), ringwatch_store_evicting: step(0, 1) }],
  ['RingwatchBackupOverdue', { ringwatch_backup_age_seconds: step(5_000, 5_500) }],
  ['RingwatchRollupsFailing', { ringwatch_rollup_errors_total: counter(0, 1 / 30) }],
  ['RingwatchCertificateExpiring', { certificate_expiry_timestamp_seconds: flat(14 * 86_400 + FAULT) }],
  ['RingwatchCertificateExpiring', shortCertificate(FAULT)],
  ['RingwatchConfigurationDrift', { ringwatch_config_drift_total: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_unreadable: step(0, 1) }],
  ['RingwatchConfigurationUnmerged', { ringwatch_config_unmerged: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_held: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_orphans: step(0, 1) }],
  ['RingwatchAccessRulesStale', { access_rules_age_seconds: counter(0, 1) }],
  ['RingwatchProcessDown', running('gateway', 0, FAULT)],
  ['RingwatchProcessDown', running('second', 0, FAULT)],
  ['RingwatchProcessDown', running('config-sync', 0, FAULT, 'config-sync')],
  ['RingwatchRuleFailing', failingRule('error')],
  ['RingwatchRuleFailing', failingRule('unavailable')],
  ['RingwatchRuleTruncated', failingRule('truncated')],
  ['RingwatchRuleEvaluationsMissed', { ringwatch_rule_evaluations_missed_total: counter(0, 1) }],
  ['RingwatchNotificationsFailing', { [RECEIVER]: step(0, 1) }],
  [
    'RingwatchNotificationConfigFailing',
    { 'ringwatch_notification_config_failing{source="receivers file"}': step(0, 1) },
  ],
  ['RingwatchReceiversDiffer', { [digest('a')]: flat(7), [digest('b')]: step(7, 0) }],
  ['RingwatchNotificationsDropped', { ringwatch_notifications_dropped_total: step(0, 1) }],
  ['RingwatchOwnSeriesDropped', { ringwatch_self_reports_dropped_total: counter(0, 1 / 15) }],
  ['RingwatchOwnSeriesDropped', { ringwatch_alert_series_write_failures_total: counter(0, 1 / 15) }],
  ['RingwatchAgentsLockedOut', failingCheck('locked-out')],
  ['RingwatchGatewayUnconfigured', failingCheck('gateway-unconfigured')],
  ['RingwatchConfigurationLost', failingCheck('consul-lost')],
  ['RingwatchConsulOmitted', { ...failingCheck('consul-omitted'), ringwatch_config_former_consul: flat(1) }],
];

const idle = (histogram: string, bound: number): Scenario =>
  Object.fromEntries(Object.keys(latency(histogram, bound, 0)).map((bucket) => [bucket, flat(0)]));

const NORMAL: readonly (readonly [event: string, change: Scenario])[] = [
  ['steady load', {}],
  [
    'a rollout of new receivers',
    { [digest('a')]: step(7, 8), [digest('b')]: step(7, 8, FAULT + 9 * MINUTE) },
  ],
  [
    'a heartbeat at brokers only',
    { [digest('a')]: flat(7), [digest('a', 'heartbeat')]: flat(3), [digest('b')]: flat(7) },
  ],
  ['one malformed request', dropping('http_400')],
  ['pods that overlap in a rolling update', dropping('resource_collision', 90)],
  ['one conflicting sample', { ringwatch_samples_conflicting_total: step(0, 1) }],
  ['an ALERTS write in a failover', { ringwatch_alert_series_write_failures_total: step(0, 5) }],
  [
    'a burst in a new store',
    { ringwatch_store_bytes: flat(2), ringwatch_retention_effective_seconds: flat(9) },
  ],
  ['a fresh certificate for 72 hours', shortCertificate(60 * 3_600)],
  ['no traffic', { [ACCEPTED]: flat(0), ...idle(ACKNOWLEDGEMENTS, 1), ...idle(QUERIES, 10) }],
  ['an import at startup', { [ACCEPTED]: (t) => 100 * t + 10_000 * Math.min(t, 4 * MINUTE) }],
  ['agents that catch up', { [ACCEPTED]: (t) => 100 * t + step(0, 1e6)(t) }],
  ['a second host in a tiny fleet', { [ACCEPTED]: counter(1, 2.5) }],
  ['a failover that rejects reports once', { [REFUSED]: step(0, 5_000) }],
  ['a restart of an agent', { [UP]: pulse(1, 0, 20) }],
  ['a restart of Redis', { [storage('up')]: pulse(1, 0, 45) }],
  ['Redis without maxmemory', { [storage('memory_used_ratio')]: flat(0) }],
  ['a log that fills until its regular flush', { ringwatch_log_unflushed_bytes: flat((GIB * 3) / 16) }],
  [
    'a large reserve on a data disk',
    { ringwatch_disk_available_bytes: flat(9 * GIB), ringwatch_disk_free_bytes: flat(90 * GIB) },
  ],
  ['one large file', { [DISK]: step(50 * GIB, 20 * GIB) }],
  ['a disk that lasts a week', { [DISK]: (t) => 50 * GIB * (1 - t / (7 * 86_400)) }],
  ['a broker that was removed', running('old', 0, FAULT, 'broker')],
  ['a restart of a gateway', { 'up{app="visualization-gateway",instance="gateway"}': pulse(1, 0, 45) }],
  ['a gateway that is replaced', { ...running('gateway', 0, FAULT), ...running('new', FAULT + 75) }],
  ['a rolling update', { ...running('gateway', 0, FAULT), ...running('new', FAULT - 45) }],
  ['the end of a demo', { 'up{job="ringwatch",instance="demo-1",synthetic="true"}': step(1, 0) }],
  ['one failed poll of a discovery', { agent_discovery_problems: pulse(0, 1, MINUTE) }],
  ['a restart of an exporter', { [TARGET]: pulse(1, 0, 45) }],
  ['a restart of a checked server', { probe_success: pulse(1, 0, 45) }],
  ['one failed evaluation', failingRule('error', MINUTE)],
  ['one stall of the evaluator', { ringwatch_rule_evaluations_missed_total: step(0, 30) }],
  ['a notification that is retried', { [RECEIVER]: pulse(0, 1, 30) }],
  [
    'a broker whose last report has no leader',
    { 'ringwatch_partition_leaderless{instance="old"}': (t) => (t <= FAULT ? step(0, 1)(t) : undefined) },
  ],
  ['a rolling restart', { ringwatch_elections_total: step(17, 17 + 3 * 17), [BROKER_DOWN]: pulse(0, 1, 45) }],
];

/** Recorded machines test the rules of these groups, in apps/e2e/src/alerts/machines. */
const MACHINE_GROUPS = ['ringwatch-host-failures', 'ringwatch-host-limits'];
const RULES = BUILT_IN_RULES.filter(({ group }) => !MACHINE_GROUPS.includes(group));

const TREES = new Map(RULES.map(({ expression }) => [expression, parse(expression)]));

const TIMES = Array.from({ length: END / SAMPLE_EVERY + 1 }, (_, i) => i * SAMPLE_EVERY);

function seriesOf(scenario: Scenario): Record<string, Series> {
  const entries = Object.entries(scenario).map(([selector, signal]): [string, Series] => {
    const own = Object.fromEntries(parseSelector(selector).map(({ name, value }) => [name, value]));
    const pairs = Object.entries({ job: 'ringwatch-system', instance: 'broker-1', ...own });
    const times = TIMES.filter((t) => signal(t) !== undefined);
    const series = {
      labels: Object.fromEntries(pairs.toSorted(([a], [b]) => (a < b ? -1 : 1))),
      timestamps: new Float64Array(times.map((t) => t * 1_000)),
      values: new Float64Array(times.map((t) => signal(t) as number)),
      stale: new Uint8Array(times.length),
    };
    return [selector, series];
  });
  return Object.fromEntries(entries);
}

/** All scenarios share the healthy series and the compiled matchers, which cost more than an evaluation. */
const HEALTHY_SERIES = seriesOf(HEALTHY);
const MATCHER_TESTS = new Map<string, (value: string) => boolean>();

function filterBy(series: readonly Series[], matcher: Matcher): Series[] {
  const key = `${matcher.type} ${matcher.value}`;
  const accepts = MATCHER_TESTS.get(key) ?? compileMatcher(matcher);
  MATCHER_TESTS.set(key, accepts);
  return series.filter(({ labels }) => accepts(labels[matcher.name] ?? ''));
}

/** The healthy series, replaced or extended by those of `change`. */
function sourceOf(change: Scenario): SeriesSource {
  const all = Object.values({ ...HEALTHY_SERIES, ...seriesOf(change) });
  return {
    async *select({ matchers }) {
      yield matchers.reduce(filterBy, all);
    },
  };
}

/** Returns the first time in seconds at which a series has been in the rule's result for `for`. */
async function firesAt({ expression, intervalMs, forMs }: Rule, source: SeriesSource): Promise<number> {
  const time = { startMs: 0, endMs: END * 1_000, stepMs: intervalMs };
  const { value } = await evaluate(TREES.get(expression) ?? parse(expression), { source, time });
  const steps = forMs / intervalMs;
  const times = ('series' in value ? value.series : []).flatMap(({ timestamps }) =>
    [...timestamps].filter((ms, i) => timestamps[i - steps] === ms - forMs),
  );
  return Math.min(...times) / 1_000;
}

/** The time at which each rule fires, for the rules that do. */
async function firing(change: Scenario): Promise<Record<string, number>> {
  const source = sourceOf(change);
  const times = await Promise.all(
    RULES.map(async (rule) => [rule.name, await firesAt(rule, source)] as const),
  );
  return Object.fromEntries(times.filter(([, seconds]) => seconds < Infinity));
}

/** The name and the labels of each series in the rules' results at a time. */
async function activeAt(seconds: number, change: Scenario): Promise<object[]> {
  const source = sourceOf(change);
  const time = { startMs: seconds * 1_000, endMs: seconds * 1_000, stepMs: 1_000 };
  const active: object[] = [];
  for (const { name, expression } of RULES) {
    const { value } = await evaluate(parse(expression), { source, time });
    for (const { labels } of 'series' in value ? value.series : []) active.push({ name, ...labels });
  }
  return active;
}

describe('the subject of an alert', () => {
  const LATER = FAULT + 3 * MINUTE;

  test.each<readonly [object, Scenario]>([
    [{ broker: 'broker-3' }, { [BROKER_DOWN]: step(0, 1) }],
    [{ broker: 'broker-3' }, { [MISSING_VOTES]: step(0, 16) }],
    [{ partition: '7' }, { [LEADERLESS]: step(0, 1) }],
    [{ storage_cluster: 'main' }, { [storage('memory_used_ratio')]: step(0, 1) }],
    [{ reason: 'series_limit' }, { [REFUSED_SAMPLES]: counter(0, 1) }],
    [{ receiver: 'webhook' }, { [RECEIVER]: step(0, 1) }],
    [{ rule: 'PodDown' }, failingRule('error')],
    [{ instance: 'cut-off' }, { 'ringwatch_connection_up{target="consul",instance="cut-off"}': step(1, 0) }],
    [{ instance: 'gateway' }, { ...running('gateway', 0, FAULT), ...running('retired', 0, MINUTE) }],
  ])('is %o', async (labels, change) => {
    expect(await activeAt(LATER, change)).toMatchObject([labels]);
  });

  test('is one storage cluster in a Redis outage', async () => {
    const down = [storage('up'), connection('redis'), connection('redis_config')];
    const outage = Object.fromEntries(down.map((selector) => [selector, step(1, 0)]));
    expect(await activeAt(LATER, { ...outage, ...failingRule('unavailable') })).toMatchObject([
      { name: 'RingwatchRedisUnreachable', storage_cluster: 'main', target: 'redis' },
    ]);
  });

  test('stays a stopped process only if no other process has its role', async () => {
    expect(await activeAt(END, running('gateway', 0, FAULT))).toMatchObject([{ instance: 'gateway' }]);
    expect(await activeAt(FAULT + 13 * MINUTE, running('second', 0, FAULT))).toEqual([]);
  });
});

describe('the built-in rules', () => {
  test('only the rules about hosts have names that a published rule could have', () => {
    const names = RULES.map(({ name }) => name).filter((name) => !name.startsWith('Ringwatch'));
    expect(names).toEqual([
      'HostOffline',
      'HostDiskNearlyFull',
      'HostDiskFullWithinADay',
      'HostMemoryLow',
      'CheckFailing',
      'CheckCertificateExpiring',
    ]);
  });

  test.each(FAULTS)('%s alone fires on its fault (%#)', async (name, change) => {
    const fired = await firing(change);
    expect(Object.keys(fired)).toEqual([name]);
    expect(fired[name]).toBeGreaterThanOrEqual(FAULT);
  });

  test('every rule has a fault scenario and a unique key', () => {
    expect(RULES.map(({ key }) => key)).toEqual([...new Set(FAULTS.map(([name]) => name))]);
    expect(new Set(BUILT_IN_RULES.map(({ key }) => key)).size).toBe(BUILT_IN_RULES.length);
  });

  test.each(NORMAL)('none fires on %s', async (_event, change) => {
    expect(await firing(change)).toEqual({});
  });

  test('HostOffline fires within a minute after `up` falls', async () => {
    const { HostOffline } = await firing({ [UP]: step(1, 0, FAULT + 1) });
    expect(HostOffline).toBeLessThan(FAULT + MINUTE);
  });

  test.each(BUILT_IN_RULES)('$name reads only what the default retained log holds', ({ expression }) => {
    const reaches = reachOf(parse(expression), LOOKBACK_MS) ?? [{ fromMs: -Infinity }];
    expect(Math.min(...reaches.map(({ fromMs }) => fromMs))).toBeGreaterThanOrEqual(-14 * MINUTE * 1_000);
  });
});
