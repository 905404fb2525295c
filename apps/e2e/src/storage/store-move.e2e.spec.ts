import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BrokerQueries } from '@ringwatch/broker-client';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { askRedis, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { DELETE, MOVE, MovingCluster } from './moving-cluster.ts';

const outcome = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

afterEach(stopAll);

test(
  'history moves to a checked Redis, and its source outlasts a loss',
  { timeout: 600_000 },
  async (context) => {
    const redis = await startRedis({ args: ['--maxmemory-policy', 'allkeys-lru'] });
    if (redis.reason !== undefined) return context.skip(redis.reason);
    onTestFinished(() => redis.stop());
    const system = await MovingCluster.start(1, redis.url);
    const before = await system.readHistory();
    expect(before[0]).toHaveLength(12);
    expect(await system.run(...DELETE)).toEqual(outcome(1, 'store move --from embedded'));
    expect(await system.run(...MOVE)).toEqual({
      code: 1,
      output: expect.stringMatching(/appendonly.*noeviction/s),
    });
    await askRedis(redis.port, 'config', 'set', 'maxmemory-policy', 'noeviction');

    const interrupted = system.spawn(...MOVE, '--ignore-checks=persistence', '--rate=1');
    await interrupted.progressed();
    interrupted.child.kill('SIGKILL');
    await askRedis(redis.port, 'flushall');
    expect(await system.run(...MOVE, '--ignore-checks=persistence')).toEqual(
      outcome(0, 'now read from Redis'),
    );
    expect(await system.readHistory()).toEqual(before);
    expect(await system.run('store', 'verify', '--redis', redis.url)).toMatchObject({ code: 0 });
    expect(await system.run(...DELETE, '--dry-run')).toEqual(outcome(0, 'no loss'));

    await askRedis(redis.port, 'flushall');
    expect(await system.run(...DELETE)).toEqual(outcome(1, 'was emptied'));
    expect(system.storeFolders).toHaveLength(1);
    expect(await system.run(...DELETE, '--accept-loss')).toEqual(outcome(0, 'are deleting'));
    await expect.poll(() => system.storeFolders, { timeout: 120_000 }).toEqual([]);
  },
);

test('a range that the embedded store has lost stays a gap in Redis', { timeout: 300_000 }, async () => {
  const redis = (await startRedis()) as Server;
  onTestFinished(() => redis.stop());
  const system = await MovingCluster.start(1, redis.url, async (aged) => {
    await aged.emptyLogs();
    await aged.stop();
    rmSync(join(aged.cluster.folderOf(0), 'store'), { recursive: true });
    await aged.resume();
  });
  const moved = await system.run(...MOVE, '--ignore-checks=persistence', '--accept-loss');
  expect(moved).toEqual(outcome(0, 'now read from Redis'));
  expect(await system.run(...DELETE)).toEqual(outcome(0, 'are deleting'));
  await system.aged.stop();
  await system.aged.resume();
  const queries = new BrokerQueries({ brokers: [system.aged.first.grpc], deadlineMs: 30_000 });
  onTestFinished(() => queries.close());
  const readWarnings = async () => (await queries.query({ expression: 'served_total[1d]' })).warnings.join();
  await expect.poll(readWarnings, { timeout: 30_000 }).toContain('lost before it reached this store');
});
