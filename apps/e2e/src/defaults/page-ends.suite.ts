/** The views of a host that falls silent, and of a host whose labels change. */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { legendOf } from '../page/chart-legend.ts';
import { saveDashboard, toRows } from '../page/probe-dashboard.ts';
import { panelOf } from '../page/saved-dashboard.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const INTERVAL_SECONDS = 5;
/** The last report of `end-silent`, half an hour ago. */
const END = Math.floor(Date.now() / 60_000) * 60 - 1_800;
/** The first report of `end-moved` with its new labels. */
const MOVE = END + 60;
const START = END - 600;
const LAST = END + 600;

let system: Launched;
let page: Page;

function reportOf(hostId: string, timestamp: number): object {
  const elapsed = timestamp - START + 1_000;
  const busy = hostId === 'end-silent' ? 0.95 : 0.2;
  const metrics = {
    'cpu_seconds_total{mode="user"}': elapsed * busy,
    'cpu_seconds_total{mode="idle"}': elapsed * (1 - busy),
    'network_receive_bytes_total{device="eth0"}': elapsed * 100,
    load1: busy * 100,
  };
  const env = hostId === 'end-moved' && timestamp >= MOVE ? 'production' : 'staging';
  return { hostId, timestamp, intervalMs: INTERVAL_SECONDS * 1_000, labels: { env }, metrics };
}

const chartOf = (title: string): Locator =>
  page.locator('section.chart', { has: page.getByRole('heading', { name: title, exact: true }) });

/** Opens a view, and returns the samples of each host in the response that the page got for a metric. */
async function loadLines(path: string, metric: string): Promise<Map<string, [number, string][]>> {
  // The previous view may still await a response for the same metric.
  await page.goto('about:blank');
  const responded = page.waitForResponse(
    (response) =>
      response.url().includes('/query_range') &&
      (response.request().postData() ?? response.url()).includes(metric),
  );
  await page.goto(`${system.url}${path}`);
  const { data } = (await (await responded).json()) as {
    data: { result: { metric: { instance: string }; values: [number, string][] }[] };
  };
  return new Map(data.result.map(({ metric: { instance }, values }) => [instance, values]));
}

beforeAll(async () => {
  system = await sharedSystem();
  const reports: object[] = [];
  for (let timestamp = START; timestamp <= LAST; timestamp += INTERVAL_SECONDS) {
    reports.push(reportOf('end-moved', timestamp));
    if (timestamp <= END) reports.push(reportOf('end-silent', timestamp));
  }
  await request(`${system.broker}/api/v1/reports`, 'POST', reports);
  page = await (await openContext()).newPage();
});

afterAll(() => page.context().close());

test.each(['measure=cpu', 'measure=load', 'metric=load1', 'expr=rate(cpu_seconds_total[5m])'])(
  'Top by %s does not rank a host after its last report',
  async (source) => {
    await page.goto(`${system.url}top?${source}&label=env=staging&from=${END + 25}&to=${END + 55}`);
    const hosts = page.locator('.top-table tbody .host a');
    await expect.poll(() => hosts.allTextContents(), WAIT).toEqual(['end-moved']);
  },
);

test.each([
  ['top?measure=network&', 'network_receive_bytes_total'],
  ['top?metric=network_receive_bytes_total&', 'network_receive_bytes_total'],
  ['?find=end-&', 'network_receive_bytes_total'],
])('the lines of %s end with a host, and pass a change of its labels', async (view, metric) => {
  const lines = await loadLines(`${view}from=${END - 300}&to=${LAST}`, metric);
  expect(lines.get('end-silent')?.at(-1)?.[0]).toBeLessThan(END + 4 * INTERVAL_SECONDS);
  const moved = lines.get('end-moved') ?? [];
  expect(moved.at(-1)?.[0]).toBe(LAST);
  expect(new Set(moved.slice(1).map(([time], i) => time - (moved[i]?.[0] ?? 0))).size).toBe(1);
  for (const [, value] of moved) expect(Math.abs(Number(value) - 100)).toBeLessThan(10);
});

test('a stat shows the last value of a silent host as past, and a relabelled host once', async () => {
  const queries = [{ expr: 'load1{instance=~"end-.*"}', legend: '{{instance}}' }];
  const rows = toRows([{ type: 'stat', title: 'Load', queries }]);
  await saveDashboard(system.url, 'ends', { title: 'Ends', rows });
  await page.goto(`${system.url}dashboards/ends?from=${START}&to=${LAST}`);
  const tiles = panelOf(page, 'Load').locator('li');
  await expect
    .poll(async () => (await tiles.allTextContents()).sort(), WAIT)
    .toEqual(['end-moved20', expect.stringMatching(/^end-silent–was 95 at /)]);
});

test("the newest point of a host's long range is the mean of its step so far", async () => {
  const hour = Math.floor(END / 3_600) * 3_600;
  const reports = [11, 11, 11, 203].map((load1, i) => ({
    hostId: 'end-step',
    timestamp: hour + 1 + i,
    intervalMs: 1_000,
    metrics: { load1 },
  }));
  await request(`${system.broker}/api/v1/reports`, 'POST', reports);
  await page.goto(`${system.url}hosts/end-step?range=30d`);
  await expect.poll(async () => Object.values(await legendOf(chartOf('Load'))), WAIT).toEqual(['59']);
});
