/** Processes that find each other only through Consul outlast its outage, and the loss of a quorum. */
// @module-tag redis
// @module-tag consul
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort, startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { exchange, request } from '../json-request.ts';
import { required } from '../prometheus/reference-programs.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { promql } from './instant-query.ts';

const WAIT = { timeout: 120_000, interval: 500 };
const TEST = { timeout: 400_000 };
const GATEWAY = 'visualization-gateway';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-outage-'));
const flagsByApp = new Map<string, readonly string[]>();
const apps = new Map<string, ChildApp>();
/** Each is `STATUS ALERTNAME`. */
const notifications: string[] = [];
const webhook = createServer((incoming, response) => {
  void json(incoming).then((body) => {
    const { status, groupLabels } = body as { status: string; groupLabels: { alertname: string } };
    notifications.push(`${status} ${groupLabels.alertname}`);
    response.end();
  });
});
let redis: Server;
let consul: Server;
let cluster: BrokerCluster;

const urlOf = (app: string): string => (apps.get(app) as ChildApp).http;

async function startApps(): Promise<void> {
  for (const [app, args] of flagsByApp) apps.set(app, await ChildApp.start({ main: appMain(app), args }));
}

async function reportQueue(queued: number): Promise<void> {
  const url = `${cluster.brokers[0]?.http}/api/v1/reports`;
  const report = { hostId: 'shop', intervalMs: 3_600_000, metrics: { queued } };
  await until('an acknowledgement', async () => (await exchange(url, 'POST', report)).status === 200);
}

/** Waits for a new report of the agent, and for a new self-report of each of the five servers. */
async function awaitNewReports(): Promise<void> {
  const since = Date.now() / 1_000;
  const queries = new Map([
    [`timestamp(load1{instance="web-1"}) > ${since}`, 1],
    [`timestamp(process_resident_memory_bytes{job="ringwatch-system"}) > ${since}`, 5],
  ]);
  for (const [query, count] of queries)
    await until(query, async () => (await promql(urlOf(GATEWAY), query)).length === count);
}

async function countUsableBrokers(): Promise<number> {
  const checks = (await request(`${consul.url}/v1/health/checks/ringwatch-broker`)) as { Status: string }[];
  return checks.filter(({ Status }) => Status !== 'critical').length;
}

beforeAll(async () => {
  redis = await required(startRedis());
  consul = await required(startConsul({ folder: join(folder, 'consul') }));
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  const receiver = ['--webhook-url', `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`];
  const store = ['--redis-url', redis.url];
  cluster = await BrokerCluster.start(3, folder, [...store, ...receiver], { consulUrl: consul.url });
  const ownFlags = {
    'config-sync': ['--grpc-port', String(await freePort()), ...store],
    [GATEWAY]: ['--config-redis-url', redis.url, ...receiver],
    agent: ['--host-id', 'web-1'],
  };
  for (const [app, flags] of Object.entries(ownFlags)) {
    const port = String(await freePort());
    flagsByApp.set(app, [
      '--http-port',
      port,
      '--data-dir',
      join(folder, app),
      '--consul-url',
      consul.url,
      ...flags,
    ]);
  }
  await until('three usable brokers', async () => (await countUsableBrokers()) === 3);
  await startApps();
  const rule = { expression: 'queued > 10', severity: 'critical' };
  await request(`${urlOf('config-sync')}/api/v1/config/alert-rules/LongQueue`, 'PUT', rule);
  await reportQueue(1);
  await awaitNewReports();
  for (const data of [cluster.folderOf(0), join(folder, GATEWAY)])
    await until('the address of config-sync', async () =>
      existsSync(join(data, 'discovery/config-sync.json')),
    );
}, TEST.timeout);

afterAll(async () => {
  await stopAll();
  await Promise.all([redis.stop(), consul.stop()]);
  webhook.close();
});

test('ingest, queries and alerts continue after every process restarts without Consul', TEST, async () => {
  await consul.kill();
  await Promise.all([...apps.values(), ...cluster.brokers].map((app) => app.kill()));
  await Promise.all([startApps(), ...cluster.brokers.map((_, i) => cluster.restart(i))]);
  await awaitNewReports();
  await reportQueue(20);
  await expect.poll(() => notifications, WAIT).toContain('firing LongQueue');
  await reportQueue(2);
  await expect.poll(() => notifications, WAIT).toContain('resolved LongQueue');
  const [history] = await promql(urlOf(GATEWAY), 'queued[1h]');
  expect([...new Set(history?.values?.map(([, value]) => value))]).toEqual(['1', '20', '2']);
  const outages = 'ALERTS{alertname=~"HostOffline|RingwatchProcessDown"}';
  await expect.poll(() => promql(urlOf(GATEWAY), outages), WAIT).toEqual([]);
});

test('the CLI and the gateway still find config-sync', async () => {
  const args = [appMain('cli'), '--broker', (cluster.brokers[0] as ChildApp).http, 'rules', 'list'];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toContain('LongQueue');
  const listing = await request(`${urlOf(GATEWAY)}/api/v1/configuration/alert-rules`);
  expect(JSON.stringify(listing)).toContain('LongQueue');
});

test('the gateway queries the last of three brokers, and reports the lost quorum', TEST, async () => {
  await consul.kill();
  consul = await required(startConsul({ folder: join(folder, 'consul'), port: consul.port }));
  await Promise.all(Array.from(apps.values(), (app) => app.stop()));
  await expect.poll(countUsableBrokers, WAIT).toBe(3);
  await startApps();
  await awaitNewReports();
  notifications.length = 0;
  await Promise.all(cluster.brokers.slice(1).map((broker) => broker.kill()));
  const query = `${urlOf(GATEWAY)}/api/v1/metrics?host=shop&start=now-1h&end=now`;
  const statuses = new Set<number>();
  await until('three critical brokers', async () => {
    statuses.add((await exchange(query)).status);
    return (await countUsableBrokers()) === 0;
  });
  expect([...statuses]).toEqual([200]);
  await expect.poll(() => notifications, WAIT).toContain('firing RingwatchQuorumLost');
  expect(notifications).not.toContain('firing RingwatchNoBrokerReachable');
  expect(await exchange(query)).toMatchObject({ status: 200, body: { partial: true } });
});
