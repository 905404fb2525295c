/** A broker whose clock is two years ahead writes real and future data to a Redis with a correct clock. */
import { GuardedClock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { reportOf } from '@ringwatch/metrics/fake';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import { RedisHistory, RedisStore } from '../index.ts';

const server = testServer('redis');
const url = server.available ? server.url : 'redis://none';
const DAY = 86_400;
const AHEAD = 730 * DAY;
const NOW = Math.floor(Date.now() / 1_000);
const OLD = NOW - DAY / 2;

describe.runIf(server.available)('a hold on deletion in Redis', () => {
  const prefix = `clock-hold-${process.pid}`;
  const keyspace = new Keyspace({ prefix });
  const redis = new Redis(url, { lazyConnect: true });
  const wall = { ...systemClock, nowMs: () => Date.now() + AHEAD * 1_000 };
  const clock = new GuardedClock(wall, { wallMs: Date.now() });
  const raw = new RedisStore({ url, keyspace, clock });
  const packed = RedisHistory.open({ url, keyspace, clock });
  const options = () => ({ retentionMs: DAY * 1_000, nowMs: clock.nowMs() });
  beforeAll(() => vi.waitFor(() => Promise.all([raw.identity(), packed.identity()]), 20_000));
  afterAll(async () => {
    await redis.del('none', ...(await redis.keys(`${prefix}:*`)));
    await Promise.all([raw.close(), packed.close()]);
    redis.disconnect();
  });

  test.each(Object.entries({ raw, packed }))('%s reports stay readable', async (hostId, store) => {
    await store.write([reportOf(hostId, OLD, { x: 1 })], options());
    await store.write(
      [NOW, NOW + AHEAD].map((time) => reportOf(hostId, time, { x: 1 })),
      options(),
    );
    const { reports } = await store.range(hostId, 0, NOW + 1, 10);
    expect(reports.map(({ timestamp }) => timestamp)).toEqual([OLD, NOW]);
  });

  test('a raw report with the unconfirmed date lives for one retention', async () => {
    await raw.write([reportOf('local', NOW + AHEAD, { x: 1 })], options());
    const seconds = await redis.ttl(keyspace.report('local', NOW + AHEAD));
    expect(seconds).toBeGreaterThan(DAY / 2);
    expect(seconds).toBeLessThanOrEqual(DAY);
  });

  test('imported samples and their rollups stay readable', async () => {
    for (const time of [OLD, NOW + AHEAD]) {
      const series = [{ key: 'x', timestamps: Float64Array.of(time * 1_000), values: Float64Array.of(1) }];
      await packed.writeSamples([{ hostId: 'imported', series }], options());
      const startMs = Math.floor(time / 3_600) * 3_600_000;
      await packed.sampleRollups.build('imported', { ...options(), startMs, endMs: startMs + 3_600_000 });
    }
    for (const source of [packed, packed.sampleRollups])
      expect((await source.pages('imported', { start: 0, end: NOW })).pages).toHaveLength(1);
  });
});
