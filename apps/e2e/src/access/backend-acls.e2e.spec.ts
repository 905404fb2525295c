/** All four apps on a Redis and a Consul that allow only what the operations manual lists. */
// @module-tag redis
// @module-tag consul
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  askRedis,
  startConsulWithAcls,
  startRedis,
  type ConsulWithAcls,
  type Server,
} from '../../../../tools/services/index.mjs';
import { appMain, ROOT } from '../system.ts';

const SOON = { timeout: 30_000 };
const page = (name: string): string => readFileSync(join(ROOT, 'docs/operations', name), 'utf8');
const policyOf = (app: string): string => new RegExp(`# ${app}\n([^\`]+)`).exec(page('consul.md'))?.[1] ?? '';
const setRulesOf = new Map<string, (rules: string) => Promise<void>>();
let redis: Server;
let consul: ConsulWithAcls;
let sync: ChildApp;
let broker: ChildApp;
let gateway: ChildApp;
let agent: ChildApp;

function start(app: string, ...flags: string[]): Promise<ChildApp> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-acls-'));
  const args = ['--http-port', '0', '--data-dir', folder, '--consul-url', consul.url, ...flags];
  return ChildApp.start({ main: appMain(app), args, startTimeoutMs: 60_000 });
}

async function startWithPolicy(app: string, ...flags: string[]): Promise<ChildApp> {
  const { token, setRules } = await consul.createToken(policyOf(app));
  setRulesOf.set(app, setRules);
  return start(app, '--consul-token', token, ...flags);
}

const redisAs = (user: string): string => redis.url.replace('//', `//ringwatch-${user}:PASSWORD@`);
const get = async (url: string): Promise<string> => (await fetch(url)).text();
const readyz = (app: ChildApp) => (): Promise<string> => get(`${app.http}/readyz`);

async function expectReady(...apps: readonly ChildApp[]): Promise<void> {
  for (const app of apps) await expect.poll(readyz(app), SOON).toContain('"status":"ready"');
}

async function putInterval(intervalMs: number): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const request = { method: 'PUT', headers, body: JSON.stringify({ intervalMs }) };
  expect((await fetch(`${sync.http}/api/v1/config/brokers/settings`, request)).ok).toBe(true);
}

/** A rule with a group is stored only after config-sync has read the cluster version from a broker. */
function putRule({ http }: ChildApp, key: string): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ expression: 'load1 > 8', severity: 'info', group: 'web' });
  return fetch(`${http}/api/v1/config/alert-rules/${key}`, { method: 'PUT', headers, body });
}

beforeAll(async () => {
  const servers = await Promise.all([startRedis(), startConsulWithAcls({ hasKeyListPolicy: true })]);
  for (const { reason } of servers) if (reason !== undefined) throw new Error(reason);
  [redis, consul] = servers as [Server, ConsulWithAcls];
  for (const line of page('redis.md').match(/^ACL SETUSER \S+ on .*/gm) ?? [])
    expect(await askRedis(redis.port, ...line.split(' '))).toBe('OK\n');
  sync = await startWithPolicy('config-sync', '--grpc-port', '0', '--redis-url', redisAs('config'));
  broker = await startWithPolicy('broker', '--grpc-port', '0', '--redis-url', redisAs('broker'));
  gateway = await startWithPolicy('visualization-gateway', '--config-redis-url', redisAs('config'));
  agent = await startWithPolicy('agent', '--host-id', 'web-1');
});

afterAll(async () => {
  await stopAll();
  await Promise.all([redis.stop(), consul.stop()]);
});

test('the documented ACL lines and policies suffice', async () => {
  await putInterval(1_000);
  await expect.poll(() => askRedis(redis.port, 'keys', 'monitor:*'), SOON).toContain('web-1');
  await expectReady(sync, broker, gateway, agent);
  const services = () => get(`${consul.url}/v1/catalog/services?token=${consul.token}`);
  for (const name of ['broker', 'gateway', 'config-sync'])
    await expect.poll(services, SOON).toContain(`ringwatch-${name}`);
  expect((await askRedis(redis.port, 'acl', 'log')).trim()).toBe('');
});

test('config-sync finds the brokers with its documented policy', async () => {
  await expect.poll(async () => (await putRule(sync, 'Hot')).ok, SOON).toBe(true);
});

test.each(['service "ringwatch-broker"', 'node_prefix ""'])(
  'config-sync reports the missing rule %s, and recovers',
  { tags: ['full'] },
  async (rule) => {
    const policy = policyOf('config-sync');
    const { token, setRules } = await consul.createToken(policy.replace(`${rule} { policy = "read" }`, ''));
    const denied = await start('config-sync', '--consul-token', token, '--grpc-port', '0');
    await expect.poll(readyz(denied), SOON).toMatch(/"degraded".*Consul ACLs hide instances/);
    await setRules(policy);
    await expectReady(denied);
    await denied.stop();
  },
);

test('a broker started with port 0 advertises its bound ports in Consul and to clients', async () => {
  const addresses = { grpc: broker.grpc, http: new URL(broker.http).host };
  expect(JSON.parse(await get(`${broker.http}/api/v1/cluster`))).toMatchObject({ members: [{ addresses }] });
  const url = `${consul.url}/v1/catalog/service/ringwatch-broker?token=${consul.token}`;
  await expect
    .poll(async () => JSON.parse(await get(url)) as unknown, SOON)
    .toMatchObject([{ ServicePort: Number(broker.grpc?.split(':')[1]), ServiceMeta: addresses }]);
});

test('processes that lose their Redis channels report it, and recover', { tags: ['full'] }, async () => {
  const setChannels = async (rule: string): Promise<void> => {
    for (const user of ['config', 'broker'])
      await askRedis(redis.port, 'acl', 'setuser', `ringwatch-${user}`, rule);
  };
  await setChannels('resetchannels');
  for (const app of [sync, broker, gateway]) await expect.poll(readyz(app), SOON).toContain('channels');
  await setChannels('&ringwatch:*');
  await expectReady(sync, broker, gateway);
  await expect.poll(() => askRedis(redis.port, 'client', 'list', 'type', 'pubsub'), SOON).toContain('broker');
});

test(
  'a broker whose Consul policy loses the level list names it, and recovers',
  { tags: ['full'] },
  async () => {
    await setRulesOf.get('broker')?.(policyOf('broker').replace('"list"', '"read"'));
    await putInterval(2_000);
    await expect.poll(readyz(broker), SOON).toMatch(/"degraded".*grants list on .*ringwatch\/config\//);
    await setRulesOf.get('broker')?.(policyOf('broker'));
    await expectReady(broker);
  },
);

test(
  'a broker without a Consul token, on a database that Redis lacks, names both causes',
  { tags: ['full'] },
  async () => {
    const lost = await start('broker', '--grpc-port', '0', '--redis-url', `${redisAs('broker')}/16`);
    await expect.poll(readyz(lost), SOON).toMatch(/cannot list the keys/);
    await expect.poll(readyz(lost), SOON).toMatch(/Consul ACLs hide instances/);
    await expect.poll(readyz(lost), SOON).toMatch(/"store":[^}]*database 16: ERR DB index is out of range/);
  },
);
