/** The state that a dashboard's panels share: links, outages and the scrape interval. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { panelOf, valuesOf } from '../page/saved-dashboard.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const RATE = 'rate(queue_jobs_total{job="$job"}[$__rate_interval])';

let system: Launched;
let page: Page;
let now: number;
const problems: string[] = [];

const open = (path: string) => page.goto(`${system.url}${path}`);
const click = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const expectValues = async (name: string, values: number[]) => {
  await expect.poll(() => valuesOf(page, name), WAIT).toEqual(values);
};
const stat = (title: string, expr: string, x = 0) => ({
  type: 'stat',
  reduce: 'max',
  title,
  x,
  y: 0,
  w: 8,
  h: 4,
  queries: [{ expr }],
});
const every = (interval: number, from: number, to = 0): number[] =>
  Array.from({ length: Math.floor((from - to) / interval) + 1 }, (_, i) => now - from + i * interval);

/** Writes a counter that rises by `rate` per second. */
function writeCounter(job: string, rate: number, times: readonly number[]) {
  const series = {
    labels: { __name__: 'queue_jobs_total', job, instance: `${job}:80` },
    timesMs: times.map((time) => time * 1_000),
    values: times.map((time) => rate * (time - now + 10_000)),
  };
  return remoteWrite(system.broker, encodeWriteRequest([series]));
}

beforeAll(async () => {
  system = await sharedSystem();
  now = Math.floor(Date.now() / 1_000);
  await writeCounter('minutely', 2, every(60, 3_900));
  await writeCounter('rare', 3, every(300, 3_900));
  await writeCounter('sped-up', 4, [...every(120, 3_900, 1_860), ...every(15, 1_800)]);
  await writeCounter('stopped', 5, every(60, 2_400, 1_200));
  await writeCounter('with-gap', 6, [...every(15, 3_900, 480), ...every(15, 240)]);
  const value = {
    title: 'Queues',
    variables: [{ type: 'label', name: 'job', labelName: 'job', expr: 'queue_jobs_total' }],
    rows: [
      {
        panels: [
          stat('rate', `round(${RATE})`),
          stat('window', `0 * ${RATE} + $__rate_interval_ms / 1000`, 8),
        ],
      },
      { title: 'More', collapsed: true, panels: [stat('inside', 'vector(42)')] },
    ],
  };
  await request(`${system.url}api/v1/dashboards/queues`, 'PUT', { value, version: null });
  page = await (await openContext()).newPage();
  page.on('pageerror', (error) => problems.push(error.message));
});

afterEach(() => expect(problems.splice(0)).toEqual([]));
afterAll(() => page.context().close());

test.each([
  ['minutely', 240],
  ['rare', 1_200],
  ['sped-up', 480],
  ['stopped', 240],
  ['with-gap', 60],
])('$__rate_interval of the job %s is %d s, without a setting', async (job, seconds) => {
  await open(`dashboards/queues?var-job=${job}`);
  await expect.poll(() => valuesOf(page, 'window'), WAIT).toEqual([seconds]);
});

test('Explore expands macros, and offers an axis from zero', async () => {
  await open(`explore?query=${encodeURIComponent(RATE.replace('$job', 'rare'))}`);
  await expect.poll(() => page.locator('.legend data').allTextContents(), WAIT).toEqual(['3']);
  const picture = () =>
    page.locator('.plot canvas').evaluate((canvas: HTMLCanvasElement) => canvas.toDataURL());
  await click('Pause');
  await page.locator('main[aria-busy="false"]').waitFor();
  const fitted = await picture();
  await page.getByLabel('Axis').selectOption('From zero');
  expect(page.url()).toContain('axis=zero');
  await expect.poll(picture, WAIT).not.toBe(fitted);
});

test('a link keeps the variable, the rows and the time, although an earlier value appears', async () => {
  await open('dashboards/queues');
  await expectValues('rate', [2]);
  await click(/^More/);
  await click('Share');
  const link = await page.getByLabel('Link').inputValue();
  expect(link).toMatch(/var-job=minutely&row=1&from=\d+&to=\d+$/);
  expect(await accessibilityProblems(page)).toEqual([]);
  await click('Close');
  await writeCounter('billing', 9, every(15, 600));
  await click('Refresh');
  await page.getByRole('option', { name: 'billing' }).waitFor({ state: 'attached' });
  expect(await page.getByLabel('job').inputValue()).toBe('minutely');
  await page.goto(link);
  await expectValues('rate', [2]);
  await expectValues('inside', [42]);
});

test('a link enlarges a panel of a collapsed row', async () => {
  await open('dashboards/queues?enlarge=1-0');
  const values = page.getByRole('dialog', { name: 'inside, enlarged' }).locator('data');
  await expect.poll(() => values.allTextContents(), WAIT).toEqual(['42']);
});

test('an outage keeps the options and the data, and marks them as old', async () => {
  await open('dashboards/queues?var-job=minutely');
  await expectValues('rate', [2]);
  await page.route('**/prometheus/**', (route) => route.abort());
  await click('Refresh');
  await page.getByText("The variables' values are from").waitFor(WAIT);
  await panelOf(page, 'rate').getByText('Not updated since').waitFor(WAIT);
  expect(await valuesOf(page, 'rate')).toEqual([2]);
  expect(await page.getByRole('option', { name: 'rare' }).count()).toBe(1);
  await page.unrouteAll();
  await page.getByText("The variables' values are from").waitFor({ ...WAIT, state: 'detached' });
});

test('a notice about the data is shown once, and a notice for the author of a query is not', async () => {
  const infos = ['PromQL info: data comes from hourly rollups', 'PromQL info: not a counter (1:6)'];
  await page.route('**/query_range*', async (route) => {
    const body = (await (await route.fetch()).json()) as object;
    await route.fulfill({ json: { ...body, infos } });
  });
  await open('dashboards/queues');
  await expect
    .poll(() => page.locator('.note-info').allTextContents(), WAIT)
    .toEqual(['Note. data comes from hourly rollups']);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});
