/** Three brokers share the queries of costly rules, and a killed peer changes no alert. */
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { BrokerQueries } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { configure } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { settled } from '../cluster/cluster-state.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 60_000, interval: 200 };
const TIMEOUT = { timeout: 120_000 };
const GROUPS = 6;
/** 0, at the cost of some milliseconds. */
const COSTLY = 'sum_over_time(vector(0)[5m:1ms])';
const PEER_QUERIES = 'ringwatch_rule_peer_queries_total';
const EVALUATIONS = 'ringwatch_rule_evaluations_total';

const notifications: string[] = [];
const webhook = createServer((request, response) => {
  void json(request).then((body) => {
    const { alerts } = body as { alerts: { status: string; labels: Record<string, string> }[] };
    for (const { status, labels } of alerts)
      if (labels['alertname'] === 'Costly') notifications.push(`${labels['number']} ${status}`);
    response.end();
  });
});
let sync: ChildApp;
let leader: ChildApp;
let peers: ChildApp[];

async function metricOf({ http }: ChildApp, name: string): Promise<number> {
  const text = await (await fetch(`${http}/metrics`)).text();
  return Number(new RegExp(`^${name}(?:{.*})? (.+)$`, 'm').exec(text)?.[1]);
}

async function waitForIncrease(broker: ChildApp, name: string, increase: number): Promise<void> {
  const before = await metricOf(broker, name);
  await expect.poll(() => metricOf(broker, name), WAIT).toBeGreaterThan(before + increase);
}

beforeAll(async () => {
  await new Promise<void>((resolve) => webhook.listen(0, '127.0.0.1', resolve));
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-spread-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'sync')];
  sync = await ChildApp.start({ main: appMain('config-sync'), args });
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  const flags = ['--partitions', '2', '--consul-url', sync.http, '--webhook-url', url];
  const { brokers } = await BrokerCluster.start(3, folder, [
    ...flags,
    '--rule-interval-ms',
    '2000',
    '--hold-down-ms',
    '1000',
  ]);
  await settled(brokers[0] as ChildApp, 3);
  const counts = (): Promise<number[]> => Promise.all(brokers.map((one) => metricOf(one, EVALUATIONS)));
  await vi.waitUntil(async () => (await counts()).some((count) => count > 0), WAIT);
  leader = brokers[(await counts()).findIndex((count) => count > 0)] as ChildApp;
  peers = brokers.filter((broker) => broker !== leader);
}, TIMEOUT.timeout);

afterAll(async () => {
  await stopAll();
  webhook.close();
});

test('the built-in rules involve no peer', TIMEOUT, async () => {
  await waitForIncrease(leader, EVALUATIONS, 250);
  for (const peer of peers) expect(await metricOf(peer, PEER_QUERIES)).toBe(0);
});

test(
  'peers run costly queries, which see the series that their group has just recorded',
  TIMEOUT,
  async () => {
    for (let group = 0; group < GROUPS; group++) {
      const rules = [
        { record: `clock_${group}`, expression: 'vector(time())' },
        { record: `age_${group}`, expression: `time() - clock_${group} + ${COSTLY}` },
        { name: 'Costly', expression: `${COSTLY} + ${group}`, labels: { number: '{{ $value }}' } },
      ];
      for (const [order, rule] of rules.entries())
        await configure(sync, `alert-rules/r${group}-${order}`, {
          ...rule,
          severity: 'info',
          group: `g${group}`,
          order,
        });
    }
    await Promise.all(peers.map((peer) => waitForIncrease(peer, PEER_QUERIES, 15)));
    const queries = new BrokerQueries({ brokers: [leader.grpc] });
    for (let group = 0; group < GROUPS; group++) {
      const age = await queries.query({ expression: `max_over_time(age_${group}[5m])` });
      expect(age.json()).toMatchObject({ result: [{ value: [expect.anything(), '0'] }] });
    }
    queries.close();
  },
);

test('each alert is sent once, although a peer is killed', TIMEOUT, async () => {
  const [killed, survivor] = peers as [ChildApp, ChildApp];
  await killed.kill();
  await waitForIncrease(survivor, PEER_QUERIES, 25);
  expect(notifications.toSorted()).toEqual(Array.from({ length: GROUPS }, (_, group) => `${group} firing`));
});
