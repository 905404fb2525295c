/** A move from Prometheus: targets in the API, the CLI and the page, the history, and HA pairs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@ringwatch/contracts';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { send } from '../prometheus/api-client.ts';
import { resultOf } from '../prometheus/compare-responses.ts';
import { startHistorySource } from '../prometheus/history-source.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { appMain } from '../system.ts';
import { openContext, sharedSystem } from './default-system.ts';
import { AXE } from '../page/axe.ts';

const WAIT = { timeout: 60_000, interval: 500 };
const MARKUP = '<b>web</b>';
let system: Launched;
let stopAgent: (() => Promise<void>) | undefined;

const api = (path: string, params = {}) => send(`${system.url}prometheus`, { path, params });
const listed = async (...flags: string[]) =>
  (await ringwatch('targets', '--gateway', system.url, ...flags)).stdout;

beforeAll(async () => {
  system = await sharedSystem();
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-targets-'));
  const targets = [new URL(system.configSync).host];
  const job = {
    job_name: MARKUP,
    scrape_interval: '1s',
    basic_auth: { username: 'me', password: 's3cret' },
    static_configs: [
      { targets },
      { targets, labels: { __metrics_path__: '/none', __param_key: 's3cret', n: '2' } },
      { targets, labels: { n: 'off' } },
    ],
    relabel_configs: [
      { source_labels: ['n'], regex: 'off', action: 'drop' },
      { target_label: 'team', replacement: 'a' },
    ],
    metric_relabel_configs: [{ source_labels: ['__name__'], action: 'drop' }],
  };
  const file = join(folder, 'prometheus.yml');
  writeFileSync(file, JSON.stringify({ scrape_configs: [job] }));
  const { members } = (await request(`${system.broker}/api/v1/cluster`)) as Cluster;
  const flags = [
    '--host-id',
    'scraper',
    '--brokers',
    members[2]?.addresses['grpc'] ?? '',
    '--http-port',
    '0',
  ];
  const agent = spawn(
    process.execPath,
    [appMain('agent'), ...flags, '--data-dir', folder, '--prometheus-config', file],
    { stdio: 'ignore' },
  );
  const closed = once(agent, 'close');
  stopAgent = async () => {
    agent.kill();
    await closed;
    rmSync(folder, { recursive: true });
  };
});

afterAll(() => stopAgent?.());

test('the API and the CLI list states, errors and labels, but no secret', async () => {
  await expect.poll(async () => JSON.stringify(await api('targets')), WAIT).toMatch(/"up".*"down"/);
  expect(JSON.stringify(await api('targets'))).not.toContain('s3cret');
  expect((await api('targets', { scrapePool: 'other' })).body.data).toMatchObject({ activeTargets: [] });
  expect(await listed('--labels')).toMatch(
    /^down.* scraper .*status 404\n {2}before: .*__scheme__.*\n {2}after: .*team="a"/,
  );
  expect(await listed('--state', 'dropped')).toMatch(/n="off".*\n.* 1 dropped/);
});

test('the other status endpoints of Prometheus respond', async () => {
  expect((await api('alertmanagers')).body.data).toEqual({
    activeAlertmanagers: [],
    droppedAlertmanagers: [],
  });
  expect((await api('scrape_pools')).body.data).toEqual({ scrapePools: expect.arrayContaining([MARKUP]) });
  expect((await api('status/flags')).body.data).toMatchObject({ 'storage.tsdb.retention.time': '15d' });
  expect((await api('status/runtimeinfo')).body.data).toMatchObject({ storageRetention: '15d' });
  for (const path of [
    '-/healthy',
    '-/ready',
    'api/v1/status/config',
    'api/v1/status/walreplay',
    'api/v1/notifications',
  ])
    expect((await fetch(`${system.url}prometheus/${path}`)).status).toBe(200);
});

test('the view shows and filters the targets', { tags: ['chromium'] }, async () => {
  const browser = await openContext();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(WAIT.timeout);
  await page.goto(`${system.url}targets?find=/none`);
  await page.getByRole('heading', { name: `${MARKUP} 0 of 1 up` }).waitFor();
  await page.getByText('Labels before relabelling').click();
  await page.getByText('__param_key=xxxxx').waitFor();
  expect(
    await page.evaluate(`${AXE};axe.run().then(({ violations }) => violations.map(({ id }) => id))`),
  ).toEqual([]);
  await page.getByRole('link', { name: `Dashboard of ${MARKUP}` }).click();
  await page.getByRole('article', { name: 'Instances' }).getByRole('cell', { name: 'down' }).waitFor();
});

test('an import ends where the own scrapes begin', { tags: ['prometheus'] }, async () => {
  const source = await startHistorySource();
  onTestFinished(() => source.stop());
  const resultsOf = async (query: string) => resultOf(await api('query', { query }));
  await expect.poll(() => resultsOf('agent_scrape_config_valid offset 2s'), WAIT).toHaveLength(1);
  const timesMs = [Date.now() - 2 * 86_400_000, Date.now() - 3_600_000, Date.now()];
  await remoteWrite(
    source.url,
    encodeWriteRequest([{ labels: { __name__: 'before', instance: 'old' }, timesMs, values: [1, 2, 4] }]),
  );
  const importSince = (age: string) =>
    ringwatch('-b', system.broker, 'import', 'prometheus', source.url, '--since', age);
  await expect(importSince('3')).rejects.toThrow('not a valid age');
  await importSince('3d');
  expect(await resultsOf('sum_over_time(before[3d])')).toEqual([
    { metric: { instance: 'old' }, value: [expect.any(Number), '3'] },
  ]);
});

test('all brokers accept the same replica of an HA pair', async () => {
  const config = (...words: string[]) => ringwatch('-b', system.broker, 'config', ...words);
  const settings = JSON.stringify({ haPairs: { clusterLabel: 'pair', replicaLabel: '__replica__' } });
  await config('put', 'brokers/settings', '--value', settings, '--wait');
  onTestFinished(async () => {
    await config('delete', 'brokers/settings');
  });
  const { members } = (await request(`${system.broker}/api/v1/cluster`)) as Cluster;
  for (const [i, { addresses }] of members.entries()) {
    // Each broker sees a new pair, and the pairs that the earlier brokers have elected.
    const series = Array.from({ length: i + 1 }, (_, pair) => ({
      labels: { __name__: 'paired', pair: String(pair), __replica__: String(i) },
      timesMs: [Date.now() - 1_000],
      values: [10 ** i],
    }));
    await remoteWrite(`http://${addresses['http']}`, encodeWriteRequest(series));
  }
  expect(
    resultOf(await api('query', { query: 'sum(sum_over_time(paired{__replica__=""}[5m]))' }))[0]?.value?.[1],
  ).toBe('111');
});
