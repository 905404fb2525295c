/** Runs the simulation of simulation.spec.ts on a real Redis Cluster, through resharding and failovers. */
import { FENCE_CONFIG } from '@ringwatch/redis-keyspace';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { testServer } from '../../../../tools/services/index.mjs';
import { seedList } from '../../../../tools/services/seeds.mjs';
import { CLUSTER_WAIT, TestCluster } from '../redis/test-cluster.suite.ts';
import { ClusterRedis } from './cluster-redis.suite.ts';
import { simulate } from './simulate.suite.ts';

const SEEDS = seedList('CONFIG_SEEDS', { quick: 1, full: 3 });
const PLANTED_SEEDS_MAX = 10;
const PLANTED_BUGS = [
  { bug: 'accepts an earlier version', removed: 'return -1', violation: /^version decreased: Redis/ },
  {
    bug: 'keeps a deleted value',
    removed: "redis.call('HDEL', KEYS[1], field)",
    violation: /^deletion missed/,
  },
];

describe.skipIf(!testServer('redis').available)('on Redis Cluster', { timeout: 300_000 }, () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start(1);
  }, CLUSTER_WAIT.timeout);
  afterAll(() => cluster.stop());

  async function run(seed: number) {
    const redis = new ClusterRedis(cluster);
    const { violations } = await simulate(seed, redis).finally(() => redis.close());
    return { violations, redis };
  }

  test.each(SEEDS)('configuration converges and never goes back, seed %i', async (seed) => {
    const { violations, redis } = await run(seed);
    expect(violations).toEqual([]);
    expect(redis.moves).toBeGreaterThan(0);
    expect(redis.failovers).toBeGreaterThan(0);
  });

  test.each(PLANTED_BUGS)('the model finds a script that $bug', { tags: ['full'] }, async (planted) => {
    const { lua } = FENCE_CONFIG;
    Object.assign(FENCE_CONFIG, { lua: lua.replace(planted.removed, '') });
    onTestFinished(() => void Object.assign(FENCE_CONFIG, { lua }));
    const found: string[] = [];
    for (let seed = 1; seed <= PLANTED_SEEDS_MAX && found.length === 0; seed++)
      found.push(...(await run(seed)).violations.filter((text) => planted.violation.test(text)));
    expect(found).not.toEqual([]);
  });
});
