/** The way from a notification or the fleet to a cause, on a host's page. */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { legendOf } from '../page/chart-legend.ts';
import { writeTroubledHosts } from '../page/troubled-hosts.ts';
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
    const firstValue = async (): Promise<string> =>
      `${topic} ${Object.values(await legendOf(linked(topic)))[0]}`;
    await expect.poll(firstValue, WAIT).toMatch(/ \d/);
    await expect.poll(() => isInView(linked(topic)), WAIT).toBe(true);
  }
});

test('a healthy host lists no fault, and a link to a chart without data says so', async () => {
  await open('well-exporter', '&chart=raid');
  await page.getByText('The host has no data for the chart “raid”').waitFor(WAIT);
  expect(await page.getByRole('list', { name: 'Faults' }).count()).toBe(0);
  await page.getByRole('link', { name: 'Read-only file systems' }).click();
  await page.getByText('No file system is read-only in the time shown.').waitFor(WAIT);
  expect(await accessibilityProblems(page)).toEqual([]);
});
