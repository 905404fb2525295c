/** The page from a user's perspective: URLs, Back, a silent network, and names and values of all sizes. */
// @module-tag chromium
import { readFileSync } from 'node:fs';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { openBrowser, withoutQuic } from '../browser.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { openSilentProxy, type SilentProxy } from './silent-proxy.ts';
import { AXE } from './axe.ts';

const DEMO_HOSTS = 30;
const WAIT = { timeout: 20_000 };
const LONG_NAME = `web-${'x'.repeat(186)}-frankfurt`;

let system: Launched;
let browser: BrowserContext;
let page: Page;
let proxy: SilentProxy;
const problems: string[] = [];

async function report(
  hostId: string,
  metrics: Readonly<Record<string, number>>,
  at = Date.now() / 1000,
  intervalMs?: number,
): Promise<void> {
  const answer = await fetch(`${system.broker}/api/v1/reports`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ hostId, timestamp: at, metrics, intervalMs }),
  });
  expect(answer.status).toBe(200);
}

/** Deletes the hosts that earlier tests created. They really go offline after three minutes. */
async function deleteTestHosts(): Promise<void> {
  const listing = await fetch(`${system.url}api/v1/hosts`);
  const { hosts } = (await listing.json()) as { hosts: { hostId: string }[] };
  for (const { hostId } of hosts.filter((host) => !host.hostId.startsWith('demo-'))) {
    const url = `${system.url}api/v1/host?id=${encodeURIComponent(hostId)}`;
    expect((await fetch(url, { method: 'DELETE' })).ok).toBe(true);
  }
}

/** Opens a view of the page and waits until it shows data. */
async function open(path: string, shows: string): Promise<void> {
  await page.goto(`${system.url}${path}`);
  await page.waitForSelector(shows, WAIT);
}

/** The process of one of the apps. */
async function processOf(app: string): Promise<number> {
  const runs = (id: number): boolean => readFileSync(`/proc/${id}/cmdline`, 'utf8').includes(`apps/${app}/`);
  const found = (await system.children()).find(runs);
  if (found === undefined) throw new Error(`no ${app} runs`);
  return found;
}

/** Sends one report per minute for the last day. Brokers reject older reports. */
async function reportDay(hostId: string): Promise<void> {
  const newest = Math.floor(Date.now() / 60_000) * 60;
  const reports = Array.from({ length: 1_439 }, (_, i) => {
    const metrics = { load1: i % 60, jobs_waiting: i };
    return { hostId, timestamp: newest - i * 60, intervalMs: 60_000, metrics };
  }).reverse();
  for (const part of [reports.slice(0, 1_000), reports.slice(1_000)]) {
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify(part);
    const answer = await fetch(`${system.broker}/api/v1/reports`, { method: 'POST', headers, body });
    expect(await answer.json()).toMatchObject({ accepted: part.length });
  }
}

/** Seconds from one time of day to another, within half a day. */
function secondsBetween(from: string, to: string): number {
  const [start = 0, end = 0] = [from, to].map((time) => Date.parse(`1970-01-01T${time.slice(-8)}Z`) / 1000);
  return ((end - start + 1.5 * 86_400) % 86_400) - 43_200;
}

/** The layout position of an element. */
interface Placed {
  readonly offsetTop: number;
}

const search = (): string => new URL(page.url()).search;

beforeAll(async () => {
  vi.stubEnv('RINGWATCH_DEMO_HISTORY_MS', '0');
  [system, browser] = await Promise.all([
    launch(...(IS_FULL ? ['--brokers', '1'] : ['--single']), '--demo', String(DEMO_HOSTS)),
    openBrowser(),
  ]);
  proxy = await openSilentProxy(Number(new URL(system.url).port));
  page = browser.pages()[0] ?? (await browser.newPage());
  page.on('pageerror', (error) => problems.push(error.message));
});

afterAll(async () => {
  proxy.close();
  await browser?.close();
  await stopLaunchers();
});

beforeEach(() => page.setViewportSize({ width: 1280, height: 900 }));

describe('the URL', () => {
  test('holds the state of the fleet view; Back undoes each change, and a reload keeps it', async () => {
    await open('', '.fleet-map canvas');
    await page.getByLabel('Group by').selectOption('role');
    await page.getByLabel('Sort').selectOption('value');
    await page.getByLabel('Find').pressSequentially('web');
    await page.getByRole('button', { name: /online/ }).click();
    expect(search()).toBe('?find=web&status=online&group=role&sort=value');
    await page.reload();
    await page.waitForSelector('.group-title', WAIT);
    expect(await page.getByLabel('Find').inputValue()).toBe('web');
    await page.goBack();
    expect(search()).toBe('?find=web&group=role&sort=value');
    await page.goBack();
    expect(search()).toBe('?group=role&sort=value');
    await page.goBack();
    await page.goBack();
    expect(search()).toBe('');
    await expect.poll(() => page.locator('.group-title').count(), WAIT).toBe(0);
  });

  test('holds zoom and pause; Back resumes, and a shared link shows the same time', async () => {
    await open('hosts/demo-web-0005', 'section.chart .u-over');
    const plot = await page.locator('section.chart .u-over').first().boundingBox();
    if (plot === null) throw new Error('no plot');
    await page.mouse.move(plot.x + plot.width * 0.4, plot.y + 50);
    await page.mouse.down();
    await page.mouse.move(plot.x + plot.width * 0.8, plot.y + 50, { steps: 5 });
    await page.mouse.up();
    await expect.poll(search, WAIT).toMatch(/^\?from=[\d.]+&to=[\d.]+$/);
    const shared = page.url();
    await page.getByRole('region', { name: 'Paused' }).waitFor(WAIT);
    await page.goBack();
    await expect.poll(search, WAIT).toBe('');
    await expect.poll(() => page.getByRole('region', { name: 'Paused' }).count(), WAIT).toBe(0);
    await page.goto(shared);
    await page.getByRole('region', { name: 'Paused' }).waitFor(WAIT);
    await page.keyboard.press('KeyL');
    expect(search()).toBe('');
  });
});

test('a time from yesterday shows its date and no values from today', async () => {
  const end = Math.floor(Date.now() / 1000) - 86_400;
  await open(`hosts/demo-web-0005?from=${end - 60}&to=${end}`, 'section.chart .u-over');
  await expect.poll(() => page.locator('.plot-note').first().textContent(), WAIT).toMatch(/^No value/);
  expect(new Set(await page.locator('.legend data').allTextContents())).toEqual(new Set(['–']));
  expect(await page.getByRole('region', { name: 'Paused' }).textContent()).toMatch(/at \d{4}-\d\d-\d\d /);
});

test(
  'a day fills its range; a zoom has finer points, and its URL reproduces it',
  { tags: ['full'] },
  async () => {
    await reportDay('day');
    await open('hosts/day?range=24h&table=load', '.plot-frame:not([hidden]) .u-over');
    const times = (on = page): Promise<string[]> => on.locator('.chart-table tbody th').allTextContents();
    const step = async (): Promise<number> => {
      const [newest = '', before = ''] = (await times()).slice(1); // The newest step may have just begun.
      return secondsBetween(before, newest);
    };
    await page.getByText('Each point covers 2 min.').waitFor(WAIT);
    await expect.poll(step, WAIT).toBe(120);
    const plot = await page.locator('.plot-frame:not([hidden]) .u-over').boundingBox();
    if (plot === null) throw new Error('no plot');
    const pointAt = (share: number): Promise<void> =>
      page.mouse.move(plot.x + plot.width * share, plot.y + 50);
    for (const share of [0.02, 0.5, 0.98]) {
      await pointAt(share);
      const there = new Date(Date.now() - (1 - share) * 86_400_000).toTimeString().slice(0, 8);
      const shown = (await page.locator('.cursor-time').first().textContent()) ?? '';
      expect(Math.abs(secondsBetween(there, shown))).toBeLessThan(600);
    }
    await pointAt(0.4);
    await page.mouse.down();
    await pointAt(0.5);
    await page.mouse.up();
    await page.getByText('Each point covers 10 s.').waitFor(WAIT);
    expect(await step()).toBe(60);
    expect(await page.locator('.legend data').allTextContents()).not.toContain('–');
    const other = await openBrowser();
    try {
      const [shared = await other.newPage()] = other.pages();
      await shared.goto(page.url());
      await expect.poll(() => times(shared), WAIT).toEqual(await times());
    } finally {
      await other.close();
    }
    await page.goBack();
    expect(search()).toBe('?range=24h&table=load');
    await expect.poll(step, WAIT).toBe(120);
  },
);

test('a small fleet shows its charts at once, a line for each host', async () => {
  await open('?find=web', 'section.chart');
  await expect.poll(() => page.locator('section.chart h3').allTextContents(), WAIT).toContain('Memory used');
  const lines = page.locator('section.chart').first().locator('.legend li');
  await expect.poll(() => lines.count(), WAIT).toBeGreaterThan(3);
});

test('every metric is offered, and only the hosts with it are shown', async () => {
  await report('queue-host', { queue_depth: 7 });
  await open('?metric=queue_depth&view=table', 'tbody tr');
  await expect.poll(() => page.locator('tbody tr').count(), WAIT).toBe(1);
  await expect
    .poll(() => page.getByLabel('Colour by').locator('option').allTextContents(), { timeout: 30_000 })
    .toContain('queue_depth (1)');
});

test('the title of a narrow group shows its value, not the name that all groups share', async () => {
  await page.setViewportSize({ width: 170, height: 844 });
  await open('?group=role&group=zone&find=demo', '.group-title.level-1 .summary:not(:empty)');
  const linesOf = (part: string): Promise<number[]> =>
    page
      .locator(`.group-title.level-1 ${part}`)
      .evaluateAll((all) => all.map((each) => Math.floor((each as unknown as Placed).offsetTop / 15)));
  expect(new Set(await linesOf('.value'))).toEqual(new Set([0]));
  expect(await linesOf('.label')).toContain(1); // The name wraps below the title, where it is hidden.
});

test('a host that states no interval is online long after its only report', { tags: ['full'] }, async () => {
  await report('once', { load1: 1 });
  await open('?view=table&find=once&metric=load', 'tbody tr');
  await page.waitForTimeout(4_000);
  expect(await page.locator('tbody tr .status-text').textContent()).toBe('online');
});

test(
  'a 200-character name pushes no column off a phone screen, and shows in full on focus',
  { tags: ['full'] },
  async () => {
    await report(LONG_NAME, { load1: 1 });
    await page.setViewportSize({ width: 390, height: 844 });
    await open('?view=table&metric=load&find=frankfurt', 'tbody tr');
    const last = await page.locator('thead th', { hasText: 'Last report' }).boundingBox();
    expect((last?.x ?? 999) + (last?.width ?? 0)).toBeLessThanOrEqual(390);
    const link = page.getByRole('link', { name: LONG_NAME });
    const lineHeight = (await link.boundingBox())?.height ?? 0;
    await page.keyboard.press('Tab'); // Enables the focus indicator, as for keyboard users.
    await link.focus();
    expect((await link.boundingBox())?.height).toBeGreaterThan(lineHeight * 3);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
  },
);

test('a name that almost fits is truncated in the middle, and invisible characters are marked', async () => {
  await report('\u00a0', { load1: 1 });
  await page.setViewportSize({ width: 390, height: 844 });
  await open('?view=table&metric=load', 'tbody tr');
  expect(await page.locator('.host-name .tail').allTextContents()).toContain('cache-0003');
  await page.getByRole('link', { name: '⟨U+00A0⟩' }).click();
  await page.getByRole('heading', { name: '⟨U+00A0⟩' }).waitFor(WAIT);
});

test(
  'the notice of a silent host fits a phone screen, however long its name',
  { tags: ['full'] },
  async () => {
    const silent = LONG_NAME.replace('web', 'api');
    await report(silent, { load1: 1 }, Date.now() / 1000 - 1, 1_000);
    await page.setViewportSize({ width: 390, height: 844 });
    await open(`hosts/${silent}`, '.banner');
    await page.getByText('This host is not reporting.').waitFor(WAIT);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
    expect(await page.locator('.crumb').isVisible()).toBe(false); // Only a few letters of it would fit.
    await fetch(`${system.url}api/v1/hosts/${silent}`, { method: 'DELETE' });
  },
);

test(
  'the charts of a host fill a wide screen; old data is hatched, not the labels of its axes',
  { tags: ['full'] },
  async () => {
    await report('old', { load1: 1 }, Date.now() / 1000 - 5, 1_000);
    await page.setViewportSize({ width: 2560, height: 1440 });
    await open('hosts/old', '.app[data-phase="stale"] .u-over');
    const hatched = await page.evaluate(() =>
      ['.plot', '.u-over'].filter((each) => {
        const element = document.querySelector(each);
        return element !== null && getComputedStyle(element, '::after').content !== 'none';
      }),
    );
    expect(hatched).toEqual(['.u-over']);
    await fetch(`${system.url}api/v1/hosts/old`, { method: 'DELETE' });
    await open('hosts/demo-web-0005', 'section.chart .u-over');
    await expect.poll(() => page.locator('section.chart').count(), WAIT).toBe(7);
    const last = await page.locator('section.chart').last().boundingBox();
    expect((last?.y ?? 0) + (last?.height ?? 0)).toBeGreaterThan(800);
  },
);

test('a URL time in milliseconds is rejected with that hint, on both pages', { tags: ['full'] }, async () => {
  const time = `from=${Date.now() - 60_000}&to=${Date.now()}`;
  for (const path of [`?find=web&${time}`, `hosts/demo-web-0005?${time}`]) {
    await open(path, '.note-error');
    expect(await page.locator('.note-error').textContent()).toContain('seems to be in milliseconds');
  }
});

test('values of every sign and magnitude are drawn with distinct ticks', async () => {
  const start = Math.floor(Date.now() / 1000) - 20;
  for (let i = 0; i < 20; i++) {
    const metrics = { lowest: -9223372036854775808, below: -100 + i * 2, tiny: 5.9e-8, huge: 5.9e21 };
    await report('extremes', { ...metrics, process_start_time_seconds: 1.7e9 }, start + i);
  }
  await open('hosts/extremes', 'section.chart .u-over');
  const drawn = await page.locator('section.chart [role="img"]').evaluateAll((plots) => plots.length);
  expect(drawn).toBe(5);
  const values = await page.locator('.legend data').allTextContents();
  expect(values).toEqual(expect.arrayContaining(['-9.22 E', '5.90e-8', '5.90e21']));
  expect(values.some((text) => /^2023-11-1\d /.test(text))).toBe(true);
});

test(
  'a host whose clock went back shows a notice, and is unknown after deletion',
  { tags: ['full'] },
  async () => {
    await report('skewed', { load1: 1 }, Date.now() / 1000 + 200, 1_000);
    await report('skewed', { load1: 2 }, Date.now() / 1000, 1_000);
    await open('hosts/skewed', '.note-warn');
    expect(await page.locator('.note-warn').textContent()).toMatch(
      /clock of this host went back.+dated up to \d{4}-/,
    );
    await fetch(`${system.url}api/v1/hosts/skewed`, { method: 'DELETE' });
    await page.getByText('No host of this name has reported.').waitFor(WAIT);
    expect(await page.locator('.banner').count()).toBe(0);
  },
);

test('a host is deleted after a confirmation', async () => {
  await report('mistaken', { load1: 1 });
  await open('hosts/mistaken', 'section.chart');
  await page.getByRole('button', { name: 'Delete …' }).click();
  await page.getByRole('button', { name: 'Delete it' }).click();
  await expect.poll(() => new URL(page.url()).pathname, WAIT).toBe('/');
  await open('?view=table&hosts=all&find=mistaken', 'main');
  await page.getByText('No host matches').waitFor(WAIT);
});

test('a single broker shows a notice about what that means', async () => {
  await open('cluster', '.brokers');
  expect(await page.locator('.note').allTextContents()).toEqual([
    expect.stringContaining('is the only broker'),
  ]);
  expect(await page.locator('.brokers tbody tr').count()).toBe(1);
});

test.each(['?group=role&group=zone', '?view=table', '?find=web', 'cluster', 'hosts/day?range=24h'])(
  '/%s is accessible by axe',
  async (path) => {
    await open(path, 'main h1');
    const violations = await page.evaluate(
      `${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`,
    );
    expect(violations).toEqual([]);
  },
);

test(
  'a silent network is shown as a connection fault, not as offline hosts, and recovers',
  { tags: ['full'] },
  async () => {
    await deleteTestHosts();
    await withoutQuic(page); // QUIC would bypass the TCP proxy.
    await page.goto(`http://127.0.0.1:${proxy.port}/`);
    await page.getByRole('button', { name: /online/ }).waitFor(WAIT);
    proxy.hold();
    await page.getByText('The gateway is not responding.').waitFor({ timeout: 6_000 });
    await page.getByRole('button', { name: /unknown/ }).waitFor(WAIT);
    expect(await page.locator('body').textContent()).not.toContain('No hosts are reporting');
    const offline = await page.getByRole('button', { name: /\d+ offline/ }).count();
    expect(offline).toBe(0);
    proxy.release();
    await page.locator('.pill', { hasText: 'Live' }).waitFor(WAIT);
  },
);

test(
  'a stopped broker is named once on every page; no host is offline, and it recovers',
  { tags: ['full'] },
  async () => {
    const broker = await processOf('broker');
    await open('', '.fleet-map canvas');
    process.kill(broker, 'SIGSTOP');
    try {
      const said = page.locator('.banner', { hasText: /Broker 127.0.0.1:\d+ does not answer: [\w ]+\./ });
      await said.waitFor({ timeout: 15_000 });
      expect(await page.locator('body').textContent()).not.toMatch(/Last error|No hosts are reporting/);
      expect(await page.getByRole('button', { name: /\d+ unknown/ }).count()).toBe(1);
      await page.goto(`${system.url}hosts/demo-web-0005`);
      await said.waitFor(WAIT);
      expect(await page.locator('.note, .plot-note').count()).toBe(0);
      await page.goto(`${system.url}hosts/never-reported`);
      await said.waitFor(WAIT);
    } finally {
      process.kill(broker, 'SIGCONT');
    }
    await open('', '.fleet-map canvas');
    await page.locator('.pill', { hasText: 'Live' }).waitFor(WAIT);
  },
);

test('the page threw nothing', () => {
  expect(problems).toEqual([]);
});
