/**
 * The Alerts and System views under `npm start`, with the default intervals and the built-in rules. If
 * `RINGWATCH_SCREENSHOTS` names a folder, screenshots of the views are saved there.
 */
// @module-tag chromium
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { openBrowser } from '../browser.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';
import { AXE } from '../page/axe.ts';

const HOST = 'db-1';
const WAIT = { timeout: 45_000, interval: 250 };
/** Two minutes, and a margin for a loaded machine. */
const FIRING = { timeout: 180_000, interval: 250 };
const SCREENSHOTS = process.env['RINGWATCH_SCREENSHOTS'];
const RULES = /\/api\/v1\/alerts/;
/** The step of a chart with the default range. */
const STEP_SECONDS = 5;
/** The colour of a critical alert's dot on the map. */
const DOT = [0xcf, 0x2f, 0x26];

interface Notification {
  readonly alerts: readonly { readonly status: string; readonly labels: Record<string, string> }[];
}

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];
/** The statuses that the webhook received for the host's offline alert, in order. */
const statuses: string[] = [];
const agentData = mkdtempSync(join(tmpdir(), 'ringwatch-agent-'));

const webhook = createServer((request, response) => {
  void json(request).then((body) => {
    for (const { status, labels } of (body as Notification).alerts) {
      if (labels['alertname'] === 'HostOffline' && labels['instance'] === HOST) statuses.push(status);
    }
    return response.end();
  });
});

const open = (path: string) => page.goto(`${system.url}${path}`);
const firing = () => page.getByRole('region', { name: 'Firing', exact: true }).locator('.alert-card');
const offline = () => firing().filter({ hasText: `Host ${HOST} is offline` });
const textOf = (selector: string) => async () => (await page.locator(selector).allTextContents()).join('\n');

function startAgent(): Promise<ChildApp> {
  const brokers = [...system.output().matchAll(/broker\S*\s+http\S+\s+gRPC (\S+)/g)];
  const args = ['--http-port', '0', '--host-id', HOST, '--data-dir', agentData];
  return ChildApp.start({
    main: appMain('agent'),
    args: [...args, ...brokers.flatMap(([, address = '']) => ['--brokers', address])],
  });
}

/** Returns true once an alert's chart has a point at which the host is up. */
async function isUpAtLastStep(): Promise<boolean> {
  const time = String(Math.floor(Date.now() / 1_000 / STEP_SECONDS) * STEP_SECONDS);
  const query = new URLSearchParams({ query: `up{instance="${HOST}"} == 1`, time });
  return (await (await fetch(`${system.url}prometheus/api/v1/query?${query}`)).text()).includes(HOST);
}

/** Compares in one step, because other built-in rules may fire on this machine at any time. */
function headerCountsFiringCards(): Promise<boolean> {
  return page.evaluate(() => {
    const length = Number(document.querySelector('[aria-label="Firing"] h2 span')?.textContent ?? 0);
    const count = document.querySelector('.alert-count')?.textContent;
    return count === (length === 0 ? undefined : `${length} firing`);
  });
}

function mapHasDot(): Promise<boolean> {
  return page.locator('.fleet-map canvas').evaluate((canvas: HTMLCanvasElement, colour) => {
    const data = canvas.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data ?? [];
    return data.some((_, at) => at % 4 === 0 && colour.every((part, i) => data[at + i] === part));
  }, DOT);
}

/** Returns the lowest and the highest value of a chart's first line, from its accessible summary. */
async function extentOf(chart: ReturnType<Page['locator']>): Promise<string | undefined> {
  return /between \S+ and \d+/.exec((await chart.locator('.plot').getAttribute('aria-label')) ?? '')?.[0];
}

/** Checks accessibility and horizontal overflow in both themes, on a phone and on a desktop. */
async function inspect(name: string): Promise<void> {
  await page.evaluate(() => scrollTo(0, 0));
  for (const [width, colorScheme] of [
    [390, 'dark'],
    [390, 'light'],
    [1_440, 'dark'],
    [1_440, 'light'],
  ] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await page.waitForSelector(`html[data-theme="${colorScheme}"]`);
    const found = 'violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`)';
    expect.soft(await page.evaluate(`${AXE};axe.run().then(({ violations }) => ${found})`)).toEqual([]);
    if (SCREENSHOTS !== undefined) {
      await page.screenshot({
        path: join(SCREENSHOTS, `${name}-${colorScheme}-${width}.png`),
        fullPage: true,
      });
    }
    const overflowing = await page
      .locator('html, .crumbs')
      .evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).length);
    expect.soft(overflowing, `${name} at ${width} px`).toBe(0);
  }
}

beforeAll(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/`;
  [system, browser] = await Promise.all([launch('--webhook-url', url), openBrowser()]);
  page = browser.pages()[0] ?? (await browser.newPage());
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
});

afterEach(async () => {
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  expect(problems.splice(0)).toEqual([]);
});

afterAll(async () => {
  await Promise.all([browser.close(), stopAll(), stopLaunchers()]);
  webhook.close();
});

test('a stopped agent fires an alert on the page and at the webhook until it starts again', async () => {
  const agent = await startAgent();
  const map = `?find=${HOST}&thresholds=off`;
  await open(`?find=${HOST}&view=table`);
  await expect.poll(textOf('tbody .status-text'), WAIT).toBe('online');
  await open(map);
  await page.locator('.fleet-map canvas[width]').waitFor();
  expect(await mapHasDot()).toBe(false);
  await page.getByRole('link', { name: 'Alerts' }).click();
  await expect.poll(textOf('.rules-table tbody tr'), WAIT).toMatch(/HostOffline\S*ok/);
  expect(await offline().count()).toBe(0);
  await expect.poll(isUpAtLastStep, WAIT).toBe(true);

  const stoppedMs = performance.now();
  await agent.stop();
  const secondsUntil = async (isSeen: () => Promise<boolean> | boolean): Promise<string> => {
    await expect.poll(isSeen, FIRING).toBe(true);
    return ((performance.now() - stoppedMs) / 1_000).toFixed(0);
  };
  const [onPage, atWebhook] = await Promise.all([
    secondsUntil(async () => (await offline().count()) === 1),
    secondsUntil(() => statuses.includes('firing')),
  ]);
  console.log(`HostOffline fired on the page after ${onPage} s, and at the webhook after ${atWebhook} s`);
  expect(await headerCountsFiringCards()).toBe(true);
  // The chart shows `up` before the failure too, which the rule's own expression does not return.
  await expect.poll(() => extentOf(offline()), WAIT).toBe('between 0 and 1');
  await inspect('alerts');

  await offline().getByRole('link', { name: HOST, exact: true }).click();
  await expect.poll(textOf('.host-alerts'), WAIT).toContain(`Host ${HOST} is offline`);
  await inspect('host-alert');
  await open(`?find=${HOST}&view=table`);
  await expect.poll(() => page.locator('.alert-badge[title*="HostOffline"]').count(), WAIT).toBe(1);
  await open(map);
  await expect.poll(mapHasDot, WAIT).toBe(true);
  await inspect('map-alert');

  await open('alerts');
  await offline().waitFor();
  await offline().getByRole('button', { name: 'Silence' }).click();
  const matchers = await page.getByLabel('Matchers').inputValue();
  await page.getByLabel('Author').pressSequentially('fleet team');
  await page.getByLabel('Comment').fill('<i>disk swap</i>');
  await page.getByLabel('Matchers').fill('instance');
  await page.getByRole('button', { name: 'Add silence' }).click();
  await expect.poll(textOf('dialog [role="alert"]'), WAIT).toContain('expected NAME="VALUE"');
  await page.getByLabel('Matchers').fill(matchers);
  await inspect('silence-form');
  await page.getByRole('button', { name: 'Add silence' }).click();
  await expect.poll(textOf('[aria-label="Silenced"]'), WAIT).toContain(`Host ${HOST} is offline`);
  await expect.poll(textOf('.silence-card'), WAIT).toMatch(/instance="db-1".*<i>disk swap<\/i>.*fleet team/s);
  expect(await headerCountsFiringCards()).toBe(true);
  await inspect('silenced');
  await page.getByRole('button', { name: 'Expire' }).click();
  await offline().waitFor();

  await startAgent();
  await expect.poll(() => offline().count(), WAIT).toBe(0);
  expect(await headerCountsFiringCards()).toBe(true);
  await expect.poll(() => statuses.at(-1), WAIT).toBe('resolved');
  expect(await textOf('[aria-label="Recently resolved"]')()).toContain(HOST);
  expect(await textOf('.rules-table .cost')()).toMatch(/\d samples.*s every 15/);
}, 360_000);

test('the System view charts the metrics that the processes report', async () => {
  await open('system');
  await expect.poll(() => page.locator('.chart[aria-busy="false"]').count(), WAIT).toBe(19);
  await expect.poll(() => page.locator('.chart:has(.plot-note) h3').allTextContents(), WAIT).toEqual([]);
  expect(await textOf('.query-note')()).toBe('');
  const accepted = page.getByRole('region', { name: 'Reports' }).locator('li', { hasText: 'accepted' });
  expect(Number(await accepted.locator('data').getAttribute('value'))).toBeGreaterThan(0);
  await inspect('system');
}, 120_000);

test('the System view explains why it has no charts', async () => {
  await open(`system?from=${Date.now() / 1_000 - 7_200}&to=${Date.now() / 1_000 - 3_600}`);
  await expect.poll(textOf('main .note'), WAIT).toContain('no series with job="ringwatch-system"');
  await page.route(/\/api\/v1\/status/, (route) =>
    route.fulfill({ json: { client: null, rights: ['read:web-*'] } }),
  );
  await open('system');
  await expect.poll(textOf('main .note'), WAIT).toContain('limited to some hosts');
});

test('the Alerts view shows markup as text, errors and warnings, and limits a long list', async () => {
  const markup = '<img src=x onerror="throw 1">';
  const alerts = Array.from({ length: 5_000 }, (_, i) => ({
    labels: { alertname: 'HighLoad', severity: 'warning', instance: `web-${i}`, note: markup },
    annotations: { summary: markup },
    state: i % 100 === 7 ? 'pending' : 'firing',
    activeAt: new Date().toISOString(),
  }));
  const rule = { query: 'load1 > 4', duration: 300, labels: { severity: 'warning' }, annotations: {} };
  const rules = [
    { ...rule, name: 'HighLoad', health: 'ok', alerts },
    { ...rule, name: 'Broken', query: 'load1 >', health: 'err', lastError: '1:8: parse error', alerts: [] },
  ];
  const body = { groups: [{ name: 'custom', rules }], warnings: ['rule health is unknown'] };
  await page.route(RULES, (route) => route.fulfill({ json: body }));
  await open('alerts');
  await expect.poll(textOf('.alert-group h3'), WAIT).toBe('HighLoad 4950\nHighLoad 50');
  await inspect('alerts-grouped');
  await page.getByRole('button', { name: 'HighLoad 4950' }).click();
  await page.getByRole('button', { name: 'Show more alerts (4940 hidden)' }).click();
  await expect.poll(() => firing().count(), WAIT).toBe(20);
  expect(await page.locator('.chart').count()).toBe(2);
  expect(await textOf('.alert-count')()).toBe('999+ firing');
  expect(await textOf('main > .note')()).toMatch(/health is unknown.*Broken: 1:8/s);

  await page.getByLabel('Find').fill('instance=web-110 ');
  await expect.poll(() => page.locator('.alert-card').count(), WAIT).toBe(11);
  await page.getByRole('button', { name: 'Show chart' }).last().click();
  await expect.poll(() => page.locator('.alert-card.firing .chart').count(), WAIT).toBe(3);
  expect(await page.locator('.summary').first().textContent()).toBe(markup);
  expect(await page.locator('main img').count()).toBe(0);
  await inspect('alerts-long');

  await page.route(RULES, (route) => route.fulfill({ status: 503, json: { error: 'no broker' } }));
  await open('alerts');
  await expect.poll(textOf('.alert-count, main .note'), WAIT).toMatch(/unknown.*no broker/s);
  expect(await page.locator('.no-alerts').count()).toBe(0);
}, 120_000);
