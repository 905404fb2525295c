import { Fault } from '@ringwatch/kernel';
import { expect, test, vi } from 'vitest';
import { openWorld } from '../read/read-world.suite.ts';
import { CONFIRMED_MS } from './confirmation.ts';

async function openRedisFirst() {
  const world = await openWorld();
  await world.store.mode.set('redis-first');
  await world.clock.advance(100);
  return world;
}

test('a reader makes no KV request, whatever the wall clock does', async () => {
  const { clock, putRoute, startReader } = await openRedisFirst();
  const { reader, calls, dbOf } = await startReader();
  for (const jumpMs of [3_600_000, -7_200_000]) {
    clock.jumpWall(jumpMs);
    await putRoute('a', `db${jumpMs}`);
    await clock.advance(30_000);
    expect(dbOf('a')).toBe(`db${jumpMs}`);
  }
  expect(calls).toEqual([]);
  expect(reader.sources.map(({ fault }) => fault)).toEqual([undefined, undefined]);
});

test("a reader of ringwatch's own families keeps following access in Consul", async () => {
  const { clock, store, startReader } = await openRedisFirst();
  const { reader, calls } = await startReader({ families: undefined });
  calls.length = 0;
  await store.put('feature-flags', 'f', { enabled: true });
  await clock.advance(30_000);
  expect(reader.get('feature-flags', 'f').source).toBe('redis');
  expect(calls).toContain('list ringwatch/config/access/');
  expect(calls.filter((call) => !/config\/(access|\.meta)/.test(call))).toEqual([]);
});

test.each([
  ['buckets', 'redis-first'],
  ['routes', 'dual'],
])('a confirmation without the empty family %s leaves a reader in %s', async (family, mode) => {
  const { clock, copy, startReader } = await openRedisFirst();
  const confirm = copy.confirm.bind(copy);
  copy.confirm = (text) => confirm(text.replace(`"${family}"`, '"other"'));
  const { reader } = await startReader({ families: undefined });
  await clock.advance(30_000);
  expect(reader.mode).toBe(mode);
});

test('a reader falls back at once without Redis, and returns with it', async () => {
  const { clock, copy, putRoute, startReader } = await openRedisFirst();
  const { reader, dbOf } = await startReader();
  copy.down(new Fault('unavailable', 'down'));
  await putRoute('a', 'changed');
  await clock.advance(100);
  expect([reader.mode, dbOf('a')]).toEqual(['dual', 'changed']);
  copy.down(undefined);
  await clock.advance(5_000);
  expect(reader.mode).toBe('redis-first');
});

test('a confirmation that does not advance expires, and convinces no new reader', async () => {
  const { clock, store, startReader } = await openRedisFirst();
  const { reader } = await startReader();
  await store.close();
  const late = await startReader();
  expect([reader.mode, late.reader.mode]).toEqual(['redis-first', 'dual']);
  await clock.advance(CONFIRMED_MS);
  expect(reader.mode).toBe('dual');
  expect(late.calls).not.toEqual([]);
});

test.each(['emptied', 'stale'])('a copy that is %s is not accepted with new confirmations', async (kind) => {
  const { clock, copy, putRoute, startReader } = await openRedisFirst();
  const before = kind === 'stale' ? await copy.read('query-routes') : [];
  await putRoute('a', 'changed');
  await clock.advance(1_500);
  const outdated = {
    apply: copy.apply.bind(copy),
    forget: copy.forget.bind(copy),
    subscribe: copy.subscribe.bind(copy),
    readState: copy.readState.bind(copy),
    read: async () => before,
  };
  const { reader, dbOf } = await startReader({ copy: outdated, families: ['query-routes'] });
  expect([reader.mode, dbOf('a')]).toEqual(['dual', 'changed']);
});

test('a switch back to dual reaches a running reader', async () => {
  const { clock, store, startReader } = await openRedisFirst();
  const { reader } = await startReader();
  await store.mode.set('dual');
  await clock.advance(1_100);
  expect(reader.mode).toBe('dual');
});

test.each(['tampered', 'emptied'])('the switch is refused for 5 min after a copy was %s', async (kind) => {
  const { clock, copy, store } = await openWorld();
  if (kind === 'emptied') copy.clear();
  else copy.tamper('query-routes', 'a', '{"db":"x","storageID":"s"}');
  await expect(store.mode.set('redis-first')).rejects.toMatchObject({ reason: 'recent_mismatch' });
  expect(store.relayReport?.mismatches).toBe(kind === 'emptied' ? 5 : 1);
  expect(await store.mode.set('redis-first', { force: true, by: 'ops' })).toMatchObject({ by: 'ops' });
  await store.mode.set('dual');
  await clock.advance(300_000);
  expect(await store.mode.set('redis-first')).toMatchObject({ mode: 'redis-first' });
});

test('while Redis is down, the lag grows and the switch is refused', async () => {
  const { clock, copy, store, putRoute } = await openWorld();
  copy.down(new Fault('unavailable', 'down'));
  await putRoute('a', 'changed');
  await clock.advance(4_000);
  expect(store.relayReport?.lagMs).toBeGreaterThanOrEqual(3_900);
  await expect(store.mode.set('redis-first')).rejects.toMatchObject({ reason: 'copy_unconfirmed' });
  copy.down(undefined);
  await vi.waitFor(() => expect(store.relayReport).toMatchObject({ lagMs: 0, mismatches: 0 }), 15_000);
});
