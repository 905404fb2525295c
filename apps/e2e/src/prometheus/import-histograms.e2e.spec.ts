/** `ringwatch import prometheus` copies the native histograms of a real Prometheus. */
// @module-tag prometheus
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { appMain } from '../system.ts';
import { send } from './api-client.ts';
import { findDifference, resultOf } from './compare-responses.ts';
import { startHistorySource } from './history-source.ts';
import { CumulativeHistogram, encodeHistogram, encodeStaleHistogram } from './native-histograms.ts';
import { QuerySystem } from './query-system.ts';
import { field, toSnappyBlock } from './remote-write.ts';

const DAY = 86_400;
const NOW = Math.floor(Date.now() / 1_000);
/** Beyond the age limit of remote_write, and across several reads and requests. */
const START = NOW - 3 * DAY;
const TIMES_MS = Array.from({ length: 700 }, (_, i) => (START + 15 * i) * 1_000);

function seedSeries(): Record<string, Buffer[]> {
  const latency = new CumulativeHistogram(3);
  const run = (i: number) => ({ firstIndex: 0, counts: [i + 0.5, 2, i % 7] });
  const sampleAt = (seconds: number) =>
    encodeHistogram({ timeMs: seconds * 1_000, schema: 0, sum: 1, positive: run(0) });
  return {
    integer: TIMES_MS.map((timeMs, i) => {
      latency.observe((i % 40) - 3, 1 + i);
      return i >= 300 && i < 310 ? encodeStaleHistogram(timeMs) : latency.encode(timeMs);
    }),
    gauge: TIMES_MS.map((timeMs, i) =>
      encodeHistogram({ timeMs, schema: 1, sum: i, positive: run(i), isGauge: true }),
    ),
    custom: TIMES_MS.map((timeMs, i) =>
      encodeHistogram({ timeMs, schema: -53, sum: i, positive: run(i), customBounds: [0.1, 1] }),
    ),
    // The default retention is 15 days, and the rollups of an import reach six hours into it.
    oldest: [sampleAt(NOW - 15 * DAY + 3_600)],
    expired: [sampleAt(NOW - 16 * DAY)],
  };
}

/** Only remote_write 2.0 carries custom buckets. Its histograms are field 3 instead of 4. */
async function write(url: string, name: string, samples: readonly Buffer[]): Promise<void> {
  const symbols = ['', '__name__', name, 'instance', 'web:80'].map((symbol) => field(4, Buffer.from(symbol)));
  const histograms = samples.map((sample) => Buffer.concat([Buffer.of((3 << 3) | 2), sample.subarray(1)]));
  const body = toSnappyBlock(
    Buffer.concat([...symbols, field(5, field(1, Buffer.of(1, 2, 3, 4)), ...histograms)]),
  );
  const headers = { 'content-type': 'application/x-protobuf;proto=io.prometheus.write.v2.Request' };
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
  expect(await response.text()).toBe('');
}

test('queries equal the source, and expired histograms are named', { timeout: 120_000 }, async () => {
  const source = await startHistorySource();
  onTestFinished(() => source.stop());
  for (const [name, samples] of Object.entries(seedSeries())) await write(source.url, name, samples);
  const system = await QuerySystem.start(2);
  onTestFinished(() => system.stop());
  const api = await system.api();
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-import-'));
  const words = [
    '-b',
    system.broker.http,
    '--json',
    'import',
    'prometheus',
    source.url,
    '--start',
    'now-17d',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, [appMain('cli'), ...words], {
    cwd: folder.path,
  });
  expect(JSON.parse(stdout)).toMatchObject({
    written: 3 * TIMES_MS.length + 1,
    refused: 0,
    nativeHistograms: ['expired'],
  });

  const expressions = [
    'integer',
    'gauge',
    'custom',
    'delta(gauge[5m])',
    'histogram_quantile(0.9, rate(custom[5m]))',
  ];
  const requests = [
    ...expressions.map((query) => ({
      path: 'query_range',
      params: { query, start: START + 600, end: START + 11_000, step: 50 },
    })),
    { path: 'query', params: { query: 'oldest', time: NOW - 15 * DAY + 3_600 } },
  ];
  for (const request of requests) {
    const expected = await send(source.url, request);
    expect(resultOf(expected)).toHaveLength(1);
    expect
      .soft(findDifference(request, await send(api, request), expected), request.params.query)
      .toBeUndefined();
  }
});
