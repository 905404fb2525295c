/** Asks a Redis which ringwatch systems write it. The brokers report a Redis that does not answer this. */
import { setTimeout as delay } from 'node:timers/promises';
import {
  listActiveWriters,
  readKeySpaceWriters,
  type KeySpaceWriters,
} from '@ringwatch/metrics-store/internal/key-space-writers';
import { RedisClient } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';

/** A system with an agent writes a watermark every second, and every five seconds in a Redis Cluster. */
const WATCH_MS = { bare: 2_500, tagged: 6_500 };
const POLL_MS = 100;
const CONNECT_MS = 5_000;

/** Waits only if a system has written this database before. */
export async function findOwner(url: string): Promise<'running' | 'stopped' | undefined> {
  return withWriters(url, async (read, profile) => {
    const before = await read();
    if (before.size === 0) return undefined;
    const untilMs = performance.now() + WATCH_MS[profile];
    while (performance.now() < untilMs) {
      await delay(POLL_MS);
      if (listActiveWriters(before, await read()).length > 0) return 'running';
    }
    return 'stopped';
  });
}

export async function hasWritten(url: string, clusterId: string | undefined): Promise<boolean> {
  if (clusterId === undefined) return true;
  const writers = await withWriters(url, (read) => read());
  return writers?.has(clusterId) ?? true;
}

/** @returns undefined if Redis fails. */
async function withWriters<T>(
  url: string,
  use: (read: () => Promise<KeySpaceWriters>, profile: keyof typeof WATCH_MS) => Promise<T>,
): Promise<T | undefined> {
  const client = new RedisClient({ url });
  const profile = client.isCluster ? 'tagged' : 'bare';
  try {
    await Promise.race([client.ready(), delay(CONNECT_MS, undefined, { ref: false })]);
    return await use(() => readKeySpaceWriters(client, new Keyspace({ profile })), profile);
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
}
