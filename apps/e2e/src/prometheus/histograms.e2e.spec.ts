/**
 * A real Prometheus stores seeded native histograms and forwards them. Both must give the same results.
 *
 * Prometheus forwards only the samples after its start, so they lie in the next minutes, and ringwatch's
 * clock is set ahead. Counts are large after a reset, because Prometheus 3.5 extrapolates differently near
 * zero.
 */
// @module-tag prometheus
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { stopAll } from '@ringwatch/testing';
import { afterAll, afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startPrometheus, startRedis } from '../../../../tools/services/index.mjs';
import { ringwatch } from '../query/guarded-system.ts';
import { shiftedClockEnv } from '../upgrade/fixture.ts';
import { describeRequest, send, sendAll, type ApiRequest } from './api-client.ts';
import { findDifference, resultOf } from './compare-responses.ts';
import {
  CumulativeHistogram,
  drawLatency,
  encodeHistogramRequest,
  encodeStaleHistogram,
} from './native-histograms.ts';
import { QuerySystem } from './query-system.ts';
import { programs, programsNote, required } from './reference-programs.ts';
import { remoteWrite } from './remote-write.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const SECONDS = 240;
const SERIES = 8;
const WAIT = { timeout: 120_000, interval: 250 };
const VERSION_1 = 'prometheus.WriteRequest';
const VERSION_2 = 'io.prometheus.write.v2.Request';
const EXPRESSIONS = [
  'latency_seconds',
  'rate(latency_seconds[20s])',
  'sum by (instance) (increase(latency_seconds[45s]))',
  'avg(rate(latency_seconds[30s] offset 5s))',
  'irate(latency_seconds[10s]) * 60',
  'latency_seconds{path="/0"} + ignoring (path) latency_seconds{path="/1"}',
  'sum_over_time(latency_seconds[7s])',
  'last_over_time(latency_seconds[1m])',
  'count_over_time(latency_seconds[30s])',
  'resets(latency_seconds[1m])',
  'changes(latency_seconds[10s])',
  'timestamp(latency_seconds)',
  'count(latency_seconds)',
  'histogram_count(rate(latency_seconds[20s]))',
  'histogram_sum(latency_seconds)',
  'histogram_avg(rate(latency_seconds[20s]))',
  'histogram_stddev(latency_seconds)',
  'histogram_fraction(0.05, 0.2, rate(latency_seconds[20s]))',
  'histogram_quantile(0.5, latency_seconds)',
  'histogram_quantile(0.99, sum by (path) (rate(latency_seconds[1m])))',
  'max_over_time(histogram_quantile(0.9, rate(latency_seconds[20s]))[1m:10s])',
];

/** Each series has resets, a fall of its schema and a staleness marker, at its own times. */
function seedSeries(startMs: number) {
  const seeded = new SeededRandom(SEED);
  const random = (): number => seeded.next();
  return Array.from({ length: SERIES }, (_, n) => {
    const restart = (): CumulativeHistogram => {
      const fresh = new CumulativeHistogram(3 - (n % 3));
      for (let i = 0; i < 20; i++) fresh.observe(drawLatency(random, 0.1, 1), 500);
      return fresh;
    };
    const [resetAt, halveAt, staleAt, secondResetAt] = [30, 80, 130, 190].map(
      (from) => from + Math.floor(30 * random()),
    );
    let histogram = restart();
    const samples: Buffer[] = [];
    for (let second = 0; second < SECONDS; second++) {
      const timeMs = startMs + 1_000 * second + 10 * n;
      if (second === resetAt || second === secondResetAt) histogram = restart();
      if (second === halveAt) histogram.halveResolution();
      for (let i = 0; i < 5; i++)
        histogram.observe(drawLatency(random, 0.1, 1) * (n === 0 ? Math.sign(i - 1) : 1));
      if (second === staleAt) samples.push(encodeStaleHistogram(timeMs));
      else if (second < staleAt! || second > staleAt! + 8) samples.push(histogram.encode(timeMs));
    }
    return {
      labels: { __name__: 'latency_seconds', job: 'shop', instance: `web-${n >> 1}:80`, path: `/${n % 2}` },
      samples,
    };
  });
}

async function startSystem(aheadMs: number, flags: readonly string[] = []): Promise<QuerySystem> {
  for (const [name, value] of Object.entries(shiftedClockEnv(Date.now() + aheadMs))) vi.stubEnv(name, value);
  const system = await QuerySystem.start(2, flags);
  onTestFinished(() => system.stop());
  return system;
}

/** Lets a new Prometheus forward the series to `system`. @returns a function that compares the two. */
async function forwardTo(system: QuerySystem, message: string) {
  const target = {
    url: `${system.broker.http}/api/v1/write`,
    protobuf_message: message,
    send_native_histograms: true,
    queue_config: { batch_send_deadline: '100ms' },
  };
  const configuration = JSON.stringify({ remote_write: [target] });
  const prometheus = await required(
    startPrometheus({ configuration, args: ['--enable-feature=native-histograms'] }),
  );
  onTestFinished(() => prometheus.kill());
  const start = Math.ceil(Date.now() / 1_000) + 60;
  const end = start + SECONDS;
  await remoteWrite(prometheus.url, encodeHistogramRequest(seedSeries(1_000 * start)));
  const raw = { path: 'query', params: { query: 'latency_seconds[10m]', time: end } };
  const requests: ApiRequest[] = [
    raw,
    { path: 'series', params: { 'match[]': '{job="shop"}', start, end } },
    { path: 'labels', params: { 'match[]': 'latency_seconds', start, end } },
    ...EXPRESSIONS.flatMap((query): ApiRequest[] => [
      { path: 'query_range', params: { query, start: start + 0.5, end, step: 3 } },
      { path: 'query', params: { query, time: start + 150.5 } },
    ]),
  ];
  const expected = await sendAll(prometheus.url, requests);
  for (const response of expected.slice(3)) expect(resultOf(response).length).toBeGreaterThan(0);
  await vi.waitFor(
    async () =>
      expect(findDifference(raw, await send(await system.api(), raw), expected[0]!)).toBeUndefined(),
    WAIT,
  );
  const findDifferences = async (other: QuerySystem): Promise<string[]> => {
    const responses = await sendAll(await other.api(), requests);
    return requests.flatMap((request, i) => {
      const difference = findDifference(request, responses[i]!, expected[i]!);
      return difference === undefined ? [] : [`${describeRequest(request)}: ${difference}`];
    });
  };
  /** Waits until the tier serves the samples. */
  const untilServedFrom = (tier: string) =>
    vi.waitFor(async () => {
      const response = await send(await system.api(), { ...raw, params: { ...raw.params, explain: 1 } });
      expect(JSON.stringify(response.body)).toMatch(new RegExp(`"${tier}":[1-9]`));
    }, WAIT);
  return { findDifferences, untilServedFrom };
}

afterEach(() => void vi.unstubAllEnvs());
afterAll(stopAll);

describe.skipIf(programs.reason)(`histograms, seed ${SEED} (${programsNote})`, { timeout: 900_000 }, () => {
  test.each([VERSION_1, VERSION_2])('the head gives the results of Prometheus, with %s', async (message) => {
    const system = await startSystem(600_000);
    const { findDifferences, untilServedFrom } = await forwardTo(system, message);
    await untilServedFrom('headSamples');
    expect(await findDifferences(system)).toEqual([]);
  });

  test('blocks and their restored backup give the results of Prometheus', { tags: ['full'] }, async () => {
    const system = await startSystem(8 * 3_600_000);
    const { findDifferences, untilServedFrom } = await forwardTo(system, VERSION_2);
    await system.restart();
    await untilServedFrom('blockBytes');
    expect(await findDifferences(system)).toEqual([]);

    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-histograms-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const flags of [[], ['--incremental']]) {
      const backup = join(folder, `backup${flags.length}`);
      const restored = await startSystem(8 * 3_600_000);
      await ringwatch('-b', system.broker.http, 'store', 'backup', '--no-configuration', ...flags, backup);
      await ringwatch('-b', restored.broker.http, 'store', 'restore', '--no-configuration', backup);
      expect(await findDifferences(restored)).toEqual([]);
    }
  });

  test('Redis gives the results of Prometheus', { tags: ['full', 'redis'] }, async () => {
    const redis = await required(startRedis());
    onTestFinished(() => redis.stop());
    const system = await startSystem(8 * 3_600_000, [
      '--history-window-seconds',
      '30',
      '--redis-url',
      redis.url,
    ]);
    const { findDifferences, untilServedFrom } = await forwardTo(system, VERSION_1);
    await system.moveLogToStore();
    await untilServedFrom('pages');
    expect(await findDifferences(system)).toEqual([]);
  });
});
