/** Processes with `--access` and without certificates apply the rules to gRPC. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChannelCredentials } from '@grpc/grpc-js';
import { MEMBER_METADATA } from '@ringwatch/kernel/system';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { routesOf } from '../declared-routes.ts';
import { appMain } from '../system.ts';
import { callRpc, IS_ROOT, LocalUser, NOBODY } from './local-user.ts';

const LIST_HOSTS = '/ringwatch.v1.MonitorService/ListHosts';
const DELETE_HOST = '/ringwatch.v1.MonitorService/DeleteHost';
const PLAINTEXT = ChannelCredentials.createInsecure();
const AS_MEMBER = { [MEMBER_METADATA]: 'true' };
const SOON = { timeout: 20_000, interval: 100 };

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-plaintext-'));
const rules = join(folder, 'access.json');
const access = (...words: string[]): string =>
  execFileSync(process.execPath, [appMain('cli'), 'access', ...words, '--file', rules], { encoding: 'utf8' });
const admin = access('init', '--out', '-').trim();
const viewer = { authorization: `Bearer ${access('token', 'viewer', '--role', 'viewer').trim()}` };
let broker: ChildApp;
let configSync: ChildApp;

function start(app: string, ...flags: string[]): Promise<ChildApp> {
  const own = ['--http-port', '0', '--data-dir', mkdtempSync(join(folder, app)), '--log-level', 'debug'];
  return ChildApp.start({ main: appMain(app), args: [...own, '--access', rules, ...flags] });
}

async function requestHosts(gateway: ChildApp): Promise<number> {
  return (await fetch(`${gateway.http}/api/v1/hosts`, { headers: viewer })).status;
}

beforeAll(async () => {
  [broker, configSync] = await Promise.all([
    start('broker', '--grpc-port', '0'),
    start('config-sync', '--grpc-port', '0'),
  ]);
});

afterAll(stopAll);

test("a client without a token is refused, even if its user is the processes' own", async () => {
  for (const app of [broker, configSync]) {
    const calls = routesOf(app, 'call').filter(({ right }) => right !== 'member');
    expect(calls.length).toBeGreaterThan(2);
    for (const { url } of calls)
      expect([url, await callRpc(app.grpc, url, PLAINTEXT)]).toEqual([url, 'UNAUTHENTICATED']);
  }
});

test('a token has the rights of its role, also if its client claims to be a member', async () => {
  const headers = { ...viewer, ...AS_MEMBER };
  await expect.poll(() => callRpc(broker.grpc, LIST_HOSTS, PLAINTEXT, headers), SOON).toBe('OK');
  expect(await callRpc(broker.grpc, DELETE_HOST, PLAINTEXT, headers)).toBe('PERMISSION_DENIED');
});

test('a gateway of the same user needs no token', async () => {
  const gateway = await start('visualization-gateway', '--brokers', broker.grpc);
  await expect.poll(() => requestHosts(gateway), SOON).toBe(200);
});

test.runIf(IS_ROOT)("another user's process needs --member-token-file", async () => {
  using nobody = new LocalUser(NOBODY);
  const address = await nobody.reach(broker.grpc);
  for (const { url } of routesOf(broker, 'call'))
    expect([url, await callRpc(address, url, PLAINTEXT, AS_MEMBER)]).toEqual([url, 'UNAUTHENTICATED']);
  const tokenFile = join(folder, 'member.token');
  writeFileSync(tokenFile, admin);
  const flags = ['--brokers', address, '--member-token-file', tokenFile];
  const gateway = await start('visualization-gateway', ...flags);
  await expect.poll(() => requestHosts(gateway), SOON).toBe(200);
});
