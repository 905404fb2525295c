import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault, GuardedClock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test, vi } from 'vitest';
import { HOSTS, HOUR } from '../history-model.suite.ts';
import { liveBlocksOf } from './folder-blocks.ts';
import { ReplicaGroup } from './replica-group.suite.ts';

const routeAll = (bucket: string) => ({ '*': bucket });

vi.setConfig({ testTimeout: 120_000 });

async function startGroup(configure?: (group: ReplicaGroup) => void) {
  const group = new ReplicaGroup(1, undefined);
  group.routes = routeAll('first');
  configure?.(group);
  await group.start('one');
  onTestFinished(() => group.close());
  await addHistory(group);
  return group;
}

async function addHistory(group: ReplicaGroup) {
  for (let i = 0; i < 4; i++) await group.write(5);
  await passHours(group, 3);
}

async function passHours(group: ReplicaGroup, hours = 1) {
  group.now += hours * HOUR;
  await group.maintain();
}

test('a route with a bucket moves the existing blocks of every replica', async () => {
  const group = await startGroup((own) => (own.routes = {}));
  await group.maintain();
  expect(group.follower.history.blocksOf(0)).not.toEqual([]);
  await group.setRoutes(routeAll('first'));
  await group.maintain();
  expect(group.nodes.flatMap(({ history }) => history.blocksOf(0))).toEqual([]);
  await group.check();
});

test('a leader whose clock and senders are years ahead expires no shared block', async () => {
  const group = await startGroup((own) => {
    const monotonicMs = () => (own.now - own.clockErrorSeconds) * 1_000;
    own.storeClock = new GuardedClock({ ...systemClock, nowMs: () => own.now * 1_000, monotonicMs });
  });
  group.clockErrorSeconds = 20_000 * HOUR;
  group.now += group.clockErrorSeconds;
  await passHours(group);
  await passHours(group);
  group.now -= group.clockErrorSeconds;
  group.clockErrorSeconds = 0;
  await addHistory(group);
  expect(group.nodes.flatMap(({ history }) => history.blocksOf(0))).toEqual([]);
  await group.check();
});

test('a shortened retention removes the hourly blocks of a bucket', async () => {
  const group = await startGroup();
  const listResolutions = () =>
    new Set(group.folders.flatMap(liveBlocksOf).map(({ resolution }) => resolution));
  const setDeletable = (untilMs: number): void => {
    for (const { history } of group.nodes) history.deletableRollupsMs = async () => untilMs;
  };
  for (const hours of [30 * 24, 1, 1]) await passHours(group, hours);
  expect(listResolutions()).toEqual(new Set(['hourly']));
  setDeletable(group.now * 1_000);
  await passHours(group);
  expect(listResolutions()).toEqual(new Set());
});

test('earlier buckets stay readable after a route or a document changes, or is deleted', async () => {
  const group = await startGroup();
  group.documents.first = { path: 'elsewhere' };
  await addHistory(group);
  await group.setRoutes(routeAll('second'));
  delete group.documents.first;
  await addHistory(group);
  await group.setRoutes({});
  await addHistory(group);
  expect(group.folders.map(({ document }) => document)).toEqual([
    { path: 'first' },
    { path: 'elsewhere' },
    { path: 'second' },
  ]);
  await group.check();
  for (const hours of [401 * 24, 1, 1]) await passHours(group, hours);
  expect(group.folders).toEqual([]);
  expect(await group.listBlocks()).toEqual([]);
});

test('a folder follows its document to a copy of the bucket', async () => {
  const group = await startGroup();
  await rename(join(group.folder, 'first'), join(group.folder, 'copy'));
  group.documents.first = { path: 'copy' };
  await passHours(group);
  expect(group.folders.map(({ document }) => document)).toEqual([{ path: 'copy' }]);
  await group.check();
});

test('a new cluster leaves the objects alone until it adopts them, with their deletions', async () => {
  const group = await startGroup();
  await group.delete('a');
  await group.maintain();
  const objects = await group.listBlocks();
  await group.start('two');
  for (let i = 0; i < 2; i++) await passHours(group);
  expect(group.leader.shared.statuses.get('first')?.unadopted).toBe(1);
  expect(await group.listBlocks()).toEqual(objects);
  expect(await group.adopt()).not.toEqual([]);
  expect(await group.adopt()).toEqual([]);
  await passHours(group);
  expect(group.leader.shared.statuses.get('first')?.unadopted).toBe(0);
  await group.check();
});

test('a log that has lost its end collects nothing, and an adoption lists the lost blocks', async () => {
  const group = await startGroup();
  const surviving = [...group.log];
  await addHistory(group);
  const objects = await group.listBlocks();
  await group.start('one', surviving);
  for (let i = 0; i < 3; i++) await passHours(group);
  expect(group.leader.shared.statuses.get('first')?.unadopted).toBe(1);
  expect(await group.listBlocks()).toEqual(expect.arrayContaining(objects));
  await group.adopt();
  await passHours(group);
  await group.check();
});

test('an adoption changes nothing while the owner answers, unless it is forced', async () => {
  const group = await startGroup();
  await group.start('two');
  const answer = () => rm(join(group.folder, 'first', 'challenges'), { recursive: true });
  await expect(group.adopt(answer)).rejects.toMatchObject({ reason: 'bucket_in_use' });
  expect(group.folders).toEqual([]);
  await group.leader.shared.adopt(0, 'first', true);
  await passHours(group);
  await group.check();
});

test('an adoption refuses a folder whose objects are not copied yet', async () => {
  const group = await startGroup();
  const path = join(group.folder, 'first', group.folders[0]!.id);
  await rename(path, join(group.folder, 'source'));
  await group.start('two');
  await expect(group.adopt()).rejects.toThrow('finish copying the bucket');
  await rename(join(group.folder, 'source'), path);
  await group.adopt();
  for (let i = 0; i < 2; i++) await passHours(group);
  await group.check();
});

test('a log that has lost its end collects nothing, although the catalogue is missing too', async () => {
  const group = await startGroup();
  const surviving = [...group.log];
  await addHistory(group);
  const { id, serial } = group.folders[0]!;
  await rm(join(group.folder, 'first', id, '0', `catalogue-${serial}`));
  const objects = await group.listBlocks();
  await group.start('one', surviving);
  for (let i = 0; i < 3; i++) await passHours(group);
  expect(await group.listBlocks()).toEqual(expect.arrayContaining(objects));
  await group.adopt();
  for (let i = 0; i < 2; i++) await passHours(group);
  await group.check();
});

test('a release drops only the folders that no route uses, and keeps their objects', async () => {
  const group = await startGroup();
  expect(await group.leader.shared.release(0, 'first')).toEqual([]);
  await group.setRoutes({});
  const { summaries } = group.targetOf(group.leader);
  const window =
    (group.leader.shared.ledBlocks.find(({ resolution }) => resolution === 'raw')?.startMs as number) / 1_000;
  await summaries.make({ window, hostIds: () => HOSTS, index: 1, lifetimeMs: 1e9 });
  expect(await summaries.missing([window])).toEqual([]);
  await group.leader.shared.release(0, 'first');
  expect(group.folders).toEqual([]);
  await expect.poll(() => summaries.missing([window]), { timeout: 30_000 }).toEqual([window]);
  await group.adopt();
  group.replicate();
  await group.check();
});

test('a retired object stays while a read holds it', async () => {
  const group = await startGroup();
  const names = group.leader.shared.ledBlocks.map(({ name }) => name);
  const release = group.leader.history.hold();
  for (const hours of [100, 1]) await passHours(group, hours);
  expect(await group.listBlocks()).toEqual(expect.arrayContaining(names));
  release();
  await passHours(group);
  expect(await group.listBlocks()).not.toEqual(expect.arrayContaining(names));
});

test('a missing object is reported, and is read again when it returns', async () => {
  const group = await startGroup();
  const path = join(group.folder, 'first', group.leader.shared.ledBlocks[0]?.name as string);
  await cp(path, join(group.folder, 'kept'));
  await rm(path);
  await passHours(group);
  expect([...group.corruptions].join()).toContain('is missing');
  await cp(join(group.folder, 'kept'), path);
  group.corruptions.clear();
  await passHours(group);
  expect([...group.corruptions]).toEqual([]);
  await group.check();
});

test('a store that fills while its bucket is down refuses writes, and evicts nothing', async () => {
  let isDown = true;
  const group = await startGroup((own) => {
    own.storeBytesMax = 1;
    own.disturbBucket = (bucket) => {
      const list = bucket.list.bind(bucket);
      bucket.list = (folder) => (isDown ? Promise.reject(new Fault('unavailable', 'down')) : list(folder));
      return bucket;
    };
  });
  await passHours(group);
  const write = () => group.targetOf(group.leader).write([], { retentionMs: () => 1, nowMs: 0 });
  await expect(write()).rejects.toThrow('while a bucket is failing');
  await group.check();
  isDown = false;
  await passHours(group);
  await expect(write()).resolves.toEqual([]);
  await group.check();
});

test('a follower drops rows whose retention it has extended because it doubted its clock', async () => {
  const group = await startGroup();
  vi.spyOn(group.follower.replica, 'certainMs', 'get').mockReturnValue((group.now - 10 * HOUR) * 1_000);
  await addHistory(group);
  expect(group.follower.history.blocksOf(0)).toEqual([]);
});
