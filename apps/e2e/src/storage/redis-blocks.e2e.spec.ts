/** Redis keeps settled history as blocks without a bucket, and the documented procedures carry them. */
// @module-tag redis
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { askRedis, startRedisCluster } from '../../../../tools/services/index.mjs';
import { ready } from '../chaos/clusters.ts';
import { addressesOf } from '../chaos/configuration.ts';
import { expireRawReports, listKeys } from './redis-keys.ts';
import { openRedis, readWarnings, SealingSystem, WAIT } from './sealing-system.ts';

const QUICK = { timeout: 600_000 };
const FULL = { timeout: 1_200_000, tags: ['full'] };
const refusal = (pattern: RegExp) => ({ code: 1, output: expect.stringMatching(pattern) });

afterEach(stopAll);

test('a fit Redis gets blocks, which move to another Redis and to a new cluster', QUICK, async () => {
  const [first, next] = await Promise.all([openRedis({}), openRedis()]);
  const system = await SealingSystem.start(first.url);
  await expect
    .poll(() => system.run('health', '--strict'), WAIT)
    .toEqual(refusal(/set appendonly yes.*not sealed/));
  expect(await listKeys(first, 'block-folder')).toEqual([]);
  await askRedis(first.port, 'config', 'set', 'appendonly', 'yes');
  await system.awaitBlocks();
  await system.check();
  expect((await system.run('status')).output).not.toContain('appendonly');

  const move = ['store', 'move', `--from=${first.url}`, `--to=${next.url}`, '--cluster=next'];
  await system.configure('storage-clusters/next', addressesOf(next));
  await system.configure('routes/all', { hosts: '*', storageCluster: 'next' });
  await expect.poll(() => system.run('store', 'detach'), WAIT).toEqual(refusal(/still has history/));
  await expireRawReports(first);
  await system.succeed(...move);
  await system.succeed('store', 'detach');
  expect(await listKeys(first, 'block-piece')).toEqual([]);
  await system.restartOn(next.url);
  await first.stop();
  await system.check();

  await system.configure('routes/all');
  await expect.poll(async () => (await system.run('store', 'detach')).output, WAIT).toContain('from next');
  await system.configure('storage-clusters/next');
  await system.restartOn(next.url);
  await system.check();

  await system.check(await system.replace(1));
});

test('some hosts move with their part of the blocks', FULL, async () => {
  const [main, second] = await Promise.all([openRedis(), openRedis()]);
  const system = await SealingSystem.start(main.url, 3);
  await system.awaitBlocks();
  await system.configure('storage-clusters/second', addressesOf(second));
  for (const hosts of ['aged-0', 'aged-1'])
    await system.configure(`routes/${hosts}`, { hosts, storageCluster: 'second' });
  await expect.poll(() => system.run('store', 'detach'), WAIT).toEqual(refusal(/still has history/));
  await expireRawReports(main);
  await system.succeed('store', 'move', `--from=${main.url}`, `--to=${second.url}`, '--cluster=second');
  await system.succeed('store', 'detach');
  await system.check();
  for (const redis of [main, second]) {
    expect(await listKeys(redis, 'block-piece')).not.toEqual([]);
    expect(await system.run('store', 'verify', `--redis=${redis.url}`)).toMatchObject({ code: 0 });
  }
  await system.check(await system.replace(3));
});

test('the blocks follow a standby, and return with their server', FULL, async () => {
  const [primary, standby] = await Promise.all([openRedis(), openRedis()]);
  const system = await SealingSystem.start(primary.url);
  await system.awaitBlocks();
  const document = { ...addressesOf(primary), standby: addressesOf(standby) };
  await system.configure('storage-clusters/main', { ...document, usesStandby: true });
  primary.pause();
  await expect.poll(() => readWarnings(system.aged.first), WAIT).toContain('partial response');
  const { feed } = system.aged;
  await feed.sendUntil(system.aged.first, feed.sent.endMs + 3_600_000);
  await system.flush();
  await expect.poll(() => listKeys(standby, 'block-piece'), WAIT).not.toEqual([]);
  await expect.poll(async () => (await system.run('losses')).output, WAIT).not.toMatch(/corrupt|bucket/);

  primary.resume();
  await system.configure('storage-clusters/main', document);
  await system.check(await system.replace(1));
});

test('a cluster with other partitions names the remedy, and changes no block', FULL, async () => {
  const redis = await openRedis();
  const system = await SealingSystem.start(redis.url);
  await system.awaitBlocks();
  const [other] = (await system.replace(1, 3)) as [ChildApp];
  await expect.poll(() => readWarnings(other), WAIT).toContain('with 2 in --partitions');
  await other.stop();
  await system.check(await system.replace(1));
});

test('kills of a broker and of a primary during a conversion lose nothing', FULL, async () => {
  const redis = await startRedisCluster({ args: ['--appendonly', 'yes'] });
  if (redis.reason !== undefined) throw new Error(redis.reason);
  onTestFinished(() => redis.stop());
  const system = await SealingSystem.start(redis.url, 3);
  const findPieces = async () => Promise.all(redis.servers.map((server) => listKeys(server, 'block-piece')));
  await expect.poll(async () => (await findPieces()).flat(), { ...WAIT, interval: 50 }).not.toEqual([]);
  const roles = await Promise.all(redis.servers.map(({ port }) => askRedis(port, 'role')));
  const primary = roles.findIndex((role) => role.startsWith('master'));
  const { cluster } = system.aged;
  await Promise.all([redis.servers[primary]?.kill(), cluster.brokers[0]?.kill()]);
  await redis.restart(primary);
  await ready(await cluster.restart(0));
  await system.check();
  await system.awaitBlocks();
  await system.check();
});
