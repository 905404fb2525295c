/** The fleet view at a past time, compared with the live view. */
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { firstCellOf } from '../page/map-cell.ts';
import { openContext, sharedSystem } from './default-system.ts';
import { AXE } from '../page/axe.ts';

const WAIT = { timeout: 20_000 };
const HOSTS = 20;
const INTERVAL_SECONDS = 10;
/** Two hours ago, at a full minute. */
const THEN = Math.floor(Date.now() / 60_000) * 60 - 7_200;

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];

/** Sends `count` reports per host up to `end`, with CPUs that are busy for this fraction of the time. */
async function report(end: number, busy: number, count = 10): Promise<void> {
  const reports = Array.from({ length: count * HOSTS }, (_, i) => {
    const age = (count - 1 - Math.floor(i / HOSTS)) * INTERVAL_SECONDS;
    const elapsed = end - age - THEN;
    const metrics = {
      'cpu_seconds_total{mode="idle"}': 1_000 + elapsed * (1 - busy),
      'cpu_seconds_total{mode="user"}': 1_000 + elapsed * busy,
      load1: 10 * busy,
    };
    const intervalMs = INTERVAL_SECONDS * 1_000;
    return { hostId: `app-${(i % HOSTS) + 10}`, timestamp: end - age, intervalMs, metrics };
  });
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify(reports);
  const answer = await fetch(`${system.broker}/api/v1/reports`, { method: 'POST', headers, body });
  expect(await answer.json()).toMatchObject({ accepted: reports.length });
}

/** Returns the map's description of its first host. */
const firstCell = (on = page): Promise<string> => firstCellOf(on);

const search = (): string => new URL(page.url()).search;
const pastBar = (on = page) => on.getByRole('region', { name: 'The past' });

async function showUntil(end: number): Promise<void> {
  await page.getByRole('button', { name: 'Time range' }).click();
  await page.getByLabel('From').fill(fieldText(end - 300));
  await page.getByLabel('To', { exact: true }).fill(fieldText(end));
  await page.getByRole('button', { name: 'Show', exact: true }).click();
}

beforeAll(async () => {
  [system, browser] = await Promise.all([sharedSystem(), openContext()]);
  await report(THEN, 0.9);
  await report(Math.floor(Date.now() / 1_000), 0.2);
  page = await browser.newPage();
  page.on('pageerror', (error) => problems.push(error.message));
});

afterAll(async () => {
  await browser?.close();
});

test(
  'the map shows a past time, its URL reproduces it, and one click returns to live',
  { tags: ['full'] },
  async () => {
    await page.goto(`${system.url}?metric=load&find=app`);
    await page.waitForSelector('.fleet-map canvas', WAIT);
    await expect.poll(() => firstCell(), WAIT).toBe('app-10, online: Load (1 min) 2');
    await page.getByRole('button', { name: 'Earlier' }).click();
    await pastBar().getByText('7 min ago').waitFor(WAIT);
    await showUntil(THEN + 3_600);
    await expect.poll(search, WAIT).toBe(`?metric=load&find=app&from=${THEN + 3_300}&to=${THEN + 3_600}`);
    await page.getByText('No host reported at that time.').waitFor(WAIT);
    await showUntil(THEN);
    await expect.poll(() => firstCell(), WAIT).toBe('app-10, online: Load (1 min) 9');
    expect(
      await page.evaluate(`${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`),
    ).toEqual([]);
    const other = await openContext();
    try {
      const shared = await other.newPage();
      await shared.goto(page.url());
      await shared.waitForSelector('.fleet-map canvas', WAIT);
      expect(await firstCell(shared)).toBe('app-10, online: Load (1 min) 9');
      expect(await pastBar(shared).textContent()).toContain('Historical view');
    } finally {
      await other.close();
    }
    // On a slow machine the steps above take longer than the hosts' interval, so they report again.
    await report(Date.now() / 1_000, 0.2, 1);
    await page.getByRole('button', { name: 'Back to live' }).click();
    expect(search()).toBe('?metric=load&find=app');
    await expect.poll(() => firstCell(), WAIT).toBe('app-10, online: Load (1 min) 2');
    expect(await pastBar().count()).toBe(0);
  },
);

test('the table and the search show the same moment, and a host’s page opens at it', async () => {
  const time = `from=${THEN - 300}&to=${THEN}`;
  await page.goto(`${system.url}?view=table&find=app-1*&${time}`);
  await page.waitForSelector('tbody tr', WAIT);
  const cells = page.locator('tbody td.number:nth-child(-n + 4)');
  expect(new Set(await cells.allTextContents())).toEqual(new Set(['90 %', '0 s before']));
  expect(await page.locator('tbody tr').count()).toBe(10);
  await page.getByRole('link', { name: 'app-12' }).click();
  await page.getByRole('region', { name: 'Paused' }).waitFor(WAIT);
  expect(search()).toBe(`?${time}`);
  await expect.poll(() => page.locator('.legend data').allTextContents(), WAIT).toContain('90 %');
});

test('the charts of a small fleet follow the selected time', { tags: ['full'] }, async () => {
  await page.goto(`${system.url}?find=app-1*&from=${THEN - 3_900}&to=${THEN - 3_600}`);
  await page.getByText('No host reported at that time.').waitFor(WAIT);
  await showUntil(THEN);
  const values = page.locator('section.chart').first().locator('.legend data');
  await expect.poll(async () => new Set(await values.allTextContents()), WAIT).toEqual(new Set(['90 %']));
  await page.keyboard.press('KeyL');
  await expect.poll(async () => new Set(await values.allTextContents()), WAIT).toEqual(new Set(['20 %']));
  expect(problems).toEqual([]);
});

/** Formats a time for the browser's input field. The browser has this process's time zone. */
function fieldText(seconds: number): string {
  const date = new Date(seconds * 1_000);
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, '2026-11-29T06:32'.length);
}
