/**
 * Runs the README's consumer against servers that the tests stop. `RINGWATCH_QUIET_SECONDS` sets how long the
 * proxy must see no KV request in `redis-first`.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Consul, EmbeddedConsul, serveConsul, type ConsulDiscovery } from '@ringwatch/consul-client';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startConsul, startRedis, testServer } from '../../../../tools/services/index.mjs';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { ConfigStore, RedisCopy, type ConfigReader } from '../index.ts';
import { startCountingProxy } from './counting-proxy.suite.ts';

const PACKAGE = fileURLToPath(new URL('../..', import.meta.url));
const QUIET_MS = Number(process.env['RINGWATCH_QUIET_SECONDS'] ?? 3) * 1_000;
const SOON = { timeout: 30_000, interval: 10 };
const TEST_MS = 120_000;
const HEALTHY = { host: '127.0.0.2', port: 8086 };

interface Consumer {
  resolve(tableId: string): Promise<{ readonly route: { readonly db: string } } | undefined>;
  readonly config: ConfigReader;
  readonly discovery: ConsulDiscovery;
}

function started<T extends { readonly reason?: string | undefined }>(
  server: T,
): Exclude<T, { reason: string }> {
  if (server.reason !== undefined) throw new Error(server.reason);
  return server as Exclude<T, { reason: string }>;
}

async function startEmbedded(): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const consul = await EmbeddedConsul.open({});
  const server = await serveConsul(consul);
  onTestFinished(() => consul.close());
  return { url: server.url, stop: () => server.close() };
}

async function openSystem(kind: string) {
  const redis = started(await startRedis());
  onTestFinished(() => redis.stop());
  const consul = kind === 'embedded' ? await startEmbedded() : started(await startConsul());
  onTestFinished(() => consul.stop());
  const proxy = await startCountingProxy(consul.url);
  const [client, copy] = [new Consul({ url: consul.url }), new RedisCopy({ url: redis.url })];
  const store = new ConfigStore({ kv: client.kv, copy });
  mkdirSync(join(PACKAGE, 'test-results'), { recursive: true });
  const folder = mkdtempSync(join(PACKAGE, 'test-results', 'consumer-'));
  onTestFinished(async () => {
    await Promise.all([store.close(), proxy.close()]);
    copy.close();
    await client.close();
    rmSync(folder, { recursive: true });
  });
  await store.start();
  await store.put('query-storages', 's', { type: 'influxdb', address: 'http://127.0.0.3:8086' });
  await store.put('query-routes', 'cpu', { storageID: 's', db: 'first' });
  const service = { name: 'storage-s', address: HEALTHY.host, port: HEALTHY.port, tags: ['query-storages'] };
  await client.services.register(service);
  await expect.poll(() => store.relayReport?.fault, SOON).toBeUndefined();
  let starts = 0;
  const startConsumer = async (): Promise<Consumer & { close(): Promise<void> }> => {
    const readme = readFileSync(join(PACKAGE, 'README.md'), 'utf8');
    const source = (/## Table routes[\s\S]*?```ts\n([\s\S]*?)```/.exec(readme)?.[1] ?? '')
      .replace('http://127.0.0.1:8500', proxy.url)
      .replace('redis://127.0.0.1:6379', redis.url)
      .replace("'data/router'", JSON.stringify(folder));
    expect(source).toContain(proxy.url);
    expect(source).toContain(redis.url);
    const path = join(folder, `consumer-${starts++}.ts`);
    writeFileSync(path, `${source}export { config, discovery };\n`);
    const consumer = (await import(path)) as Consumer;
    const close = (): Promise<void> => {
      consumer.discovery.close();
      return consumer.config.close();
    };
    onTestFinished(close);
    return { ...consumer, close };
  };
  const switchToRedisFirst = async (): Promise<void> => {
    await expect.poll(() => store.mode.set('redis-first'), SOON).toMatchObject({ mode: 'redis-first' });
  };
  return { redis, consul, proxy, store, startConsumer, switchToRedisFirst };
}

/** Puts and deletes a route, and returns the longer time until the consumer saw the change. */
async function changeRoute(store: ConfigStore, consumer: Consumer, db: string): Promise<number> {
  const timeUntil = async (expected: string | undefined): Promise<number> => {
    const startMs = performance.now();
    await expect.poll(async () => (await consumer.resolve('mem'))?.route.db, SOON).toBe(expected);
    return Math.round(performance.now() - startMs);
  };
  await store.put('query-routes', 'mem', { storageID: 's', db });
  const putMs = await timeUntil(db);
  await store.delete('query-routes', 'mem');
  return Math.max(putMs, await timeUntil(undefined));
}

const isAvailable = testServer('redis').available && testServer('consul').available;

describe.skipIf(!isAvailable).each(['real', 'embedded'])('the consumer on the %s Consul', (kind) => {
  // In redis-first the consumer reads Redis, so one kind of Consul suffices for `npm test`.
  const hasRedisFirst = IS_FULL || kind === 'real';

  test.for(hasRedisFirst ? ['dual', 'redis-first'] : ['dual'])(
    'outlives both stores in %s',
    { timeout: TEST_MS },
    async (mode, context) => {
      const { redis, consul, proxy, store, startConsumer, switchToRedisFirst } = await openSystem(kind);
      if (mode === 'redis-first') await switchToRedisFirst();
      const consumer = await startConsumer();
      await expect.poll(() => consumer.config.mode, SOON).toBe(mode);
      await expect.poll(() => consumer.resolve('cpu'), SOON).toMatchObject({ ...HEALTHY, healthy: true });

      await redis.stop();
      await context.annotate(`seen after ${await changeRoute(store, consumer, 'second')} ms without Redis`);
      const { bytes } = proxy.kv;
      await changeRoute(store, consumer, 'third');
      expect(proxy.kv.bytes - bytes).toBeLessThan(10_000);

      await consul.stop();
      await expect.poll(() => consumer.resolve('cpu'), SOON).toMatchObject({ ...HEALTHY, healthy: false });
      await consumer.close();
      const restarted = await startConsumer();
      expect(await restarted.resolve('cpu')).toMatchObject({ route: { db: 'first' }, host: '127.0.0.3' });
      expect(await restarted.resolve('mem')).toBeUndefined();
    },
  );

  const quiet = { timeout: TEST_MS + QUIET_MS, tags: hasRedisFirst ? [] : ['full'] };
  test('makes no KV request in redis-first', quiet, async (context) => {
    const { redis, consul, proxy, store, startConsumer, switchToRedisFirst } = await openSystem(kind);
    await switchToRedisFirst();
    const consumer = await startConsumer();
    await expect.poll(() => consumer.config.mode, SOON).toBe('redis-first');
    await context.annotate(`${proxy.kv.requests} KV requests during startup`);
    await sleep(500); // Lets the requests of a slow startup reach the proxy.
    const { requests } = proxy.kv;
    for (const endMs = performance.now() + QUIET_MS; performance.now() < endMs; await sleep(500))
      await changeRoute(store, consumer, 'second');
    expect(proxy.kv.requests).toBe(requests);

    const admin = new Redis(redis.url).on('error', () => undefined);
    onTestFinished(() => admin.disconnect());
    await admin.flushall();
    await expect.poll(() => admin.hexists('ringwatch:config:query-routes', 'cpu'), SOON).toBe(1);
    await expect.poll(() => store.relayReport?.mismatches, SOON).toBeGreaterThan(0);
    await expect.poll(() => consumer.config.mode, SOON).toBe('redis-first');

    await consul.stop();
    expect(await consumer.resolve('cpu')).toMatchObject({ route: { db: 'first' }, ...HEALTHY });
    await consumer.close();
    const restarted = await startConsumer();
    await expect.poll(() => restarted.config.get('query-routes', 'cpu').source, SOON).toBe('redis');
  });
});
