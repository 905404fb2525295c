/** The behaviour of packed history in Redis beyond the common store contract. */
import { openChunk, splitChunks, toPlain, type WindowCache } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { RedisHistory, RedisLink, RedisStore, type WriteOptions } from '../index.ts';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';

const server = testServer('redis');
const url = server.available ? server.url : 'redis://none';
const WINDOW = Math.floor(Date.now() / 600_000) * 600 - 600;
const DAY_MS = 86_400_000;
const HOUR = { retentionMs: DAY_MS / 24 };

describe.runIf(server.available)('packed history in Redis', () => {
  const keyspace = new Keyspace({ prefix: `history-${process.pid}` });
  const redis = new Redis(url, { lazyConnect: true });
  const [one, other] = [RedisHistory.open({ url, keyspace }), RedisHistory.open({ url, keyspace })];
  beforeAll(() => vi.waitFor(() => Promise.all([one.identity(), other.identity()])));
  afterAll(async () => {
    await redis.del('none', ...(await redis.keys(`history-${process.pid}:*`)));
    await Promise.all([one.close(), other.close()]);
    redis.disconnect();
  });
  const chunksOf = async (host: string): Promise<number[]> => {
    const value = await redis.getBuffer(keyspace.chunk(host, WINDOW));
    return value === null ? [] : splitChunks(value).map((bytes) => openChunk(bytes).rows);
  };
  const timesOf = async (store: RedisHistory, host: string): Promise<number[]> =>
    (await store.range(host, 0, Infinity, 1_000)).reports.map(({ timestamp }) => timestamp - WINDOW);

  test('concurrent writers of one window do not lose reports', async () => {
    const writeAll = async (store: RedisHistory, first: number): Promise<void> => {
      for (let at = first; at < 40; at += 2)
        expect(await store.write([reportOf('both', WINDOW + at, { x: at })], HOUR)).toEqual(['written']);
    };
    await Promise.all([writeAll(one, 0), writeAll(other, 1)]);
    expect(await timesOf(one, 'both')).toEqual(Array.from({ length: 40 }, (_, i) => i));
  });

  test('a page of chunks combines cached and fetched windows in order, and fills the cache', async () => {
    const reports = [-1_800, -600, 0].map((at) => reportOf('cached', WINDOW + at, { x: at }));
    await one.write(reports, HOUR);
    const values = new Map<number, Uint8Array>();
    const cache: WindowCache = (from) =>
      from === WINDOW
        ? undefined
        : { value: values.get(from), fill: (value) => void values.set(from, value) };
    const range = { start: 0, end: Infinity };
    const expected = await one.chunks('cached', range);
    expect(expected.chunks).toHaveLength(3);
    expect(await one.chunks('cached', { ...range, cache })).toEqual(expected);
    expect(Array.from(values.values(), ({ length }) => length > 0)).toEqual([true, false, true]);
    await redis.del(keyspace.chunk('cached', WINDOW - 600));
    values.delete(WINDOW - 1_800);
    expect(await one.chunks('cached', { ...range, cache })).toEqual(expected);
  });

  test('a writer sees the reports that another writer added', async () => {
    const write = (store: RedisHistory, at: number): Promise<readonly unknown[]> =>
      store.write([reportOf('meantime', WINDOW + at, { x: at })], HOUR);
    expect([await write(one, 1), await write(other, 5), await write(one, 2)].flat()).toEqual(
      Array.from({ length: 3 }, () => 'written'),
    );
    expect(await write(one, 5)).toEqual(['duplicate']);
  });

  test('the same reports yield the same bytes, however they are split', async () => {
    const reports = [5, 1, 3, 2, 4].map((at) => reportOf('parts', WINDOW + at, { x: at }));
    for (const [i, report] of reports.entries()) await (i % 2 === 0 ? one : other).write([report], HOUR);
    const value = await redis.getBuffer(keyspace.chunk('parts', WINDOW));
    await redis.del(keyspace.chunk('parts', WINDOW));
    await other.write(reports, HOUR);
    expect(await redis.getBuffer(keyspace.chunk('parts', WINDOW))).toEqual(value);
    expect(await chunksOf('parts')).toEqual([5]);
  });

  test('a window lives as long as its newest report, however late others come', async () => {
    const leftMs = (WINDOW + 300) * 1_000 + HOUR.retentionMs - Date.now();
    for (const at of [300, 10, 20]) await one.write([reportOf('life', WINDOW + at, { x: 1 })], HOUR);
    const ttl = await redis.pttl(keyspace.chunk('life', WINDOW));
    expect(Math.abs(ttl - leftMs)).toBeLessThan(10_000);
  });

  test('a delayed write from a previous leader does not restore a deleted host', async () => {
    const write = (at: number, index: number): Promise<readonly unknown[]> =>
      one.write([reportOf('gone', WINDOW + at, { x: 1 })], { ...HOUR, logged: { log: 'l', index } });
    expect(await write(1, 5)).toEqual(['written']);
    await other.forget(['gone'], { log: 'l', index: 7 });
    expect([await write(2, 6), await timesOf(one, 'gone')]).toEqual([['expired'], []]);
    expect(await write(3, 8)).toEqual(['written']);
    await other.forget(['gone'], { log: 'l', index: 7 });
    expect(await timesOf(one, 'gone')).toEqual([3]);
  });

  test('history with a different window width is readable but not writable', async () => {
    await one.write([reportOf('width', WINDOW + 1, { x: 1 })], HOUR);
    const narrow = RedisHistory.open({ url, keyspace, windowSeconds: 5 });
    await vi.waitFor(() => narrow.identity());
    const write = narrow.write([reportOf('width', WINDOW + 2, { x: 1 })], HOUR);
    await expect(write).rejects.toMatchObject({ code: 'unavailable', reason: 'history_window' });
    expect(await timesOf(narrow, 'width')).toEqual([1]);
    await narrow.close();
  });

  test('a corrupt value is reported, and later reports are still stored', async () => {
    await one.write([reportOf('bad', WINDOW + 1, { x: 1 })], HOUR);
    await redis.setrange(keyspace.chunk('bad', WINDOW), 40, 'damage');
    const { reports, unreadable } = await other.range('bad', 0, Infinity, 10);
    expect([reports, unreadable]).toEqual([[], [expect.stringMatching(/bad .*checksum/)]]);
    expect(await other.write([reportOf('bad', WINDOW + 2, { x: 2 })], HOUR)).toEqual(['written']);
    expect(await timesOf(one, 'bad')).toEqual([2]);
  });

  test.each([
    ['was cut off', (value: Buffer) => value.subarray(0, -1)],
    ['is of a later version', (value: Buffer) => Buffer.concat([Buffer.from([2]), value.subarray(1)])],
  ])('a value that %s is reported and kept', async (why, change) => {
    const host = why.replaceAll(' ', '-');
    const key = keyspace.chunk(host, WINDOW);
    await one.write([reportOf(host, WINDOW + 1, { x: 1 })], HOUR);
    const changed = change((await redis.getBuffer(key)) as Buffer);
    await redis.set(key, changed, 'KEEPTTL');
    expect((await other.range(host, 0, Infinity, 10)).unreadable).toHaveLength(1);
    for (const at of [2, 3])
      expect(await other.write([reportOf(host, WINDOW + at, { x: at })], HOUR)).toEqual(['written']);
    expect((await redis.getBuffer(key))?.includes(changed)).toBe(true);
    expect(await timesOf(one, host)).toEqual([2, 3]);
  });

  test('reports written under a longer retention keep it, and are deleted with their host', async () => {
    const logged = (index: number): WriteOptions => ({
      retentionMs: 60 * DAY_MS,
      logged: { log: 'l', index },
    });
    const old = WINDOW - 6 * 3_600;
    const report = reportOf('short', old, { only_of_short: 1 });
    await one.write([report], logged(1));
    await one.write([reportOf('short', WINDOW, { x: 1 })], { ...logged(2), ...HOUR });
    expect(await timesOf(one, 'short')).toEqual([old - WINDOW, 0]);
    const keys = [keyspace.chunk('short', old), keyspace.host('short'), keyspace.schema(report.schema.hash)];
    const [chunk, ...others] = await Promise.all(keys.map((key) => redis.pttl(key)));
    expect(Math.min(...others)).toBeGreaterThan(chunk as number);
    await one.forget(['short'], { log: 'l', index: 3 });
    expect(await redis.exists(keyspace.chunk('short', old))).toBe(0);
  });

  test('a host is deleted although a write of another partition has merged its window', async () => {
    const store = RedisHistory.open({ url, keyspace });
    await vi.waitFor(() => store.identity());
    const window = WINDOW - 1_200;
    const write = (host: string, at: number, index: number): Promise<unknown> =>
      store.write([reportOf(host, at, { x: 1 })], { ...HOUR, logged: { log: 'l', index } });
    for (const at of [1, 2]) await write('merged', window + at, at);
    const chunks = async (): Promise<number> =>
      splitChunks((await redis.getBuffer(keyspace.chunk('merged', window))) as Buffer).length;
    for (let index = 9_000; (await chunks()) > 1; index++)
      await write('further', WINDOW + index / 1_000, index);
    await store.forget(['merged'], { log: 'l', index: 3 });
    expect(await timesOf(store, 'merged')).toEqual([]);
    await store.close();
  });

  test('no window that a previous leader creates outlives the deletion of its host', async () => {
    const link = new RedisLink({ url, keyspace });
    const { client, keys, schemas, state, clock } = link;
    const write = (at: number, index: number): Promise<unknown> =>
      one.write([reportOf('race', WINDOW + at, { x: 1 })], { ...HOUR, logged: { log: 'l', index } });
    let late = 1;
    const call: typeof client.call = async (command) => {
      await write(600 * late++, 2);
      return client.call(command);
    };
    const slow = { call, send: client.send.bind(client), read: client.read.bind(client) };
    const deleting = new RedisHistory({
      keys,
      schemas,
      state,
      clock,
      caveat: undefined,
      client: { ...slow, close: () => client.close() },
      identity: (isFresh) => link.identity(isFresh),
      passOver: (error) => link.passOver(error),
    });
    await vi.waitFor(() => deleting.identity());
    await deleting.forget(['race'], { log: 'l', index: 3 });
    await write(9, 4);
    expect([late > 2, await timesOf(one, 'race')]).toEqual([true, [9]]);
    await deleting.close();
  });

  test('a delayed deletion of raw reports does not affect a host that has reported again', async () => {
    const raw = new RedisStore({ url, keyspace });
    await vi.waitFor(() => raw.identity());
    const write = (at: number, index: number): Promise<unknown> =>
      one.write([reportOf('again', WINDOW + at, { x: 1 })], { ...HOUR, logged: { log: 'l', index } });
    await write(1, 1);
    await one.forget(['again'], { log: 'l', index: 2 });
    await write(2, 3);
    await raw.forget(['again'], { log: 'l', index: 2 });
    expect((await one.host('again'))?.lastSeen).toBe(WINDOW + 2);
    expect(await one.hostIds(0, 100)).toContain('again');
    await raw.close();
  });

  test('a lost schema is reported, and rewritten with the next reports that need it', async () => {
    const report = reportOf('schema', WINDOW + 1, { only_here: 1 });
    await one.write([report], HOUR);
    await redis.del(keyspace.schema(report.schema.hash));
    const reader = RedisHistory.open({ url, keyspace });
    await vi.waitFor(() => reader.identity());
    expect((await reader.range('schema', 0, Infinity, 10)).unreadable).toEqual([
      expect.stringContaining(report.schema.hash),
    ]);
    await reader.write([reportOf('schema-2', WINDOW, { only_here: 2 })], HOUR);
    const [found] = (await reader.range('schema', 0, Infinity, 10)).reports;
    expect(found && toPlain(found).metrics).toEqual({ only_here: 1 });
    await reader.close();
  });
});
