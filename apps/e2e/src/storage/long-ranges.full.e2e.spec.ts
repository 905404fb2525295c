/** Ninety days of an imported counter, through processes with default settings whose clock is shifted. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { confirmClock } from '../confirm-clock.ts';
import { startRedis } from '../../../../tools/services/index.mjs';
import { QuerySystem } from '../prometheus/query-system.ts';
import { required } from '../prometheus/reference-programs.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';

const DAY = 86_400;
const DAYS = 90;
/** The days that one run of the broker receives. */
const RUN_DAYS = 10;
const INTERVAL = 120;
/** The counter restarts after this many samples, which is about 31 hours. */
const RESET_SAMPLES = 937;
const END = Date.UTC(2026, 0, 15, 23) / 1_000;
const START = END - DAYS * DAY;

afterEach(() => void vi.unstubAllEnvs());

/** The rate is 1 in the first run, 2 in the second, and so on. */
function rateAt(time: number): number {
  return 1 + Math.floor((time - START) / (RUN_DAYS * DAY));
}

/** The instance `retired` exists only in the first run. */
function* requests(): Generator<{ readonly end: number; readonly body: Buffer<ArrayBuffer> }> {
  let total = 0;
  for (let start = START; start < END; start += RUN_DAYS * DAY) {
    const timesMs: number[] = [];
    const values: number[] = [];
    for (let time = start; time < start + RUN_DAYS * DAY; time += INTERVAL) {
      if (((time - START) / INTERVAL) % RESET_SAMPLES === 0) total = 0;
      total += rateAt(time) * INTERVAL;
      timesMs.push(time * 1_000 + 4_321);
      values.push(total);
    }
    const instances = start === START ? ['retired:80', 'shop:80'] : ['shop:80'];
    const series = instances.map((instance) => ({
      labels: { __name__: 'orders_total', job: 'shop', instance },
      timesMs,
      values,
    }));
    yield { end: start + RUN_DAYS * DAY, body: encodeWriteRequest(series) };
  }
}

/** Applies to the processes that start from now on. */
function setClock(time: number): void {
  vi.stubEnv('NODE_OPTIONS', `--import=${new URL('../upgrade/shifted-clock.ts', import.meta.url).href}`);
  vi.stubEnv('FIXTURE_CLOCK_OFFSET_MS', String(time * 1_000 - Date.now()));
}

async function startSystem(usesRedis: boolean): Promise<QuerySystem> {
  const redis = usesRedis ? await required(startRedis()) : undefined;
  const system = await QuerySystem.start(16, redis ? ['--redis-url', redis.url] : []);
  onTestFinished(() => system.stop().then(() => redis?.stop()));
  return system;
}

async function get(url: string, params: Record<string, string | number>) {
  const query = new URLSearchParams(Object.entries(params).map(([name, value]) => [name, String(value)]));
  return JSON.parse(await (await fetch(`${url}?${query.toString()}`)).text());
}

async function checkChart(system: QuerySystem): Promise<void> {
  const api = `${await system.api()}/api/v1`;
  for (const [range, step] of [
    [600, 7_001],
    [3_600, 3_600],
    [DAY, 10_007],
  ] as const) {
    const start = START + DAY;
    const query = `rate(orders_total{instance="shop:80"}[${range}s])`;
    const { data, warnings, infos } = await get(`${api}/query_range`, { query, start, end: END, step });
    expect({ warnings, infos }).toEqual({ infos: [expect.stringContaining('resolution of 1 hour')] });
    const points = data.result[0].values as [number, string][];
    expect(points).toHaveLength(Math.floor((END - start) / step) + 1);
    const isWrong = ([time, rate]: [number, string]): boolean =>
      !(Number(rate) > rateAt(time - range - 5) - 1e-9 && Number(rate) < rateAt(time) + 1e-9);
    expect(points.filter(isWrong), `range ${range} s`).toEqual([]);
  }
  const unserved = await get(`${api}/query`, { query: 'changes(orders_total[3d])', time: START + 2 * DAY });
  expect(unserved).toMatchObject({
    data: { result: [] },
    warnings: [expect.stringContaining('older data has only hourly rollups')],
  });
  const listed = await get(`${api}/label/instance/values`, {
    'match[]': 'orders_total',
    start: START,
    end: END,
  });
  expect(listed.data).toEqual(['retired:80', 'shop:80']);
  const counted = await get(`${api}/query`, { query: 'sum(count_over_time(orders_total[91d]))', time: END });
  expect(counted.data.result[0].value[1]).toBe(String(((DAYS + RUN_DAYS) * DAY) / INTERVAL));
  const top = await get(new URL('/api/v1/top', api).href, {
    metric: 'orders_total',
    function: 'rate',
    start: START + DAY,
    end: START + 2 * DAY,
  });
  expect(top.hosts.map(({ value }: { value: number }) => value)).toEqual([
    expect.closeTo(1, 9),
    expect.closeTo(1, 9),
  ]);
}

test.each([
  ['the embedded store', false],
  ['Redis', true],
])(
  'with %s, a chart of 90 days has the right rate, also after a restore into the other store',
  { timeout: 600_000 },
  async (_, usesRedis) => {
    setClock(START + RUN_DAYS * DAY);
    const system = await startSystem(usesRedis);
    for (const { end, body } of requests()) {
      // Restore mode lets one request carry more than a day.
      await (await fetch(`${system.broker.http}/api/v1/backup/restore-mode`, { method: 'PUT' })).text();
      await remoteWrite(system.broker.http, body);
      // Half of these samples expire while the broker is down.
      setClock(Math.min(end + RUN_DAYS * DAY, END + 1_800));
      await system.restart();
      // The clock of Redis is not shifted. After a real stop, it would have lost them without rollups.
      if (!usesRedis) await confirmClock(system.broker.http);
      // The embedded store rolls a day up once it is over.
      const start = Math.floor(Math.min(end - 1, END - DAY) / DAY) * DAY;
      const lastDay = { hostId: 'shop', source: 'imported', start };
      await until(
        'the rollups',
        async () => (await get(`${system.broker.http}/api/v1/backup/rollups`, lastDay)).records?.length > 0,
      );
      if (usesRedis) await confirmClock(system.broker.http);
    }
    await checkChart(system);

    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-long-ranges-'));
    const store = ({ broker }: QuerySystem, command: string) =>
      promisify(execFile)(process.execPath, [
        appMain('cli'),
        '--broker',
        broker.http,
        'store',
        command,
        folder,
        '--no-configuration',
      ]);
    expect((await store(system, 'backup')).stdout).toContain('hourly rollups');
    expect(JSON.parse(readFileSync(join(folder, 'backup.json'), 'utf8'))).toMatchObject({
      version: 4,
      lacks: [],
    });
    const restored = await startSystem(!usesRedis);
    const { stdout } = await store(restored, 'restore');
    expect(stdout).toContain('hourly rollups of the imported series of 2 hosts restored');
    await checkChart(restored);
  },
);
