/** A broker that stops hands over its partitions, and the other brokers fail no write meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { BrokerCluster } from './broker-cluster.ts';
import { keepWriting } from './unretried-writes.ts';

const LOAD_MS = 1_000;
const READY_WAIT = { timeout: 60_000 };

afterEach(() => stopAll());

async function awaitReady({ http }: ChildApp): Promise<void> {
  await expect.poll(async () => (await fetch(`${http}/readyz`)).status, READY_WAIT).toBe(200);
}

/** Writes to all partitions through each of `brokers` until `action` ends. @returns the failures. */
async function writeDuring(brokers: readonly ChildApp[], action: () => Promise<void>): Promise<string[]> {
  const done = new AbortController();
  const writers = brokers.map((broker, writer) => {
    const hostIds = Array.from({ length: 32 }, (_, i) => `host-${writer}-${i}`);
    return keepWriting(broker, hostIds, done.signal);
  });
  await action().finally(() => done.abort());
  return (await Promise.all(writers)).flat();
}

// With five brokers, some forward to partitions of which they have no replica.
test.each([3, 5])('a rolling restart of %i brokers fails no write at the other brokers', async (size) => {
  const cluster = await BrokerCluster.start(size);
  await Promise.all(cluster.brokers.map(awaitReady));
  expect(await writeDuring(cluster.brokers, () => delay(LOAD_MS)), 'the first writes').toEqual([]);
  for (const [index, stopping] of [...cluster.brokers].entries()) {
    const others = cluster.brokers.filter((broker) => broker !== stopping);
    const failures = await writeDuring(others, async () => {
      await delay(LOAD_MS);
      expect(await stopping.stop()).toBe(0);
      await awaitReady(await cluster.restart(index));
      await delay(LOAD_MS);
    });
    expect(failures).toEqual([]);
  }
});
