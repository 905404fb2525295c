/** The TTLs that an applied retention leaves, on a Redis of its own, because one test fills it. */
import { packValues, schemaOf } from '@ringwatch/metrics';
import { DAY_MS } from '@ringwatch/samples';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startRedis, testServer, type Server } from '../../../../../../tools/services/index.mjs';
import { redisPageStore, scrapesOf, SetClock, T } from '../page-store.suite.ts';
import { RedisStore } from '../redis/redis-store.ts';
import { isStoreFull } from './stored-lifetimes.ts';

const REPORT = {
  hostId: 'a',
  timestamp: T / 1_000,
  intervalMs: 0,
  labels: undefined,
  schema: schemaOf(['load']),
  values: packValues([1]),
  late: false,
};

/** Stores a report and a sample that are 5 days old, with a retention of 10 days. */
async function open() {
  const server = (await startRedis()) as Server;
  const clock = new SetClock();
  const nowMs = T + 5 * DAY_MS;
  clock.timeMs = nowMs;
  const packed = await redisPageStore(server.url, 'bare', clock);
  const { keyspace } = packed;
  const raw = new RedisStore({ url: server.url, keyspace, clock });
  const redis = new Redis(server.url);
  onTestFinished(async () => {
    await Promise.all([packed.close(), raw.close(), redis.quit()]);
    await server.stop();
  });
  const options = { retentionMs: 10 * DAY_MS };
  await raw.ready();
  await raw.write([REPORT], options);
  await packed.write([REPORT], options);
  await packed.writeSamples([scrapesOf('a', 1, 0, 1)], options);
  const apply = async (days: number) => {
    const change = { minMs: days * DAY_MS, maxMs: days * DAY_MS, end: nowMs / 1_000 };
    for (const store of [raw, packed]) await store.lifetimes.change('a', change);
  };
  /** By the kind of key. */
  const daysLeft = async () => {
    const days: Record<string, number> = { report: 0, chunk: 0, pages: 0 };
    for (const key of await redis.keys('*'))
      days[String(keyspace.parse(key)?.kind)] = Math.max(0, Math.round((await redis.pttl(key)) / DAY_MS));
    return days;
  };
  return { redis, raw, apply, daysLeft };
}

describe.runIf(testServer('redis').available)('an applied retention in Redis', { timeout: 120_000 }, () => {
  test('a longer one extends the data, and every key that is needed to read it', async () => {
    const { raw, apply, daysLeft } = await open();
    expect(await raw.lifetimes.list('a', T)).toMatchObject([{ firstMs: T, lastMs: T }]);
    await apply(100);
    const indexes = { 'report-index': 95, 'page-schema': 95, schema: 101, host: 101 };
    expect(await daysLeft()).toMatchObject({ report: 95, chunk: 95, pages: 95, ...indexes });
  });

  test('a shorter one shortens the TTLs', async () => {
    const { apply, daysLeft } = await open();
    await apply(7);
    expect(await daysLeft()).toMatchObject({ report: 2, chunk: 2, pages: 2 });
  });

  test('a full Redis frees the expired data', async () => {
    const { redis, apply, daysLeft } = await open();
    await redis.config('SET', 'maxmemory', '1');
    await expect(apply(7)).rejects.toSatisfy(isStoreFull);
    expect(await daysLeft()).toMatchObject({ report: 2, chunk: 2, pages: 5 });
    await apply(1);
    expect(await daysLeft()).toMatchObject({ report: 0, chunk: 0, pages: 0 });
  });
});
