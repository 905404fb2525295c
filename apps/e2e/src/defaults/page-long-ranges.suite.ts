/** The fleet page and Top over a day: their requests, short peaks, progress and cancellation. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page, Route } from 'playwright-core';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { request, requestOf } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { legendOf } from '../page/chart-legend.ts';
import { until } from '../until.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const END = Math.floor(Date.now() / 600_000) * 600;
const DAY = `from=${END - 86_400}&to=${END}`;
/** Enough hosts that the response has only the worst host between two steps of the chart. */
const HOSTS = 120;
/** `day-0` is fully busy for two minutes from this time, and has a high load in one report. */
const PEAK = END - 240;
/** Twice the duration below which the slow-query log omits a query. */
const LOGGED_MS = 2_000;

let system: Launched;
let page: Page;

/** Every host is 20% busy, except during the peak. */
function reportOf(host: number, timestamp: number): object {
  const elapsed = timestamp - (END - 3_600);
  const peak = host === 0 ? Math.min(120, Math.max(0, timestamp - PEAK)) : 0;
  const busy = elapsed * 0.2 + peak * 0.8;
  const metrics = {
    'cpu_seconds_total{mode="user"}': busy,
    'cpu_seconds_total{mode="idle"}': elapsed - busy,
    load1: host === 0 && timestamp === PEAK + 30 ? 50 : 1,
  };
  return { hostId: `day-${host}`, timestamp, intervalMs: 30_000, labels: { side: `${host % 2}` }, metrics };
}

/** Returns an expression that runs until the broker's timeout. The slow-query log shows its name. */
function endlessQuery(name: string): string {
  const values = `label_replace(vector(time()), "instance", "${name}", "", "")`;
  return `quantile_over_time(0.5, quantile_over_time(0.5, ${values}[2d:1s])[2d:1s])`;
}

/** Returns the outcomes that the brokers have logged for an {@link endlessQuery}. */
function outcomesOf(name: string): string[] {
  const logs = readdirSync(system.data).filter((file) => /^broker.*\.log$/.test(file));
  const lines = logs.flatMap((file) => readFileSync(join(system.data, file), 'utf8').split('\n'));
  const own = lines.filter((line) => line.includes('slow query') && line.includes(name));
  return own.map((line) => (JSON.parse(line) as { outcome: string }).outcome);
}

async function countRunningQueries(): Promise<number> {
  const brokers = new Set(system.output().match(/(?<=broker\S*\s+)http:\/\/\S+/g));
  let count = 0;
  for (const broker of brokers) {
    const text = await (await fetch(`${broker}/metrics`)).text();
    count += Number(/^ringwatch_queries_active\S* (\d+)/m.exec(text)?.[1]);
  }
  return count;
}

/**
 * Waits until the brokers have run `count` queries for long enough to log them. The page's progress does not
 * show this, because it also counts earlier requests and the time before a request reaches a broker.
 */
async function waitForSlowQueries(count: number): Promise<void> {
  let sinceMs = Infinity;
  const haveRun = async (): Promise<boolean> => {
    const isRunning = (await countRunningQueries()) >= count;
    sinceMs = isRunning ? Math.min(sinceMs, performance.now()) : Infinity;
    return performance.now() - sinceMs >= LOGGED_MS;
  };
  await until(`${count} slow queries`, haveRun, { timeoutMs: WAIT.timeout, intervalMs: 50 });
}

/** Returns a handler that sends an {@link endlessQuery} in place of the request's own expression. */
function replaceQuery(parameter: string, name: string): (route: Route) => Promise<void> {
  return (route) => {
    const url = new URL(route.request().url());
    url.searchParams.set(parameter, endlessQuery(name));
    return route.continue({ url: url.href });
  };
}

const overview = (index: number): Locator => page.locator('.overview section.chart').nth(index);
const isOverview = (url: URL): boolean => url.searchParams.get('query')?.startsWith('topk(') ?? false;
const waitForSeconds = (within: Locator): Promise<void> =>
  within.locator('.query-progress', { hasText: /^\s*([2-9]|\d\d) s$/ }).waitFor(WAIT);

async function chooseHour(): Promise<void> {
  await page.getByRole('group', { name: 'Time shown' }).locator('[aria-haspopup="dialog"]').click();
  await page.getByRole('button', { name: '1h', exact: true }).click();
}

beforeAll(async () => {
  system = await sharedSystem();
  for (let timestamp = END - 900; timestamp <= END; timestamp += 30) {
    const reports = Array.from({ length: HOSTS }, (_, host) => reportOf(host, timestamp));
    await request(`${system.broker}/api/v1/reports`, 'POST', reports);
  }
});

beforeEach(async () => {
  page = await (await openContext()).newPage();
});

afterEach(() => page.context().close());

test.each([
  ['cpu', '20 %', '100 %'],
  ['load', '1', '50'],
])('one query of %s serves both overview charts, and keeps a short peak', async (metric, usual, worst) => {
  const queries: URLSearchParams[] = [];
  page.on('request', (sent) => {
    const { pathname, searchParams } = new URL(sent.url());
    if (pathname.endsWith('/query_range') && searchParams.get('end') === `${END}`) queries.push(searchParams);
  });
  await page.goto(`${system.url}?find=day-&group=side&metric=${metric}&${DAY}`);
  await expect.poll(() => legendOf(overview(0)), WAIT).toEqual({ median: usual, p95: usual, worst });
  expect(await legendOf(overview(1))).toMatchObject({ 'side 1': usual });
  expect(queries.map((parameters) => parameters.get('step'))).toEqual(['60']);
});

test('a slow overview shows its progress, and another range cancels its query in the broker', async () => {
  await page.route(isOverview, replaceQuery('query', 'endless-overview'));
  await page.goto(`${system.url}?find=day-&${DAY}`);
  await waitForSeconds(overview(0));
  await waitForSlowQueries(1);
  expect(await accessibilityProblems(page)).toEqual([]);
  await chooseHour();
  await expect.poll(() => outcomesOf('endless-overview'), WAIT).toEqual(['cancelled']);
  await page.locator('.overview .legend li').first().waitFor(WAIT);
  expect(await page.getByRole('progressbar').count()).toBe(0);
});

test('slow sparklines delay neither the ranking nor the chart, and another range cancels them', async () => {
  const isHistory = ({ searchParams }: URL): boolean => searchParams.get('step') === '900';
  await page.route(isHistory, replaceQuery('query', 'endless-history'));
  await page.goto(`${system.url}top?metric=load1&function=max&k=1&${DAY}`);
  await expect.poll(() => page.locator('.top-table tbody .host').allTextContents(), WAIT).toEqual(['day-0']);
  await expect.poll(() => page.locator('.legend .label').allTextContents(), WAIT).toEqual(['day-0']);
  await waitForSeconds(page.locator('.page-head'));
  expect(await page.locator('.top-table tbody .since').textContent()).toBe('Loading …');
  expect(await page.locator('main').getAttribute('aria-busy')).toBe('false');
  await waitForSlowQueries(1);
  await chooseHour();
  await expect.poll(() => outcomesOf('endless-history'), WAIT).toEqual(['cancelled']);
});

test('the broker cancels a ranking and a batched query after their clients have left', async () => {
  const left = new AbortController();
  const queries = [{ kind: 'query', params: { query: endlessQuery('endless-batch') } }];
  const init = { ...requestOf('POST', { queries }), signal: left.signal };
  const batch = fetch(`${system.url}api/v1/batch`, init).then((response) => response.text());
  await page.goto(`${system.url}top?expr=${encodeURIComponent(endlessQuery('endless-ranking'))}&${DAY}`);
  await waitForSeconds(page.locator('.page-head'));
  await waitForSlowQueries(3);
  left.abort();
  await expect(batch).rejects.toThrow('aborted');
  await page.getByRole('link', { name: 'Explore', exact: true }).click();
  await expect.poll(() => outcomesOf('endless-batch'), WAIT).toEqual(['cancelled']);
  await expect.poll(() => outcomesOf('endless-ranking'), WAIT).toEqual(['cancelled', 'cancelled']);
});
