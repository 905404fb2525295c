/** One data folder on Redis and Consul, through a forgotten flag, outages and a second system. */
// @module-tag redis
// @module-tag consul
import { once } from 'node:events';
import { chmodSync, cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { OperatorShell } from './operator-shell.ts';

const SOON = { timeout: 60_000, interval: 500 };
const FULL = { tags: ['full'], timeout: 180_000 };
const root = mkdtempSync(join(tmpdir(), 'ringwatch-second-day-'));
const data = join(root, 'first', '.ringwatch');
const outcome = (code: number | undefined, text: string) => ({ code, output: expect.stringContaining(text) });
const readSettingsFile = (): string => readFileSync(join(data, 'start.yml'), 'utf8');
let redis: Server;
let consul: Server;
let shell: OperatorShell;
let other: OperatorShell;

function writeRules(name: string): void {
  const rules = `groups: [{name: own, rules: [{alert: ${name}, expr: up == 2}]}]`;
  writeFileSync(join(shell.folder, 'rules.yml'), rules);
}

beforeAll(async () => {
  redis = (await startRedis()) as Server;
  consul = (await startConsul()) as Server;
  shell = await OperatorShell.open(join(root, 'first'));
  other = await OperatorShell.open(join(root, 'second'));
  writeFileSync(join(shell.folder, 'prometheus.yml'), 'rule_files: [rules.yml]');
  writeRules('First');
});

afterAll(async () => {
  await Promise.all([shell.stop(), other.stop()]);
  await Promise.all([redis.stop(), consul.stop()]);
  rmSync(root, { recursive: true, force: true });
});

test('the CLI finds a secured system from its folder, unless others can write that', async () => {
  const flags = ['--listen=127.0.0.1', `--redis=${redis.url}`, `--consul=${consul.url}`];
  shell.variables = { RINGWATCH_RETAINED_MS: '1200000', RINGWATCH_S3_REGION: 'of-a-backup' };
  const started = await shell.start('--single', '--prometheus-config=prometheus.yml', ...flags);
  expect(started).toMatchObject(outcome(undefined, 'saved in'));
  shell.variables = {};
  expect(readSettingsFile()).toContain('RINGWATCH_RETAINED_MS: "1200000"');
  expect(readSettingsFile()).not.toContain('RINGWATCH_S3_REGION');
  await shell.addReports(3);
  expect(await shell.countReports()).toMatchObject({ count: 3 });
  expect(await other.run('access', 'list', '--data', data)).toMatchObject(outcome(0, 'operator'));
  expect(await shell.run('store', 'stats')).toMatchObject({ code: 0 });
  expect(await shell.run('alerts', 'history')).toMatchObject({ code: 0 });
  const elsewhere = ['status', '--broker', `https://127.0.0.1:${shell.portBase}`];
  expect((await shell.run(...elsewhere)).code).not.toBe(0);
  expect(await shell.run(...elsewhere, '--data', data)).toMatchObject(outcome(64, 'omit --broker'));
  chmodSync(data, 0o775);
  expect(await shell.run('status', '--data', data)).toMatchObject(outcome(69, 'chmod go-w'));
  chmodSync(data, 0o755);
});

test('the start and health warn of a Redis without persistence', async () => {
  await expect.poll(() => shell.output, SOON).toMatch(/warning: .*set appendonly yes/);
  expect(await shell.run('health', '--strict')).toMatchObject(outcome(1, 'set appendonly yes'));
});

test('reload applies the rule files, and names a mistake', async () => {
  writeFileSync(join(shell.folder, 'rules.yml'), 'groups: [{name: own, rules: [{alert: A, expr: "up =="}]}]');
  expect(await shell.run('reload')).toMatchObject(outcome(1, 'rules.yml:1'));
  writeRules('Second');
  expect(await shell.run('reload')).toMatchObject(outcome(0, 'reloaded the scrape jobs'));
  expect(await shell.run('rules', 'list')).toMatchObject(outcome(0, 'Second'));
});

test('a new folder refuses the Redis database of a running system', async () => {
  const refused = await other.start('--single', '--redis', redis.url);
  expect(refused).toMatchObject(outcome(69, 'another ringwatch system is writing that database'));
});

test('a start that would hide the history is refused, and saves nothing', async () => {
  const saved = readSettingsFile();
  const forgotten = await shell.start('--unset=redis');
  expect(forgotten).toMatchObject(outcome(69, 'pass --redis URL'));
  expect(forgotten.output).toContain(`had --redis ${redis.url}`);
  expect(await shell.start('--redis', `${redis.url}/1`)).toMatchObject(outcome(69, '--replace-redis'));
  expect(readSettingsFile()).toBe(saved);
});

test('without Consul, the system starts on another address of its Redis, and needs its tokens', async () => {
  await consul.stop();
  const started = await shell.start('--redis', redis.url.replace('127.0.0.1', 'localhost'), '--no-save');
  expect(started.code).toBeUndefined();
  await expect.poll(() => shell.output, SOON).toMatch(/Consul at .* does not respond.*Until it returns/);
  await expect.poll(() => shell.countReports(), SOON).toMatchObject({ count: 3, isMarked: false });
  expect(await shell.run('rules', 'list')).toMatchObject(outcome(0, 'Second'));
  expect(await shell.run('dashboards', 'list')).toMatchObject(outcome(69, 'Consul is unavailable'));
  const certificates = /RINGWATCH_CERTIFICATES=(\S+)/.exec(shell.output)?.[1] ?? '';
  const broker = `https://127.0.0.1:${shell.portBase}`;
  const anonymous = await shell.run('status', '--broker', broker, '--certificates', certificates);
  expect(anonymous.output).toContain('token');
  expect(anonymous.code).not.toBe(0);
});

test('a service runs the saved settings, without the changes of a start with --no-save', async () => {
  expect(await shell.run('service', 'install', '--dry-run')).toMatchObject(outcome(0, 'ExecStart='));
  expect(readSettingsFile()).toContain(redis.url);
});

test('a new folder starts on the Redis of a stopped system, and health names its hosts', async () => {
  await shell.stop();
  expect((await other.start('--single', '--redis', redis.url)).code).toBeUndefined();
  await expect.poll(() => other.output, SOON).toContain('has the history of another data folder');
  const missing = '1 host(s) of a former data folder, such as web-1';
  await expect.poll(() => other.run('health'), SOON).toMatchObject(outcome(0, missing));
  const { stdout } = await other.run('hosts', 'web-1');
  expect(Date.now() - Date.parse(/\S+Z/.exec(stdout)?.[0] ?? '')).toBeGreaterThan(600_000);
  await other.run('hosts', 'retire', 'web-1');
  await expect.poll(async () => (await other.run('health')).output, SOON).not.toContain(missing);
});

test('the former owner is refused, until it takes its database back', async () => {
  const refused = await shell.start();
  expect(refused).toMatchObject(outcome(69, join(root, 'second')));
  const [, id = ''] = /--take-over-redis (\w+)/.exec(refused.output) ?? [];
  expect((await shell.start('--take-over-redis', id)).code).toBeUndefined();
  expect(readSettingsFile()).not.toContain(id);
  await expect.poll(() => other.run('health'), SOON).toMatchObject(outcome(1, join(root, 'first')));
});

test('a copied folder is refused beside its original, and a moved one keeps its history', async () => {
  await other.stop();
  expect((await shell.start('--webhook-url=http://127.0.0.1:1/')).code).toBeUndefined();
  await shell.stop();
  const copy = join(other.folder, '.ringwatch');
  rmSync(copy, { recursive: true });
  cpSync(data, copy, { recursive: true });
  expect((await shell.start()).code).toBeUndefined();
  const refused = await other.start();
  expect(refused).toMatchObject(outcome(69, `is a copy of ${data}`));
  expect(refused.output).toMatch(/--redis.*--webhook-url/);

  await shell.stop();
  rmSync(copy, { recursive: true });
  renameSync(data, copy);
  expect((await other.start()).code).toBeUndefined();
  await expect.poll(() => other.countReports(), SOON).toMatchObject({ count: 3, isMarked: false });
  expect(other.output).not.toContain('copy of');
});

test('a restore that has failed must be repeated, and replaces the server in Consul', FULL, async () => {
  await Promise.all([shell.stop(), other.stop()]);
  const own = await OperatorShell.open(join(root, 'third'));
  const ownConsul = (await startConsul()) as Server;
  onTestFinished(() => own.stop().then(() => ownConsul.stop()));
  const readCluster = async () => (await fetch(`${ownConsul.url}/v1/kv/ringwatch/founding?raw`)).text();
  await own.start('--single', `--consul=${ownConsul.url}`);
  await own.addReports(3);
  expect(await own.run('store', 'export-key', 'key')).toMatchObject({ code: 0 });
  expect(await own.run('store', 'backup', 'whole', '--server-files')).toMatchObject({ code: 0 });
  await expect.poll(readCluster, SOON).toContain('clusterId');
  const former = await readCluster();
  await own.stop();
  rmSync(join(own.folder, '.ringwatch'), { recursive: true });

  const occupant = createServer().listen(own.portBase, '127.0.0.1');
  await once(occupant, 'listening');
  const restore = () => own.run('store', 'restore', 'whole', '--server-files', '--recovery-key', 'key');
  expect(await restore()).toMatchObject(outcome(69, 'To finish, run'));
  occupant.close();
  expect(await own.start()).toMatchObject(outcome(69, 'the restore is unfinished'));
  expect(await restore()).toMatchObject({ code: 0 });
  expect(await own.start()).toMatchObject(outcome(undefined, 'in one process'));
  expect(await own.countReports()).toMatchObject({ count: 3 });
  await expect.poll(readCluster, SOON).toContain('clusterId');
  expect(await readCluster()).not.toBe(former);
});
