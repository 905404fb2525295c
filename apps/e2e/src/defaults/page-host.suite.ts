/** The way from a notification or the fleet to a cause, on a host's page. */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { legendOf } from '../page/chart-legend.ts';
import { firstCellOf } from '../page/map-cell.ts';
import { panelOf } from '../page/saved-dashboard.ts';
import { writeTroubledHosts } from '../page/troubled-hosts.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000, interval: 100 };
const TOPICS = [
  'cpu memory swap load pressure space inodes readonly disk-io network network-errors',
  'conntrack open-files temperature units raid clock oom',
].flatMap((line) => line.split(' '));
const FAULTS = [
  'Failed unit: backup.service',
  'Degraded RAID array: md0 (1 disk missing)',
  'Read-only file system: /srv',
  'Restarting service: shop.service (4 restarts in 15 min)',
  'Out of memory: 1 kill in 15 min',
  'Clock: not synchronised',
];
/** A position in a plot, before the faults begin. */
const EARLY = { position: { x: 40, y: 40 } };
/** Lists the parts of the header that overlap another part, or leave the page. */
const HEADER_OVERLAPS = `(() => {
  const parts = [...document.querySelectorAll('.top > :not(nav), .crumbs > *')]
    .map((element) => ({ name: element.textContent, box: element.getBoundingClientRect() }))
    .filter(({ box }) => box.width > 0);
  const overlap = (a, b) =>
    Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  const covered = parts.filter((a) => parts.some((b) => a !== b && overlap(a.box, b.box)));
  const names = covered.map(({ name }) => name);
  const header = document.querySelector('.top');
  return header.scrollWidth > header.clientWidth ? [...names, 'the header overflows'] : names;
})()`;

let system: Launched;
let page: Page;
/** The time of the last samples, in Unix seconds. */
let end: number;

const chart = (name: string): Locator => page.getByRole('region', { name, exact: true });
const linked = (topic: string): Locator => page.locator(`[data-linked][data-topic="${topic}"]`).first();

/** The times are fixed, so that the age of the data does not matter. */
async function open(hostId: string, parameters = '', on = page): Promise<void> {
  await on.goto(`${system.url}hosts/${hostId}?from=${end - 300}&to=${end}${parameters}`);
}

/** Returns the visible cells of each row of the table of programs. */
async function rowsOf(on: Page): Promise<string[]> {
  const texts = await on.locator('.programs tbody tr').allInnerTexts();
  return texts.map((text) => text.trim().replaceAll(/\s*\t\s*/g, '|'));
}

const firstName = (on: Page): Promise<string | null> =>
  on.locator('.programs tbody bdi').first().textContent();

async function isInView(element: Locator): Promise<boolean> {
  const box = await element.boundingBox();
  return box !== null && box.y >= 0 && box.y + box.height <= (page.viewportSize()?.height ?? 0);
}

beforeAll(async () => {
  system = await sharedSystem();
  page = await (await openContext({ viewport: { width: 1280, height: 720 } })).newPage();
  end = await writeTroubledHosts(system.broker);
});

afterAll(() => page.context().close());

test.each(['ill-agent', 'ill-exporter'])(
  '%s lists its faults, which lead to their charts',
  async (hostId) => {
    await open(hostId);
    const faults = page.getByRole('list', { name: 'Faults' }).getByRole('link');
    await expect.poll(() => faults.allTextContents(), WAIT).toEqual(FAULTS);
    expect(await isInView(faults.last())).toBe(true);
    await faults.filter({ hasText: 'Read-only' }).click();
    await expect.poll(() => isInView(linked('readonly')), WAIT).toBe(true);
    await expect.poll(() => legendOf(linked('readonly')), WAIT).toEqual({ '/srv /dev/sdb1': '1' });
    await expect.poll(() => legendOf(chart('Failed units')), WAIT).toEqual({ 'backup.service': '1' });
    await expect
      .poll(() => legendOf(chart('RAID disks')), WAIT)
      .toEqual({ 'md0 required': '2', 'md0 active': '1', 'md0 failed': '1' });
  },
);

test.each(['ill-agent', 'ill-exporter'])('every chart address shows values of %s', async (hostId) => {
  await open(hostId, '&chart=temperature');
  await linked('temperature').waitFor(WAIT);
  for (const topic of TOPICS) {
    // A load of the page for each topic would take much longer.
    const search = `?from=${end - 300}&to=${end}&chart=${topic}`;
    await page.evaluate(`history.pushState(null, '', '${search}'); dispatchEvent(new Event('popstate'))`);
    await linked(topic).waitFor(WAIT);
    for (const card of await page.locator('[data-linked]').all()) {
      const firstValue = async (): Promise<string> => `${topic} ${Object.values(await legendOf(card))[0]}`;
      await expect.poll(firstValue, WAIT).toMatch(/ \d/);
    }
    await expect.poll(() => isInView(linked(topic)), WAIT).toBe(true);
  }
});

test('a broken array that lacks no disk is a fault', async () => {
  const metrics = { load1: 1, 'md_broken{device="md1"}': 1, 'md_broken{device="md2"}': 0 };
  await request(`${system.broker}/api/v1/reports`, 'POST', { hostId: 'ill-array', timestamp: end, metrics });
  await open('ill-array');
  const faults = page.getByRole('list', { name: 'Faults' }).getByRole('link');
  await expect.poll(() => faults.allTextContents(), WAIT).toEqual(['Broken RAID array: md1']);
  await request(`${system.url}api/v1/host?id=ill-array`, 'DELETE');
});

test('a silent host lists the faults of its last report', async () => {
  const metrics = { load1: 1, 'systemd_unit_state{name="backup.service",state="failed"}': 1 };
  await request(`${system.broker}/api/v1/reports`, 'POST', [
    { hostId: 'silent-agent', timestamp: end - 600, metrics },
  ]);
  await page.goto(`${system.url}hosts/silent-agent`);
  const faults = page.getByRole('list', { name: 'Faults' });
  await faults.getByRole('link', { name: 'Failed unit: backup.service' }).waitFor(WAIT);
  expect(await faults.textContent()).toContain('as of the last data');
  await request(`${system.url}api/v1/host?id=silent-agent`, 'DELETE');
});

test("Cardinality leads to the series that it counted, also after PromQL's lookback", async () => {
  const flood = Array.from({ length: 3_000 }, (_, id) => ({
    labels: { __name__: 'flood', instance: 'flooding', id: String(id), kind: 'flood' },
    timesMs: [Date.now() - 360_000],
    values: [1],
  }));
  await remoteWrite(system.broker, encodeWriteRequest(flood));
  await page.goto(`${system.url}cardinality`);
  await page.getByRole('link', { name: 'kind=flood' }).click(WAIT);
  await page.getByRole('cell', { name: /^(3,?000|3(\.00)? k)$/ }).waitFor(WAIT);
  await page.goBack();
  await page
    .getByRole('link', { name: /^ringwatch-system\/ ?broker/ })
    .first()
    .click(WAIT);
  await expect.poll(() => page.getByText('ringwatch_partitions_led').count(), WAIT).toBe(1);
  await request(`${system.url}api/v1/host?id=flooding`, 'DELETE');
});

test("a link holds the order of the fleet's table, whose columns fit beside a long name", async () => {
  const hostId = `zz-${'long-name.'.repeat(12)}example`;
  const report = { hostId, timestamp: end, labels: { note: 'x'.repeat(100) }, metrics: { load1: 1 } };
  await request(`${system.broker}/api/v1/reports`, 'POST', [report]);
  await page.goto(`${system.url}?view=table`);
  await page.getByRole('button', { name: 'Host', exact: true }).click(WAIT);
  await page.reload();
  const first = page.locator('.fleet-table tbody a').first();
  await expect.poll(() => first.getAttribute('aria-label'), WAIT).toMatch(/^zz-/);
  expect(await page.locator('.fleet-table').evaluate((card) => card.scrollWidth - card.clientWidth)).toBe(0);
  await request(`${system.url}api/v1/host?id=${hostId}`, 'DELETE');
});

test('a healthy host lists no fault, and a link to a chart without data says so', async () => {
  await open('well-exporter', '&chart=raid');
  await page.getByText('The host has no data for the chart “raid”').waitFor(WAIT);
  expect(await page.getByRole('list', { name: 'Faults' }).count()).toBe(0);
  await page.getByRole('link', { name: 'Read-only file systems' }).click();
  await page.getByText('No file system is read-only in the time shown.').waitFor(WAIT);
  expect(await accessibilityProblems(page)).toEqual([]);
});

test('a chart names the top consumer, which leads to the sorted table', async () => {
  await open('ill-agent');
  await chart('Memory').getByRole('link', { name: 'python3 invoice_export.py' }).click();
  await expect.poll(() => isInView(linked('programs')), WAIT).toBe(true);
  expect(await rowsOf(page)).toEqual([
    'python3 invoice_export.py|program|billing|2.0 %|800 MiB|unavailable',
    'postgres|program|postgres|40 %|300 MiB|unavailable',
    'shop-cache|container|redis|10 %|200 MiB|1.00 KiB/s|2.00 KiB/s',
    '<b>rsync</b>|program|ringwatch|5.0 %|10.0 MiB|0 B/s|5.00 MiB/s',
  ]);
  await page.getByRole('button', { name: 'Disk write' }).first().click();
  await expect.poll(() => firstName(page), WAIT).toBe('<b>rsync</b>');
  await page.getByRole('button', { name: 'Disk write' }).first().click();
  await expect.poll(() => firstName(page), WAIT).toBe('shop-cache');
  const legend = await legendOf(chart('Memory by process'));
  expect(Object.keys(legend)).toEqual(['python3 invoice_export.py', 'postgres', '<b>rsync</b>', 'cc1plus']);
  expect(await accessibilityProblems(page)).toEqual([]);
});

test('the table follows the cursor, and a click or the keyboard keeps a time', async () => {
  await open('ill-agent');
  await expect.poll(() => firstName(page), WAIT).toBe('postgres');
  const plot = chart('CPU').locator('.u-over');
  await plot.hover(EARLY);
  await expect.poll(() => firstName(page), WAIT).toBe('cc1plus');
  await page.mouse.move(0, 0);
  await expect.poll(() => firstName(page), WAIT).toBe('postgres');
  await plot.click(EARLY);
  await page.mouse.move(0, 0);
  await page.reload();
  await expect.poll(() => firstName(page), WAIT).toBe('cc1plus');
  await page.getByRole('button', { name: 'Latest', exact: true }).press('Enter');
  await expect.poll(() => firstName(page), WAIT).toBe('postgres');
  const slider = page.getByRole('slider', { name: 'Time of the table' });
  await slider.press('Home');
  await slider.press('ArrowRight');
  await expect.poll(() => new URL(page.url()).searchParams.get('at'), WAIT).toBe(String(end - 290));
  expect(await firstName(page)).toBe('cc1plus');
});

test('a page without the table releases a kept time in the title of a chart', async () => {
  await open('ill-exporter');
  const failed = chart('Failed units');
  await expect.poll(() => legendOf(failed), WAIT).toEqual({ 'backup.service': '1' });
  await chart('CPU busy').locator('.u-over').click(EARLY);
  await page.mouse.move(0, 0);
  await expect.poll(() => legendOf(failed), WAIT).toEqual({ 'backup.service': '–' });
  expect(await accessibilityProblems(page)).toEqual([]);
  await failed.getByRole('button', { name: /show the latest values/ }).click();
  await expect.poll(() => legendOf(failed), WAIT).toEqual({ 'backup.service': '1' });
});

test('a tap keeps a time, and the table fits a phone', async () => {
  const phone = await (
    await openContext({ viewport: { width: 390, height: 844 }, hasTouch: true })
  ).newPage();
  onTestFinished(() => phone.context().close());
  await open('ill-agent', '', phone);
  await expect.poll(() => firstName(phone), WAIT).toBe('postgres');
  await phone.getByRole('region', { name: 'CPU', exact: true }).locator('.u-over').tap(EARLY);
  await expect.poll(() => firstName(phone), WAIT).toBe('cc1plus');
  await phone.getByRole('button', { name: 'Latest', exact: true }).tap();
  await expect.poll(() => firstName(phone), WAIT).toBe('postgres');
  expect(await accessibilityProblems(phone)).toEqual([]);
});

test('the table of an agent of 0.4.0 has its process names', async () => {
  await open('former-agent', '&chart=programs');
  await expect
    .poll(() => rowsOf(page), WAIT)
    .toEqual([
      'node api.js|program|–|50 %|–|unavailable',
      'python3|program|–|2.0 %|800 MiB|unavailable',
      'cron|service|–|1.0 %|–|unavailable',
    ]);
});

test("node exporter's job lists its machines, and links to them", async () => {
  await page.goto(`${system.url}dashboards?job=nodes&from=${end - 300}&to=${end}`);
  const machines = panelOf(page, 'Latest values');
  const rows = (): Promise<string[]> => machines.locator('tbody tr').allInnerTexts();
  await expect
    .poll(rows, WAIT)
    .toEqual([
      expect.stringMatching(/^ill-exporter\s+100 ?%\s+95 ?%/),
      expect.stringMatching(/^well-exporter\s+20 ?%\s+40 ?%/),
    ]);
  await machines.getByRole('link', { name: 'ill-exporter' }).click();
  await page.getByRole('heading', { name: 'ill-exporter' }).waitFor(WAIT);
  expect(new URL(page.url()).searchParams.get('to')).toBe(String(end));
});

test('no view shows the last value of an offline host or an ended series as current', async () => {
  const report = (hostId: string, metrics: object, intervalMs: number): Promise<unknown> =>
    request(`${system.broker}/api/v1/reports`, 'POST', [
      { hostId, timestamp: Date.now() / 1_000, metrics, intervalMs },
    ]);
  await report('stale-dead', { backlog: 7 }, 100);
  await report('stale-ended', { backlog: 9, load1: 1 }, 60_000);
  await page.goto(`${system.url}?view=table&metric=backlog&hosts=all&find=stale-`);
  const readings = (): Promise<string[]> => page.locator('tbody td:first-of-type').allTextContents();
  await expect.poll(readings, WAIT).toEqual(['was 7', '9']);
  await report('stale-ended', { load1: 1 }, 60_000);
  await expect.poll(readings, WAIT).toEqual(['was 7', '–']);
  await page.getByRole('button', { name: 'Map' }).click();
  await expect.poll(() => firstCellOf(page), WAIT).toBe('stale-dead, offline: backlog was 7');
  expect(await page.locator('.hover-card dd').first().textContent()).toBe('was 7');
  await page.goto(`${system.url}top?metric=backlog&function=last&range=5m`);
  const ranked = page.getByRole('row', { name: /stale-dead/ });
  await expect.poll(() => ranked.innerText(), WAIT).toMatch(/offline\s+was 7/);
  await page.goto(`${system.url}hosts/stale-dead`);
  await page.getByText(/^last report /).waitFor(WAIT);
  await chart('backlog').locator('time').waitFor(WAIT);
});

test('the parts of the header never overlap', async () => {
  const degraded = await (await openContext()).newPage();
  onTestFinished(() => degraded.context().close());
  const result = [{ metric: { check: 'redis', instance: 'broker-1' }, value: [end, '1'] }];
  await degraded.route(/ringwatch_health_check_failing/, (route) =>
    route.fulfill({ json: { status: 'success', data: { resultType: 'vector', result } } }),
  );
  await degraded.goto(`${system.url}hosts/${'long-name-'.repeat(12)}`);
  await degraded.getByRole('link', { name: /^Degraded/ }).waitFor(WAIT);
  // A larger font stands for longer texts, such as the name of a signed-in user.
  for (const fontSize of ['', '22px']) {
    await degraded.evaluate(`document.documentElement.style.fontSize = '${fontSize}'`);
    for (const width of [320, 390, 721, 1_080, 1_081, 1_240, 1_241, 1_280, 1_521, 1_920]) {
      await degraded.setViewportSize({ width, height: 720 });
      expect(await degraded.evaluate(HEADER_OVERLAPS), `${width} px, font ${fontSize}`).toEqual([]);
    }
  }
});
