/** @module-tag redis */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@ringwatch/kernel/system';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  askRedis,
  startRedis,
  startRedisCluster,
  startRedisSentinel,
  type Server,
  type ServerGroup,
} from '../../../../../../../tools/services/index.mjs';
import type { RedisBucketAddress } from '../bucket-address.ts';
import { bucketContract, failAfter, LARGE, openForTest, readText } from '../bucket.suite.ts';
import { ABANDONED_MS, RedisBucket } from './redis-bucket.ts';

const MANUAL = new URL('../../../../../../../docs/operations/redis.md', import.meta.url);
const THREE_PIECES = LARGE.subarray(0, 300_000);
const ABC = [Buffer.from('abc')];

let server: Server;
let groups: Record<'sentinel' | 'cluster', ServerGroup>;

beforeAll(async () => {
  const [alone, sentinel, cluster] = await Promise.all([
    startRedis({ args: ['--repl-diskless-sync-delay', '0'] }),
    startRedisSentinel({ sentinels: 1 }),
    startRedisCluster({ replicas: 0 }),
  ]);
  server = alone as Server;
  groups = { sentinel: sentinel as ServerGroup, cluster: cluster as ServerGroup };
  const [acl = ''] = /^ACL SETUSER ringwatch-broker on .*$/m.exec(readFileSync(MANUAL, 'utf8')) ?? [];
  await ask(...acl.split(' '), '-wait');
});
afterAll(() => Promise.all([server, ...Object.values(groups)].map((one) => one.stop())));

function ask(...command: string[]): Promise<string> {
  return askRedis(server.port, ...command);
}

function createAddress(url = server.url): RedisBucketAddress {
  return { kind: 'redis', url, prefix: randomUUID() };
}

async function listPieces({ prefix }: RedisBucketAddress): Promise<string[]> {
  return (await ask('keys', `${prefix}:monitor:block-piece:*`)).match(/\S+/g) ?? [];
}

async function configure(name: string, value: string, original: string): Promise<void> {
  await ask('config', 'set', name, value);
  onTestFinished(async () => {
    await ask('config', 'set', name, original);
  });
}

function restrictedAddress(database: number): RedisBucketAddress {
  return { kind: 'redis', url: `redis://ringwatch-broker:PASSWORD@127.0.0.1:${server.port}/${database}` };
}

async function addressWithout(...commands: string[]): Promise<RedisBucketAddress> {
  const user = randomUUID();
  await ask('acl', 'setuser', user, 'on', '>PASSWORD', '~*', '+@all', ...commands.map((name) => `-${name}`));
  return createAddress(`redis://${user}:PASSWORD@127.0.0.1:${server.port}`);
}

describe('standalone, with the documented ACL', () => {
  let database = 1;
  bucketContract(() => restrictedAddress(database++));
});

describe.each(['sentinel', 'cluster'] as const)('%s', (mode) => {
  bucketContract(() => createAddress(groups[mode].url));
});

test('keeps values within 128 KiB, and no piece of a failed, replaced or deleted object', async () => {
  const address = createAddress();
  const bucket = openForTest(address);
  await bucket.put('1/a', [THREE_PIECES]);
  await bucket.put('1/a', [THREE_PIECES]);
  await expect(bucket.put('1/b', failAfter(THREE_PIECES))).rejects.toThrow('the producer failed');
  const pieces = await listPieces(address);
  expect(pieces).toHaveLength(3);
  for (const key of pieces) expect(Number(await ask('strlen', key))).toBeLessThan(128 * 1024);
  await bucket.delete('1/a');
  expect(await listPieces(address)).toEqual([]);
});

test('collects an abandoned upload, whose writer then cannot complete it', async () => {
  const address = createAddress();
  const bucket = openForTest(address);
  const later = await RedisBucket.open(address, { ...systemClock, nowMs: () => Date.now() + ABANDONED_MS });
  onTestFinished(() => later.close());
  async function* stalled(): AsyncGenerator<Uint8Array> {
    yield THREE_PIECES;
    await bucket.list('1');
    expect(await listPieces(address)).toHaveLength(2);
    await later.list('1');
    expect(await listPieces(address)).toEqual([]);
  }
  await expect(bucket.put('1/a', stalled())).rejects.toThrow('lost a part of the upload');
  expect(await bucket.list('1')).toEqual([]);
  expect(await listPieces(address)).toEqual([]);
});

test('reports a missing piece as a loss, and a Redis without the folder as unavailable', async () => {
  const address = createAddress();
  const bucket = openForTest(address);
  await expect(readText(bucket, '1/a', 3)).rejects.toMatchObject({ code: 'unavailable' });
  await bucket.put('1/a', ABC);
  await ask('del', ...(await listPieces(address)));
  await expect(readText(bucket, '1/a', 3)).rejects.toMatchObject({ code: 'data_loss' });
});

test('refuses to write to a Redis that may evict the pieces', async () => {
  await configure('maxmemory-policy', 'allkeys-lru', 'noeviction');
  await expect(openForTest(createAddress()).put('1/a', ABC)).rejects.toThrow('set it to noeviction');
});

test('reads and deletes while Redis is full', async () => {
  const address = createAddress();
  const bucket = openForTest(address);
  await bucket.put('1/a', ABC);
  await configure('maxmemory', '1', '0');
  await expect(bucket.put('1/b', ABC)).rejects.toMatchObject({ code: 'resource_exhausted' });
  expect(await readText(bucket, '1/a', 3)).toBe('abc');
  await bucket.delete('1/a');
  expect(await listPieces(address)).toEqual([]);
});

test('confirms a write only when the replica has it, with and without WAIT and ROLE', async () => {
  await ask('flushall');
  const replica = (await startRedis({ args: ['--replicaof', '127.0.0.1', String(server.port)] })) as Server;
  onTestFinished(() => replica.stop());
  await expect.poll(() => ask('info', 'replication')).toContain('state=online');
  const hurried = { ...systemClock, monotonicMs: () => 20 * performance.now() };
  for (const address of [createAddress(), restrictedAddress(0), await addressWithout('role', 'wait')]) {
    await openForTest(address).put('1/a', ABC);
    expect(await readText(openForTest({ ...address, url: replica.url }), '1/a', 3)).toBe('abc');
    const bucket = await RedisBucket.open(address, hurried);
    replica.pause();
    await expect(bucket.put('1/b', ABC)).rejects.toThrow('a Redis replica did not confirm');
    replica.resume();
    await bucket.close();
  }
});

test('writes to a server that hides its replicas', async () => {
  const bucket = openForTest(await addressWithout('role', 'info', 'wait'));
  await bucket.put('1/a', ABC);
  expect(await readText(bucket, '1/a', 3)).toBe('abc');
});

test.for([
  { info: 'allowed', delayUs: 2_000_000 },
  { info: 'denied', delayUs: 500_000 },
])(
  'confirms a write only after the fsync of the append-only file: INFO $info',
  { tags: ['strace'] },
  async ({ info, delayUs }) => {
    const trace = join(mkdtempSync(join(tmpdir(), 'ringwatch-fsync-')), 'trace');
    const slowDisk = ['-e', 'trace=write,fdatasync', '-e', `inject=fdatasync:delay_enter=${delayUs}`];
    const redis = (await startRedis({
      args: ['--appendonly', 'yes', '--appendfsync', 'everysec'],
      under: ['strace', '-D', '-f', '-y', '--seccomp-bpf', ...slowDisk, '-o', trace],
    })) as Server;
    onTestFinished(() => redis.kill().then(() => redis.stop()));
    if (info === 'denied') await askRedis(redis.port, 'acl', 'setuser', 'default', '-info');
    await openForTest(createAddress(redis.url)).put('1/a', ABC);
    const calls = readFileSync(trace, 'utf8').split('\n');
    const lastWrite = calls.findLastIndex((call) => /write\(\d+<.*\.aof>/.test(call));
    expect(lastWrite).toBeGreaterThan(0);
    // strace splits a call into two lines if another thread makes a call meanwhile.
    expect(calls.slice(lastWrite).join('\n')).toMatch(/fdatasync\(\d+<.*\.aof>[^]*= 0 \(DELAYED\)/);
  },
);
