// @module-tag strace
import { expect, test } from 'vitest';
import { ensureProgram } from '../system.ts';
import { blockMainThread, failover, failSync, killUnderLoad, pauseFollower } from './fault-scenarios.ts';
import { RaftCluster } from './raft-cluster.ts';

/** The timeouts are three times the guaranteed times, to allow for slow CI machines. */
const KILL_MS_MAX = 3 * 400;
const STOP_MS_MAX = 3 * 1_600;

test('a paused follower or a busy main thread does not depose the leader', async () => {
  const cluster = await RaftCluster.start();
  try {
    for (const scenario of [pauseFollower, blockMainThread]) {
      const { term, termsAfter } = await scenario(cluster);
      expect(termsAfter).toEqual([term, term, term]);
    }
  } finally {
    await cluster.stop();
  }
});

test('three processes survive kill -9 under load, with a linearizable history', async () => {
  const { acknowledged } = await killUnderLoad(5, 1);
  expect(acknowledged).toBeGreaterThan(100);
});

test('a member whose disk fails stops acknowledging and exits, and nothing is lost', async () => {
  const { acknowledged } = await failSync(await ensureProgram('strace'));
  expect(acknowledged).toBeGreaterThan(10);
});

test('another leader acknowledges writes soon after the leader is killed or stops', async () => {
  const cluster = await RaftCluster.start();
  try {
    expect(await failover(cluster, 'SIGKILL')).toBeLessThan(KILL_MS_MAX);
    expect(await failover(cluster, 'SIGSTOP')).toBeLessThan(STOP_MS_MAX);
  } finally {
    await cluster.stop();
  }
});
