import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { ChildApp } from '@ringwatch/testing';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { ReportHistory } from '../durability/report-history.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { ControlClients } from './control-clients.ts';

afterEach(stopAll);

const PER_SECOND = 2_000;
const KILLS = 2;

test('brokers are killed in turn: nothing acknowledged is lost, and all agree on the cluster', async () => {
  const cluster = await BrokerCluster.start(3);
  const history = new ReportHistory();
  const random = new SeededRandom(1);
  const clients = await ControlClients.start(() => cluster.brokers, random);
  for (let round = 0; round < KILLS; round++) {
    const killed = cluster.brokers[round] as ChildApp;
    const other = cluster.brokers[(round + 1) % 3] as ChildApp;
    const load = history.send(other, PER_SECOND);
    await load.more(2_000);
    await killed.kill();
    // A majority remains, so all partitions soon accept reports again.
    await load.more(3_000);
    expect(load.isOver).toBe(false);
    await load.end();
    await cluster.restart(round);
    await delay(500);
  }
  await clients.linearizable();
  expect(clients.answered).toBeGreaterThan(500);
  for (const { grpc } of cluster.brokers) {
    const { checked, missing } = await history.check(grpc);
    expect({ checked: checked >= 10_000, missing }).toEqual({ checked: true, missing: 0 });
  }
});
