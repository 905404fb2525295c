/** The time control, the comparison with an earlier period, and the marks of alerts. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { configure } from '../chaos/configuration.ts';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const NOW = Math.floor(Date.now() / 60_000) * 60;
const DAY = 86_400;
const SPAN = `from=${NOW - 600}&to=${NOW}`;

let system: Launched;
let page: Page;
const problems: string[] = [];

const open = (path: string) => page.goto(`${system.url}${path}`);
const click = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const parameter = (name: string): string | null => new URL(page.url()).searchParams.get(name);
/** The times of samples in the ten minutes before `end`. */
const timesUntil = (end: number, count = 41): number[] =>
  Array.from({ length: count }, (_, i) => end - (count - 1 - i) * 15);

beforeAll(async () => {
  system = await sharedSystem();
  // By default, brokers reject the reports of yesterday.
  await configure({ http: system.configSync }, 'brokers/settings', {
    limits: { pastMaxMs: 2 * DAY * 1_000 },
  });
  for (const [end, value] of [
    [NOW - DAY, 0.9999],
    [NOW, 0.996],
  ] as const) {
    const reports = timesUntil(end).map((timestamp) => ({
      hostId: 'till',
      timestamp,
      intervalMs: 15_000,
      metrics: { paid_ratio: value },
    }));
    await vi.waitFor(() => request(`${system.broker}/api/v1/reports`, 'POST', reports), WAIT);
  }
  await configure({ http: system.configSync }, 'brokers/settings');
  const alerts = [
    ['TillSlow', 'till:80'],
    ['OtherSlow', 'other-till:80'],
  ].map(([alertname, instance]) => ({
    labels: { __name__: 'ALERTS', alertname, alertstate: 'firing', instance, job: 'shop' } as Record<
      string,
      string
    >,
    timesMs: timesUntil(NOW, 9).map((seconds) => seconds * 1_000),
    values: Array.from({ length: 9 }, () => 1),
  }));
  await remoteWrite(system.broker, encodeWriteRequest(alerts));
  page = await (await openContext({ viewport: { width: 390, height: 600 }, hasTouch: true })).newPage();
  page.on('pageerror', (error) => problems.push(error.message));
});

afterEach(() => expect(problems.splice(0)).toEqual([]));
afterAll(() => page.context().close());

test('the control takes any duration, steps, zooms out and stays in view', async () => {
  await open('explore?query=paid_ratio&from=now-3h&to=now');
  await click('Time range: Last 3h');
  await page.getByLabel('Any duration').fill('100m');
  expect(await accessibilityProblems(page)).toEqual([]);
  await click('Follow');
  await click('Zoom out');
  expect(parameter('range')).toBe('3h20m');
  await click('Earlier');
  expect(Number(parameter('to'))).toBeCloseTo(Date.now() / 1_000 - 6_000, -2);
  await click('Later');
  expect(parameter('to')).toBeNull();
  await page.locator('.legend').scrollIntoViewIfNeeded();
  expect(await page.evaluate(() => scrollY)).toBeGreaterThan(100);
  expect((await page.getByRole('group', { name: 'Time shown' }).boundingBox())?.y).toBeGreaterThan(40);
  await open('top?range=soon');
  await page.getByRole('alert').getByText('“soon” is not a duration').waitFor();
});

test.each(['hosts/till?', 'explore?query=paid_ratio&unit=percent&'])(
  '/%s compares with yesterday, and marks only the alerts of its host',
  async (path) => {
    await open(`${path}${SPAN}`);
    await page.getByLabel('Compare with').selectOption('Yesterday');
    await expect.poll(() => page.locator('.legend').innerText(), WAIT).toMatch(/99\.6 %\s+was 99\.99 %/);
    const marked = page.getByRole('list', { name: 'Marked alerts' }).getByRole('link');
    await expect
      .poll(() => marked.allTextContents(), WAIT)
      .toEqual([expect.stringMatching(/^TillSlow from \d/)]);
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.getByLabel('Compare with').selectOption('Last week');
    await page.getByText('No data 1w earlier').waitFor(WAIT);
  },
);

test('a panel of a dashboard compares with yesterday, and names the alerts of its host', async () => {
  const panel = {
    type: 'timeseries',
    x: 0,
    y: 0,
    w: 24,
    h: 8,
    queries: [{ expr: 'avg(paid_ratio{instance="till"})' }],
  };
  const value = { title: 'Till', rows: [{ panels: [panel] }] };
  await request(`${system.url}api/v1/dashboards/till`, 'PUT', { value, version: null });
  await open(`dashboards/till?${SPAN}&compare=1d`);
  const plot = page.locator('.u-over');
  const { width } = (await plot.boundingBox())!;
  await plot.hover({ position: { x: width - 8, y: 40 } });
  await expect
    .poll(() => page.getByRole('tooltip').innerText(), WAIT)
    .toMatch(/TillSlow on till[^]*0\.996, was 0\.9999/);
});

test('a drag of a finger zooms in', async () => {
  await open(`hosts/till?${SPAN}`);
  const plot = page.locator('.u-over');
  await plot.scrollIntoViewIfNeeded();
  const { x, y, width } = (await plot.boundingBox())!;
  const session = await page.context().newCDPSession(page);
  const at = (share: number) => [{ x: x + width * share, y: y + 40 }];
  await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: at(0.25) });
  for (const share of [0.5, 0.75])
    await session.send('Input.dispatchTouchEvent', { type: 'touchMove', touchPoints: at(share) });
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await expect.poll(() => Number(parameter('to')) - Number(parameter('from')), WAIT).toBeCloseTo(300, -1);
});

test('Explore draws a valid query beside the error of another', async () => {
  await open(`explore?query=paid_ratio&query=sum(&${SPAN}`);
  await page.locator('.query').nth(1).getByRole('alert').waitFor(WAIT);
  await expect.poll(() => page.locator('.legend data').allTextContents(), WAIT).toEqual(['0.996']);
});
