/** Consul behind a proxy that drops bytes, with default timeouts. The tests run concurrently. */
import { DroppingProxy } from '@ringwatch/kernel/fake';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { startConsul, testServer } from '../../../../tools/services/index.mjs';
import { importWithBug } from '../../../../tools/services/planted-bug.mjs';
import * as product from '../index.ts';

const POOLED = 3;
const PATIENCE = { timeout: 120_000 };
const cleanups: (() => unknown)[] = [];
const urls = { real: '', embedded: '' };

function openKv(url: string, { ConsulKv } = product): product.ConsulKv {
  const kv = new ConsulKv({ url });
  cleanups.push(() => kv.close());
  return kv;
}

async function openProxy(url: string): Promise<DroppingProxy> {
  const proxy = await DroppingProxy.open(Number(new URL(url).port));
  cleanups.push(() => proxy.close());
  return proxy;
}

/** Returns the number of writes that were sent on dead connections before the client opened a new one. */
async function countDeadWrites(url: string, library = product): Promise<number> {
  const proxy = await openProxy(url);
  const kv = openKv(`http://${proxy.address}`, library);
  await vi.waitFor(() => Promise.all(Array.from({ length: POOLED }, () => kv.list('pool/'))), PATIENCE);
  const { length } = proxy.connections;
  proxy.dropExisting();
  for (let writes = 0; ; writes++) {
    await kv.put('pool/a', '1').catch(() => undefined);
    if (proxy.connections.length > length) return writes;
  }
}

describe.skipIf(!testServer('consul').available).concurrent('Consul on a faulty network', () => {
  beforeAll(async () => {
    const real = await startConsul();
    if (real.reason !== undefined) throw new Error(real.reason);
    cleanups.push(() => real.stop());
    const embedded = await product.serveConsul(await product.EmbeddedConsul.open());
    cleanups.push(() => embedded.close());
    Object.assign(urls, { real: real.url, embedded: embedded.url });
  });
  afterAll(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  });

  test('a watch leaves a server that has vanished', async () => {
    const proxy = await openProxy(urls.real);
    const consul = new product.Consul({ url: `http://${proxy.address},${urls.real}` });
    cleanups.push(() => consul.close());
    const states = consul.watches.key('watched')[Symbol.asyncIterator]();
    await states.next();
    proxy.dropAll();
    await vi.waitFor(() => openKv(urls.real).put('watched', 'new'), PATIENCE);
    expect(await states.next()).toMatchObject({ value: { value: { key: 'watched' } } });
  });

  test.each(['real', 'embedded'] as const)(
    '%s: a pool of dead connections costs one timeout',
    async (kind) => {
      expect(await countDeadWrites(urls[kind])).toBe(1);
    },
  );

  test('planted bug: each dead connection costs a timeout if the pool is kept', async () => {
    const bug = ['link/consul-link.ts', 'closeIdleConnections(requests);', ''] as const;
    const library = await importWithBug<typeof product>(new URL('..', import.meta.url), bug);
    expect(await countDeadWrites(urls.real, library)).toBeGreaterThanOrEqual(POOLED);
  });
});
