/** Imported and built-in rules, `ALERTS` and hosts that have only samples, from remote_write to the page. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Labels } from '@ringwatch/promql';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Launched } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { listRules } from '../alerts/alert-history.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 60_000, interval: 250 };
const MARKUP = '<b>queue</b>';
const RULES = [
  { record: 'job:load1:sum', expr: 'sum by (job) (node_load1{job="node"})' },
  { record: 'job:load1:twice', expr: '2 * job:load1:sum', labels: { instance: 'no-machine' } },
  { alert: 'Busy', expr: 'job:load1:twice > 1' },
];

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-recording-'));
let system: Launched;

const cli = async (...words: string[]): Promise<string> =>
  (await ringwatch('--broker', system.broker, ...words)).stdout;

async function query(expression: string): Promise<{ metric: Labels; value: [number, string] }[]> {
  const response = await fetch(
    `${system.url}prometheus/api/v1/query?query=${encodeURIComponent(expression)}`,
  );
  return ((await response.json()) as { data?: { result: [] } }).data?.result ?? [];
}

async function healthOf(name: string): Promise<string | undefined> {
  const rules = await listRules(`${system.url}prometheus`);
  return rules.find((rule) => rule.name === name)?.health;
}

async function write(...series: Labels[]): Promise<void> {
  const body = encodeWriteRequest(
    series.map((labels) => ({ labels, timesMs: [Date.now() - 5_000], values: [3] })),
  );
  await expect.poll(() => remoteWrite(system.broker, body), WAIT).toBeUndefined();
}

beforeAll(async () => {
  system = await sharedSystem();
});

afterAll(() => {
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

test(
  'the dashboard lists a host that has only samples, charts its series and counts them',
  { tags: ['chromium'] },
  async () => {
    const browser = await openContext();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(WAIT.timeout);
    await page.goto(`${system.url}?view=table`);
    await page.locator('.fleet-table').getByRole('link', { name: 'db-1' }).click();
    for (const title of ['Load', 'node_load1', MARKUP])
      await page
        .locator('section.chart', { has: page.getByText(title, { exact: true }) })
        .locator('canvas')
        .waitFor();
    // The ranking has 20 rows, and includes the reports of the agent and of the system.
    const queues = Array.from({ length: 500 }, (_, i) => ({ __name__: MARKUP, queue: String(i) }));
    await write(...queues);
    await page.goto(`${system.url}cardinality`);
    await page.getByRole('region', { name: 'Metrics with the most series' }).getByText(MARKUP).waitFor();
    expect(await page.getByRole('region', { name: 'Hosts with the most series' }).textContent()).toContain(
      'db-12',
    );
  },
);

test('a built-in rule is disabled and enabled, but not deleted', async () => {
  await cli('rules', 'disable', 'HostOffline');
  await expect.poll(() => healthOf('HostOffline'), WAIT).toBeUndefined();
  await cli('rules', 'enable', 'HostOffline');
  await expect.poll(() => healthOf('HostOffline'), WAIT).toBeDefined();
  await expect(cli('rules', 'delete', 'HostOffline')).rejects.toThrow('rules disable HostOffline');
});

test('the commands accept and show names in any language', async () => {
  const file = join(folder, 'names.yml');
  const names = ['负载过高', 'Mémoire faible', '内存不足', '内存不足'];
  const rules = names.map((alert, i) => ({ alert, expr: `vector(${i})` }));
  writeFileSync(file, JSON.stringify({ groups: [{ name: '主机', interval: '1s', rules }] }));
  expect(await cli('rules', 'import', file)).toContain('created rule (负载过高)\n');
  onTestFinished(async () => {
    await cli('rules', 'delete', '负载过高', 'rule.2', 'rule.3');
  });
  expect(await cli('rules', 'list')).toMatch(/^rule\.2 +主机 .* 内存不足$/m);
  await expect.poll(() => query('ALERTS{alertname="负载过高"}'), WAIT).toHaveLength(1);
  const silenced = await cli(
    'silence',
    'add',
    'alertname=负载过高',
    '-c',
    '维护',
    '--for',
    '1m',
    '--gateway',
    system.url,
  );
  expect(silenced).toContain('it matches 1 of');
  await cli('silence', 'expire', /silence (\S+)/.exec(silenced)?.[1] ?? '', '--gateway', system.url);
  expect(await cli('rules', 'disable', '负载过高', 'rule')).toBe('disabled rule (负载过高)\n');
  expect(await cli('config', 'get', 'alert-rules/负载过高')).toContain('vector(0)');
  expect(await cli('rules', 'enable', '负载过高')).toBe('enabled rule (负载过高)\n');
  await expect(cli('rules', 'disable', '内存不足')).rejects.toThrow('rule.2 (group 主机), rule.3');
  expect(await cli('rules', 'delete', 'Mémoire faible'.normalize('NFD'))).toContain('deleted M_moire_faible');
});

test('check counts recording rules, and preview warns about a selector without series', async () => {
  const file = join(folder, 'team.yml');
  const rules = [
    { record: 'job:load', expr: 'sum(load1)' },
    { alert: 'Busy', expr: 'job:load offset 1m > 1 and on () up{job="ringwatch"}' },
  ];
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'team', rules }] }));
  expect((await ringwatch('rules', 'check', file)).stdout).toContain(
    '1 alerting rule, 1 recording rule, no errors',
  );
  const preview = async (): Promise<unknown> =>
    JSON.parse(
      await cli('--json', 'rules', 'preview', '--file', file, '--gateway', system.url, '--start', 'now-10m'),
    );
  await expect.poll(preview, { timeout: 60_000 }).toMatchObject({
    rules: [{ warnings: [expect.stringMatching(/^job:load matches no series/)] }],
  });
});
