/** Recording rules, `ALERTS` and hosts that have only samples, from remote_write to the dashboard. */
// @module-tag chromium
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Labels } from '@ringwatch/promql';
import type { BrowserContext } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openBrowser } from '../browser.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { listRules } from './alert-history.ts';

const WAIT = { timeout: 60_000, interval: 250 };
const MARKUP = '<b>queue</b>';
const RULES = [
  { record: 'job:load1:sum', expr: 'sum by (job) (node_load1)' },
  { record: 'job:load1:twice', expr: '2 * job:load1:sum', labels: { instance: 'no-machine' } },
  { alert: 'Busy', expr: 'job:load1:twice > 1' },
];

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-recording-'));
let system: Launched;
let browser: BrowserContext;

const cli = async (...words: string[]): Promise<string> =>
  (await ringwatch('--broker', system.broker, ...words)).stdout;

async function query(expression: string): Promise<{ metric: Labels; value: [number, string] }[]> {
  const response = await fetch(
    `${system.url}prometheus/api/v1/query?query=${encodeURIComponent(expression)}`,
  );
  return ((await response.json()) as { data?: { result: [] } }).data?.result ?? [];
}

async function write(...series: Labels[]): Promise<void> {
  const body = encodeWriteRequest(
    series.map((labels) => ({ labels, timesMs: [Date.now() - 5_000], values: [3] })),
  );
  await expect.poll(() => remoteWrite(system.broker, body), WAIT).toBeUndefined();
}

beforeAll(async () => {
  [system, browser] = await Promise.all([launch('--brokers', '1', '--demo', '0'), openBrowser()]);
});

afterAll(async () => {
  await Promise.all([browser.close(), stopLaunchers()]);
  rmSync(folder, { recursive: true });
});

test('rules read each other in order, and their series add no host', async () => {
  await write(
    { __name__: 'node_load1', instance: 'db-1:9100', job: 'node' },
    { __name__: MARKUP, host_name: 'db-1' },
    { __name__: 'rows_total', job: 'batch' },
  );
  const file = join(folder, 'rules.yml');
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'load', interval: '1s', rules: RULES }] }));
  await cli('rules', 'import', file);
  const alert = { alertname: 'Busy', alertstate: 'firing', instance: 'no-machine', job: 'node' };
  await expect.poll(() => query('ALERTS{alertname="Busy"}'), WAIT).toMatchObject([{ metric: alert }]);
  expect(await query('job:load1:twice')).toMatchObject([{ value: [expect.any(Number), '6'] }]);
  const rules = (await listRules(`${system.url}prometheus`)).filter(({ name }) => /^job:|Busy/.test(name));
  expect(rules).toMatchObject(['recording', 'recording', 'alerting'].map((type) => ({ type })));
  const listed = await (await fetch(`${system.url}api/v1/hosts?source=samples`)).json();
  expect(listed).toMatchObject({ total: 1, hosts: [{ hostId: 'db-1', source: 'samples' }] });
  expect((await fetch(`${system.url}api/v1/hosts/no-machine`)).status).toBe(404);
  expect(await cli('hosts', '--gateway', system.url)).toContain('db-1');
});

test('the dashboard lists a host that has only samples, charts its series and counts them', async () => {
  const page = await browser.newPage();
  page.setDefaultTimeout(WAIT.timeout);
  await page.goto(system.url);
  await page.locator('.sample-hosts').getByRole('link', { name: 'db-1' }).click();
  for (const title of ['Load', 'node_load1', MARKUP])
    await page
      .locator('section.chart', { has: page.getByText(title, { exact: true }) })
      .locator('canvas')
      .waitFor();
  await page.goto(`${system.url}cardinality`);
  await page.getByRole('region', { name: 'Metrics with the most series' }).getByText(MARKUP).waitFor();
  expect(await page.getByRole('region', { name: 'Hosts with the most series' }).textContent()).toContain(
    'db-12',
  );
});
