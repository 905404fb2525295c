import { expect, test, vi } from 'vitest';
import { encodeEnvelope } from '../document.ts';
import { FAMILIES } from '../families.ts';
import { META_KEY } from '../layout.ts';
import { openWorld } from './read-world.suite.ts';

const ROUTES = 'ringwatch/query/query-routes/';

test('a reader follows only the families that it names', async () => {
  const { store, startReader } = await openWorld();
  await store.put('feature-flags', 'f', { enabled: true });
  const named = await startReader({ families: ['query-storages'] });
  expect(named.reader.documents.map(({ key }) => key)).toEqual(['s']);
  expect(named.calls.join()).not.toMatch(/routes|flags/);
  const own = await startReader({ families: undefined });
  expect(own.reader.documents.map(({ key }) => key)).toEqual(['f']);
  expect(own.calls.join()).not.toContain('query');
});

test('a change is relayed and read without listing the family in either store', async () => {
  const { clock, copy, store, storeCalls, putRoute, startReader } = await openWorld();
  const [consul, redis] = [await startReader({ copy: undefined }), await startReader({ kv: undefined })];
  const read = vi.spyOn(copy, 'read');
  consul.calls.length = storeCalls.length = 0;
  await putRoute('new');
  await store.delete('query-routes', 'a');
  await clock.advance(1_500);
  for (const { dbOf } of [consul, redis]) expect([dbOf('new'), dbOf('a')]).toEqual(['db', undefined]);
  expect(consul.calls.filter((call) => call.includes(ROUTES))).toEqual([
    `get ${ROUTES}new`,
    `get ${ROUTES}a`,
  ]);
  expect(storeCalls).not.toContain(`list ${ROUTES}`);
  expect(read).not.toHaveBeenCalledWith('query-routes');
  expect(store.relayReport).toMatchObject({ mismatches: 0, lagMs: 0 });
});

test('a lost notification is detected from the revision', async () => {
  const { clock, copy, putRoute, startReader } = await openWorld();
  vi.spyOn(copy, 'subscribe').mockReturnValue(() => undefined);
  const { dbOf } = await startReader({ kv: undefined });
  await putRoute('a', 'changed');
  await clock.advance(2_100);
  expect(dbOf('a')).toBe('changed');
});

test('a reader that is further behind than the head lists the family', async () => {
  const { clock, putRoute, startReader } = await openWorld();
  const { reader } = await startReader({ copy: undefined });
  for (let at = 0; at < 150; at++) await putRoute(`bulk${at}`);
  await clock.advance(1_000);
  expect(reader.list('query-routes')).toHaveLength(154);
});

test('an edit that bypasses the head reaches readers, even if a later write hides it', async () => {
  const { clock, kv, putRoute, startReader } = await openWorld();
  const readers = [await startReader({ copy: undefined }), await startReader({ kv: undefined })];
  await kv.put(`${ROUTES}a`, encodeEnvelope('{"db":"manual","storageID":"s"}', { atMs: 1 }));
  await putRoute('b', 'later');
  await clock.advance(11_000);
  expect(readers.map(({ dbOf }) => dbOf('a'))).toEqual(['manual', 'manual']);
});

test('a copy that is ahead starts an epoch, which reaches readers of Consul', async () => {
  const { clock, kv, copy, putRoute, startReader } = await openWorld();
  const { reader } = await startReader({ copy: undefined });
  const { document } = await putRoute('a', 'kept');
  await copy.apply({ ...document, version: { epoch: 1, index: 9_999 } });
  await clock.advance(13_000);
  expect((await kv.get(META_KEY))?.value.toString()).toContain('"epoch":2');
  expect(reader.get('query-routes', 'a').version.epoch).toBe(2);
  expect((await copy.read('query-routes')).map(({ version }) => version.epoch)).toEqual([2, 2, 2, 2]);
});

test('a wiped family is held until it is released', async () => {
  const { clock, kv, store, startReader } = await openWorld();
  const { reader } = await startReader();
  await kv.deleteTree(ROUTES);
  await clock.advance(11_000);
  expect([store.relayReport?.held, reader.sources[0]?.held]).toEqual([['query-routes'], ['query-routes']]);
  expect(reader.list('query-routes')).toHaveLength(4);
  await store.release('query-routes');
  await clock.advance(3_000);
  expect([store.relayReport?.held, reader.list('query-routes')]).toEqual([[], []]);
});

test('a tombstone is purged from both stores after 24 h, without a mismatch', async () => {
  const { clock, kv, copy, store } = await openWorld();
  await store.delete('query-routes', 'a');
  clock.jumpWall(24 * 3_600_000);
  await clock.advance(31_000);
  expect(await kv.get(`${ROUTES}a`)).toBeUndefined();
  expect(await copy.read('query-routes')).toHaveLength(3);
  expect(store.relayReport?.mismatches).toBe(0);
});

test('a policy that denies the query families is reported, and the others keep working', async () => {
  const { clock, store, startReader } = await openWorld('ringwatch/query');
  await store.put('feature-flags', 'f', { enabled: true });
  await clock.advance(11_000);
  expect(store.sources[0]).toMatchObject({ fault: undefined, denied: { length: 2 } });
  expect(store.relayReport?.fault).toBeUndefined();
  expect((await startReader({ families: FAMILIES })).reader.list('feature-flags')).toHaveLength(1);
});
