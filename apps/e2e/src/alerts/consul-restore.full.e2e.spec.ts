/** The commands that meet the documents which a restored snapshot of a real Consul lacks. */
// @module-tag redis
// @module-tag consul
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { required } from '../required-server.ts';
import { runCli } from './watched-broker.ts';

/** A watch sees a restore only when its wait ends, which takes a minute for dashboards. */
const WAIT = { timeout: 180_000, interval: 300 };
const root = mkdtempSync(join(tmpdir(), 'ringwatch-restore-'));
const ruleFile = join(root, 'rules.yml');
let redis: Server;
let consul: Server;
let system: Launched;
let gateway: string;

async function cli(...args: string[]): Promise<string> {
  const { code, output } = await runCli(system.broker, ...args);
  expect({ code, output }).toEqual({ code: 0, output });
  return output;
}

async function listFiring(): Promise<string[]> {
  const output = await cli('alerts', gateway);
  return [...new Set(output.match(/Lost[A-Z]\w+/g))].toSorted();
}

function writeRules(...names: string[]): void {
  const rules = names.map((alert) => ({ alert, expr: 'vector(1) > 0', labels: { severity: 'info' } }));
  writeFileSync(ruleFile, JSON.stringify({ groups: [{ name: 'late', interval: '1s', rules }] }));
}

/** Saves a snapshot, runs `change`, and restores the snapshot. */
async function lose(change: () => Promise<unknown>): Promise<void> {
  const url = `${consul.url}/v1/snapshot`;
  const snapshot = await (await fetch(url)).arrayBuffer();
  await change();
  expect((await fetch(url, { method: 'PUT', body: snapshot })).status).toBe(200);
  await expect.poll(readHealth, WAIT).toMatch(/Consul has lost .*"ringwatch config delete"/);
}

async function readHealth(): Promise<string> {
  return (await runCli(system.broker, 'health')).output;
}

const expectNoLoss = (): Promise<void> => expect.poll(readHealth, WAIT).not.toMatch(/has lost|held/);

beforeAll(async () => {
  redis = await required(startRedis());
  consul = await required(startConsul({ folder: join(root, 'consul') }));
  system = await launch('--single', `--redis=${redis.url}`, `--consul=${consul.url}`);
  gateway = `--gateway=${new URL(system.url).origin}`;
}, 120_000);

afterAll(async () => {
  await stopLaunchers();
  await Promise.all([redis.stop(), consul.stop()]);
});

test('lost rules can be listed, deleted, disabled, pruned and imported again', async () => {
  const names = ['LostConfig', 'LostDisabled', 'LostKept', 'LostPage', 'LostPruned', 'LostRules'];
  await lose(async () => {
    writeRules(...names);
    await cli('rules', 'import', ruleFile);
    await expect.poll(listFiring, WAIT).toEqual(names);
  });
  expect(await cli('rules', 'list')).toMatch(/^LostRules /m);
  expect(await cli('config', 'get', 'alert-rules/LostConfig')).toContain('still in force');

  await cli('rules', 'delete', 'LostRules');
  await expect.poll(listFiring, WAIT).not.toContain('LostRules');
  await cli('config', 'delete', 'alert-rules/LostConfig');
  const rulesUrl = new URL('/api/v1/alert-rules', system.url).href;
  expect(await (await fetch(rulesUrl)).text()).toContain('LostPage');
  const { version } = (await (await fetch(`${rulesUrl}/LostPage`)).json()) as { version: string };
  expect((await fetch(`${rulesUrl}/LostPage?version=${version}`, { method: 'DELETE' })).status).toBe(200);
  await cli('rules', 'disable', 'LostDisabled');
  writeRules('LostDisabled', 'LostKept');
  expect(await cli('rules', 'import', '--prune', ruleFile)).toContain(
    '1 created, 0 updated, 1 unchanged, 1 deleted',
  );
  await expect.poll(listFiring, WAIT).toEqual(['LostKept']);
  await expectNoLoss();

  await cli('config', 'rollback', 'alert-rules/LostConfig');
  await expect.poll(listFiring, WAIT).toEqual(['LostConfig', 'LostKept']);
}, 300_000);

test('a change of lost settings keeps their other fields, and a lost route can be deleted', async () => {
  const route = JSON.stringify({ hosts: 'web-*', storageCluster: 'main' });
  await lose(async () => {
    await cli('config', 'set', 'brokers/settings', 'historyRetentionMs=30d', '--wait');
    await cli('config', 'put', 'routes/web', '--value', route, '--wait');
  });
  await cli('config', 'set', 'brokers/settings', 'intervalMs=500', '--wait');
  const settings: unknown = JSON.parse(await cli('config', 'get', 'brokers/settings'));
  expect(settings).toEqual({ historyRetentionMs: 30 * 86_400_000, intervalMs: 500 });
  await cli('config', 'delete', 'routes/web', '--wait');
  await expectNoLoss();
}, 300_000);

test('a lost dashboard can be imported again, or deleted', async () => {
  const files = ['kept', 'dropped'].map((title) => {
    const file = join(root, `${title}.json`);
    writeFileSync(file, JSON.stringify({ title, rows: [] }));
    return file;
  });
  await lose(() => cli('dashboards', 'import', gateway, ...files));
  await cli('dashboards', 'import', gateway, join(root, 'kept.json'));
  await cli('config', 'delete', 'dashboards/dropped');
  expect(await cli('dashboards', 'list', gateway)).toContain('kept');
  await expectNoLoss();
}, 300_000);
