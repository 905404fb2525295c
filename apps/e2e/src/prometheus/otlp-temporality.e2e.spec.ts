/** Deltas, exponential histograms and start times reach three brokers, and PromQL returns their counts. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { OTLPMetricExporter as GrpcExporter } from '@opentelemetry/exporter-metrics-otlp-grpc';
import {
  AggregationTemporalityPreference,
  OTLPMetricExporter as JsonExporter,
} from '@opentelemetry/exporter-metrics-otlp-http';
import { OTLPMetricExporter as ProtobufExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import {
  AggregationType,
  MeterProvider,
  PeriodicExportingMetricReader,
  type PushMetricExporter,
} from '@opentelemetry/sdk-metrics';
import { BrokerQueries } from '@ringwatch/broker-client';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { exchange } from '../json-request.ts';

const PATIENCE = { timeout: 30_000, interval: 200 };
const MINUTE_MS = 60_000;
const { DELTA, CUMULATIVE } = AggregationTemporalityPreference;
/** The values of OTLP's enum, which differ from the SDK's. */
const WIRE = { delta: 1, cumulative: 2 };
const EXPORTERS = {
  protobuf: ({ http }: ChildApp, options: object) =>
    new ProtobufExporter({ url: `${http}/v1/metrics`, ...options }),
  json: ({ http }: ChildApp, options: object) => new JsonExporter({ url: `${http}/v1/metrics`, ...options }),
  grpc: ({ grpc }: ChildApp, options: object) => new GrpcExporter({ url: `http://${grpc}`, ...options }),
};
const TRANSPORTS = ['protobuf', 'json', 'grpc'] as const;
/** Each batch is one export. Its wider range lowers the SDK's scale. */
const BATCHES = [[3, 3.001, 7], Array.from({ length: 95 }, () => 100), [0, 5_000]];
const RECORDED = { count: 100, sum: 14_513.001 };

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-otlp-'));
let brokers: readonly ChildApp[];
let queries: BrokerQueries;

beforeAll(async () => {
  ({ brokers } = await BrokerCluster.start(3, folder, ['--partitions', '2']));
  queries = new BrokerQueries({ brokers: brokers.map(({ grpc }) => grpc), deadlineMs: PATIENCE.timeout });
  const gauge = { dataPoints: [{ timeUnixNano: toNanos(Date.now()), asInt: 1 }] };
  for (const i of brokers.keys())
    await vi.waitFor(async () => expect(await post(i, [{ name: 'ready', gauge }])).toEqual({}), PATIENCE);
});

afterAll(async () => {
  queries.close();
  await stopAll();
  await rm(folder, { recursive: true, force: true });
});

function brokerAt(index: number): ChildApp {
  return brokers[index % brokers.length] as ChildApp;
}

function toNanos(timeMs: number): string {
  return `${timeMs}000000`;
}

/** Sends metrics of the service `shop` to a broker, and returns the response's body. */
async function post(
  broker: number,
  metrics: readonly object[],
  more: Record<string, string> = {},
): Promise<unknown> {
  const all = Object.entries({ 'service.name': 'shop', ...more });
  const resource = { attributes: all.map(([key, stringValue]) => ({ key, value: { stringValue } })) };
  const request = { resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] };
  return (await exchange(`${brokerAt(broker).http}/v1/metrics`, 'POST', request)).body;
}

function counterOf(name: string, aggregationTemporality: number, ...dataPoints: object[]): object {
  return { name, sum: { aggregationTemporality, isMonotonic: true, dataPoints } };
}

function spanOf(startMs: number, endMs: number): object {
  return { startTimeUnixNano: toNanos(startMs), timeUnixNano: toNanos(endMs) };
}

/** Returns the value of an instant query that has one series and no warning. */
async function valueOf(expression: string, endMs = Date.now()): Promise<number> {
  const response = await queries.query({ expression, endMs });
  const { result } = response.json() as { result: { value: [number, string] }[] };
  expect(result, `the result of ${expression}`).toHaveLength(1);
  expect(response.warnings, `the warnings of ${expression}`).toEqual([]);
  return Number(result[0]?.value[1]);
}

function startSdk(exporter: PushMetricExporter) {
  const provider = new MeterProvider({
    readers: [new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 60 * MINUTE_MS })],
    views: [{ instrumentName: '*.native', aggregation: { type: AggregationType.EXPONENTIAL_HISTOGRAM } }],
  });
  onTestFinished(() => provider.shutdown());
  /** The pauses give each export, and each start time, its own millisecond. */
  const flush = async (): Promise<void> => {
    await delay(3);
    await provider.forceFlush();
    await delay(3);
  };
  return { meter: provider.getMeter('shop'), flush };
}

/** A bucket of schema 3 is 9% wide. */
function expectWithinBucket(value: number, recorded: number): void {
  expect(Math.abs(Math.log2(value / recorded))).toBeLessThan(1 / 8);
}

test.each(TRANSPORTS)("the SDK's deltas give the recorded counts: %s", async (via) => {
  const broker = brokerAt(TRANSPORTS.indexOf(via));
  const { meter, flush } = startSdk(EXPORTERS[via](broker, { temporalityPreference: DELTA }));
  const requests = meter.createCounter('delta.requests');
  const histograms = [meter.createHistogram('delta.classic'), meter.createHistogram('delta.native')];
  for (const batch of BATCHES) {
    requests.add(batch.length, { via });
    for (const histogram of histograms) for (const value of batch) histogram.record(value, { via });
    await flush();
  }
  const range = (name: string): string => `delta_${name}{via="${via}"}[10m]`;
  expect(await valueOf(`increase(${range('requests_total')})`)).toBe(RECORDED.count);
  expect(await valueOf(`rate(${range('requests_total')})`)).toBeCloseTo(RECORDED.count / 600, 9);
  expect(await valueOf(`increase(${range('classic_count')})`)).toBe(RECORDED.count);
  expect(await valueOf(`increase(${range('classic_sum')})`)).toBeCloseTo(RECORDED.sum, 6);
  // Four observations are at most 75, and 95 are in the bucket up to 100.
  const median = await valueOf(`histogram_quantile(0.5, rate(${range('classic_bucket')}))`);
  expect(median).toBeCloseTo(75 + (25 * 46) / 95, 6);
  expect(await valueOf(`histogram_count(increase(${range('native')}))`)).toBe(RECORDED.count);
  expect(await valueOf(`histogram_sum(increase(${range('native')}))`)).toBeCloseTo(RECORDED.sum, 6);
  expectWithinBucket(await valueOf(`histogram_quantile(0.5, rate(${range('native')}))`), 100);
  expectWithinBucket(await valueOf(`histogram_quantile(1, rate(${range('native')}))`), 5_000);
});

test.each(TRANSPORTS)(
  "the SDK's cumulative exponential histogram gives the recorded counts: %s",
  async (via) => {
    const broker = brokerAt(TRANSPORTS.indexOf(via));
    const { meter, flush } = startSdk(EXPORTERS[via](broker, { temporalityPreference: CUMULATIVE }));
    const histogram = meter.createHistogram('total.native');
    const before = [3];
    for (const batch of [before, ...BATCHES]) {
      for (const value of batch) histogram.record(value, { via });
      await flush();
    }
    const series = `total_native{via="${via}"}`;
    expect(await valueOf(`histogram_count(${series})`)).toBe(RECORDED.count + before.length);
    expect(await valueOf(`histogram_sum(${series})`)).toBeCloseTo(RECORDED.sum + 3, 6);
    expect(await valueOf(`resets(${series}[10m])`)).toBe(0);
    expectWithinBucket(await valueOf(`histogram_quantile(0.5, rate(${series}[10m]))`), 100);
    // The range fits the samples after the zero, so that `increase` extrapolates by one millisecond.
    const response = await queries.query({ expression: `${series}[10m]` });
    const { result } = response.json() as { result: { histograms: [number, { count: string }][] }[] };
    const exported = result[0]?.histograms.filter(([, { count }]) => count !== '0') ?? [];
    const timesMs = exported.map(([seconds]) => Math.round(seconds * 1_000));
    const lastMs = Math.max(...timesMs);
    const spanMs = lastMs - Math.min(...timesMs);
    const perSecond = await valueOf(`histogram_count(rate(${series}[${spanMs + 1}ms]))`, lastMs);
    expect((perSecond * spanMs) / 1_000).toBeGreaterThanOrEqual(
      RECORDED.count * (spanMs / (spanMs + 1)) - 1e-6,
    );
    expect((perSecond * spanMs) / 1_000).toBeLessThanOrEqual(RECORDED.count + 1e-6);
  },
);

test('deltas count once, whichever broker receives them, in any order and twice', async () => {
  const endMs = Date.now();
  const exportOf = (minute: number): object[] => {
    const span = spanOf(endMs - (minute + 1) * MINUTE_MS, endMs - minute * MINUTE_MS);
    const count = 2 ** minute;
    const totals = { ...span, count, sum: 3 * count };
    const classic = { ...totals, explicitBounds: [5], bucketCounts: [count, 0] };
    const native = { ...totals, scale: minute, positive: { offset: 2 ** minute, bucketCounts: [count] } };
    // Two points of each series share their millisecond.
    const twice = (point: object) => ({ aggregationTemporality: WIRE.delta, dataPoints: [point, point] });
    return [
      { name: 'mixed', sum: { ...twice({ ...span, asInt: count }), isMonotonic: true } },
      { name: 'mixed.level', sum: twice({ ...span, asInt: minute === 0 ? -100 : count }) },
      { name: 'mixed.classic', histogram: twice(classic) },
      { name: 'mixed.native', exponentialHistogram: twice(native) },
    ];
  };
  for (const [i, minute] of [1, 3, 0, 3, 4, 2, 0, 1, 2, 4].entries())
    expect(await post(i, exportOf(minute))).toEqual({});
  expect(await valueOf('increase(mixed_total[5m])', endMs)).toBe(62);
  expect(await valueOf('increase(mixed_total[2m])', endMs)).toBe(6);
  expect(await valueOf('increase(mixed_level[5m])', endMs)).toBe(-140);
  expect(await valueOf('increase(mixed_classic_bucket{le="5"}[5m])', endMs)).toBe(62);
  expect(await valueOf('histogram_count(increase(mixed_native[5m]))', endMs)).toBe(62);
  expect(await valueOf('histogram_fraction(2, 4, increase(mixed_native[5m]))', endMs)).toBe(1);
});

test('a partial success counts the refused points of histograms, not their buckets', async () => {
  const point = { count: 3, positive: { bucketCounts: [1, 1, 1] } };
  const dataPoints = [1, 2, Date.now()].map((timeMs) => ({ ...point, timeUnixNano: toNanos(timeMs) }));
  const exponentialHistogram = { aggregationTemporality: WIRE.cumulative, dataPoints };
  expect(await post(0, [{ name: 'late', exponentialHistogram }])).toMatchObject({
    partialSuccess: { rejectedDataPoints: '2' },
  });
  expect(await valueOf('histogram_count(late)')).toBe(3);
});

test('one request stores 8,192 points of 160 buckets', { tags: ['full'], timeout: 120_000 }, async () => {
  const endMs = Date.now();
  const positive = { offset: -80, bucketCounts: Array.from({ length: 160 }, () => 1) };
  const dataPoints = Array.from({ length: 8_192 }, (_, i) => ({
    attributes: [{ key: 'id', value: { intValue: i % 64 } }],
    timeUnixNano: toNanos(endMs - i),
    count: 160,
    scale: 3,
    positive,
  }));
  const exponentialHistogram = { aggregationTemporality: WIRE.delta, dataPoints };
  expect(await post(0, [{ name: 'large', exponentialHistogram }])).toEqual({});
  expect(await valueOf('histogram_count(sum(increase(large[1m])))', endMs)).toBe(8_192 * 160);
});

test('a restart causes no warning, whichever brokers receive its exports', async () => {
  const firstMs = Date.now() - MINUTE_MS;
  for (let i = 1; i <= 12; i++) {
    const startMs = i <= 6 ? firstMs : firstMs + 6_500;
    const timeMs = firstMs + i * 1_000;
    const point = { ...spanOf(startMs, timeMs), asInt: timeMs - startMs };
    expect(await post(i, [counterOf('restarted', WIRE.cumulative, point)])).toEqual({});
  }
});

test.each([
  ['one broker', 'together', [0, 0]],
  ['different brokers', 'apart', [1, 2]],
])("the SDK's replicas with equal resources are reported at %s", async (_, name, targets) => {
  const replicas = targets.map((broker) => startSdk(EXPORTERS.protobuf(brokerAt(broker), {})));
  const counters = replicas.map(({ meter }) => meter.createCounter(name));
  const exportAndScrape = async (): Promise<string> => {
    for (const [i, { flush }] of replicas.entries()) {
      counters[i]?.add(100 ** i);
      await flush();
    }
    const pages = targets.map(async (broker) => (await fetch(`${brokerAt(broker).http}/metrics`)).text());
    return (await Promise.all(pages)).join('');
  };
  await expect.poll(exportAndScrape, PATIENCE).toMatch(new RegExp(`"resource_collision".*"${name}_total"`));
});

/** A sum, a classic and a native histogram of `count` observations each. */
function deltasOf(name: string, span: object, count: number): object[] {
  const totals = { ...span, count, sum: count };
  const dataOf = (point: object) => ({ aggregationTemporality: WIRE.delta, dataPoints: [point] });
  const native = { ...totals, positive: { offset: count / 50, bucketCounts: [count] } };
  return [
    counterOf(name, WIRE.delta, { ...span, asInt: count }),
    {
      name: `${name}.classic`,
      histogram: dataOf({ ...totals, explicitBounds: [0], bucketCounts: [0, count] }),
    },
    { name: `${name}.native`, exponentialHistogram: dataOf(native) },
  ];
}

async function expectIncreases(name: string, endMs: number, count: number): Promise<void> {
  expect(await valueOf(`sum(increase(${name}_total[5m]))`, endMs)).toBe(count);
  expect(await valueOf(`sum(increase(${name}_classic_count[5m]))`, endMs)).toBe(count);
  expect(await valueOf(`histogram_count(sum(increase(${name}_native[5m])))`, endMs)).toBe(count);
}

test.each([
  ['pod', (i: number) => ({ 'k8s.pod.name': `web-${i}` }), 0],
  ['sdk', (i: number) => ({ 'telemetry.sdk.version': `${i}` }), 0],
  ['start', () => ({}), 1_000],
])('aligned deltas of replicas that differ in their %s add up, once', async (name, resourceOf, lagMs) => {
  const endMs = MINUTE_MS * Math.floor(Date.now() / MINUTE_MS);
  const send = (i: number, broker: number) =>
    post(broker, deltasOf(name, spanOf(endMs - MINUTE_MS + i * lagMs, endMs), 50 * i), resourceOf(i));
  for (const round of [0, 1])
    expect(await Promise.all([1, 2, 3].map((i) => send(i, i + round)))).toEqual([{}, {}, {}]);
  await expectIncreases(name, endMs, 300);
});

test('aligned deltas of equal replicas are rejected, and leave the first one whole', async () => {
  const endMs = MINUTE_MS * Math.floor(Date.now() / MINUTE_MS);
  const send = (broker: number, count: number, untilMs = endMs) =>
    post(broker, deltasOf('equal', spanOf(untilMs - MINUTE_MS, untilMs), count));
  const partialSuccess = {
    rejectedDataPoints: '3',
    errorMessage: expect.stringContaining('service.instance.id'),
  };
  expect(await send(0, 50, endMs - MINUTE_MS)).toEqual({});
  expect(await send(0, 50)).toEqual({});
  expect(await send(1, 100)).toEqual({ partialSuccess });
  expect(await send(2, 150, endMs - MINUTE_MS)).toEqual({ partialSuccess });
  expect(await send(2, 50)).toEqual({});
  await expectIncreases('equal', endMs, 100);
});

test('a process that overlaps its predecessor does not count the earlier total again', async () => {
  const endMs = Date.now();
  const send = (broker: number, startSeconds: number, seconds: number, count: number) => {
    const span = spanOf(endMs + startSeconds * 1_000, endMs + seconds * 1_000);
    const dataPoints = [{ ...span, count, positive: { bucketCounts: [count] } }];
    return post(broker, [
      counterOf('rolled', WIRE.cumulative, { ...span, asInt: count }),
      {
        name: 'rolled.native',
        exponentialHistogram: { aggregationTemporality: WIRE.cumulative, dataPoints },
      },
    ]);
  };
  await send(0, -180, -120, 1_000);
  await send(0, -180, -50, 1_010);
  await send(1, -60, 0, 3);
  await send(2, -60, 0, 3);
  expect(await valueOf('increase(rolled_total[5m])', endMs)).toBe(1_013);
  expect(await valueOf('histogram_count(increase(rolled_native[5m]))', endMs)).toBe(1_013);
});

test('series that differ only in the attribute job stay apart', async () => {
  const dataPoints = Object.entries({ mail: 3, export: 40 }).map(([stringValue, asInt]) => ({
    attributes: [{ key: 'job', value: { stringValue } }],
    timeUnixNano: toNanos(Date.now()),
    asInt,
  }));
  expect(await post(0, [{ name: 'queued', gauge: { dataPoints } }])).toEqual({});
  expect(await valueOf('sum(queued{job="shop",exported_job=~"mail|export"})')).toBe(43);
});

test('the first increment of a cumulative series counts, whichever brokers receive it', async () => {
  const endMs = Date.now();
  const span = spanOf(endMs - MINUTE_MS, endMs);
  const dataPoints = [{ ...span, count: 3, sum: 9, scale: 5, positive: { offset: 50, bucketCounts: [3] } }];
  const metrics = [
    counterOf('once', WIRE.cumulative, { ...span, asInt: 3 }),
    counterOf('old', WIRE.cumulative, { ...spanOf(1_000, endMs), asInt: 3 }),
    { name: 'once.native', exponentialHistogram: { aggregationTemporality: WIRE.cumulative, dataPoints } },
  ];
  for (const broker of [0, 1, 0]) expect(await post(broker, metrics)).toEqual({});
  expect(await valueOf('increase(once_total[5m])', endMs)).toBe(3);
  expect(await valueOf('histogram_count(increase(once_native[5m]))', endMs)).toBe(3);
  expect(await valueOf('count_over_time(once_total[5m])', endMs)).toBe(2);
  expect(await valueOf('old_total', endMs)).toBe(3);
});
