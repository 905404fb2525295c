/** One data folder through the change to Consul, the loss of that Consul, and the way back. */
// @module-tag consul
// @module-tag redis
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 60_000, interval: 250 };
const RULES = ['a', 'b', 'c', 'd', 'e'];
const root = mkdtempSync(join(tmpdir(), 'ringwatch-consul-change-'));
const data = join(root, 'data');
const servers: Server[] = [];
let consul: Server;
let redis: Server;
let system: Launched;

function started(server: Awaited<ReturnType<typeof startConsul>>): Server {
  if (server.reason !== undefined) throw new Error(server.reason);
  servers.push(server);
  return server;
}

async function start(...flags: string[]): Promise<void> {
  await system?.stop();
  system = await launch('--single', '--data', data, '--config-redis-url', redis.url, ...flags);
}

async function config(...words: readonly string[]): Promise<string> {
  const env = { ...process.env, RINGWATCH_BROKER: system.broker, RINGWATCH_GATEWAY: system.url };
  return promisify(execFile)(process.execPath, [appMain('cli'), 'config', ...words], { cwd: root, env }).then(
    ({ stdout }) => stdout,
    ({ code, stdout, stderr }: { code: number; stdout: string; stderr: string }) => {
      throw new Error(`exit ${code}: ${stdout}${stderr}`);
    },
  );
}

async function request(method: string, id: string, value?: object): Promise<Response> {
  const content = value && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) };
  return fetch(`${system.configSync}/api/v1/config/${id}`, { method, ...content });
}

async function write(id: string, value?: object): Promise<void> {
  const response = await request(value === undefined ? 'DELETE' : 'PUT', id, value);
  expect(await response.json()).toMatchObject({ changed: true });
}

/** Returns the value that the source of truth has, not that of a lost document. */
async function read(id: string): Promise<unknown> {
  const document = (await (await request('GET', id)).json()) as { value?: unknown; missing?: true };
  return document.missing === true ? undefined : document.value;
}

const ruleOf = (expression: string): object => ({ expression, forMs: 0, severity: 'warning' });
const accessOf = (role: string): object => ({ version: 1, roles: { [role]: ['read'] }, tokens: {} });
const wipeConsul = (): Promise<Response> =>
  fetch(`${consul.url}/v1/kv/ringwatch/?recurse`, { method: 'DELETE' });
const brokerInterval = async (): Promise<unknown> =>
  ((await (await fetch(`${system.broker}/api/v1/status`)).json()) as { settings: { intervalMs: number } })
    .settings.intervalMs;

beforeAll(async () => {
  consul = started(await startConsul());
  redis = started(await startRedis());
  await start();
}, 120_000);

afterAll(async () => {
  await stopLaunchers();
  for (const server of servers) await server.stop();
  rmSync(root, { recursive: true, force: true });
});

test('the first start with Consul carries over settings, rules, tokens, dashboards and history', async () => {
  await write('brokers/settings', { intervalMs: 2_000 });
  await write('brokers/settings', { intervalMs: 3_000 });
  await write('access/rules', accessOf('revoked'));
  await write('dashboards/main', { title: 'Main', rows: [{ panels: [] }] });
  for (const key of [...RULES, 'deleted']) await write(`alert-rules/${key}`, ruleOf('up == 0'));
  await start('--consul', consul.url);
  expect(await (await fetch(`${consul.url}/v1/kv/ringwatch/config/access/rules?raw`)).text()).toContain(
    'revoked',
  );
  expect((await fetch(`${system.url}api/v1/dashboards/main`)).status).toBe(200);
  await write('alert-rules/deleted');
  await write('access/rules', accessOf('current'));
  expect(await config('rollback', 'brokers/settings', '--wait')).toContain('2 of 2 live consumers current');
  await expect.poll(brokerInterval, SOON).toBe(2_000);
  expect(system.output()).not.toContain('warning');
});

test('an export after the loss of Consul has the surviving documents', async () => {
  await wipeConsul();
  await expect.poll(() => config('status'), SOON).toContain('held: alert-rules');
  await expect(config('export', 'lost')).rejects.toThrow('ringwatch config refill');
  await config('export', 'lost', '--force');
  expect(readdirSync(join(root, 'lost', 'alert-rules'))).toEqual(RULES.map((key) => `${key}.json`));
  expect(readdirSync(join(root, 'lost', 'dashboards'))).toEqual(['main.json']);
});

test('a restart does not fill the lost Consul from the embedded store', { tags: ['full'] }, async () => {
  await start('--consul', consul.url);
  expect(await read('access/rules')).toBeUndefined();
  expect(await read('alert-rules/deleted')).toBeUndefined();
});

test('refill asks, honours tombstones, overwrites nothing and withholds the access rules', async () => {
  await write('alert-rules/a', ruleOf('up == 1'));
  const preview = await config('refill', '--dry-run');
  for (const source of ['config-sync', 'Redis copy', 'broker', 'gateway'])
    expect(preview).toMatch(new RegExp(`^${source}.* \\d+ +\\d+ s ago`, 'm'));
  expect(preview).toMatch(/^access\/rules .* needs --include access$/m);
  expect(preview).toMatch(/^dashboards\/main /m);
  await expect(config('refill')).rejects.toThrow(/exit 64: .*--yes/);
  expect(await read('alert-rules/b')).toBeUndefined();
  expect(await config('refill', '--yes', '--wait')).toContain('6 documents written, 1 unchanged, 1 skipped');
  expect(await read('dashboards/main')).toMatchObject({ title: 'Main' });
  expect(await read('alert-rules/a')).toMatchObject({ expression: 'up == 1' });
  expect(await read('alert-rules/deleted')).toBeUndefined();
  expect(await read('access/rules')).toBeUndefined();
  await expect.poll(() => config('status'), SOON).toContain('source of truth: consul, ok');
});

test(
  'refill outranks the readers after config-sync and Redis were lost too',
  { tags: ['full'] },
  async () => {
    await system.stop();
    await wipeConsul();
    redis = started(await startRedis());
    rmSync(join(data, 'config-sync', 'snapshot'));
    await start('--consul', consul.url);
    expect(await config('refill', '--yes', '--include', 'access', '--from', data)).toContain(
      '7 documents written',
    );
    expect(await read('access/rules')).toEqual(accessOf('current'));
    await config('put', 'brokers/settings', '--value', 'intervalMs: 4000', '--wait');
    await expect.poll(brokerInterval, SOON).toBe(4_000);
  },
);

test('the way back keeps the changes that were made in Consul', { tags: ['full'] }, async () => {
  await start('--unset', 'consul');
  expect(await read('access/rules')).toEqual(accessOf('current'));
  expect(await read('brokers/settings')).toEqual({ intervalMs: 4_000 });
  await config('put', 'brokers/settings', '--value', 'intervalMs: 5000', '--wait');
  await expect.poll(brokerInterval, SOON).toBe(5_000);
});

test('documents on both sides cause a warning, which a merge ends', { tags: ['full'] }, async () => {
  await start('--consul', consul.url);
  await expect.poll(system.output, SOON).toMatch(/warning: .*brokers\/settings.*ringwatch config merge/);
  expect(await read('brokers/settings')).toEqual({ intervalMs: 4_000 });
  expect(await config('merge', '--dry-run')).toContain('- intervalMs: 4000\n+ intervalMs: 5000');
  await config('merge', '--yes', '--overwrite', 'brokers/settings');
  expect(await read('brokers/settings')).toEqual({ intervalMs: 5_000 });
  expect(await read('dashboards/main')).toMatchObject({ title: 'Main' });
  expect(await config('status')).not.toContain('warning');
  expect(readFileSync(join(data, 'config-sync', 'carry-over.json'), 'utf8')).toContain('"done"');
});
