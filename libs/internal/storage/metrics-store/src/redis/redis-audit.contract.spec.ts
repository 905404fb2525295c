import { auditRedis, RedisHistory, RedisStore, type RedisAudit } from '../index.ts';
import { RedisClient } from '@ringwatch/redis-client';
import { chunkWindowStart, Keyspace } from '@ringwatch/redis-keyspace';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { reportOf } from '@ringwatch/metrics/fake';
import { testServer } from '../../../../../../tools/services/index.mjs';

const server = testServer('redis');
const url = server.available ? server.url : '';

describe.runIf(server.available)('the Redis audit', () => {
  const prefix = `audit-${process.pid}`;
  const keyspace = new Keyspace({ prefix });
  const redis = new Redis(url, { lazyConnect: true });
  const client = new RedisClient({ url: url || 'redis://none' });
  const now = Math.floor(Date.now() / 1_000);
  const audit = (isRepairing = false): Promise<RedisAudit> =>
    auditRedis({ client, keyspace, prefix: `${prefix}:`, isRepairing });

  beforeAll(async () => {
    const store = new RedisStore({ url, keyspace });
    await vi.waitFor(() => store.identity());
    const reports = Array.from({ length: 100 }, (_, i) => reportOf(`h${i % 4}`, now - i, { x: i }));
    await store.write(reports, { retentionMs: 900_000 });
    await store.close();
  });
  afterAll(async () => {
    await redis.del(...(await redis.keys(`${prefix}:*`)));
    redis.disconnect();
    await client.close();
  });

  test('counts the keys that ringwatch writes, without findings', async () => {
    const { found, stats } = await audit();
    expect(found).toEqual({ dangling: 0, unlisted: 0, immortal: 0, foreign: 0, damaged: 0 });
    const byKind = new Map(stats.map((one) => [one.kind, one]));
    expect(byKind.get('report')).toMatchObject({ count: 100, bytes: expect.any(Number) as number });
    expect(byKind.get('host')?.count).toBe(4);
    expect(byKind.get('report')?.bytes).toBeGreaterThan(10_000);
  });

  test('reports a block that lacks a piece, and a piece that lacks its entry', async () => {
    const folder = keyspace.blockFolder('f/1');
    const listed = keyspace.blockPiece('f/1', 'a', 0);
    const stray = keyspace.blockPiece('f/1', 'b', 0);
    await redis.hset(folder, 'version', '1', 'object:x', 'a 3 0');
    await redis.set(listed, 'abc');
    expect((await audit()).examples).toEqual([]);
    await redis.rename(listed, stray);
    const { examples } = await audit();
    expect(examples).toContainEqual({ kind: 'damaged', key: folder });
    expect(examples).toContainEqual({ kind: 'unlisted', key: stray });
    await redis.del(folder, stray);
  });

  test('reports inconsistencies, and repairs indices on request', async () => {
    await redis.del(keyspace.report('h0', now));
    await redis.zrem(keyspace.reportIndex('h1'), keyspace.report('h1', now - 1));
    await redis.persist(keyspace.report('h2', now - 2));
    await redis.set(`${prefix}:monitor:other`, 'x');
    const old = keyspace.report('h3', now - 86_400);
    await redis.hset(old, 'codec', 'json');
    await redis.expire(old, 600);
    const before = await audit();
    expect(before.found).toEqual({ dangling: 1, unlisted: 1, immortal: 1, foreign: 1, damaged: 0 });
    expect(before.examples).toContainEqual({ kind: 'dangling', key: keyspace.report('h0', now) });
    expect((await audit(true)).mended).toBe(2);
    expect((await audit()).found).toMatchObject({ dangling: 0, unlisted: 0 });
  });

  test('reports packed history that is corrupt, unlisted or without its schema', async () => {
    const history = RedisHistory.open({ url, keyspace });
    await vi.waitFor(() => history.identity());
    const hosts = ['p0', 'p1', 'p2', 'p3'];
    const reports = hosts.map((host) => reportOf(host, now, { [host]: 1 }));
    await history.write(reports, { retentionMs: 900_000 });
    await history.close();
    const chunkOf = (host: string): string => keyspace.chunk(host, chunkWindowStart(now));
    expect((await audit()).found).toMatchObject({ unlisted: 0, damaged: 0 });
    await redis.setrange(chunkOf('p1'), 40, 'damage');
    await redis.del(keyspace.schema(reports[2]?.schema.hash as string));
    await redis.hdel(keyspace.host('p3'), 'packed_last');
    const { found, examples } = await audit();
    expect(found).toMatchObject({ unlisted: 1, damaged: 2 });
    expect(
      examples
        .filter(({ kind }) => kind === 'damaged')
        .map(({ key }) => key)
        .sort(),
    ).toEqual([chunkOf('p1'), chunkOf('p2')]);
  });

  test('reports summaries and rollups that are corrupt or lack a part', async () => {
    const history = RedisHistory.open({ url, keyspace });
    await vi.waitFor(() => history.identity());
    const hour = Math.floor(now / 3_600 - 2) * 3_600;
    await history.write([reportOf('s0', hour, { load1: 1 })], { retentionMs: 86_400_000 });
    const made = { hostIds: () => ['s0'], index: 1, lifetimeMs: 86_400_000 };
    for (const partition of [0, 1, 2]) {
      for (let window = hour; window < hour + 3_600; window += 600)
        await history.summariesOf(partition, 'log').make({ ...made, window });
      await history.summariesOf(partition, 'log').makeHour({ ...made, hour, isKnown: () => true });
    }
    await history.close();
    const { damaged } = (await audit()).found;
    await redis.setrange(keyspace.summary(0, hour, 0), 20, 'damage');
    await redis.del(keyspace.summary(1, hour, 1));
    const day = String(hour - (hour % 86_400));
    await redis.hset(keyspace.rollup('s0'), day, 'damage');
    const { found, examples } = await audit();
    expect(found.damaged).toBe(damaged + 3);
    const keys = examples.map(({ key }) => key);
    expect(keys).toEqual(
      expect.arrayContaining([
        keyspace.summary(0, hour, 0),
        keyspace.summary(1, hour, 0),
        keyspace.rollup('s0'),
      ]),
    );
  });

  test('repairs an index of any length completely', async () => {
    const members = Array.from({ length: 1_500 }, (_, i) => [
      now - i / 2,
      keyspace.report('long', now - i / 2),
    ]);
    await redis.zadd(keyspace.reportIndex('long'), ...(members.flat() as [number, string]));
    expect((await audit(true)).mended).toBe(1_500);
    expect(await redis.exists(keyspace.reportIndex('long'))).toBe(0);
  });
});
