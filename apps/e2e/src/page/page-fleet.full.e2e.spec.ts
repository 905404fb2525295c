/** The fleet page behind a reverse proxy: groups, overview, thresholds, search, and the demo's history. */
// @module-tag chromium
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { BrowserContext, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { openBrowser } from '../browser.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { openPrefixProxy, type PrefixProxy } from '../prefix-proxy.ts';
import { appMain } from '../system.ts';
import { legendOf } from './chart-legend.ts';
import { nodeReports, reportOf } from './fleet-reports.ts';
import { AXE } from './axe.ts';

const WAIT = { timeout: 30_000 };

let system: Launched;
let browser: BrowserContext;
let page: Page;
let proxy: PrefixProxy;
const problems: string[] = [];

async function post(reports: readonly object[]): Promise<void> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const answer = await fetch(`${system.broker}/api/v1/reports`, { ...init, body: JSON.stringify(reports) });
  expect(await answer.json()).toMatchObject({ accepted: reports.length });
}

async function open(path: string, shows: string): Promise<void> {
  await page.goto(`${proxy.url}${path}`);
  await page.waitForSelector(shows, WAIT);
}

/** Returns the map's description of its first or last host. */
async function cell(key: 'Home' | 'End', on = page): Promise<string> {
  await on.locator('.fleet-map').press(key);
  return (await on.locator('.fleet-map [aria-live]').textContent()) ?? '';
}

const overview = (index: number): Locator => page.locator('.overview section.chart').nth(index);
const violations = (): Promise<unknown> =>
  page.evaluate(`${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`);

beforeAll(async () => {
  proxy = await openPrefixProxy('/ops/ringwatch');
  vi.stubEnv('RINGWATCH_ALLOWED_ORIGINS', proxy.origin);
  [system, browser] = await Promise.all([launch('--brokers', '1', '--demo', '50'), openBrowser()]);
  proxy.forwardTo(system.url);
  page = browser.pages()[0] ?? (await browser.newPage());
  page.on('pageerror', (error) => problems.push(error.message));
});

afterAll(async () => {
  proxy.close();
  await browser?.close();
  await stopLaunchers();
});

beforeEach(() => page.setViewportSize({ width: 1440, height: 900 }));

test('groups at both levels have a frame, and a title with their average and maximum', async () => {
  await open('?group=role&group=zone', '.group-frame.level-1');
  await expect.poll(() => page.locator('.group-frame').count(), WAIT).toBe(6 + 16);
  const titles = (): Promise<string[]> => page.locator('.group-title .summary').allTextContents();
  await expect.poll(titles, WAIT).toEqual(Array(22).fill(expect.stringMatching(/^avg \d+% max \d+%$/)));
  expect(await violations()).toEqual([]);
});

test('links, reloads and the socket stay under the prefix', async () => {
  await open('?view=table', 'tbody tr');
  await page.getByRole('link', { name: 'demo-web-0005' }).click();
  expect(page.url()).toBe(`${proxy.url}hosts/demo-web-0005`);
  await page.reload();
  await page.waitForSelector('section.chart .u-over', WAIT);
  const links = await page.locator('a').evaluateAll((all) => all.map((each) => each.getAttribute('href')));
  expect(links.filter((link) => !link?.startsWith('/ops/ringwatch/'))).toEqual([]);
  await page.getByRole('navigation').getByRole('button', { name: 'Status' }).click();
  await page.getByRole('link', { name: 'Brokers' }).click();
  await page.waitForSelector('.brokers', WAIT);
  await page.locator('.pill', { hasText: 'Live' }).waitFor(WAIT);
});

test('an overview chart opens in Explore, whose lazy chunks load under the prefix', async () => {
  await open('', '.overview .legend li');
  await overview(0)
    .getByRole('link', { name: /Explore/ })
    .click();
  await page.reload();
  await page.waitForSelector('.cm-content', WAIT);
  await expect.poll(() => page.locator('.legend li').count(), WAIT).toBe(3);
  expect(page.url()).toContain(`${proxy.url}explore?`);
});

test('demo hosts have a day of history on their pages and on the map', async () => {
  const end = Math.floor(Date.now() / 1_000) - 23 * 3_600;
  const latest = `${system.url}api/v1/latest?at=${end - 600}&metrics=load1`;
  const hosts = async (): Promise<unknown> =>
    ((await (await fetch(latest)).json()) as { reports: [] }).reports;
  await expect.poll(hosts, { timeout: 90_000, interval: 1_000 }).toHaveLength(50);
  await open(`?find=demo&from=${end - 300}&to=${end}`, '.fleet-map canvas');
  await expect.poll(() => cell('Home'), WAIT).toMatch(/^demo-api-0001, online: CPU busy \d/);
  await expect.poll(async () => (await legendOf(overview(0)))['median'], WAIT).toMatch(/\d %$/);
  await open('hosts/demo-web-0005?range=24h', 'section.chart .u-over');
  await page
    .locator('.u-over')
    .first()
    .hover({ position: { x: 20, y: 50 } });
  await expect
    .poll(async () => (await legendOf(page.locator('section.chart').first()))['user'], WAIT)
    .toMatch(/\d %$/);
}, 150_000);

describe('with hosts of known utilization', () => {
  beforeAll(() => post(nodeReports()));

  test.each(['dark', 'light'] as const)(
    'thresholds colour the cells in the %s theme',
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await open('?find=node-&metric=memory', '.overview .legend li');
      /** The number of pixels in the map that have a threshold's colour. */
      const pixels = (rgb: string): Promise<unknown> =>
        page.evaluate(`(() => {
      const canvas = document.querySelector('.fleet-map canvas');
      const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
      const wanted = 0xff${rgb.match(/../g)?.toReversed().join('')};
      return new Uint32Array(data.buffer).filter((pixel) => pixel === wanted).length;
    })()`);
      await expect.poll(() => cell('End'), WAIT).toBe('node-20, online: Memory used 100 %, critical');
      for (const rgb of ['f5bd3a', 'cf2f26'])
        await expect.poll(() => pixels(rgb), WAIT).toBeGreaterThan(10_000);
      expect(await violations()).toEqual([]);
      await page.getByLabel('Thresholds').fill('20, 10');
      await expect.poll(() => cell('Home'), WAIT).toBe('node-0, online: Memory used 0 %, critical');
      await page.getByLabel('Thresholds').fill('off');
      await expect.poll(() => pixels('cf2f26'), WAIT).toBe(0);
      await page.getByLabel('Thresholds').fill('high');
      await page.getByText('The thresholds are invalid.').waitFor(WAIT);
    },
  );

  test('the search negates words, and compares metrics that the map does not show', async () => {
    await open('?view=table&metric=load', 'tbody tr');
    const found = (): Promise<string[]> => page.locator('tbody .host-link').allTextContents();
    await page.getByLabel('Find').fill('node- -tier:high memory>32');
    await expect.poll(found, WAIT).toEqual(['node-7', 'node-8', 'node-9']);
    await page.getByLabel('Find').fill('demo -role:db cpu>0');
    await expect.poll(found, WAIT).toHaveLength(40);
  });
});

test('the controls of a phone are folded, and unfold on request', async () => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open('?find=demo', '.overview .legend li');
  expect((await page.locator('.filters').boundingBox())?.height).toBeLessThan(50);
  expect((await page.locator('.critical-hosts').boundingBox())?.y).toBeLessThan(844 * 0.3);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
  expect(await violations()).toEqual([]);
  await page.getByRole('button', { name: 'Options' }).click();
  await page.getByLabel('Group by').selectOption('zone');
  await page.waitForSelector('.group-frame', WAIT);
});

test('ten hosts in one chart have ten colours', async () => {
  await open('?find=demo-web', '.trend section.chart');
  const swatches = page.locator('.trend section.chart').first().locator('.swatch path');
  const colours = (): Promise<unknown[]> =>
    swatches.evaluateAll((all) => all.map((each) => each.getAttribute('fill')));
  await expect.poll(async () => new Set(await colours()).size, WAIT).toBe(10);
});

test('a bidirectional override in a label is marked wherever the label is shown', async () => {
  const metrics = { load1: 1, 'jobs{queue="a\u202eb"}': 2 };
  await post([{ hostId: 'turned', labels: { rack: 'r\u202e12' }, metrics }]);
  const views = [
    ['?find=turned&group=rack', '.group-title'],
    ['?find=turned&view=table', 'tbody tr'],
    ['hosts/turned', '.legend li'],
  ] as const;
  for (const [path, shows] of views) {
    await open(path, shows);
    await page.getByText('r⟨U+202E⟩12').first().waitFor(WAIT);
    expect(await page.locator('main').textContent()).not.toContain('\u202e');
  }
});

test.each(['..', '.', 'a/../b', '%2e?#'])(
  'the host %s can be opened, reloaded and deleted',
  async (hostId) => {
    await post([{ hostId, labels: { odd: 'yes' }, metrics: { load1: 1 } }]);
    await open('?view=table&find=odd:yes', 'tbody tr');
    await page.getByRole('link', { name: hostId, exact: true }).click();
    await page.reload();
    await page.waitForSelector('section.chart', WAIT);
    await page.getByRole('button', { name: 'Delete …' }).click();
    await page.getByRole('button', { name: 'Delete it' }).click();
    await page.waitForURL(proxy.url, WAIT);
    expect((await fetch(`${system.url}api/v1/host?id=${encodeURIComponent(hostId)}`)).status).toBe(404);
  },
);

test('the command line deletes the host ..', async () => {
  await post([{ hostId: '..', metrics: { load1: 1 } }]);
  await promisify(execFile)(process.execPath, [
    appMain('cli'),
    'forget-host',
    '..',
    '--broker',
    system.broker,
  ]);
  await expect.poll(async () => (await fetch(`${system.url}api/v1/host?id=..`)).status, WAIT).toBe(404);
});

test('1,000 hosts are sorted at their first values, and have an overview', async () => {
  const now = Math.floor(Date.now() / 1_000);
  const at = (age: number): object[] =>
    Array.from({ length: 1_000 }, (_, i) => reportOf(`many-${i}`, i / 999, now - age, 100 - age));
  await post(at(20));
  await page.clock.setFixedTime(now * 1_000); // The periodic sort never runs.
  await open('?find=many-&sort=value', '.fleet-map canvas');
  await expect.poll(() => cell('Home'), WAIT).toBe('many-0, online: CPU busy –');
  await post(at(10));
  await expect.poll(() => cell('Home'), WAIT).toMatch(/^many-999, /);
  await page.reload();
  await expect
    .poll(() => legendOf(overview(0)), WAIT)
    .toEqual({ median: '50 %', p95: '95 %', worst: '100 %' });
});

test('the page threw nothing and requested nothing outside the prefix', () => {
  expect([problems, proxy.strays]).toEqual([[], []]);
});
