/** Runs the store contract against other supported servers and versions. */
import { RedisHistory, RedisStore } from '../index.ts';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { startRedis, type Server } from '../../../../../../tools/services/index.mjs';
import { describeMetricsStore } from '../metrics-store.suite.ts';

const USER = 'older';
const PASSWORD = 'only-6.2';

let server: Server;
const stop = (): Promise<void> => server.stop();

async function start(program?: 'valkey-8.0' | 'redis-6.0'): Promise<void> {
  const started = await startRedis(program && { program });
  if (started.reason !== undefined) throw new Error(started.reason);
  server = started;
}

async function ready<Store extends RedisStore | RedisHistory>(store: Store): Promise<Store> {
  await vi.waitFor(() => store.identity(), { timeout: 10_000 });
  return store;
}

function describeStores(name: string, urlOf: () => string): void {
  describeMetricsStore(name, () => ready(new RedisStore({ url: urlOf() })));
  describeMetricsStore(`${name}, packed`, () => ready(RedisHistory.open({ url: urlOf(), prefix: 'packed' })));
}

describe('Valkey 8', () => {
  beforeAll(() => start('valkey-8.0'), 120_000);
  afterAll(stop);
  describeStores('valkey', () => server.url);
});

describe('Redis 7 with a user who is limited to the commands of 6.2', () => {
  beforeAll(async () => {
    await start();
    const redis = new Redis(server.url);
    const docs = (await redis.call('command', 'docs')) as unknown[];
    const newer = docs.flatMap((name, i) => (i % 2 === 0 ? newerThan62(String(name), docs[i + 1]) : []));
    expect(newer).toContain('-function');
    await redis.call('acl', 'setuser', USER, 'on', `>${PASSWORD}`, '~*', '&*', '+@all', ...newer);
    await redis.quit();
  }, 60_000);
  afterAll(stop);
  describeStores('redis', () => server.url.replace('://', `://${USER}:${PASSWORD}@`));
});

describe('Redis 6.0', () => {
  beforeAll(() => start('redis-6.0'), 120_000);
  afterAll(stop);
  test('is rejected as too old', async () => {
    const store = new RedisStore({ url: server.url });
    await store.ready();
    await expect(store.identity()).rejects.toMatchObject({
      reason: 'redis_too_old',
      detail: expect.stringMatching(/Redis 6\.0\.\d+, ringwatch needs 6\.2/),
    });
    await store.close();
  });
});

/** Returns the ACL rules that deny a command added after 6.2, given its COMMAND DOCS entry. */
function newerThan62(name: string, documentation: unknown): string[] {
  const fields = documentation as readonly unknown[];
  const since = String(fields[fields.indexOf('since') + 1]);
  return Number(since.split('.')[0]) >= 7 ? [`-${name}`] : [];
}
