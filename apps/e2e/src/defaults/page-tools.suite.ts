/** The header's menu, time range and time zone, and Explore's series limit, pickers and "Create alert". */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000 };
const NOW = Math.floor(Date.now() / 60_000) * 60;
const SPAN = `from=${NOW - 300}&to=${NOW}`;
/** The offset of the browser's time zone, which has no daylight saving time. */
const KOLKATA_SECONDS = 19_800;
/** More than Explore loads. The value of a queue is its number, so the highest queues sort last. */
const QUEUES = Array.from({ length: 520 }, (_, i) => 100 + i);

let system: Launched;
let browser: BrowserContext;
let page: Page;
const problems: string[] = [];

const open = (path: string) => page.goto(`${system.url}${path}`);
const explore = (query: string) => open(`explore?query=${encodeURIComponent(query)}&${SPAN}`);
const parameter = (name: string): string | null => new URL(page.url()).searchParams.get(name);
const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const viewLink = (name: string) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name });
const legend = (): Promise<string[]> => page.locator('.legend .label').allTextContents();
const choices = (): Promise<string[]> => page.locator('.query-choice code').allTextContents();
const isoMinute = (seconds: number): string => new Date(seconds * 1_000).toISOString().slice(0, 16);

async function expectAccessible(): Promise<void> {
  expect(await accessibilityProblems(page)).toEqual([]);
}

async function draftAlert(): Promise<void> {
  await explore('backlog');
  await button('Create alert').click();
  await page.getByLabel('Name').fill('LongBacklog');
  await page.getByLabel('For', { exact: true }).fill('1m');
  await page.getByLabel('Severity').selectOption('info');
  await page.getByLabel('Summary').fill('Queue "{{ $labels.queue }}": long');
  await page.getByLabel('Threshold').fill('617');
  await page.getByText('would have fired 2 times').waitFor();
}

beforeAll(async () => {
  const options = { timezoneId: 'Asia/Kolkata', viewport: { width: 390, height: 844 } };
  [system, browser] = await Promise.all([sharedSystem(), openContext(options)]);
  const metrics = Object.fromEntries(QUEUES.map((queue) => [`backlog{queue="${queue}"}`, queue]));
  const reports = [180, 120, 60, 0].map((age) => ({
    hostId: 'queues',
    timestamp: NOW - age,
    intervalMs: 60_000,
    metrics,
  }));
  await request(`${system.broker}/api/v1/reports`, 'POST', reports);
  page = await browser.newPage();
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content.Security.Policy/i.test(message.text())) problems.push(message.text());
  });
});

afterEach(async () => {
  await page.unrouteAll();
  expect(problems.splice(0)).toEqual([]);
});

afterAll(async () => {
  await browser?.close();
});

test('the Status menu works by keyboard on a phone, and the time range follows the user', async () => {
  await open(`explore?range=30m&${SPAN}`);
  await button('Status').press('Space');
  await expect
    .poll(() => page.locator('.menu a:visible').allTextContents(), WAIT)
    .toEqual(['Targets', 'Load', 'Cardinality', 'System', 'Brokers', 'Configuration']);
  await expectAccessible();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Targets', level: 1 }).waitFor();
  expect(await viewLink('Brokers').count()).toBe(0);
  await viewLink('Top').click();
  expect(page.url()).toBe(`${system.url}top?range=30m&${SPAN}`);
  await page.keyboard.press('e');
  expect(page.url()).toBe(`${system.url}explore?range=30m&${SPAN}`);
});

test('the time zone applies to tables and to the custom range, and survives a reload', async () => {
  await open(`explore?query=max(backlog)&table=result&${SPAN}`);
  const newest = () => page.locator('.chart-table tbody th').first().textContent();
  expect(await newest()).toContain(`${isoMinute(NOW + KOLKATA_SECONDS).slice(-5)}:00`);
  await button(/^Time zone: local/).click();
  await expect.poll(newest, WAIT).toContain(`${isoMinute(NOW).slice(-5)}:00`);
  await page.reload();
  await button(/^Time range/).click();
  expect(await page.getByLabel('To', { exact: true }).inputValue()).toBe(isoMinute(NOW));
  await page.getByLabel('From', { exact: true }).fill(isoMinute(NOW - 120));
  await button('Show').click();
  expect(parameter('from')).toBe(String(NOW - 120));
});

test('Explore draws the highest series, also of a truncated result, and all series on request', async () => {
  await explore('backlog # a comment');
  await expect.poll(legend, WAIT).toEqual(QUEUES.slice(-20).map(String).toReversed());
  await explore('backlog < 130');
  await button('Draw all').click();
  await expect.poll(legend, WAIT).toHaveLength(30);
  expect(parameter('series')).toBe('all');
});

test('completion omits experimental functions', async () => {
  await open('explore');
  await page.locator('.cm-content').pressSequentially('sort_');
  await page.getByRole('option', { name: 'sort_desc' }).waitFor();
  expect(await page.getByRole('option', { name: 'sort_by_label' }).count()).toBe(0);
});

test('the metric browser searches help texts, and the history repeats a query after a reload', async () => {
  const query = 'rate(network_receive_bytes_total[5m])';
  await open('explore');
  await button('Metrics').click();
  await page.keyboard.type('traffic received');
  await expect.poll(choices, WAIT).toContain('network_receive_bytes_total');
  await expectAccessible();
  await page.keyboard.press('Enter');
  await page.locator('.u-over').waitFor();
  expect(parameter('query')).toBe(query);
  await explore('invalid(');
  await page.getByRole('alert').waitFor();
  await button('History').click();
  expect((await choices())[0]).toBe(query);
  await button(query).click();
  expect(parameter('query')).toBe(query);
});

test('the metric browser renders one page of 10,000 metrics, and searches all of them', async () => {
  const data = Array.from({ length: 10_000 }, (_, i) => `metric_${i}`);
  await page.route('**/label/__name__/values?*', (route) => route.fulfill({ json: { data } }));
  await open('explore');
  await button('Metrics').click();
  await expect.poll(choices, WAIT).toHaveLength(50);
  await page.keyboard.type('9999');
  await expect.poll(choices, WAIT).toEqual(['metric_9999']);
});

test('without the right to save, Create alert offers a valid rule file', { tags: ['full'] }, async () => {
  await page.route('**/alerts/preview', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ json: { ...(await response.json()), mayCreate: false } });
  });
  await draftAlert();
  expect(await button('Save rule').count()).toBe(0);
  await expectAccessible();
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download YAML' }).click();
  const file = join(mkdtempSync(join(tmpdir(), 'ringwatch-rule-')), 'rule.yml');
  await (await download).saveAs(file);
  const flags = ['--gateway', system.url, '--file', file, '--start', String(NOW - 300)];
  const { stdout } = await ringwatch('--broker', system.broker, 'rules', 'preview', ...flags);
  expect(stdout).toContain('LongBacklog would have fired 2 times');
});

test('Create alert saves a rule, and does not overwrite it', async ({ onTestFinished }) => {
  const document = `${system.configSync}/api/v1/config/alert-rules/LongBacklog`;
  await draftAlert();
  await button('Save rule').click();
  await page.getByText('The rule LongBacklog is saved').waitFor();
  onTestFinished(async () => {
    await request(document, 'DELETE');
  });
  expect(await request(document)).toMatchObject({
    value: {
      expression: 'backlog > 617',
      forMs: 60_000,
      severity: 'info',
      summary: 'Queue "{{ $labels.queue }}": long',
    },
  });
  await draftAlert();
  await button('Save rule').click();
  await page.getByRole('alert').getByText('already exists').waitFor();
  await open('configuration');
  await page.locator('.config-document').first().waitFor();
});

test('the header reports an unreachable store', async () => {
  const isStoreQuery = (url: URL): boolean => url.search.includes('ringwatch_health_check_failing');
  // The system has no Redis, and only its processes may write self-reports, so a host stands in for a broker.
  await page.route(isStoreQuery, (route) =>
    route.continue({ url: route.request().url().replaceAll('ringwatch-system', 'ringwatch') }),
  );
  const metrics = { 'ringwatch_health_check_failing{check="redis"}': 1 };
  await request(`${system.broker}/api/v1/reports`, 'POST', [
    { hostId: 'cut-off', timestamp: Date.now() / 1_000 - 1, metrics },
  ]);
  await open('explore');
  await page.locator('.pill a', { hasText: 'Degraded: store unreachable' }).click();
  expect(page.url()).toBe(`${system.url}system`);
});

test('the Add page explains --listen, and has plain snippets with the real addresses', async () => {
  const section = (name: string) => page.getByRole('navigation', { name: 'Add' }).getByRole('link', { name });
  const snippet = () => page.locator('.snippet pre').first().textContent();
  expect(system.output()).toContain(`${system.url}add`);
  await open('targets');
  await viewLink('Add').click();
  await page.getByText('npx ringwatch start --listen').waitFor();
  await expectAccessible();
  await section('Prometheus').click();
  await expect.poll(snippet, WAIT).toBe(`remote_write:\n  - url: ${system.broker}/api/v1/write\n`);
  await open('targets');
  await page.getByRole('link', { name: 'Add an exporter' }).click();
  await page.getByText(join(system.data, 'targets.yml')).waitFor();
});

test('without the launcher, the Add page points to the inventory', { tags: ['full'] }, async () => {
  const json = { launcher: null, receivers: [], receiverProblems: [] };
  await page.route('**/api/v1/setup', (route) => route.fulfill({ json }));
  await open('add');
  await page.getByText('npx ringwatch deploy inventory.yaml').waitFor();
  await expectAccessible();
  await open('add?what=otlp');
  const snippet = () => page.getByText(/ENDPOINT='http:/).textContent();
  await expect.poll(snippet, WAIT).toMatch(/ENDPOINT='http:\/\/127\.0\.0\.1:(?!7101)\d+\/otlp/);
});
