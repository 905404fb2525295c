/** Alerts survive the loss of the evaluating broker, and a restart of the whole cluster. */
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { credentials } from '@grpc/grpc-js';
import { MonitorServiceClient, type GetRulesReply, type GetRulesRequest } from '@ringwatch/contracts';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { configure } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 60_000, interval: 200 };
const FOR_MS = 20_000;
const FULL = { tags: ['full'], timeout: 180_000 };

interface ListedRule {
  readonly name: string;
  readonly health: string;
  readonly alerts: readonly { readonly state: string; readonly activeAt: string }[];
}

interface Notification {
  readonly status: string;
  readonly startsAt: string;
  readonly labels: Readonly<Record<string, string>>;
}

const received: Notification[] = [];
const webhook = createServer((request, response) => {
  void json(request).then((body) => {
    received.push(...(body as { alerts: Notification[] }).alerts);
    response.end();
  });
});
const receivedOf = (name: string): Notification[] =>
  received.filter(({ labels }) => labels.alertname === name);
let sync: ChildApp;
let cluster: BrokerCluster;

async function ruleAt({ grpc }: ChildApp, name: string, request: Partial<GetRulesRequest> = {}) {
  const client = new MonitorServiceClient(grpc, credentials.createInsecure());
  const getRules = promisify<GetRulesRequest, GetRulesReply>(client.getRules.bind(client));
  const { data, warnings } = await getRules({ isLocal: false, ...request }).finally(() => client.close());
  const { groups } = JSON.parse(data) as { groups: { rules: ListedRule[] }[] };
  return { ...groups.flatMap(({ rules }) => rules).find((rule) => rule.name === name), warnings };
}

/** Waits until the evaluating broker reports one alert in `state`. @returns its `activeAt`. */
function activeAtOf(broker: ChildApp, name: string, state: string): Promise<string | undefined> {
  return vi.waitFor(async () => {
    const rule = await ruleAt(broker, name);
    expect(rule).toMatchObject({ health: 'ok', alerts: [{ state }], warnings: [] });
    return rule.alerts?.[0]?.activeAt;
  }, WAIT);
}

beforeAll(async () => {
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-failover-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'sync')];
  sync = await ChildApp.start({ main: appMain('config-sync'), args });
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  const flags = ['--partitions', '2', '--consul-url', sync.http, '--webhook-url', url];
  cluster = await BrokerCluster.start(3, folder, [...flags, '--rule-interval-ms', '1000']);
  const timestamp = Math.floor(Date.now() / 1_000);
  const body = JSON.stringify({ hostId: 'web-1', timestamp, metrics: { temperature: 90 } });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  const post = async () => (await fetch(`${cluster.brokers[0]?.http}/api/v1/reports`, request)).ok;
  await vi.waitUntil(post, WAIT);
}, 120_000);

afterAll(async () => {
  await stopAll();
  webhook.close();
});

test(
  'a successor keeps a firing alert firing, and completes the `for` of a pending alert',
  FULL,
  async () => {
    const rule = { expression: 'temperature > 80', severity: 'warning' };
    await configure(sync, 'alert-rules/Hot', rule);
    await configure(sync, 'alert-rules/StillHot', { ...rule, forMs: FOR_MS });
    const first = cluster.brokers[0] as ChildApp;
    const hotSince = await activeAtOf(first, 'Hot', 'firing');
    const pendingSince = await activeAtOf(first, 'StillHot', 'pending');
    await expect.poll(() => receivedOf('Hot').length, WAIT).toBe(1);
    const own = await Promise.all(cluster.brokers.map((broker) => ruleAt(broker, 'Hot', { isLocal: true })));
    const leader = own.findIndex(({ health }) => health === 'ok');
    expect(own.filter(({ health }) => health === 'ok')).toHaveLength(1);
    expect(receivedOf('StillHot')).toEqual([]);

    await cluster.brokers[leader]?.kill();
    const survivor = cluster.brokers[(leader + 1) % 3] as ChildApp;
    expect(await ruleAt(survivor, 'Hot')).toMatchObject({
      alerts: [{ state: 'firing', activeAt: hotSince }],
    });
    expect(await activeAtOf(survivor, 'StillHot', 'firing')).toBe(pendingSince);
    expect(await activeAtOf(survivor, 'Hot', 'firing')).toBe(hotSince);
    await expect.poll(() => receivedOf('StillHot').length, WAIT).toBeGreaterThan(0);
    const states = new Set(receivedOf('Hot').map(({ status, startsAt }) => `${status} ${startsAt}`));
    expect([...states]).toEqual([`firing ${hotSince}`]);
    expect((await ruleAt(survivor, 'Hot', { onlyHosts: { patterns: ['web-*'] } })).alerts).toHaveLength(1);
    expect((await ruleAt(survivor, 'Hot', { onlyHosts: { patterns: ['db-*'] } })).alerts).toEqual([]);

    await Promise.all(cluster.brokers.filter((_, i) => i !== leader).map((broker) => broker.kill()));
    const [restarted] = await Promise.all(cluster.brokers.map((_, i) => cluster.restart(i)));
    expect(await activeAtOf(restarted as ChildApp, 'Hot', 'firing')).toBe(hotSince);
    expect([...receivedOf('Hot'), ...receivedOf('StillHot')].map(({ status }) => status)).not.toContain(
      'resolved',
    );
  },
);

test('a firing alert keeps its start and is not resolved when the evaluating broker is killed', async () => {
  await configure(sync, 'alert-rules/Warm', {
    expression: 'max_over_time(temperature[1h]) > 50',
    severity: 'warning',
  });
  await expect.poll(() => receivedOf('Warm').length, WAIT).toBeGreaterThan(0);
  const since = await activeAtOf(cluster.brokers[0] as ChildApp, 'Warm', 'firing');
  const leader = await vi.waitFor(async () => {
    const own = await Promise.all(cluster.brokers.map((broker) => ruleAt(broker, 'Warm', { isLocal: true })));
    expect(own.filter(({ health }) => health === 'ok')).toHaveLength(1);
    return own.findIndex(({ health }) => health === 'ok');
  }, WAIT);

  await cluster.brokers[leader]?.kill();
  const survivor = cluster.brokers[(leader + 1) % 3] as ChildApp;
  expect(await activeAtOf(survivor, 'Warm', 'firing')).toBe(since);
  expect(receivedOf('Warm').map(({ status }) => status)).not.toContain('resolved');
});
