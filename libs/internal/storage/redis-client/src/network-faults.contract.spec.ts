/** Real servers behind a proxy that drops bytes. The tests mostly wait, so they run concurrently. */
import { setTimeout as delay } from 'node:timers/promises';
import { DroppingProxy } from '@ringwatch/kernel/fake';
import { afterAll, describe, expect, test } from 'vitest';
import {
  askRedis,
  startRedis,
  startRedisSentinel,
  startSentinel,
  testServer,
  type Missing,
} from '../../../../../tools/services/index.mjs';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import * as product from './index.ts';

const SOURCES = new URL('.', import.meta.url);
const PATIENCE_MS = 90_000;
/** A planted bug is observed for longer than the product needs to recover. */
const OBSERVED_MS = 11_000;
const cleanups: (() => unknown)[] = [];
afterAll(async () => {
  for (const cleanup of cleanups.toReversed()) await cleanup();
});

function started<T extends { readonly reason?: undefined; stop(): Promise<void> }>(server: T | Missing): T {
  if (server.reason !== undefined) throw new Error(server.reason);
  cleanups.push(() => server.stop());
  return server;
}

async function openProxy(port: number): Promise<DroppingProxy> {
  const proxy = await DroppingProxy.open(port);
  cleanups.push(() => proxy.close());
  return proxy;
}

async function until(claim: string, isTrue: () => unknown, limitMs = PATIENCE_MS): Promise<void> {
  const endMs = performance.now() + limitMs;
  while (!(await isTrue())) {
    if (performance.now() > endMs) throw new Error(`violated: ${claim}`);
    await delay(200);
  }
}

/** Returns a function that reports whether a new client uses the server on `port`. */
function openClient(url: string, { RedisClient } = product): (port: number | undefined) => Promise<boolean> {
  const client = new RedisClient({ url });
  cleanups.push(() => client.close());
  return async (port) => {
    const info = await client.call({ key: 'k', name: 'info', args: ['server'] }).catch(String);
    return String(info).includes(`tcp_port:${port}\r`);
  };
}

async function loseSubscription(library: typeof product, limitMs?: number): Promise<void> {
  const { port } = started(await startRedis());
  const proxy = await openProxy(port);
  const { redis } = library.openRedis(`redis://${proxy.address}`, library.SUBSCRIBER_OPTIONS);
  cleanups.push(() => redis.disconnect());
  await until('subscribed', () => redis.subscribe('news').catch(() => false));
  let hasMessage = false;
  redis.on('message', () => (hasMessage = true));
  proxy.dropExisting();
  const isDelivered = (): Promise<boolean> => askRedis(port, 'publish', 'news', 'x').then(() => hasMessage);
  await until('messages arrive again', isDelivered, limitMs);
}

async function missFailover(library: typeof product, limitMs?: number): Promise<void> {
  const previous = started(await startRedis());
  const next = started(await startRedis());
  const { port } = started(await startSentinel([`sentinel monitor main 127.0.0.1 ${previous.port} 1`]));
  const proxy = await openProxy(port);
  const isOn = openClient(`redis-sentinel://${proxy.address}#main`, library);
  await until('connected', () => isOn(previous.port));
  await until('subscribed', async () => (await askRedis(port, 'client', 'list')).includes(' sub=1'));
  proxy.dropAll();
  await askRedis(port, 'sentinel', 'remove', 'main');
  await askRedis(port, 'sentinel', 'monitor', 'main', '127.0.0.1', String(next.port), '1');
  proxy.heal();
  await until('the client uses the new primary', () => isOn(next.port), limitMs);
}

const hasNoRedis = !testServer('redis').available;

describe.skipIf(hasNoRedis).concurrent('Redis on a faulty network', () => {
  test('a subscriber replaces a connection that a firewall forgot', async () => {
    await expect(loseSubscription(product)).resolves.toBeUndefined();
  });

  test.each(['pingWhenIdle(redis);', 'detector.expect();'])(
    'planted bug: no %s',
    { tags: ['full'] },
    async (call) => {
      const library = await importWithBug<typeof product>(SOURCES, ['connection-progress.ts', call, '']);
      await expect(loseSubscription(library, OBSERVED_MS)).rejects.toThrow('messages arrive again');
    },
  );

  test('a client follows a failover whose announcement was lost', async () => {
    await expect(missFailover(product)).resolves.toBeUndefined();
  });

  test('planted bug: the primary is not verified after a lost subscription', { tags: ['full'] }, async () => {
    const bug = ['guard-connection.ts', 'followMissedFailovers(redis);', ''] as const;
    const library = await importWithBug<typeof product>(SOURCES, bug);
    await expect(missFailover(library, OBSERVED_MS)).rejects.toThrow('the client uses the new primary');
  });

  test('a client follows the failover when its primary and its Sentinel vanish together', async () => {
    const { url, servers } = started(
      await startRedisSentinel({ downAfterMs: 3_000, args: ['--repl-diskless-sync-delay', '0'] }),
    );
    const [primary, replica] = servers;
    const proxy = await openProxy(product.parseRedisUrl(url).nodes[0]?.port ?? 0);
    const isOn = openClient(url.replace('//', `//${proxy.address},`));
    const readReplication = (): Promise<string> => askRedis(replica?.port ?? 0, 'info', 'replication');
    await until('replicated', async () => (await readReplication()).includes('master_link_status:up'));
    await until('connected', () => isOn(primary?.port));
    proxy.dropAll();
    primary?.pause();
    cleanups.push(() => primary?.resume());
    await expect(until('on the replica', () => isOn(replica?.port))).resolves.toBeUndefined();
  });

  test.each(['redis', 'redis-cluster'])('%s: an idle client outlives a silent server', async (scheme) => {
    const { port } = started(await startRedis({ args: ['--cluster-enabled', 'yes'] }));
    const proxy = await openProxy(port);
    await askRedis(port, 'config', 'set', 'cluster-announce-port', String(proxy.port));
    await askRedis(port, 'cluster', 'addslots', ...Array.from({ length: 16_384 }, (_, slot) => String(slot)));
    const isOn = openClient(`${scheme}://${proxy.address}`);
    await until('connected', () => isOn(port));
    const { length } = proxy.connections;
    proxy.dropAll();
    await until('redialled twice', () => proxy.connections.length >= length + 2);
    proxy.heal();
    await expect(until('connected again', () => isOn(port))).resolves.toBeUndefined();
  });
});

test.skipIf(hasNoRedis)('a pause of the client process does not close its connection', async () => {
  const { redis } = product.openRedis(started(await startRedis()).url, product.COMMAND_OPTIONS);
  cleanups.push(() => redis.disconnect());
  await until('connected', () => redis.status === 'ready');
  const { stream } = redis;
  const reply = redis.ping().catch(String);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, product.COMMAND_OPTIONS.socketTimeout + 300);
  await reply;
  await until('responding', () => redis.ping().catch(() => false));
  expect(stream.destroyed).toBe(false);
});
