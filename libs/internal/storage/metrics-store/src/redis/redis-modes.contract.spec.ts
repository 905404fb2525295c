/** Runs the store contract against Sentinel and Redis Cluster, and tests their specific behaviour. */
import { RedisHistory, RedisStore } from '../index.ts';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import {
  askRedis,
  startRedisCluster,
  startRedisSentinel,
  type Missing,
  type ServerGroup,
  testServer,
} from '../../../../../../tools/services/index.mjs';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { describeMetricsStore, FOR_A_MINUTE } from '../metrics-store.suite.ts';
import { describePageStore, redisPageStore } from '../page-store.suite.ts';
import { reportOf } from '@ringwatch/metrics/fake';

/** Writes must resume within this time after a primary is killed: three times the documented bound. */
const FAILOVER_MS_MAX = 3 * 8_000;

// If one server can be started, so can several.
const { available } = testServer('redis');

describe.skipIf(!available).each([
  ['behind Sentinels', startRedisSentinel, 'bare'],
  ['as a cluster', startRedisCluster, 'tagged'],
] as const)('redis %s', (name, start, profile) => {
  let group: ServerGroup;
  beforeAll(async () => {
    group = required(await start());
  }, 60_000);
  afterAll(() => group.stop());

  const open = async (prefix: string): Promise<RedisStore> => {
    const store = new RedisStore({ url: group.url, keyspace: new Keyspace({ profile, prefix }) });
    await vi.waitFor(() => store.identity(), { timeout: 10_000 });
    return store;
  };

  // A Sentinel's primary is a single server, on which other specs run the contracts of reports and pages.
  const hasAllContracts = IS_FULL || profile === 'tagged';
  if (hasAllContracts) describeMetricsStore(`redis ${name}`, () => open('contract'));
  describeMetricsStore(`redis ${name}, packed`, async () => {
    const store = RedisHistory.open({
      url: group.url,
      keyspace: new Keyspace({ profile, prefix: 'packed' }),
    });
    await vi.waitFor(() => store.identity(), { timeout: 10_000 });
    return store;
  });

  if (hasAllContracts)
    describePageStore(`redis ${name}`, (clock) => redisPageStore(group.url, profile, clock), 3);

  test('stores watermarks, and detects that a single server was emptied', async () => {
    const store = await open('state');
    const before = await store.identity();
    expect(await store.readWatermark(3, 'log')).toBe(0);
    store.keepWatermark(3, 'log', 7);
    await expect.poll(() => store.readWatermark(3, 'log')).toBe(7);
    await askRedis(group.servers[0]!.port, 'flushall');
    expect(await store.readWatermark(3, 'log')).toBe(0);
    const after = await store.identity(true);
    expect([after.data === before.data, after.server === before.server]).toEqual([false, true]);
    await store.close();
  });

  test('reads ranges from replicas, and falls back to the primary', async () => {
    const keyspace = new Keyspace({ profile, prefix: 'reads' });
    const store = new RedisStore({ url: group.url, keyspace, reads: 'replica' });
    await vi.waitFor(() => store.identity(), { timeout: 10_000 });
    await store.write([reportOf('h', 1, { x: 1 })], FOR_A_MINUTE);
    const replicas = await serversOf('slave', group);
    const reads = async (): Promise<number> => {
      const stats = replicas.map((port) => askRedis(port, 'info', 'commandstats'));
      const counts = (await Promise.all(stats)).map((text) => /zrangebyscore:calls=(\d+)/.exec(text)?.[1]);
      return counts.reduce((sum, count) => sum + Number(count ?? 0), 0);
    };
    const before = await reads();
    const read = async (): Promise<number> => (await store.range('h', 0, Infinity, 10)).reports.length;
    await expect
      .poll(async () => (await read()) + (await reads()) - before, { timeout: 10_000 })
      .toBeGreaterThan(1);
    expect((await store.range('h', 0, Infinity, 10)).stalenessMs).toBeGreaterThan(0);
    const stopped = group.servers.filter(({ port }) => replicas.includes(port));
    for (const replica of stopped) replica.pause();
    expect(await read()).toBe(1);
    for (const replica of stopped) replica.resume();
    await store.close();
  });

  test('continues with a new identity after a primary is killed', { timeout: 60_000 }, async () => {
    const store = await open('failover');
    const reports = Array.from({ length: 60 }, (_, i) => reportOf(`h${i}`, 1, { x: i }));
    await store.write(reports, FOR_A_MINUTE);
    const before = await store.identity();
    await group.servers[0]!.kill();
    const killedAtMs = performance.now();
    const write = (): Promise<unknown> => store.write(reports, FOR_A_MINUTE).catch(() => undefined);
    await expect.poll(write, { timeout: FAILOVER_MS_MAX, interval: 100 }).toBeDefined();
    console.info(`redis ${name}: writes again after ${Math.round(performance.now() - killedAtMs)} ms`);
    await vi.waitFor(() => store.identity(), { timeout: 10_000 });
    expect((await store.identity()).server).not.toBe(before.server);
    await store.close();
  });
});

/** Ports of the servers that have this role. */
async function serversOf(role: string, { servers }: ServerGroup): Promise<readonly number[]> {
  const roles = await Promise.all(servers.map(({ port }) => askRedis(port, 'role')));
  return servers.flatMap(({ port }, i) => (roles[i]?.startsWith(role) === true ? [port] : []));
}

function required(group: ServerGroup | Missing): ServerGroup {
  if (group.reason !== undefined) throw new Error(group.reason);
  return group;
}
