import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConsulKv, EmbeddedConsul } from '@ringwatch/consul-client';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock as clock } from '@ringwatch/kernel/system';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startRedis, testServer } from '../../../../tools/services/index.mjs';
import { MemoryDocuments } from '../storages/memory-documents.suite.ts';
import { BkmonitorOutput } from './output.ts';
import { RouteTarget } from './route-target.ts';
import { StorageTarget } from './storage-target.ts';

const SOON = { timeout: 20_000 };
const CHANNEL = 'bkmonitorv3:influxdb';
const PROXY = `${CHANNEL}:influxdb_proxy`;
const BOTH = ['influxdb_proxy', 'query_vm_router'];
const ROUTE = { storageID: '1', db: 'system' };
const consul = testServer('consul');
/** The documented ACL lines of config-sync's user, as arguments of ACL. */
const ACL = ['operations/redis.md', 'guides/table-routes.md']
  .map((page) => readFileSync(new URL(`../../../../docs/${page}`, import.meta.url), 'utf8'))
  .flatMap((text) => text.match(/(?<=^ACL )SETUSER ringwatch-config .*/gm) ?? []);

/** Starts its own Redis, because bk-monitor's keys have no configurable prefix. */
async function openRoutes() {
  const server = await startRedis();
  if (server.reason !== undefined) throw new Error(server.reason);
  const [redis, subscriber] = [new Redis(server.url), new Redis(server.url)];
  const documents = new MemoryDocuments();
  for (const line of ACL) await redis.call('acl', ...line.split(' '));
  const target = new RouteTarget(
    documents,
    server.url.replace('//', '//ringwatch-config:PASSWORD@'),
    silentLogger,
  );
  onTestFinished(async () => {
    for (const client of [redis, subscriber]) client.disconnect();
    target.close();
    await server.stop();
  });
  const messages: string[] = [];
  await subscriber.on('message', (_, payload: string) => messages.push(payload)).subscribe(CHANNEL);
  await expect.poll(() => target.compare(), SOON).toBeUndefined();
  /** Returns the messages since the previous call. */
  const received = (): Promise<string[]> => subscriber.ping().then(() => messages.splice(0));
  return { redis, documents, target, received };
}

describe.skipIf(!testServer('redis').available)('routes in Redis', () => {
  test('many changes cause one message per hash, and no change causes no write', async () => {
    const { redis, documents, target, received } = await openRoutes();
    for (let i = 0; i < 1_200; i++) documents.set('query-routes', `db.t${i}`, ROUTE);
    await target.compare();
    expect([await redis.hlen(PROXY), await received()]).toEqual([1_200, BOTH]);
    const writes = async () => /rdb_changes_since_last_save:\d+/.exec(await redis.info())?.[0];
    const before = await writes();
    await target.compare();
    await target.update(['db.t1']);
    expect([await writes(), await received()]).toEqual([before, []]);
  });

  test('only entries that we wrote last are deleted, and not before the documents are loaded', async () => {
    const { redis, documents, target } = await openRoutes();
    for (const key of ['a.ours', 'a.replaced', 'a.b.c', 'one']) documents.set('query-routes', key, ROUTE);
    await target.compare();
    await redis.hset(PROXY, 'a.replaced', '{}', 'a.theirs', '{}');
    for (const key of ['a.ours', 'a.replaced']) documents.set('query-routes', key);
    documents.isLoaded = false;
    await target.compare();
    await target.update(['a.theirs']);
    expect((await redis.hkeys(PROXY)).sort()).toEqual(['a.replaced', 'a.theirs', 'one.__default__']);
  });

  test('a failed write publishes nothing, and a failed publish is repeated', async () => {
    const { redis, documents, target, received } = await openRoutes();
    documents.set('query-routes', 'a.b', ROUTE);
    await redis.set(PROXY, 'not a hash');
    await expect(target.update(['a.b'])).rejects.toThrow('WRONGTYPE');
    await redis.del(PROXY);
    await redis.call('acl', 'setuser', 'ringwatch-config', '-publish');
    await expect(target.compare()).rejects.toThrow('Redis refused');
    expect([await redis.hlen(PROXY), await received()]).toEqual([1, []]);
    await redis.call('acl', 'setuser', 'ringwatch-config', '+publish');
    await target.compare();
    expect(await received()).toEqual(BOTH);
  });

  test('the output follows changes and refills an emptied Redis', async () => {
    const { redis, documents, target } = await openRoutes();
    const end = new AbortController();
    const running = new BkmonitorOutput(documents, target, clock).run(end.signal);
    onTestFinished(() => {
      end.abort();
      return running;
    });
    documents.set('query-routes', 'a.b', ROUTE);
    await expect.poll(() => redis.hlen(PROXY), SOON).toBe(1);
    await redis.flushall();
    await expect.poll(() => redis.hlen(PROXY), SOON).toBe(1);
    documents.set('query-routes', 'a.b');
    await expect.poll(() => redis.keys('*'), SOON).toEqual([]);
  });
});

test.for(['embedded', 'real'])('storages in the %s Consul', async (kind, { skip }) => {
  if (kind === 'real' && !consul.available) skip(consul.reason);
  const kv = kind === 'real' && consul.available ? new ConsulKv(consul) : await EmbeddedConsul.open({});
  onTestFinished(() => kv.close());
  const [root, documents, { signal }] = [
    `bk-${process.pid}/metadata`,
    new MemoryDocuments(),
    new AbortController(),
  ];
  const prefix = `${root}/unify-query/data/storage/`;
  const read = async (key: string): Promise<unknown> =>
    JSON.parse(String((await kv.get(prefix + key))?.value));
  const storage = { type: 'influxdb', address: 'db:8086' };
  const target = new StorageTarget({ documents, kv, root, clock });
  for (let i = 0; i < 70; i++) documents.set('query-storages', `${i}`, { ...storage, credentials: `c${i}` });
  await target.compare(signal);
  expect(await read('1')).toEqual({
    address: 'http://db:8086',
    username: '',
    password: '',
    type: 'influxdb',
  });
  const before = (await kv.list(root)).entries;
  await target.compare(signal);
  expect((await kv.list(root)).entries).toEqual(before);

  const credentialsDir = mkdtempSync(join(tmpdir(), 'ringwatch-credentials-'));
  writeFileSync(join(credentialsDir, 'c1'), 'username=app\npassword=secret');
  await new StorageTarget({ documents, kv, root, clock, credentialsDir }).compare(signal);
  expect([await read('1'), await read('2')]).toMatchObject([
    { username: 'app', password: 'secret' },
    { password: '' },
  ]);

  for (const key of ['3', 'theirs']) await kv.put(prefix + key, '{}');
  for (let i = 0; i < 70; i++) documents.set('query-storages', `${i}`);
  await target.compare(signal);
  expect((await kv.list(prefix)).entries.map(({ key }) => key)).toEqual([`${prefix}3`, `${prefix}theirs`]);
});
