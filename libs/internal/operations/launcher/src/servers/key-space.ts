/** Asks a Redis which ringwatch systems write it. The brokers report a Redis that does not answer this. */
import { setTimeout as delay } from 'node:timers/promises';
import {
  listActiveWriters,
  readIdleMs,
  readKeySpaceWriters,
} from '@ringwatch/metrics-store/key-space-writers';
import { RedisClient } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';

/** A system with an agent writes a watermark every second, and every five seconds in a Redis Cluster. */
const WATCH_MS = { bare: 2_500, tagged: 6_500 };
const POLL_MS = 100;
const CONNECT_MS = 5_000;

/** Waits only if a system has written this database within the last seconds. */
export async function findOwner(url: string): Promise<'running' | 'stopped' | undefined> {
  return withRedis(url, async (client, keyspace) => {
    const read = () => readKeySpaceWriters(client, keyspace);
    const before = await read();
    if (before.size === 0) return undefined;
    const idleMs = await readIdleMs(client, keyspace);
    const untilMs = performance.now() + WATCH_MS[client.isCluster ? 'tagged' : 'bare'] - idleMs;
    while (performance.now() < untilMs) {
      await delay(POLL_MS);
      if (listActiveWriters(before, await read()).length > 0) return 'running';
    }
    return 'stopped';
  });
}

export async function hasWritten(url: string, clusterId: string | undefined): Promise<boolean> {
  if (clusterId === undefined) return true;
  const writers = await withRedis(url, readKeySpaceWriters);
  return writers?.has(clusterId) ?? true;
}

/** @returns undefined if Redis fails. */
async function withRedis<T>(
  url: string,
  use: (client: RedisClient, keyspace: Keyspace) => Promise<T>,
): Promise<T | undefined> {
  const client = new RedisClient({ url });
  const profile = client.isCluster ? 'tagged' : 'bare';
  try {
    await Promise.race([client.ready(), delay(CONNECT_MS, undefined, { ref: false })]);
    return await use(client, new Keyspace({ profile }));
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
}
