/** Moves hosts between two stores, which are two keyspaces on one server. */
import { MetricSelection } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { moveHost, RedisHistory, RedisStore, type MovedHost } from '../index.ts';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';

const redis = testServer('redis');
const LOG = 'moved';
const RETENTION_MS = 900_000;
const now = Math.floor(Date.now() / 1_000);

describe.runIf(redis.available)('a host that moves', () => {
  const url = redis.available ? redis.url : '';
  const run = `move-${process.pid}`;
  let first: RedisStore;
  let second: RedisStore;
  beforeAll(async () => {
    first = new RedisStore({ url, prefix: `${run}-first` });
    second = new RedisStore({ url, prefix: `${run}-second` });
    await Promise.all([first.ready(), second.ready()]);
  });
  afterAll(() => Promise.all([first.close(), second.close()]));

  const write = (
    store: RedisStore,
    hostId: string,
    ages: readonly number[],
    index: number,
    retentionMs = RETENTION_MS,
  ) =>
    store.write(
      ages.map((age) => reportOf(hostId, now - age, { load1: age })),
      { retentionMs, logged: { log: LOG, index } },
    );
  const agesIn = async (store: RedisStore, hostId: string): Promise<number[]> =>
    (await store.range(hostId, 0, Infinity, 100)).reports.map(({ timestamp }) => now - timestamp);
  const move = (
    hostId: string,
    from: RedisStore,
    to: RedisStore,
    index: number,
    appliedIndex = index,
  ): Promise<MovedHost> => {
    const settled = { log: LOG, index, appliedIndex };
    return moveHost(hostId, {
      stores: [{ from, to, retentionMs: RETENTION_MS }],
      settled,
      nowMs: Date.now,
      pace: async () => undefined,
    });
  };

  test('keeps all its data, and can move back without a new report', async () => {
    await write(first, 'back', [100, 2, 1], 7);
    expect(await move('back', first, second, 20)).toEqual({ copied: 3, staying: 0 });
    expect([await agesIn(first, 'back'), await agesIn(second, 'back')]).toEqual([[], [100, 2, 1]]);
    expect(await move('back', second, first, 30)).toEqual({ copied: 3, staying: 0 });
    expect([await agesIn(first, 'back'), await agesIn(second, 'back')]).toEqual([[100, 2, 1], []]);
  });

  test('keeps more than a day of packed history', async () => {
    const [packed, packedTo] = ['first', 'second'].map((name) =>
      RedisHistory.open({ url, prefix: `${run}-${name}` }),
    ) as [RedisHistory, RedisHistory];
    await Promise.all([packed.identity(), packedTo.identity()]);
    const retentionMs = 2 * 86_400_000;
    const ages = [90_000, 89_000, 700, 2, 1];
    const reports = ages.map((age) => reportOf('packed', now - age, { load1: age }));
    await packed.write(reports, { retentionMs, logged: { log: LOG, index: 7 } });
    await write(first, 'packed', [2, 1], 7);
    const hour = Math.floor((now - 90_000) / 3_600) * 3_600;
    const made = { hostIds: () => ['packed'], index: 7, lifetimeMs: retentionMs };
    const summaries = packed.summariesOf(0, LOG);
    for (let window = hour; window < hour + 3_600; window += 600) await summaries.make({ ...made, window });
    expect(await summaries.makeHour({ ...made, hour, isKnown: () => true })).toBe(true);
    const stores = [
      { from: packed, to: packedTo, retentionMs },
      { from: first, to: second, retentionMs: RETENTION_MS },
    ];
    const options = { stores, nowMs: Date.now, pace: async () => undefined };
    const moved = await moveHost('packed', {
      ...options,
      settled: { log: LOG, index: 20, appliedIndex: 20 },
    });
    expect(moved).toEqual({ copied: 7, staying: 0 });
    const lengths = [packed, packedTo, first, second].map(async (store) => {
      return (await store.range('packed', 0, Infinity, 100)).reports.length;
    });
    expect(await Promise.all(lengths)).toEqual([0, 5, 0, 2]);
    expect(await first.host('packed')).toBeUndefined();
    const hoursOf = (store: RedisHistory): Promise<unknown[]> =>
      store.summariesOf(0, LOG).hours('packed', hour, hour + 3_600, new MetricSelection([]));
    expect([await hoursOf(packed), (await hoursOf(packedTo)).length]).toEqual([[], 1]);
    await Promise.all([packed.close(), packedTo.close()]);
  });

  test('stays while it has reports older than the current retention', async () => {
    await write(first, 'older', [1_800, 1], 7, 4 * RETENTION_MS);
    expect(await move('older', first, second, 20)).toEqual({ copied: 1, staying: 1 });
    expect(await agesIn(first, 'older')).toEqual([1_800, 1]);
  });

  test.each([
    { which: 'its oldest report', ages: [200, 1], unreadable: 200 },
    { which: 'one in the middle', ages: [200, 100, 1], unreadable: 100 },
    { which: 'its only report', ages: [1], unreadable: 1 },
  ])('stays while $which cannot be read', async ({ ages, unreadable }) => {
    const hostId = `unreadable-${unreadable}`;
    const key = `${run}-first:monitor:metrics:${hostId}:${now - unreadable}`;
    await write(first, hostId, ages, 7);
    const client = new Redis(url);
    await client.hset(key, 'codec', 'of a later version');
    expect(await move(hostId, first, second, 20)).toEqual({ copied: ages.length - 1, staying: 1 });
    expect(await client.exists(key)).toBe(1);
    await client.quit();
  });

  test('is deleted from the source even if the source is ahead of the other stores', async () => {
    await write(first, 'ahead', [2, 1], 22);
    expect(await move('ahead', first, second, 20, 25)).toEqual({ copied: 2, staying: 0 });
    expect([await agesIn(first, 'ahead'), await agesIn(second, 'ahead')]).toEqual([[], [2, 1]]);
  });

  test('keeps all its data when its metadata is lost', async () => {
    await write(first, 'unknown', [200, 1], 7);
    const client = new Redis(url);
    expect(await client.del(`${run}-first:monitor:hosts:unknown`)).toBe(1);
    await client.quit();
    expect(await move('unknown', first, second, 20)).toEqual({ copied: 2, staying: 0 });
    expect(await agesIn(second, 'unknown')).toEqual([200, 1]);
  });

  test('stays deleted when it was deleted meanwhile', async () => {
    await write(first, 'gone', [2, 1], 7);
    await second.forget(['gone'], { log: LOG, index: 25 });
    expect((await move('gone', first, second, 20)).copied).toBe(0);
    await first.forget(['gone'], { log: LOG, index: 25 });
    expect([await agesIn(first, 'gone'), await agesIn(second, 'gone')]).toEqual([[], []]);
  });
});
