/**
 * One incident is one message and one resolution, across restarts. If `RINGWATCH_SCREENSHOTS` names a folder,
 * screenshots of the views are saved there.
 */
// @module-tag chromium
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openBrowser } from '../browser.ts';
import { ready } from '../chaos/clusters.ts';
import { configure } from '../chaos/configuration.ts';
import { IncidentSystem } from './incident-system.ts';
import { AXE } from '../page/axe.ts';

const WAIT = { timeout: 180_000, interval: 250 };
const TEST = { timeout: 600_000 };
const SCREENSHOTS = process.env['RINGWATCH_SCREENSHOTS'];
const QUICK = { group_wait: '5s', group_interval: '5s' };
/** These built-in alerts are true on a loaded machine. */
const NOT_LOAD = 'alertname!~"Ringwatch.*(Slow|EvaluationsMissed)"';
const CHAT = { name: 'chat', type: 'slack', matchers: NOT_LOAD, ...QUICK };
const PROGRAM = { name: 'program', type: 'webhook', matchers: 'alertname="Busy"' };
const system = new IncidentSystem();

beforeAll(async () => {
  await system.listen();
  system.writeReceivers([CHAT, PROGRAM]);
  await system.start('--rule-interval-ms=3000', '--alerting-config', system.writeAlerting('{}'));
}, 180_000);
afterAll(() => system.close());

async function openPage(): Promise<Page> {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  return browser.newPage();
}

async function checkView(page: Page, name: string) {
  await page.evaluate(AXE);
  for (const [colorScheme, width] of [
    ['light', 1_440],
    ['dark', 390],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await delay(500);
    if (SCREENSHOTS)
      await page.screenshot({ path: join(SCREENSHOTS, `${name}-${width}.png`), fullPage: true });
    const found =
      'axe.run().then(({ violations }) => violations.map(({ id, nodes }) => `${id} ${nodes[0].html}`))';
    expect(await page.evaluate(found)).toEqual([]);
  }
}

test('a rolling restart with 100 firing alerts sends no message again', TEST, async () => {
  const rule = {
    expression: 'last_over_time(busy[1m]) > 0',
    severity: 'warning',
    summary: 'The host is busy',
  };
  await configure(system.configSync, 'alert-rules/Busy', rule);
  system.series = Array.from({ length: 100 }, (_, i) => ({
    labels: { __name__: 'busy', instance: `db-${i}:9100` },
  }));
  await expect.poll(() => system.titlesAt('chat').at(-1), WAIT).toContain('[FIRING:100] Busy: db-');
  const countAlerts = () => system.postedTo('program').flatMap(({ alerts }) => alerts).length;
  await expect.poll(countAlerts, WAIT).toBe(100);
  await expect
    .poll(async () => (await system.cli('alerts', 'deliveries')).stdout, WAIT)
    .toMatch(/chat .* 100 +0 +sent/);
  const before = system.posted.length;
  const countTerms = () =>
    system.cluster.brokers
      .flatMap(({ lines }) => lines)
      .join()
      .split('evaluates the').length - 1;
  for (const [i, broker] of system.cluster.brokers.entries()) {
    await broker.stop();
    await system.cluster.restart(i);
    await Promise.all(system.cluster.brokers.map(ready));
  }
  await expect.poll(countTerms, WAIT).toBeGreaterThan(0);
  await delay(20_000);
  expect(system.posted.slice(before)).toEqual([]);
  expect((await system.cli('alerts', '--firing')).stdout.match(/ Busy /g)).toHaveLength(100);
});

test("a message's link shows the chart and the history, beside the outcome of deliveries", TEST, async () => {
  system.writeReceivers([CHAT, PROGRAM, { ...CHAT, name: 'retired', matchers: 'alertname=Busy' }]);
  const deliveries = async () => (await system.cli('alerts', 'deliveries')).stdout;
  await expect
    .poll(deliveries, { ...WAIT, interval: 3_000 })
    .toMatch(/failed.*: HTTP status 410: channel_is_archived/);
  system.writeReceivers([CHAT, PROGRAM]);
  const history = await system.cli('alerts', 'history', 'instance=db-7:9100', '--start', 'now-1h');
  expect(history.stdout).toMatch(/^\S+Z +firing +warning +Busy +db-7:9100\s+times are accurate to 1 s/m);

  const page = await openPage();
  const [, link = ''] = /<([^|]+)\|Chart>/.exec(system.postedTo('chat')[0]?.['text'] as string) ?? [];
  await page.goto(link.replaceAll('&amp;', '&'));
  await page.getByRole('heading').filter({ hasText: 'last_over_time(busy[1m])' }).waitFor();
  expect(await page.getByRole('region', { name: 'Past alerts' }).innerText()).toContain('ongoing');
  await page.getByText('channel_is_archived').first().waitFor();
  await page.getByRole('link', { name: 'Busy', exact: true }).first().click();
  await expect.poll(() => page.getByRole('link', { name: 'Busy', exact: true }).count(), WAIT).toBe(1);
  await checkView(page, 'history');
});

test('a dead host is one message, and the page says why its other alert is withheld', TEST, async () => {
  const before = system.titlesAt('chat').length;
  const report = JSON.stringify({ hostId: 'web', intervalMs: 1_000, metrics: { load1: 1 } });
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: report };
  expect((await fetch(`${system.cluster.brokers[0]?.http}/api/v1/reports`, init)).ok).toBe(true);
  await expect
    .poll(async () => (await system.cli('alerts')).stdout, { ...WAIT, interval: 2_000 })
    .toContain('HostOffline');
  await configure(system.configSync, 'alert-rules/Slow', {
    expression: 'slow',
    severity: 'critical',
    summary: 'Slow',
  });
  system.series = [...system.series, { labels: { __name__: 'slow', instance: 'web:8080' } }];
  await expect.poll(() => system.titlesAt('chat').slice(before).join(), WAIT).toContain('HostOffline');
  expect((await system.cli('alerts')).stdout).toMatch(
    /firing(, data missing)?, inhibited by HostOffline +critical +Slow/,
  );
  expect(
    system
      .titlesAt('chat')
      .slice(before)
      .filter((title) => /web|Slow/.test(title)),
  ).toEqual(['[FIRING:1] HostOffline: Host web is offline']);
  const page = await openPage();
  await page.goto(`${system.gateway.http}/alerts`);
  await page.getByRole('region', { name: 'Inhibited' }).getByText('HostOffline on web').waitFor();
  await checkView(page, 'inhibited');
});

test(
  'with an Alertmanager, a silenced alert stays among the firing ones, and links to its form',
  TEST,
  async () => {
    system.writeAlerting(`{alertmanagers: [{static_configs: [{targets: ["${new URL(system.url).host}"]}]}]}`);
    await expect.poll(() => system.postedTo('api').length, WAIT).toBeGreaterThan(0);
    const { stderr } = await system.cli('silence', 'add', 'instance=web:8080', '--comment', 'repair');
    expect(stderr).toMatch(/Alertmanager still gets these alerts.*\n.*use __host__=web/);
    const page = await openPage();
    await page.goto(`${system.gateway.http}/alerts?find=Slow`);
    const card = page.getByRole('region', { name: 'Firing', exact: true }).locator('.alert-card');
    await card.getByText('Alertmanager still gets this alert.').waitFor();
    expect(await page.locator('main').innerText()).not.toMatch(/silenced/i);
    const href = await card.getByRole('link', { name: 'Silence in Alertmanager' }).getAttribute('href');
    const filter = '{alertname="Slow", instance="web:8080", severity="critical"}';
    expect(href).toBe(`${system.url}/#/silences/new?filter=${encodeURIComponent(filter)}`);
    await page.getByRole('button', { name: 'New silence' }).click();
    await checkView(page, 'alertmanager');
  },
);
