import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { RunningFleet } from '../fleet/running-fleet.ts';
import { SLOW_FAULTS } from '../fleet/slow-faults.ts';
import { scrape } from '../scrape.ts';
import { ROOT } from '../system.ts';
import { clusterAt, memberAt } from './cluster-state.ts';

const WAIT = { timeout: 120_000, interval: 200 };
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-slow-broker-'));
let fleet: RunningFleet;

beforeAll(async () => {
  fleet = await RunningFleet.start({ checkout: ROOT, folder, hosts: 5, minutes: 20 });
});
afterAll(stopAll);

async function countHeadSeries(): Promise<number[]> {
  const scraped = fleet.cluster.brokers.map(({ http }) => scrape(http, 'ringwatch_query_head_series'));
  return (await Promise.all(scraped)).map(([series = 0]) => series);
}

test("a gateway's queries give no head to the third broker", async () => {
  const countHeads = async () => (await countHeadSeries()).filter((series) => series > 0).length;
  await expect.poll(countHeads, WAIT).toBe(2);
  for (let i = 0; i < 30; i++) {
    const response = await fetch(`${fleet.prometheusUrl}/api/v1/query?query=count(load1)&nocache=1`);
    expect(await response.json()).toHaveProperty('data.result.0.value.1', '5');
  }
  const queries = await Promise.all(
    fleet.cluster.brokers.map(({ http }) => scrape(http, 'ringwatch_query_duration_seconds_count')),
  );
  expect(queries.filter(([count = 0]) => count > 0)).toHaveLength(1);
  expect(await countHeads()).toBe(2);
});

test('a restarted standby loads its head without a query, and /readyz?warm=true waits for it', async () => {
  const { brokers } = fleet.cluster;
  const view = await clusterAt(brokers[0]!);
  const series = await countHeadSeries();
  const standby = brokers.findIndex((one, i) => series[i]! > 0 && memberAt(view, one).id !== view.leader);
  await brokers[standby]!.kill();
  const { http } = await fleet.cluster.restart(standby);
  const warm = async () => (await fetch(`${http}/readyz?warm=true`)).json();
  await expect.poll(warm, WAIT).toHaveProperty('checks.warm', { state: 'ok' });
  await expect
    .poll(async () => (await scrape(http, 'ringwatch_query_head_series'))[0], WAIT)
    .toBeGreaterThanOrEqual(5 * 190);
  expect(await (await fetch(`${http}/readyz`)).json()).not.toHaveProperty('checks.warm');
});

test('the peers take all work from a leader whose main thread hangs, and no report is lost', async () => {
  const { brokers } = fleet.cluster;
  await expect.poll(async () => (await clusterAt(brokers[0]!)).leader, WAIT).toBeDefined();
  const before = await clusterAt(brokers[0]!);
  const victim = brokers.find((broker) => memberAt(before, broker).id === before.leader)!;
  const witness = brokers.find((broker) => broker !== victim)!;
  const { id } = memberAt(before, victim);
  await SLOW_FAULTS['hang']!.inject(victim, folder, async () => {
    const read = async () => {
      const { leader, members, partitions } = await clusterAt(witness);
      const leaders = [leader, ...partitions.map((partition) => partition.leader)];
      const { slowResource } = members.find((member) => member.id === id)!;
      return { slowResource, stuck: leaders.filter((one) => one === undefined || one === id) };
    };
    await expect.poll(read, WAIT).toEqual({ slowResource: 'main-thread', stuck: [] });
    await fleet.stopAndCheck();
  });
});
