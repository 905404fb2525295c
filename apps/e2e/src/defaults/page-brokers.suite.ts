/** The page's cluster view while brokers fail. */
import type { Cluster } from '@ringwatch/contracts';
import type { BrowserContext, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { findBroker, openContext, sharedSystem } from './default-system.ts';
import { AXE } from '../page/axe.ts';
import { legendOf } from '../page/chart-legend.ts';

const WAIT = { timeout: 20_000 };

let system: Launched;
let browser: BrowserContext;
let page: Page;

beforeAll(async () => {
  [system, browser] = await Promise.all([sharedSystem(), openContext()]);
  page = await browser.newPage();
});

afterAll(async () => {
  await browser?.close();
});

/** How many partitions the brokers of `rows` lead together. */
async function ledBy(rows: Locator): Promise<number> {
  const counts = await rows.locator('td:nth-last-child(2)').allTextContents();
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

function violations(): Promise<unknown> {
  return page.evaluate(`${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`);
}

test("the view shows every broker's load, the ring, and the reason for a stopped move", async () => {
  await page.goto(`${system.url}cluster`);
  await expect.poll(() => page.locator('.brokers td', { hasText: /^[\d.]+ \w*B$/ }).count(), WAIT).toBe(3);
  await expect.poll(() => page.locator('.ring-broker').count(), WAIT).toBe(3);
  await expect.poll(() => page.locator('button.broker-name').allTextContents(), WAIT).toContain('broker-2');
  await page.locator('button.broker-name').first().click();
  await expect.poll(() => page.locator('.ring-broker').count(), WAIT).toBe(1);
  // Three brokers never move a replica, so the response gets a move.
  const cluster = (await (await fetch(`${system.url}api/v1/cluster?load=true`)).json()) as Cluster;
  const move = {
    partition: 3,
    target: 'x',
    phase: 'stopped',
    bytesDone: 1,
    bytesTotal: 4,
    problem: 'disk full',
  };
  const json = { ...cluster, load: { ...cluster.load, moves: [move] } };
  await page.route(/cluster\?load/, (route) => route.fulfill({ json }));
  await page.getByRole('region', { name: 'Moves' }).getByText('disk full').waitFor(WAIT);
  expect(await page.getByRole('progressbar').getAttribute('aria-valuenow')).toBe('25');
  expect(await violations()).toEqual([]);
  await page.unrouteAll({ behavior: 'wait' });
});

test(
  'a broker that is killed is shown as silent, and the others lead all partitions',
  { tags: ['full'] },
  async () => {
    await page.goto(`${system.url}cluster`);
    const rows = page.locator('.brokers tbody tr');
    await expect.poll(() => rows.filter({ hasText: 'active' }).count(), WAIT).toBe(3);
    const partitions = (await page.locator('.matrix thead th').count()) - 1;
    await expect.poll(() => page.locator('.pill').textContent(), WAIT).toBe('Live');
    const { address, pid } = await findBroker('broker-2');
    process.kill(pid, 'SIGKILL');
    const killed = rows.filter({ hasText: address });
    await killed.getByText(/^silent for \d+ s$/).waitFor(WAIT);
    await expect.poll(() => ledBy(rows.filter({ hasText: 'active' })), WAIT).toBe(partitions);
    expect(await ledBy(killed)).toBe(0);
    await expect.poll(() => page.locator('.note, .banner').count(), WAIT).toBe(0);
    expect(await violations()).toEqual([]);
  },
);

test(
  'the header shows that the cluster is degraded, and links to the brokers',
  { tags: ['full'] },
  async () => {
    await page.goto(system.url);
    await page.locator('.pill').getByRole('link', { name: 'Degraded: 2 of 3 brokers' }).click(WAIT);
    expect(page.url()).toBe(`${system.url}cluster`);
  },
);

test('System shows the lag under the name of the killed broker', { tags: ['full'] }, async () => {
  await page.goto(`${system.url}system`);
  const chart = page.getByRole('region', { name: 'Replica lag in entries', exact: true });
  await chart.scrollIntoViewIfNeeded();
  const findWorst = async (): Promise<string | undefined> => {
    const legend = await legendOf(chart);
    const lagOf = (name: string): number => Number.parseFloat(legend[name] ?? '') || 0;
    const [worst] = Object.keys(legend).sort((a, b) => lagOf(b) - lagOf(a));
    return worst !== undefined && lagOf(worst) > 0 ? worst : undefined;
  };
  await expect.poll(findWorst, { timeout: 45_000 }).toBe('broker-2');
});

test(
  'without a majority, the page names the brokers and no host is offline',
  { tags: ['full'] },
  async () => {
    await page.goto(system.url);
    const counts = page.getByRole('group', { name: 'Hosts by status' });
    await counts.getByText('online').waitFor(WAIT);
    const { pid } = await findBroker('broker-3');
    process.kill(pid, 'SIGSTOP');
    try {
      await page.getByText('The brokers cannot accept reports.').waitFor(WAIT);
      await counts.getByText('unknown').waitFor(WAIT);
      expect(await counts.textContent()).not.toContain('offline');
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await counts.getByText('online').waitFor(WAIT);
  },
);
