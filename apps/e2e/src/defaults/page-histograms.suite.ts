/** Native histograms and deltas in panels, the job view, Explore and the rule form. */
import { readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { readTexts, recordTexts } from '../page/canvas.ts';
import { sendHistogramServices } from '../page/histogram-services.ts';
import { importOnPage, panelOf, valuesOf } from '../page/saved-dashboard.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const TIMER = 'http_server_request_duration_seconds';
const RATES = `rate(${TIMER}[2m])`;

let system: Launched;
let page: Page;
let span: string;
const problems: string[] = [];

const open = (path: string) => page.goto(`${system.url}${path}&${span}`);
const explore = (query: string, more = '') => open(`explore?query=${encodeURIComponent(query)}${more}`);
const button = (name: string) => page.getByRole('button', { name, exact: true });

/** Returns the tooltip's lines at a share of a heatmap's width. */
async function readTooltip(heatmap: Locator, share: number): Promise<string[]> {
  const plot = heatmap.locator('.u-over');
  await plot.hover({ position: { x: share * (await plot.boundingBox())!.width, y: 20 } });
  const lines = await heatmap.getByRole('tooltip').locator('div').allInnerTexts();
  return lines.map((line) => line.replaceAll(/\s+/g, ' '));
}

function grafanaPanel(type: string, title: string, expr: string, at: number): object {
  return {
    type,
    title,
    gridPos: { x: 12 * (at % 2), y: 8 * Math.floor(at / 2), w: 12, h: 8 },
    targets: [{ expr, format: type === 'heatmap' ? 'heatmap' : 'time_series' }],
    options: type === 'heatmap' ? { calculate: false, yAxis: { unit: 's' } } : {},
  };
}

beforeAll(async () => {
  system = await sharedSystem();
  const end = 60 * Math.floor(Date.now() / 60_000);
  span = `from=${end - 900}&to=${end}`;
  await sendHistogramServices(system.broker, end);
  page = await (await openContext({ viewport: { width: 1440, height: 1100 } })).newPage();
  await recordTexts(page);
  page.on('pageerror', (error) => problems.push(error.message));
});

afterEach(() => expect(problems.splice(0)).toEqual([]));
afterAll(() => page.context().close());

test('imported heatmaps draw native histograms, and another panel says that it shows counts', async () => {
  const panels = [
    grafanaPanel('heatmap', 'Latency', `sum(rate(${TIMER}[$__rate_interval]))`, 0),
    grafanaPanel('heatmap', 'Skew', 'sum(rate(clock_skew_seconds[$__rate_interval]))', 1),
    grafanaPanel('heatmap', 'Classic', `sum by (le) (rate(${TIMER}_bucket[$__rate_interval]))`, 2),
    grafanaPanel('stat', 'Count', `sum(${RATES})`, 3),
    grafanaPanel('timeseries', 'Maximum', `max(${RATES})`, 4),
  ];
  const file = { title: 'Native histograms', schemaVersion: 39, panels };
  await importOnPage(page, system.url, Buffer.from(JSON.stringify(file)));
  await open('dashboards/native-histograms?');
  const latency = panelOf(page, 'Latency');
  await expect.poll(() => readTooltip(latency, 0.1), WAIT).toHaveLength(10);
  await expect
    .poll(() => readTooltip(latency, 0.9), WAIT)
    .toEqual([
      '500 ms to 1 s 1',
      '250 ms to 500 ms 2',
      '125 ms to 250 ms 4',
      '62.5 ms to 125 ms 2',
      '31.3 ms to 62.5 ms 1',
    ]);
  const skew = panelOf(page, 'Skew');
  await expect.poll(() => readTooltip(skew, 0.5), WAIT).toContain('0 s 1');
  expect(await readTexts(skew)).toEqual(
    expect.arrayContaining(['0 s', '100 ms', expect.stringMatching(/^-\d+ ms$/)]),
  );
  await panelOf(page, 'Count').getByText('native histograms are shown as their counts').waitFor();
  await panelOf(page, 'Maximum').getByText('ignored histogram in max aggregation').waitFor();
  expect(await valuesOf(page, 'Count')).toEqual([expect.closeTo(10)]);
  expect(await accessibilityProblems(page)).toEqual([]);
});

test.each([
  // The interpolation within a bucket is exponential for the first job, and linear for the second.
  ['native-shop', Math.SQRT1_2],
  ['delta-shop', 0.75],
])('the view of the job %s has its requests, errors and latency', async (job, p95) => {
  await open(`dashboards?job=${job}`);
  await expect.poll(() => valuesOf(page, 'Requests'), WAIT).toEqual([expect.closeTo(10)]);
  await expect.poll(() => valuesOf(page, 'Errors'), WAIT).toEqual([expect.closeTo(0.1)]);
  await expect.poll(() => valuesOf(page, 'p95 latency'), WAIT).toEqual([expect.closeTo(p95)]);
  await panelOf(page, 'Latency')
    .getByRole('img', { name: /^Chart of 3 series/ })
    .waitFor();
  expect(await page.locator('.panel-notes').allTextContents()).toEqual([]);
});

test("a host's page charts the quantiles of a histogram and the rate of deltas", async () => {
  await open('hosts/delta-shop-1?');
  const chart = (name: RegExp) => page.getByRole('region', { name });
  await chart(/^clock_skew_seconds$/)
    .getByText('p99')
    .waitFor();
  await expect
    .poll(
      () =>
        chart(/^backlog$/)
          .locator('data')
          .getAttribute('value'),
      WAIT,
    )
    .toBe('2');
});

test('Explore shows histograms as a heatmap, as rows with buckets, and in the CSV file', async () => {
  await explore(RATES, '&unit=seconds');
  const heatmap = page.getByRole('region', { name: 'Histograms' });
  await heatmap.getByText('sum of 2 series').waitFor();
  await expect.poll(() => readTooltip(heatmap, 0.9), WAIT).toContain('125 ms to 250 ms 4');
  await page.getByRole('heading', { name: 'Result, with each histogram as its count' }).waitFor();
  await button('Table').click();
  await page.getByText('histogram: count 9, sum 2.25 s').click();
  await page.getByRole('list', { name: 'Buckets' }).getByText('(125 ms, 250 ms] 3.6').waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  const [download] = await Promise.all([page.waitForEvent('download'), button('Download CSV').click()]);
  expect(readFileSync(await download.path(), 'utf8')).toMatch(
    /"\{count:[\d.]+, sum:[\d.]+, \(0\.03125,0\.0625\]:/,
  );
});

test('the rule form says that a histogram meets no threshold', async () => {
  // The form evaluates the query at the present, which is after the last sample.
  await explore(`sum(rate(${TIMER}[10m]))`);
  await page.getByRole('region', { name: 'Histograms' }).waitFor();
  await button('Create alert').click();
  await expect
    .poll(() => page.locator('.current-value').innerText(), WAIT)
    .toContain('returns native histograms, which never meet a threshold');
  await page.getByText('The query returns only native histograms.').waitFor();
});

test('a query of histograms is added to a dashboard as a heatmap', async () => {
  await explore(`sum(${RATES})`, '&unit=seconds');
  await page.getByRole('region', { name: 'Histograms' }).waitFor();
  await button('Add to dashboard').click();
  await page.getByLabel('Panel title').fill('Added');
  await page.getByLabel('Title of the new dashboard').fill('Added heatmap');
  await page.getByRole('dialog').getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByText('The panel is saved.').waitFor();
  await open('dashboards/added-heatmap?');
  const summary = await panelOf(page, 'Added').locator('.plot').getAttribute('aria-label');
  expect(summary).toBe('Heatmap of histograms from 31.3 ms to 1 s. The highest value is 4.');
});

test("Explore shows the response's warning, suggests a quantile, and completes the functions", async () => {
  await explore('irate(clock_skew_seconds[2m])');
  await page
    .getByRole('status')
    .filter({ hasText: /Warning\..*delta/ })
    .waitFor();
  await button('Metrics').click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^clock_skew_seconds/ })
    .click();
  await expect
    .poll(() => new URL(page.url()).searchParams.get('query'), WAIT)
    .toBe('histogram_quantile(0.95, sum(rate(clock_skew_seconds[5m])))');
  await page.getByRole('textbox', { name: 'Query A' }).click();
  await page.keyboard.press('Control+a');
  await page.keyboard.type('histogram_');
  const names = ['avg', 'count', 'fraction', 'quantile', 'stddev', 'stdvar', 'sum'];
  await expect
    .poll(() => page.locator('.cm-completionLabel').allTextContents(), WAIT)
    .toEqual(expect.arrayContaining(names.map((name) => `histogram_${name}`)));
});
