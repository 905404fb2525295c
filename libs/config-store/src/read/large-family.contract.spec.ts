import { EmbeddedConsul, OPERATIONS_MAX } from '@ringwatch/consul-client';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from '../../../../tools/services/index.mjs';
import { encodeEnvelope, encodeEpoch } from '../document.ts';
import { ConfigReader, ConfigStore, RedisCopy } from '../index.ts';
import { META_KEY } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';

const redis = testServer('redis');
const SOON = { timeout: 60_000, interval: 20 };
const ROUTES = 9_950;

test(
  'a full family is refilled, and a change does not read it',
  { tags: ['full'], timeout: 180_000 },
  async (context) => {
    // `skipIf(false)` would override the tag.
    context.skip(!redis.available);
    const [url, prefix] = [redis.available ? redis.url : '', `spec-${process.pid}-large`];
    const kv = await EmbeddedConsul.open({});
    await kv.put(META_KEY, encodeEpoch(1));
    const value = encodeEnvelope('{"db":"db","storageID":"s"}', { atMs: 1 });
    const keys = Array.from({ length: ROUTES }, (_, at) => RINGWATCH.kvKeyOf('query-routes', `table${at}`));
    for (let at = 0; at < ROUTES; at += OPERATIONS_MAX)
      await kv.transact(keys.slice(at, at + OPERATIONS_MAX).map((key) => ({ kind: 'put', key, value })));
    const [copy, readerCopy] = [new RedisCopy({ url, prefix }), new RedisCopy({ url, prefix })];
    const admin = new Redis(url).on('error', () => undefined);
    const store = new ConfigStore({ kv, copy });
    const reader = new ConfigReader({ copy: readerCopy, families: ['query-routes'] });
    const hash = `${prefix}:ringwatch:config:query-routes`;
    onTestFinished(async () => {
      await Promise.all([store.close(), reader.close()]);
      await admin.del(await admin.keys(`${prefix}:*`));
      for (const one of [copy, readerCopy]) one.close();
      admin.disconnect();
      await kv.close();
    });
    await store.start();
    const startMs = performance.now();
    await expect.poll(() => admin.hlen(hash), SOON).toBe(ROUTES);
    await context.annotate(`filled in ${Math.round(performance.now() - startMs)} ms`);
    await store.put('query-storages', 's', { type: 'influxdb', address: 'storage:1' });
    await reader.start();
    await expect.poll(() => reader.list('query-routes').length, SOON).toBe(ROUTES);

    const [read, readDocuments] = [vi.spyOn(readerCopy, 'read'), vi.spyOn(readerCopy, 'readDocuments')];
    const createdFromMs = performance.now();
    for (let at = 0; at < 20; at++) {
      await store.put('query-routes', `new${at}`, { storageID: 's', db: 'new' });
      await expect.poll(() => reader.get('query-routes', `new${at}`).value?.db, SOON).toBe('new');
    }
    await context.annotate(`20 creates arrived in ${Math.round(performance.now() - createdFromMs)} ms`);
    // On a loaded machine, the subscription may be established late, which reads the family once more.
    expect(read.mock.calls.length).toBeLessThanOrEqual(2);
    expect(readDocuments).toHaveBeenLastCalledWith('query-routes', ['new19']);

    await store.close();
    await admin.del(hash); // A lost value must not look like a deletion.
    expect((await readerCopy.readDocuments('query-routes', ['table0']))[0]?.version).toEqual({
      epoch: 0,
      index: 0,
    });
  },
);
