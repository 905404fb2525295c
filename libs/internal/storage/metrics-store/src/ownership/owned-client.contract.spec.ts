// @module-tag redis
import { reportOf } from '@ringwatch/metrics/fake';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  askRedis,
  startRedis,
  startRedisCluster,
  startRedisSentinel,
} from '../../../../../../tools/services/index.mjs';
import { lasting } from '../metrics-store.suite.ts';
import { RedisHistory } from '../redis/redis-history.ts';
import { RedisStore } from '../redis/redis-store.ts';
import type { Claimant } from './owner-record.ts';

const TIME = 1_700_000_000;
const SOON = { timeout: 10_000 };
const REFUSED = { reason: 'redis_owned' };
let starts = 0;

/** A broker on a machine of its own, so that nobody sees its process. */
function claimOf(clusterId: string, changes: Partial<Claimant> = {}, path = `/${clusterId}`) {
  const process = { scope: `machine-${++starts}`, id: '1', startedMs: starts };
  const claimant: Claimant = {
    clusterId,
    broker: { id: 'broker', host: 'db-1', path, inode: path, process },
    isNew: true,
    isMigrated: false,
    takesOver: undefined,
    probe: () => 'unknown',
    listsAllBrokers: () => true,
    ...changes,
  };
  return { claimant, name: 'Redis' };
}

async function open(url: string, ...claim: Parameters<typeof claimOf> | []): Promise<RedisStore> {
  const store = new RedisStore({ url, claim: claim.length === 0 ? undefined : claimOf(...claim) });
  onTestFinished(() => store.close());
  await store.ready();
  return store;
}

async function started<T extends { reason?: string | undefined }>(starting: Promise<T>) {
  const server = (await starting) as T & { url: string; port: number; stop: () => Promise<void> };
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  // A new Redis Cluster refuses commands for two seconds.
  const probe = await open(server.url);
  await expect.poll(() => findReason(probe.identity(true)), SOON).toBe('accepted');
  return server;
}

const write = (store: RedisStore | RedisHistory, second = 0) =>
  store.write([reportOf('web-1', TIME + second, { load1: 1 })], lasting(600_000, TIME));
const findReason = (work: Promise<unknown>) =>
  work.then(
    () => 'accepted',
    (error: { reason?: string }) => error.reason,
  );

describe.each([
  { name: 'one server', start: () => started(startRedis()) },
  { name: 'Sentinel', start: () => started(startRedisSentinel({ sentinels: 1 })) },
  { name: 'Redis Cluster', start: () => started(startRedisCluster({ replicas: 0 })) },
])('on $name', ({ start }) => {
  test('a second cluster neither reads nor writes, until it takes over by name', async () => {
    const { url } = await start();
    const production = await open(url, 'production');
    await write(production);
    const staging = await open(url, 'staging');
    await expect(staging.range('web-1', 0, Infinity, 10)).rejects.toMatchObject(REFUSED);
    await expect(write(staging, 1)).rejects.toThrow(/cluster production.*db-1.*--take-over-redis production/);
    const packed = RedisHistory.open({ url, claim: claimOf('staging') });
    onTestFinished(() => packed.close());
    await expect.poll(() => findReason(write(packed)), SOON).toBe('redis_owned');

    const restored = await open(url, 'restored', { takesOver: 'production' });
    expect((await restored.range('web-1', 0, Infinity, 10)).reports).toHaveLength(1);
    await expect.poll(() => findReason(write(production)), SOON).toBe('redis_owned');
    await production.close();
    const returned = await open(url, 'production', { isNew: false });
    await expect(write(returned, 2)).rejects.toMatchObject(REFUSED);
  });

  test('a database without a record belongs to the cluster of its watermarks', async () => {
    const { url } = await start();
    const earlier = await open(url);
    earlier.keepWatermark(3, 'production+1/packed', 7);
    await expect.poll(() => earlier.readWatermark(3, 'production+1/packed')).toBe(7);
    await expect(write(await open(url, 'staging'))).rejects.toThrow('cluster production');
    expect(await write(await open(url, 'production', { isNew: false }))).toHaveLength(1);
  });
});

test('only a new cluster succeeds an owner that has signed out', async () => {
  const { url } = await started(startRedis());
  const first = await open(url, 'first');
  await write(first);
  await first.close();
  await expect(write(await open(url, 'older', { isNew: false }))).rejects.toMatchObject(REFUSED);
  expect(await write(await open(url, 'second'))).toEqual(['duplicate']);
});

test('the owner keeps an emptied database, and a refused cluster does not get it', async () => {
  const { url, port } = await started(startRedis());
  const [production, staging] = [await open(url, 'production'), await open(url, 'staging')];
  await write(production);
  await expect(write(staging)).rejects.toMatchObject(REFUSED);
  await askRedis(port, 'flushall');
  await expect(write(staging)).rejects.toMatchObject(REFUSED);
  const readRecord = () => production.identity(true).then(() => askRedis(port, 'get', 'monitor:owner'));
  await expect.poll(readRecord, SOON).toContain('"clusterId":"production"');
});

test('a copy of a data directory is refused, and a crashed broker returns to a full Redis', async () => {
  const { url, port } = await started(startRedis());
  await write(await open(url, 'production'));
  await expect(write(await open(url, 'production', {}, '/copy'))).rejects.toThrow('/copy is a copy');
  await askRedis(port, 'config', 'set', 'maxmemory', '1');
  const returned = await open(url, 'production');
  expect((await returned.range('web-1', 0, Infinity, 10)).reports).toHaveLength(1);
});

test('the clone of a machine displaces its original, which stops writing', async () => {
  const { url } = await started(startRedis());
  const original = await open(url, 'production');
  await write(original);
  await write(await open(url, 'production'));
  await expect.poll(() => findReason(write(original)), SOON).toBe('redis_owned');
});

test('an unreadable record admits nobody', async () => {
  const { url, port } = await started(startRedis());
  await askRedis(port, 'set', 'monitor:owner', '{"version":2}');
  await expect(write(await open(url, 'production'))).rejects.toThrow('monitor:owner');
});
