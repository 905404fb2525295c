/** The Top and Explore pages, and the actions of every chart, on 30 hosts with an hour of known history. */
import { readFileSync } from 'node:fs';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const NOW = Math.floor(Date.now() / 30_000) * 30;
/** The fixed range of most tests. */
const HOUR = `from=${NOW - 3_600}&to=${NOW}`;
/** From this time, `db-7` has the highest load and CPU usage. */
const ONSET = NOW - 600;
const FORMULA_HOST = '=2+5(a.b)';
const HOSTS = [...Array.from({ length: 29 }, (_, i) => `${i % 7 === 0 ? 'db' : 'web'}-${i}`), FORMULA_HOST];

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];

/** Host `i` has the load `i / 10` and is `i` % busy, until the onset. */
function reportOf(hostId: string, i: number, timestamp: number): object {
  const elapsed = timestamp - (NOW - 7_200);
  const isHot = hostId === 'db-7' && timestamp >= ONSET;
  const busy = (elapsed * i) / 100 + (isHot ? (timestamp - ONSET) * 0.9 : 0);
  const metrics = {
    load1: isHot ? 16 : i / 10,
    'cpu_seconds_total{cpu="0",mode="user"}': busy,
    'cpu_seconds_total{cpu="0",mode="idle"}': elapsed - busy,
    'cpu_seconds_total{cpu="1",mode="user"}': busy,
    'cpu_seconds_total{cpu="1",mode="idle"}': elapsed - busy,
    memory_total_bytes: 100,
    memory_available_bytes: 100 - i,
    'network_receive_bytes_total{device="eth0"}': elapsed * i,
    'network_transmit_bytes_total{device="eth0"}': elapsed * i,
    'disk_read_bytes_total{device="sda"}': elapsed * i,
    'disk_written_bytes_total{device="sda"}': elapsed * i * 2,
    'filesystem_size_bytes{mountpoint="/"}': 200,
    'filesystem_available_bytes{mountpoint="/"}': 200 - i * 4,
  };
  return { hostId, timestamp, intervalMs: 30_000, labels: { role: i % 7 === 0 ? 'db' : 'web' }, metrics };
}

async function send(reports: readonly object[]): Promise<void> {
  const init = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(reports),
  };
  const response = await fetch(`${system.broker}/api/v1/reports`, init);
  expect(await response.json()).toMatchObject({ accepted: reports.length });
}

const open = (path: string) => page.goto(`${system.url}${path}`);
const parameter = (name: string): string | null => new URL(page.url()).searchParams.get(name);
const cells = (column: string): Promise<string[]> =>
  page.locator(`.top-table tbody .${column}`).allTextContents();
const legend = (): Promise<string[]> => page.locator('.legend .label').allTextContents();
const editor = () => page.locator('.cm-content').first();

async function expectAccessible(): Promise<void> {
  expect(await accessibilityProblems(page)).toEqual([]);
}

async function dragOverChart(from: number, to: number): Promise<void> {
  const plot = page.locator('.u-over').first();
  await plot.scrollIntoViewIfNeeded();
  const { x, y, width } = (await plot.boundingBox()) ?? { x: 0, y: 0, width: 0 };
  await page.mouse.move(x + width * from, y + 40);
  await page.mouse.down();
  await page.mouse.move(x + width * to, y + 40, { steps: 4 });
  await page.mouse.up();
}

beforeAll(async () => {
  [system, browser] = await Promise.all([sharedSystem(), openContext()]);
  const times = Array.from({ length: 141 }, (_, i) => NOW - 4_200 + i * 30);
  for (const [i, hostId] of HOSTS.entries()) await send(times.map((time) => reportOf(hostId, i, time)));
  page = await browser.newPage();
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
});

afterEach(() => expect(problems.splice(0)).toEqual([]));

afterAll(async () => {
  await browser?.close();
});

test('Top names the worst host, its gain in rank and the time of its change', async () => {
  await open(`top?metric=load1&k=3&${HOUR}`);
  await expect.poll(() => cells('host'), WAIT).toEqual(['db-7', FORMULA_HOST, 'db-28']);
  expect(await cells('value')).toEqual(['3.25', '2.90', '2.80']);
  expect(await cells('change')).toEqual(['▲ 10', '▼ 1', '▼ 1']);
  await expect.poll(() => cells('since'), WAIT).not.toContain('Loading …');
  const [hot, steady] = await cells('since');
  expect(hot).toContain(`${new Date(ONSET * 1_000).toTimeString().slice(0, 8)} from 0.70 to 16`);
  expect(steady).toContain('Steady since');
  await expect.poll(legend, WAIT).toEqual(['db-7', FORMULA_HOST, 'db-28']);
  await expectAccessible();
  await page.getByRole('link', { name: 'db-7' }).click();
  expect(page.url()).toBe(`${system.url}hosts/db-7?range=1h&${HOUR}`);
});

test(
  'the controls of Top change the URL and the ranking, and Back undoes them',
  { tags: ['full'] },
  async () => {
    await open(`top?measure=load&${HOUR}`);
    await page.getByLabel('Function').selectOption('min');
    await page.getByLabel('Order').selectOption('bottom');
    await page.getByLabel('Host labels').fill('role = db');
    await page.keyboard.press('Enter');
    await expect.poll(() => cells('host'), WAIT).toEqual(['db-0', 'db-7', 'db-14', 'db-21', 'db-28']);
    expect(page.url()).toContain('?measure=load&function=min&order=bottom&label=role%3Ddb&');
    await page.goBack();
    await expect.poll(async () => (await cells('host'))[1], WAIT).toBe('web-1');
    await page.getByLabel('Rank by').selectOption('expr');
    await editor().fill('sum(load1)');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').getByText('without the label instance').waitFor(WAIT);
    await page.keyboard.press('ControlOrMeta+a');
    await page.keyboard.type('-load1{role="db"}');
    await page.keyboard.press('Enter');
    await expect.poll(async () => (await cells('since'))[0], WAIT).toContain('Fell at');
  },
);

test.each([
  ['cpu', '97 %'],
  ['memory', '29 %'],
  ['network', '58 B/s'],
  ['space', '58 %'],
  ['disk', '87 B/s'],
])(
  'the highest value of the measure %s is %s, and its history ends there',
  { tags: ['full'] },
  async (measure, value) => {
    await open(`top?measure=${measure}&function=last&k=1&${HOUR}`);
    await expect.poll(() => cells('value'), WAIT).toEqual([value]);
    await expect
      .poll(() => page.locator('.sparkline').getAttribute('aria-label'), WAIT)
      .toContain(`last ${value}`);
  },
);

test('Top reads only the idle CPU modes after a query has exceeded a limit', { tags: ['full'] }, async () => {
  const readsAllModes = (url: URL): boolean => /_total\[/.test(url.searchParams.get('expr') ?? '');
  await page.route(readsAllModes, (request) => request.fulfill({ status: 422, json: { detail: 'limit' } }));
  await open(`top?function=last&k=2&${HOUR}`);
  await expect.poll(() => cells('value'), WAIT).toEqual(['97 %', '29 %']);
  await page.unrouteAll();
});

test(
  'Top follows live data, and marks its table as outdated while the gateway fails',
  { tags: ['full'] },
  async () => {
    await open('top?metric=queue&function=last&range=5m');
    await page.getByText('No host has a value').waitFor(WAIT);
    await send([{ hostId: 'web-1', timestamp: Date.now() / 1_000 - 1, metrics: { queue: 5 } }]);
    await expect.poll(() => cells('host'), WAIT).toEqual(['web-1']);
    await page.route('**/api/v1/top?*', (request) => request.abort());
    await page.getByText('Not updated since').waitFor(WAIT);
    expect(await cells('host')).toEqual(['web-1']);
    await page.unrouteAll();
  },
);

test('Explore loads its editor on demand, completes names and values, and zooms', async () => {
  const scripts: string[] = [];
  page.on('request', (request) => {
    if (request.resourceType() === 'script') scripts.push(request.url());
  });
  await open('top');
  await page.locator('.top-table').waitFor(WAIT);
  expect(scripts.join()).not.toContain('promql-editor');
  await page.getByRole('link', { name: 'Explore', exact: true }).click();
  await editor().click(WAIT);
  await expectAccessible();
  await page.keyboard.type('memory_tot'); // The page's shortcuts, such as T, must not fire.
  await page.getByRole('option', { name: 'memory_total_bytes' }).click(WAIT);
  await page.keyboard.type('{role="d');
  await page.getByRole('option', { name: 'db', exact: true }).click(WAIT);
  await page.keyboard.press('Enter');
  await expect.poll(legend, WAIT).toEqual(['db-0', 'db-14', 'db-21', 'db-28', 'db-7']);
  expect(parameter('query')).toBe('memory_total_bytes{role="db"}');
  await expectAccessible();
  await dragOverChart(0.5, 0.75);
  const seconds = (): number => Number(parameter('to')) - Number(parameter('from'));
  await expect.poll(seconds, WAIT).toBeCloseTo(900, -2);
  await page.getByText('step 5 s').waitFor(WAIT);
  await page.getByRole('button', { name: 'Zoom out' }).click();
  expect(seconds()).toBeCloseTo(1_800, -2);
});

test(
  'Explore marks the position of an error, a partial result and the series limit',
  { tags: ['full'] },
  async () => {
    await open(`explore?query=load1&query=${encodeURIComponent('sum(\n  load1{role="é"} oops)')}`);
    await page.getByRole('alert').getByText('Line 2, column 19:').waitFor(WAIT);
    expect(await page.locator('.query').nth(1).locator('mark').textContent()).toBe('oops');
    await expectAccessible();
    await page.getByRole('button', { name: 'Remove query B' }).click();
    await page.getByText(/The chart draws the highest 20 of 3\d series/).waitFor(WAIT);
    expect(await legend()).toHaveLength(20);
    await open(`explore?query=load1&from=${NOW - 500 * 86_400}&to=${NOW}`);
    await page.getByText('Partial result.').waitFor(WAIT);
  },
);

test(
  'Explore shows a table on a phone, and its CSV keeps a formula as text',
  { tags: ['full'] },
  async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    await open(`explore?query=sort_desc(load1>2.8)&view=table&${HOUR}`);
    await expect
      .poll(() => page.locator('.result-table td.number').allTextContents(), WAIT)
      .toEqual(['16', '2.9']);
    await expectAccessible();
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download CSV' }).click();
    expect(readFileSync(await (await download).path(), 'utf8').split('\n')).toEqual([
      '\uFEFF__name__,instance,job,role,timestamp,value',
      `load1,db-7,ringwatch,db,${NOW},16`,
      `load1,"'${FORMULA_HOST}",ringwatch,web,${NOW},2.9`,
      '',
    ]);
    await open(`top?${HOUR}`);
    await page.locator('.top-table').waitFor(WAIT);
    await expectAccessible();
    await page.setViewportSize({ width: 1_280, height: 1_400 });
  },
);

test('a chart can be enlarged, and its URL reproduces that', { tags: ['full'] }, async () => {
  await open(`hosts/db-7?${HOUR}`);
  await page.getByRole('button', { name: 'Enlarge Load' }).click(WAIT);
  await page.reload();
  const plot = page.getByRole('dialog', { name: 'Load, enlarged' }).locator('.u-over');
  expect((await plot.boundingBox(WAIT))?.width).toBeGreaterThan(1_000);
  await expectAccessible();
  await page.keyboard.press('Escape');
  await expect.poll(() => parameter('enlarge'), WAIT).toBeNull();
});

test.each(['CPU', 'CPU by core', 'Memory', 'Load', 'Network', 'Disk I/O', 'Disk space used'])(
  'the host chart %s has the same values in Explore',
  { tags: ['full'] },
  async (title) => {
    await open(`hosts/db-7?from=${NOW - 300}&to=${NOW - 60}`);
    const values = page.getByRole('region', { name: title, exact: true }).locator('.legend data');
    await expect.poll(() => values.first().textContent(), WAIT).toMatch(/\d/);
    const onHost = await values.allTextContents();
    await page.getByRole('link', { name: `Open ${title} in Explore` }).click();
    await page.getByRole('region', { name: 'Result' }).waitFor(WAIT);
    await expect.poll(() => page.locator('.legend data').allTextContents(), WAIT).toEqual(onHost);
  },
);

test('a chart of a small fleet opens in Explore with the same hosts', { tags: ['full'] }, async () => {
  await open(`?find=db-2&from=${NOW - 300}&to=${NOW}`);
  await page.locator('.trend').getByRole('link', { name: 'Open Memory used in Explore' }).click(WAIT);
  await page.getByRole('region', { name: 'Result' }).waitFor(WAIT);
  expect(await page.locator('.legend li').allTextContents()).toEqual(['db-2828 %', 'db-2121 %']);
});
