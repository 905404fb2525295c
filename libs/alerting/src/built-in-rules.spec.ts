import { evaluate, MemorySource, parse, parseSelector, reachOf } from '@ringwatch/promql';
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

const HEALTHY: Scenario = {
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
  ringwatch_brokers_down: flat(0),
  ringwatch_partitions: flat(16),
  ringwatch_partitions_leaderless: flat(0),
  ringwatch_partitions_under_replicated: flat(0),
  ringwatch_elections_total: flat(17),
  ringwatch_redis_memory_used_bytes: flat(GIB),
  ringwatch_redis_memory_limit_bytes: flat(2 * GIB),
  ringwatch_redis_eviction_enabled: flat(0),
  ringwatch_disk_size_bytes: flat(100 * GIB),
  ringwatch_disk_available_bytes: flat(50 * GIB),
  ringwatch_log_limit_bytes: flat(GIB),
  ringwatch_log_unflushed_bytes: flat(0),
  certificate_expiry_timestamp_seconds: flat(90 * 86_400),
  ringwatch_config_drift_total: flat(0),
  ringwatch_config_unreadable: flat(0),
  ringwatch_config_held: flat(0),
  ringwatch_config_orphans: flat(0),
};

const shortCertificate = (dueSeconds: number): Scenario => ({
  certificate_expiry_timestamp_seconds: flat(dueSeconds + 12 * 3_600),
  certificate_renewal_due_timestamp_seconds: flat(dueSeconds),
});

const FAULTS: readonly (readonly [rule: string, change: Scenario])[] = [
  ['HostOffline', { [UP]: step(1, 0) }],
  ['HostDiskNearlyFull', { [DISK]: step(11 * GIB, 9 * GIB) }],
  ['HostDiskFullWithinADay', { [DISK]: (t) => 50 * GIB - counter(0, GIB / 1_200)(t) }],
  ['HostMemoryLow', { [`memory_available_bytes${HOST}`]: step(2 * GIB, GIB / 2) }],
  ['RingwatchRedisUnreachable', { [connection('redis')]: step(1, 0) }],
  ['RingwatchRedisUnreachable', { [connection('redis_config')]: step(1, 0) }],
  ['RingwatchConsulUnreachable', { [connection('consul')]: step(1, 0) }],
  ['RingwatchBrokersUnreachable', { [connection('broker')]: step(1, 0) }],
  ['RingwatchAcknowledgementsSlow', latency(ACKNOWLEDGEMENTS, 1, 0.5)],
  ['RingwatchQueriesSlow', latency(QUERIES, 10, 0.5)],
  ['RingwatchReportsRejected', { [REFUSED]: counter(0, 10) }],
  ['RingwatchReportRateHalved', { [ACCEPTED]: counter(100, 49) }],
  ['RingwatchReportRateHalved', { [ACCEPTED]: counter(100, 0) }],
  ['RingwatchReportRateDoubled', { [ACCEPTED]: counter(100, 201) }],
  ['RingwatchBrokerDown', { ringwatch_brokers_down: step(0, 1) }],
  ['RingwatchNoLeader', { ringwatch_partitions_leaderless: step(0, 1) }],
  ['RingwatchUnderReplicated', { ringwatch_partitions_under_replicated: step(0, 16) }],
  ['RingwatchRepeatedElections', { ringwatch_elections_total: counter(0, 0.3) }],
  ['RingwatchRedisMemoryHigh', { ringwatch_redis_memory_used_bytes: step(GIB, 1.9 * GIB) }],
  ['RingwatchRedisEvictionEnabled', { ringwatch_redis_eviction_enabled: step(0, 1) }],
  ['RingwatchDiskNearlyFull', { ringwatch_disk_available_bytes: step(50 * GIB, 9 * GIB) }],
  ['RingwatchLogUnflushed', { ringwatch_log_unflushed_bytes: step(0, GIB / 4) }],
  ['RingwatchCertificateExpiring', { certificate_expiry_timestamp_seconds: flat(14 * 86_400 + FAULT) }],
  ['RingwatchCertificateExpiring', shortCertificate(FAULT)],
  ['RingwatchConfigurationDrift', { ringwatch_config_drift_total: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_unreadable: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_held: step(0, 1) }],
  ['RingwatchConfigurationInconsistent', { ringwatch_config_orphans: step(0, 1) }],
];

const idle = (histogram: string, bound: number): Scenario =>
  Object.fromEntries(Object.keys(latency(histogram, bound, 0)).map((bucket) => [bucket, flat(0)]));

const NORMAL: readonly (readonly [event: string, change: Scenario])[] = [
  ['steady load', {}],
  ['a fresh certificate for 72 hours', shortCertificate(60 * 3_600)],
  ['no traffic', { [ACCEPTED]: flat(0), ...idle(ACKNOWLEDGEMENTS, 1), ...idle(QUERIES, 10) }],
  ['an import at startup', { [ACCEPTED]: (t) => 100 * t + 10_000 * Math.min(t, 4 * MINUTE) }],
  ['agents that catch up', { [ACCEPTED]: (t) => 100 * t + step(0, 1e6)(t) }],
  ['a second host in a tiny fleet', { [ACCEPTED]: counter(1, 2.5) }],
  ['a failover that rejects reports once', { [REFUSED]: step(0, 5_000) }],
  ['a restart of an agent', { [UP]: pulse(1, 0, 20) }],
  ['a restart of Redis', { [connection('redis')]: pulse(1, 0, 45) }],
  ['Redis without maxmemory', { ringwatch_redis_memory_limit_bytes: flat(0) }],
  ['a log that fills until its regular flush', { ringwatch_log_unflushed_bytes: flat((GIB * 3) / 16) }],
  ['one large file', { [DISK]: step(50 * GIB, 20 * GIB) }],
  ['a disk that lasts a week', { [DISK]: (t) => 50 * GIB * (1 - t / (7 * 86_400)) }],
  ['a process that stops for good', { 'up{instance="old"}': step(1, 0) }],
  [
    'a broker whose last report has no leader',
    { 'ringwatch_partitions_leaderless{instance="old"}': (t) => (t <= FAULT ? step(0, 16)(t) : undefined) },
  ],
  [
    'a rolling restart',
    { ringwatch_elections_total: step(17, 17 + 3 * 17), ringwatch_brokers_down: pulse(0, 1, 45) },
  ],
];

function sourceOf(scenario: Scenario): MemorySource {
  const source = new MemorySource();
  const times = Array.from({ length: END / SAMPLE_EVERY + 1 }, (_, i) => i * SAMPLE_EVERY);
  for (const [selector, signal] of Object.entries(scenario)) {
    const labels = Object.fromEntries(parseSelector(selector).map(({ name, value }) => [name, value]));
    const samples = times.flatMap((t) => {
      const value = signal(t);
      return value === undefined ? [] : [[t * 1_000, value] as const];
    });
    source.add({ job: 'ringwatch-system', instance: 'broker-1', ...labels }, samples);
  }
  return source;
}

/** Returns the first time in seconds at which a series has been in the rule's result for `for`. */
async function firesAt({ expression, intervalMs, forMs }: Rule, source: MemorySource): Promise<number> {
  const time = { startMs: 0, endMs: END * 1_000, stepMs: intervalMs };
  const { value } = await evaluate(parse(expression), { source, time });
  const steps = forMs / intervalMs;
  const times = ('series' in value ? value.series : []).flatMap(({ timestamps }) =>
    [...timestamps].filter((ms, i) => timestamps[i - steps] === ms - forMs),
  );
  return Math.min(...times) / 1_000;
}

/** The time at which each rule fires, for the rules that do. */
async function firing(change: Scenario): Promise<Record<string, number>> {
  const source = sourceOf({ ...HEALTHY, ...change });
  const times = await Promise.all(
    BUILT_IN_RULES.map(async (rule) => [rule.name, await firesAt(rule, source)] as const),
  );
  return Object.fromEntries(times.filter(([, seconds]) => seconds < Infinity));
}

describe('the built-in rules', () => {
  test.each(FAULTS)('%s alone fires on its fault (%#)', async (name, change) => {
    const fired = await firing(change);
    expect(Object.keys(fired)).toEqual([name]);
    expect(fired[name]).toBeGreaterThanOrEqual(FAULT);
  });

  test('every rule has a fault scenario and a unique key', () => {
    expect(BUILT_IN_RULES.map(({ key }) => key)).toEqual([...new Set(FAULTS.map(([name]) => name))]);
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
