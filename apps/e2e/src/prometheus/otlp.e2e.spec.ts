/** The OpenTelemetry SDK writes to a broker, and the CLI copies the resulting samples to another. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { OTLPMetricExporter as GrpcExporter } from '@opentelemetry/exporter-metrics-otlp-grpc';
import { OTLPMetricExporter as JsonExporter } from '@opentelemetry/exporter-metrics-otlp-http';
import { OTLPMetricExporter as ProtobufExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { BrokerQueries } from '@ringwatch/broker-client';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';
import { encodeWriteRequest, remoteWrite } from './remote-write.ts';

const PATIENCE = { timeout: 30_000, interval: 200 };
/** `ValueType.INT` of the OpenTelemetry API. */
const INT = 0;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-otlp-'));
let broker: ChildApp;
let other: ChildApp;

async function startBroker(): Promise<ChildApp> {
  const { brokers } = await BrokerCluster.start(1, mkdtempSync(join(folder, 'data-')), ['--partitions', '2']);
  return brokers[0] as ChildApp;
}

beforeAll(async () => {
  [broker, other] = await Promise.all([startBroker(), startBroker()]);
});

afterAll(async () => {
  await stopAll();
  await rm(folder, { recursive: true, force: true });
});

async function postGzip(body: string | Buffer) {
  const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' };
  const response = await fetch(`${broker.http}/otlp/v1/metrics`, {
    method: 'POST',
    headers,
    body: gzipSync(body),
  });
  return { status: response.status, body: await response.json() };
}

/** The values of an instant query, by metric name. */
async function valuesOf(expression: string): Promise<Record<string, string>> {
  const queries = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: PATIENCE.timeout });
  const response = await queries.query({ expression }).finally(() => queries.close());
  const { result } = response.json() as {
    result: { metric: { __name__: string }; value: [number, string] }[];
  };
  return Object.fromEntries(result.map(({ metric, value }) => [metric.__name__, value[1]]));
}

async function store({ http }: ChildApp, ...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(execPath, [appMain('cli'), '--broker', http, 'store', ...words])).stdout;
}

test.each([
  ['protobuf', () => new ProtobufExporter({ url: `${broker.http}/otlp/v1/metrics` })],
  ['json', () => new JsonExporter({ url: `${broker.http}/v1/metrics` })],
  ['grpc', () => new GrpcExporter({ url: `http://${broker.grpc}` })],
])('the SDK exports with its default settings, and PromQL returns the values: %s', async (via, create) => {
  const provider = new MeterProvider({
    readers: [new PeriodicExportingMetricReader({ exporter: create() })],
  });
  onTestFinished(() => provider.shutdown());
  const meter = provider.getMeter('shop');
  const attributes = { 'sent.via': via };
  meter.createCounter('net.sent', { unit: 'By' }).add(512, attributes);
  meter.createUpDownCounter('queue.size', { unit: '{job}', valueType: INT }).add(-3, attributes);
  meter.createGauge('cache.hits', { unit: '1' }).record(0.25, attributes);
  const latency = meter.createHistogram('latency', { unit: 'ms' });
  for (const value of [3, 7, 80]) latency.record(value, attributes);
  const selector = `{sent_via="${via}",job=~"unknown_service.*",le=~"|10"}`;
  const exported = () => provider.forceFlush().then(() => valuesOf(selector));
  await expect.poll(exported, PATIENCE).toEqual({
    net_sent_bytes_total: '512',
    queue_size: '-3',
    cache_hits_ratio: '0.25',
    latency_milliseconds_bucket: '2',
    latency_milliseconds_count: '3',
    latency_milliseconds_sum: '90',
  });
  expect(await valuesOf('target_info{telemetry_sdk_language="nodejs"}')).toEqual({ target_info: '1' });
});

test('gzip is bounded, and invalid data does not affect the rest of a request', async () => {
  const point = { timeUnixNano: `${Date.now()}000000`, asInt: 7 };
  const send = (...metrics: readonly object[]) => {
    const json = JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
    return postGzip(json);
  };
  const invalid = { name: 'invalid', sum: { dataPoints: [point] } };
  expect(await send(invalid, { name: 'kept.a', gauge: { dataPoints: [point] } })).toMatchObject({
    status: 200,
    body: { partialSuccess: { rejectedDataPoints: '1' } },
  });
  const dataPoints = [{ ...point, timeUnixNano: '1' }, point];
  expect(await send({ name: 'kept.b', gauge: { dataPoints } })).toMatchObject({
    status: 200,
    body: {
      partialSuccess: { rejectedDataPoints: '1', errorMessage: expect.stringContaining('kept_b') as unknown },
    },
  });
  expect(await valuesOf('{__name__=~"kept.*|invalid"}')).toEqual({ kept_a: '7', kept_b: '7' });
  expect(await postGzip(Buffer.alloc(65 * 1024 * 1024))).toMatchObject({
    status: 413,
    body: { reason: 'body_too_large' },
  });
});

test('an HTTP error is a Status in the encoding of the request', async () => {
  const post = (path: string, type: string) =>
    fetch(`${broker.http}${path}`, { method: 'POST', headers: { 'content-type': type }, body: '{' });
  const json = await post('/v1/metrics', 'application/json');
  expect(await json.json()).toEqual({ code: 3, message: expect.stringContaining('JSON') as unknown });
  const protobuf = await post('/otlp/v1/metrics', 'application/x-protobuf');
  expect([protobuf.status, protobuf.headers.get('content-type')]).toEqual([400, 'application/x-protobuf']);
  expect(Buffer.from(await protobuf.arrayBuffer()).toString('hex')).toMatch(/^080312/);
});

test('a stalled write gets a closed connection, and a stalled report gets 408', async () => {
  const stall = async (path: string): Promise<string> => {
    const socket = connect(Number(new URL(broker.http).port), '127.0.0.1');
    socket.write(`POST ${path} HTTP/1.1\r\n`);
    return (await socket.toArray()).join('');
  };
  const paths = ['/api/v1/reports', '/api/v1/write', '/v1/metrics', '/otlp/v1/metrics'];
  const [report, ...writes] = await Promise.all(paths.map(stall));
  expect(report).toContain('HTTP/1.1 408');
  expect(writes).toEqual(['', '', '']);
});

// The test of backups restores these series.
test.each([
  ['wide', { note: 'n'.repeat(30_000) }],
  ['probe', { instance: `https://login.example/?state=${'s'.repeat(990)}` }],
  ['long_probe', { instance: `https://login.example/?state=${'s'.repeat(3_000)}` }],
])('a series with long labels is stored: %s', async (name, labels) => {
  const series = { labels: { __name__: name, ...labels }, timesMs: [Date.now()], values: [1] };
  await remoteWrite(broker.http, encodeWriteRequest([series]));
  const matchers = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  expect(await valuesOf(`{host_name="",${matchers.join()}}`)).toEqual({ [name]: '1' });
});

test('a second value for one timestamp is counted, and a repeat is not', async () => {
  const series = { labels: { __name__: 'twice' }, timesMs: [Date.now()] };
  for (const value of [1, 1, 2])
    await remoteWrite(broker.http, encodeWriteRequest([{ ...series, values: [value] }]));
  const metrics = await fetch(`${broker.http}/metrics`);
  expect(await metrics.text()).toMatch(/^ringwatch_samples_conflicting_total\S* 1$/m);
});

test('import, backup, restore and export keep staleness markers, NaN and infinities', async () => {
  const values = [0.1, 'NaN', '+Inf', '-Inf', '-0', 'stale'];
  const timestampsMs = values.map((_, i) => Date.now() - 3_600_000 + i * 1_000);
  const line = `${JSON.stringify({ version: 1, series: 'odd{host="a"}', timestampsMs, values })}\n`;
  const [file, backup] = [join(folder, 'odd.ndjson'), join(folder, 'backup')];
  writeFileSync(file, line);
  expect(await store(broker, 'import', file)).toContain('6 samples accepted, 0 refused');
  await store(broker, 'backup', backup);
  expect(JSON.parse(readFileSync(join(backup, 'backup.json'), 'utf8'))).toMatchObject({
    version: 3,
    lacks: [],
  });
  await store(other, 'restore', backup);
  const exportOf = (from: ChildApp) => store(from, 'export', '-', '--format', 'ndjson');
  const [original, restored] = await Promise.all([exportOf(broker), exportOf(other)]);
  expect(original).toContain(line);
  expect(restored).toBe(original);
});

test('a backup keeps the metadata of imported metrics', { tags: ['full'] }, async () => {
  const gauge = { dataPoints: [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }] };
  const metrics = [{ name: 'described', description: 'A help text', gauge }];
  await postGzip(JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }));
  const backup = join(folder, 'described');
  await store(broker, 'backup', backup);
  await store(other, 'restore', backup);
  const queries = new BrokerQueries({ brokers: [other.grpc] });
  const response = await queries
    .query({ kind: 'metadata', name: 'described' })
    .finally(() => queries.close());
  expect(response.json()).toEqual({ described: [{ type: 'gauge', help: 'A help text', unit: '' }] });
});

test.for(['csv', 'parquet'])('the result of an export to %s names the omitted series', async (format) => {
  const result = await store(broker, 'export', join(folder, `all.${format}`), '--json');
  expect(JSON.parse(result)).toMatchObject({ omitted: [expect.stringContaining('the imported series of')] });
});

test.each([
  ['none', 8_192],
  ['gzip', 25_000],
])(
  'gRPC with the compression %s accepts %i points with 12 attributes',
  { tags: ['full'] },
  async (compression, points) => {
    const timeoutMillis = PATIENCE.timeout;
    const exporter = new GrpcExporter({
      url: `http://${broker.grpc}`,
      compression: compression as never,
      timeoutMillis,
    });
    const provider = new MeterProvider({
      readers: [new PeriodicExportingMetricReader({ exporter })],
      views: [{ instrumentName: '*', aggregationCardinalityLimit: 2 * points }],
    });
    const gauge = provider.getMeter('shop').createGauge(compression);
    const attributes = Object.fromEntries(Array.from({ length: 11 }, (_, i) => [`a${i}`, 'v'.repeat(60)]));
    for (let id = 0; id < points; id++) gauge.record(1, { ...attributes, id });
    await provider.shutdown();
    expect(await valuesOf(`count by (__name__) (${compression})`)).toEqual({ [compression]: String(points) });
  },
);
