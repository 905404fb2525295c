import { reportOf } from '@ringwatch/metrics/fake';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { RedisClient } from '@ringwatch/redis-client';
import { DAY_MS, dayStartMs } from '@ringwatch/samples';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import {
  allPages,
  describePageStore,
  FOR_A_DAY,
  pointsOf,
  redisPageStore,
  scrapesOf,
  seriesOf,
  SetClock,
  T,
  WINDOW_MS,
} from '../page-store.suite.ts';
import { moveHost } from './move-host.ts';
import { auditRedis } from './redis-audit.ts';
import { RedisHistory } from './redis-history.ts';

const server = testServer('redis');
const url = server.available ? server.url : '';
const at = (index: number) => ({ ...FOR_A_DAY, logged: { log: 'l', index } });

async function open() {
  const clock = new SetClock();
  const store = await redisPageStore(url, 'bare', clock);
  const redis = new Redis(url);
  onTestFinished(async () => {
    await Promise.all([store.close(), redis.quit()]);
  });
  const { keyspace } = store;
  const prefix = keyspace.hosts().replace('monitor:hosts', '');
  const kinds = async () => (await redis.keys(`${prefix}*`)).map((key) => keyspace.parse(key)?.kind);
  const count = async (kind: string) => (await kinds()).filter((one) => one === kind).length;
  return { store, clock, redis, keyspace, prefix, count };
}

describe.runIf(server.available)('pages in Redis', { timeout: 60_000 }, () => {
  describePageStore('redis', (clock) => redisPageStore(url, 'bare', clock), 3);

  test('a schema is stored once, outlives its windows and is deleted by a merge', async () => {
    const { store, clock, redis, keyspace, count } = await open();
    await store.writeSamples([scrapesOf('a', 30, 0, 1)], FOR_A_DAY);
    await store.writeSamples([scrapesOf('a', 100, 0, 200)], FOR_A_DAY);
    expect([await count('pages'), await count('page-schema')]).toEqual([5, 2]);
    clock.timeMs += 2 * WINDOW_MS;
    await store.maintain();
    expect(await count('page-schema')).toBe(1);
    const [page] = await allPages(store, 'a');
    const leftMs = await redis.pttl(keyspace.pages('a', (T + 4 * WINDOW_MS) / 1_000));
    expect(leftMs).toBeGreaterThan(FOR_A_DAY.retentionMs());
    expect(await redis.pttl(keyspace.pageSchema('a', page!.schema.hash))).toBeGreaterThan(leftMs);
  });

  test('a new leader merges the window that its predecessor left fragmented', async () => {
    const { store, clock, keyspace } = await open();
    for (const from of [0, 20]) await store.writeSamples([scrapesOf('a', 9, from, from + 20)], FOR_A_DAY);
    const next = RedisHistory.open({ url, keyspace, clock });
    onTestFinished(() => next.close());
    await expect.poll(() => next.identity(), { timeout: 30_000 }).toBeDefined();
    await next.writeSamples([scrapesOf('a', 9, 40, 80)], FOR_A_DAY);
    clock.timeMs += 2 * WINDOW_MS;
    await next.writeSamples([], FOR_A_DAY);
    expect(await allPages(next, 'a')).toHaveLength(2);
  });

  test('a deletion removes pages and schemas, fences earlier writes and spares later ones', async () => {
    const { store, count } = await open();
    await store.write([reportOf('a', T / 1_000 - 3_000, { x: 1 })], at(1));
    await store.writeSamples([scrapesOf('a', 300, 0, 80)], at(2));
    expect(await store.pageHostIds(0, 10)).toEqual(['a']);
    await store.forget(['a'], at(3).logged);
    expect(await Promise.all(['chunk', 'pages', 'page-schema', 'page-hosts'].map(count))).toEqual([
      0, 0, 0, 0,
    ]);
    expect(await store.writeSamples([scrapesOf('a', 9, 0, 1)], at(2))).toMatchObject({
      written: 0,
      expired: 9,
    });
    await store.writeSamples([scrapesOf('a', 9, 1, 2)], at(4));
    await store.forget(['a'], at(3).logged);
    expect(await allPages(store, 'a')).toMatchObject([{ firstMs: T + 15_000 }]);
  });

  test('a write to a store with another identity is rejected', async () => {
    const { store, count } = await open();
    const to = { ...(await store.identity()), data: 'other' };
    await expect(store.writeSamples([scrapesOf('a', 9, 0, 1)], { ...FOR_A_DAY, to })).rejects.toMatchObject({
      code: 'unavailable',
    });
    expect(await count('pages')).toBe(0);
  });

  test('a lost page and a key of the wrong type affect only themselves', async () => {
    const { store, redis, keyspace, prefix } = await open();
    const client = new RedisClient({ url, clock: systemClock, logger: silentLogger });
    onTestFinished(() => client.close());
    await client.ready();
    await redis.set(keyspace.pages('a', (T + WINDOW_MS) / 1_000), 'x', 'EX', 600);
    const counts = await store.writeSamples([scrapesOf('a', 9, 0, 120)], FOR_A_DAY);
    expect(counts).toMatchObject({ written: 720, conflicts: 360 });
    const lost = keyspace.pages('a', T / 1_000);
    await redis.hdel(lost, '0');
    const { pages, unreadable } = await store.pages('a', { start: 0, end: Infinity });
    expect([pages.length, unreadable.length]).toEqual([1, 2]);
    expect((await auditRedis({ client, keyspace, prefix })).examples).toEqual([
      { kind: 'damaged', key: lost },
    ]);
  });

  test('rollups are audited, move with their host, and cannot be recreated after its deletion', async () => {
    const { store: from, redis, keyspace, prefix, count } = await open();
    const { store: to } = await open();
    const client = new RedisClient({ url, clock: systemClock, logger: silentLogger });
    onTestFinished(() => client.close());
    await client.ready();
    const everything = { start: 0, end: Infinity };
    const retentionMs = FOR_A_DAY.retentionMs();
    const keyCounts = () => Promise.all(['rollup-pages', 'rollup-schema', 'rollup-days'].map(count));
    await from.writeSamples([scrapesOf('a', 9, 0, 40)], at(1));
    await from.sampleRollups.build('a', { startMs: 0, endMs: T + WINDOW_MS, retentionMs });
    const { pages } = await from.sampleRollups.pages('a', everything);
    expect(await keyCounts()).toEqual([1, 1, 1]);
    expect(await redis.pttl(keyspace.rollupDays('a'))).toBeGreaterThan(400 * DAY_MS);
    expect((await auditRedis({ client, keyspace, prefix })).examples).toEqual([]);
    const settled = { log: 'l', index: 5, appliedIndex: 5 };
    await moveHost('a', {
      stores: [{ from, to, retentionMs }],
      settled,
      nowMs: () => T,
      pace: async () => undefined,
    });
    expect(await to.sampleRollups.covers('a', dayStartMs(T), pages)).toBe(true);
    await from.sampleRollups.merge('a', dayStartMs(T), pages, at(4));
    expect(await keyCounts()).toEqual([0, 0, 0]);
    await from.sampleRollups.merge('a', dayStartMs(T), pages, at(6));
    const key = keyspace.rollupPages('a', dayStartMs(T) / 1_000);
    await redis.hset(key, '0', 'corrupt');
    expect((await auditRedis({ client, keyspace, prefix })).examples).toEqual([{ kind: 'damaged', key }]);
  });

  test('a move copies samples, and a conflict keeps them in the source', async () => {
    const [{ store: from }, { store: to }] = [await open(), await open()];
    await from.writeSamples([scrapesOf('a', 9, 0, 4_000), scrapesOf('b', 9, 0, 10)], at(1));
    await to.writeSamples([{ hostId: 'b', series: [seriesOf('m0{instance="b"}', [[T, -1]])] }], at(1));
    const before = await pointsOf(from, 'a', T);
    const options = {
      stores: [{ from, to, retentionMs: FOR_A_DAY.retentionMs() }],
      settled: { log: 'l', index: 5, appliedIndex: 5 },
      nowMs: () => T,
      pace: async () => undefined,
    };
    expect([await moveHost('a', options), await moveHost('b', options)]).toMatchObject([
      { staying: 0 },
      { staying: 1 },
    ]);
    expect(await pointsOf(to, 'a', T)).toEqual(before);
    expect(await from.pageHostIds(0, 10)).toEqual(['b']);
  });
});
