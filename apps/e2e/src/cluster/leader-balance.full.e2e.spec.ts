/** Brokers even out a skewed write load, and no write fails while leaderships are transferred. */
import { xxh32 } from '@ringwatch/hash-ring';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt, settled } from './cluster-state.ts';
import { keepWriting } from './unretried-writes.ts';

const PARTITIONS = 16;
const FLAGS = ['--hold-down-ms', '1000', '--no-evaluate-rules', '--leader-balance-interval-ms', '1000'];

afterEach(() => stopAll());

test.each([3, 4])('%i brokers relieve a broker that leads most hosts', { timeout: 180_000 }, async (size) => {
  const { brokers } = await BrokerCluster.start(size, undefined, FLAGS);
  const first = brokers[0] as ChildApp;
  const before = await settled(first, size);
  const busy = before.partitions[0]?.leader;
  const names = Array.from({ length: 1_000 }, (_, i) => `host-${i}`);
  // Each broker receives the writes of its own hosts.
  const hostsOf = (writer: number): string[] =>
    before.partitions.flatMap(({ leader }, partition) => {
      const count = leader === busy ? 4 : 1;
      return names
        .filter((name) => xxh32(name) % PARTITIONS === partition)
        .slice(writer * count, (writer + 1) * count);
    });
  const done = new AbortController();
  const writers = Promise.all(brokers.map((broker, i) => keepWriting(broker, hostsOf(i), done.signal)));
  await expect
    .poll(async () => (await clusterAt(first)).epoch, { timeout: 90_000, interval: 250 })
    .toBe(before.epoch + 1);
  const { members, partitions } = await settled(first, size);
  done.abort();
  expect((await writers).flat()).toEqual([]);
  const leaders = hostsOf(0).map((hostId) => partitions[xxh32(hostId) % PARTITIONS]?.leader);
  const most = Math.max(...members.map(({ id }) => leaders.filter((leader) => leader === id).length));
  // With four brokers, not every pair can exchange every partition.
  expect((most * size) / leaders.length).toBeLessThan(size === 3 ? 1.25 : 1.5);
});
