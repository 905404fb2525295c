/** `ringwatch import prometheus` from a real Prometheus into the default system, on both stores. */
// @module-tag prometheus
// @module-tag redis
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { appMain } from '../system.ts';
import { send, type ApiRequest } from './api-client.ts';
import { findDifference, resultOf } from './compare-responses.ts';
import { startHistorySource } from './history-source.ts';
import { required } from './reference-programs.ts';
import { encodeWriteRequest, remoteWrite } from './remote-write.ts';

const HOUR = 3_600;
const DAY = 24 * HOUR;
const END = Math.floor(Date.now() / 1_000 / HOUR) * HOUR;
const TIMES_MS = Array.from({ length: 30 * 720 }, (_, i) => (END - 30 * DAY + i * 120) * 1_000 + 7 + (i % 3));
/** Rollups give the same results for these expressions at whole hours. */
const HOURLY = [
  'count_over_time(jobs_total[2h])',
  'increase(jobs_total[1d])',
  'max_over_time(depth[6h])',
  'avg_over_time(depth[1h])',
];
const EXPRESSIONS = [
  ...HOURLY,
  'depth',
  'timestamp(depth)',
  'sum by (site) (rate(jobs_total[10m]))',
  'irate(jobs_total[10m])',
  'resets(jobs_total[1d])',
  'quantile_over_time(0.9, depth[3h])',
];
const rangeOf = (query: string, days: number, step: number): ApiRequest => ({
  path: 'query_range',
  params: { query, start: END - days * DAY, end: END, step },
});
const QUERIES = [
  ...EXPRESSIONS.flatMap((query) =>
    Array.from({ length: 10 }, (_, i) => rangeOf(query, 1.3 * (i + 1), 1_777)),
  ),
  ...HOURLY.map((query) => rangeOf(query, 31, HOUR)),
];
let source: Server;

beforeAll(async () => {
  source = await startHistorySource();
  const targets: Record<string, string>[] = [
    { instance: 'a:1' },
    { instance: 'a:2', site: 'a' },
    { instance: 'b:1', host_name: 'c' },
    { instance: 'retired:1' },
    {},
  ];
  for (const [n, target] of targets.entries()) {
    const timesMs = target['instance'] === 'retired:1' ? TIMES_MS.slice(0, 3_000) : TIMES_MS;
    const labels = { job: 'old', ...target };
    const series = [
      {
        labels: { ...labels, __name__: 'jobs_total' },
        timesMs,
        values: timesMs.map((_, i) => (i % 997) * (n + 1)),
      },
      {
        labels: { ...labels, __name__: 'depth' },
        timesMs,
        values: timesMs.map((_, i) => 2 + Math.sin(i + n)),
      },
    ];
    await remoteWrite(source.url, encodeWriteRequest(series));
  }
  return () => source.stop();
}, 120_000);

afterEach(stopLaunchers);

test.each(['embedded', 'redis'])(
  '%s: after a killed and resumed import, queries equal the source',
  { timeout: 600_000 },
  async (store) => {
    const redis = store === 'redis' ? await required(startRedis()) : undefined;
    onTestFinished(() => redis?.stop());
    const system = await launch(...(redis === undefined ? [] : ['--redis', redis.url]));
    const cwd = mkdtempSync(join(tmpdir(), 'ringwatch-import-'));
    const words = [appMain('cli'), '-b', system.broker, 'import', 'prometheus', source.url, '--since', '90d'];
    const run = (...flags: string[]) => promisify(execFile)(process.execPath, [...words, ...flags], { cwd });

    const killed = run('--rate', '3000');
    let progress = '';
    killed.child.stderr?.on('data', (text: string) => (progress += text));
    await expect.poll(() => progress, { timeout: 120_000 }).toMatch(/\] [2-9]%/);
    const old = encodeWriteRequest([
      { labels: { __name__: 'other' }, timesMs: [(END - 2 * DAY) * 1_000], values: [1] },
    ]);
    await expect(remoteWrite(system.broker, old)).rejects.toThrow('timestamp_too_old');
    killed.child.kill('SIGKILL');
    await expect(killed).rejects.toMatchObject({ signal: 'SIGKILL' });
    expect((await run()).stderr).toContain('resuming at');
    expect(readdirSync(cwd)).toEqual([]);

    for (const query of QUERIES) {
      const ours = await send(`${system.url}prometheus`, query);
      const theirs = await send(source.url, query);
      expect(resultOf(theirs)).not.toEqual([]);
      // Results from rollups have a notice of their resolution.
      const { infos: _infos, ...body } = ours.body;
      expect.soft(findDifference(query, { ...ours, body }, theirs), JSON.stringify(query)).toBeUndefined();
    }
    expect(JSON.stringify(await request(`${system.url}api/v1/hosts`))).not.toContain('retired');
  },
);
