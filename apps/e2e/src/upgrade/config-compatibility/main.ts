/**
 * Checks that a broker of an earlier release stays `ready` while the current config-sync uses the query
 * families, dashboards, history, both read modes, discovery and the bk-monitor output. It runs on real Consul
 * and on the embedded Consul, each with a real Redis.
 *
 * usage: node src/upgrade/config-compatibility/main.ts CHECKOUT
 *
 * CHECKOUT is a Git checkout of the release in which the libraries are built and the apps are bundled.
 */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { startConsul, startRedis, type Server } from '../../../../../tools/services/index.mjs';
import { appMain, turnOffSelfReports } from '../../system.ts';
import { request } from '../../json-request.ts';
import { until } from '../../until.ts';
import { BKMONITOR_ROOT, useNewFeatures } from './new-features.ts';

/** Longer than a broker's poll of Redis (5 s) and the relay's comparison interval (10 s). */
const OBSERVE_MS = 12_000;
const SAMPLE_MS = 100;

if (process.argv[2] === undefined)
  throw new Error('usage: node src/upgrade/config-compatibility/main.ts CHECKOUT');
const oldBroker = join(resolve(process.argv[2]), 'apps', 'broker', 'bundle', 'main.js');

async function check(folder: string, redis: Server, realConsulUrl: string | undefined): Promise<void> {
  const common = ['--http-port', '0', '--grpc-port', '0', '--redis-url', redis.url];
  const syncArgs = [...common, '--data-dir', join(folder, 'config-sync'), '--bkmonitor-root', BKMONITOR_ROOT];
  if (realConsulUrl !== undefined) syncArgs.push('--consul-url', realConsulUrl);
  const sync = await ChildApp.start({ main: appMain('config-sync'), args: syncArgs });
  const consulUrl = realConsulUrl ?? sync.http;
  const startBroker = (): Promise<ChildApp> => {
    const args = [...common, '--data-dir', join(folder, 'broker'), '--consul-url', consulUrl];
    return ChildApp.start({ main: oldBroker, args });
  };
  let broker = await startBroker();
  const readiness = async (): Promise<{ status: string }> =>
    (await (await fetch(`${broker.http}/readyz`)).json()) as { status: string };
  const reaches = (status: string): Promise<void> =>
    until(`a ${status} broker`, async () => (await readiness()).status === status);
  const staysReadyDuring = async (work: Promise<unknown>): Promise<void> => {
    const ended = work.then(() => true);
    do {
      const state = await readiness();
      ok(state.status === 'ready', `the broker is no longer ready: ${JSON.stringify(state)}`);
    } while (!(await Promise.race([ended, sleep(SAMPLE_MS, false)])));
  };

  await reaches('ready');
  await staysReadyDuring(useNewFeatures(sync, consulUrl, redis).then(() => sleep(OBSERVE_MS)));
  await staysReadyDuring(
    request(`${sync.http}/api/v1/mode`, 'PUT', { mode: 'dual' }).then(() => sleep(1_000)),
  );
  await broker.stop();
  broker = await startBroker();
  await reaches('ready');
  const report = { hostId: 'web-1', timestamp: Math.floor(Date.now() / 1_000), metrics: { up: 1 } };
  const { accepted } = (await request(`${broker.http}/api/v1/reports`, 'POST', [report])) as {
    accepted: number;
  };
  deepStrictEqual(accepted, 1);
  // The control: this broker does notice a key that it does not know.
  await request(`${consulUrl}/v1/kv/ringwatch/config/unknown/key`, 'PUT', {});
  await reaches('degraded');
  console.log(`the broker stayed ready on ${realConsulUrl === undefined ? 'the embedded' : 'real'} Consul`);
}

turnOffSelfReports();
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-compatibility-'));
const servers = await Promise.all([startConsul(), startRedis(), startRedis()]);
try {
  for (const { reason } of servers) if (reason !== undefined) throw new Error(reason);
  const [consul, first, second] = servers as [Server, Server, Server];
  await Promise.all([
    check(join(folder, 'real'), first, consul.url),
    check(join(folder, 'embedded'), second, undefined),
  ]);
} finally {
  await stopAll();
  for (const server of servers) if (server.reason === undefined) await server.stop();
  rmSync(folder, { recursive: true, force: true });
}
