/** Native histograms leave ringwatch: by the HTTP API, remote read, recording rules, exports and backups. */
// @module-tag prometheus
import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CUSTOM_SCHEMA,
  NO_BUCKETS,
  scaleHistogram,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import { compressPieces, encodeFieldHeader, encodeHistogramField } from '@ringwatch/remote-read';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startPrometheus, type Server } from '../../../../tools/services/index.mjs';
import { BackupSystem } from '../storage/backup-system.ts';
import { required } from './reference-programs.ts';
import { encodeWriteRequest, labelFields, remoteWrite } from './remote-write.ts';

const WAIT = { timeout: 60_000, interval: 250 };
const NOW = Math.floor(Date.now() / 1_000);
/** Their cells fill several batches of an import. */
const SAMPLES = 1_500;
const ALL = '{job="app"}[1h]';
const RULES = `groups:
  - name: histograms
    interval: 1s
    rules:
      - { record: 'job:latency', expr: 'sum by (job) (latency{path="/"})', labels: { job: recorded } }
      - { alert: Slow, expr: 'histogram_quantile(0.99, job:latency) > 1' }
      - { alert: Present, expr: 'job:latency', annotations: { count: '{{ $value }}' } }
`;
const PROMETHEUS_ARGS = ['--enable-feature=native-histograms'];

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-histograms-'));
let system: BackupSystem;
let reference: Server;

const apiOf = ({ gateway }: BackupSystem): string => `${gateway.http}/prometheus`;

/** Later samples have more buckets, with gaps between them. */
function exponential(n: number): Histogram {
  const indexes = Array.from({ length: 5 + Math.floor(n / 100) }, (_, i) => i + Math.floor(i / 3) - 4);
  return {
    schema: 3,
    count: n * (indexes.length + 2),
    sum: n / 7,
    zeroThreshold: 1e-9,
    zeroCount: n,
    positive: { indexes, counts: indexes.map(() => n) },
    negative: { indexes: [2], counts: [n] },
    resetHint: 'unknown',
  };
}

function custom(n: number): Histogram {
  const positive = { indexes: [0, 1, 2], counts: [n, 0, n] };
  const totals = { count: 2 * n, sum: n, zeroThreshold: 0, zeroCount: 0 };
  return {
    ...exponential(n),
    ...totals,
    schema: CUSTOM_SCHEMA,
    customBounds: [0.5, 2],
    positive,
    negative: NO_BUCKETS,
  };
}

function fractional(n: number): Histogram {
  return { ...scaleHistogram(exponential(n), Math.SQRT1_2), resetHint: 'gauge' };
}

function encodeSeries(name: string, path: string, histogramOf: (n: number) => Histogram): Uint8Array[] {
  const samples = Array.from({ length: SAMPLES }, (_, i) =>
    encodeHistogramField((NOW - SAMPLES + i) * 1_000, histogramOf(i + 1)),
  );
  const message = Buffer.concat([
    labelFields({ __name__: name, job: 'app', instance: 'a', path }),
    ...samples,
  ]);
  return [encodeFieldHeader(1, message.length), message];
}

/** Returns the text of the response. */
async function query(url: string, expression: string, time?: number): Promise<string> {
  const form = new URLSearchParams({ query: expression, ...(time !== undefined && { time: String(time) }) });
  return (await fetch(`${url}/api/v1/query?${form.toString()}`)).text();
}

/** Returns the first sample whose text differs from Prometheus' response, which may have megabytes. */
async function findDifference(url: string, expression: string): Promise<object | undefined> {
  const expected = (await query(reference.url, expression, NOW)).split('}],[');
  const actual = (await query(url, expression, NOW)).split('}],[');
  expect(expected[0]).toContain('"buckets"');
  const at = expected.findIndex((text, i) => text !== actual[i]);
  return at < 0 ? undefined : { expected: expected[at], actual: actual[at] };
}

beforeAll(async () => {
  system = await BackupSystem.start({
    store: 'embedded',
    partitions: 2,
    flags: ['--evaluate-rules', '--alert-series'],
  });
  reference = await required(startPrometheus({ args: PROMETHEUS_ARGS }));
  const series = [
    ...encodeSeries('latency', '/', exponential),
    ...encodeSeries('mixed', '/', exponential),
    ...encodeSeries('size', '/', custom),
    ...encodeSeries('scaled', '/', fractional),
  ];
  const labels = { __name__: 'mixed', job: 'app', instance: 'a', path: '/' };
  for (const url of [system.first.http, reference.url]) {
    await remoteWrite(url, encodeWriteRequest([{ labels, timesMs: [(NOW - 2_000) * 1_000], values: [5] }]));
    await remoteWrite(url, Buffer.concat([...compressPieces([...series])]));
  }
}, 120_000);

afterAll(async () => {
  await Promise.all([BackupSystem.destroyAll(), reference?.kill()]);
  await stopAll();
  await rm(folder, { recursive: true, force: true });
});

test.each([ALL, 'latency', 'size'])('the response to %s equals that of Prometheus', async (expression) => {
  expect(await findDifference(apiOf(system), expression)).toBeUndefined();
});

test('Prometheus reads the histograms by remote read', async () => {
  const configuration = JSON.stringify({
    remote_read: [{ url: `${apiOf(system)}/api/v1/read`, read_recent: true }],
  });
  const reader = await required(startPrometheus({ configuration, args: PROMETHEUS_ARGS }));
  onTestFinished(() => reader.kill());
  expect(await findDifference(reader.url, '{job="app", __name__=~"latency|size"}[1h]')).toBeUndefined();
  // In a range, Prometheus 3.5 fails on fractional counts, and skips a sample at a change of type.
  for (const name of ['scaled', 'mixed']) expect(await findDifference(reader.url, name)).toBeUndefined();
});

test.each([
  ['export', 'import', 'all.ndjson'],
  ['backup', 'restore', 'backup'],
])('store %s and store %s keep the histograms', { timeout: 120_000 }, async (write, read, name) => {
  const target = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  onTestFinished(() => target.destroy());
  await system.run('store', write, join(folder, name));
  await target.run('store', read, join(folder, name));
  expect(await findDifference(apiOf(target), ALL)).toBeUndefined();
});

test('a rule records a histogram, and alerts read it', { timeout: 120_000 }, async () => {
  writeFileSync(join(folder, 'rules.yml'), RULES);
  await system.run('rules', 'import', join(folder, 'rules.yml'));
  const api = apiOf(system);
  await expect.poll(() => query(api, 'count(ALERTS{alertname=~"Slow|Present"})'), WAIT).toContain('"2"');
  const histogramIn = async (expression: string) =>
    JSON.parse(await query(api, expression)).data.result[0].histogram[1];
  const recorded = await histogramIn('job:latency');
  expect(recorded).toEqual(await histogramIn('latency'));
  expect(await (await fetch(`${api}/api/v1/alerts`)).text()).toContain(`"count":"${recorded.count}"`);
});

test('the setting dropSeries cannot name the parts of histograms', async () => {
  const { code, stderr, result } = await system.attempt(
    'config',
    'set',
    'brokers/settings',
    'dropSeries[0]=x{"~part"="sum"}',
  );
  expect(code).not.toBe(0);
  expect(stderr + JSON.stringify(result)).toContain('which is reserved');
});
