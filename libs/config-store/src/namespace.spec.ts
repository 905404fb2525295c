import { EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, expectTypeOf, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import {
  ALL_FAMILIES,
  ConfigReader,
  ConfigStore,
  defineNamespace,
  MemoryCopy,
  NO_VERSION,
  type FamilySchema,
  type FamilySchemas,
} from './index.ts';
import { backUp } from './simulation/network.suite.ts';

const SHOP = { shipping: z.object({ fee: z.number().min(0), currency: z.string().default('EUR') }) };

async function openNamespace<S extends FamilySchemas>(families: S) {
  const namespace = defineNamespace({ prefix: 'shop', families });
  const clock = new FakeClock();
  const kv = await EmbeddedConsul.open({ clock });
  onTestFinished(() => kv.close());
  const common = { namespace, clock, random: new SeededRandom(1) };
  const copy = new MemoryCopy();
  const store = new ConfigStore({ ...common, kv, copy });
  onTestFinished(() => store.close());
  await store.start();
  const startReader = async (source: 'kv' | 'copy' | 'both'): Promise<ConfigReader<S>> => {
    const reader = new ConfigReader({
      ...common,
      ...{ kv: { kv }, copy: { copy }, both: { kv, copy } }[source],
    });
    onTestFinished(() => reader.close());
    await Promise.all([reader.start(), clock.advance(2_500)]);
    return reader;
  };
  return { clock, kv, copy, store, startReader };
}

test.each(['kv', 'copy'] as const)('a reader of the %s alone is notified of each change', async (source) => {
  const { clock, store, startReader } = await openNamespace(SHOP);
  const reader = await startReader(source);
  const fees: (number | undefined)[] = [];
  reader.onChange(({ family, key }) => fees.push(reader.get(family, key).value?.fee));
  for (const fee of [5, 7]) {
    await store.put('shipping', 'standard', { fee });
    await clock.advance(1_000);
  }
  await store.delete('shipping', 'standard');
  await clock.advance(1_000);
  expect(fees).toEqual([5, 7, undefined]);
});

test("a reader applies the schema's defaults, and the store returns the written value", async () => {
  const { kv, store, startReader } = await openNamespace(SHOP);
  await store.put('shipping', 'standard', { fee: 5 });
  const { value } = (await startReader('both')).get('shipping', 'standard');
  expectTypeOf(value).toEqualTypeOf<{ fee: number; currency: string } | undefined>();
  expect(value).toEqual({ fee: 5, currency: 'EUR' });
  expect((await store.get('shipping', 'standard')).value).toEqual({ fee: 5 });
  await kv.close();
  expect((await store.get('shipping', 'standard')).value).toEqual({ fee: 5 });
});

test('documents have conditional writes, a history and rollbacks', async () => {
  const { store } = await openNamespace(SHOP);
  const { document } = await store.put('shipping', 'standard', { fee: 5 }, { ifVersion: NO_VERSION });
  await store.put('shipping', 'standard', { fee: 7 }, { ifVersion: document.version, reason: 'fuel' });
  const stale = store.put('shipping', 'standard', { fee: 9 }, { ifVersion: document.version });
  await expect(stale).rejects.toMatchObject({ reason: 'version_mismatch' });
  await store.rollback('shipping', 'standard', document.version);
  expect(await store.history('shipping', 'standard')).toMatchObject([
    { value: { fee: 5 } },
    { value: { fee: 7 }, reason: 'fuel' },
    { value: { fee: 5 } },
  ]);
});

test('the relay repairs a missed write, an edit and an emptied copy', async () => {
  const { clock, copy, store } = await openNamespace(SHOP);
  copy.down(new Fault('unavailable', 'Redis is down'));
  await store.put('shipping', 'standard', { fee: 5 });
  const damages = [() => copy.down(undefined), () => copy.tamper('shipping', 'standard', '{"fee":0}')];
  for (const damage of [...damages, () => copy.clear()]) {
    damage();
    await clock.advance(11_000);
    expect(await copy.read('shipping')).toMatchObject([{ key: 'standard', text: '{"fee":5}' }]);
  }
  expect(store.relayReport?.drift).toMatchObject([{ id: 'shipping/standard' }]);
});

test('a restore of Consul takes effect in a new epoch', async () => {
  const { clock, kv, store, startReader } = await openNamespace(SHOP);
  await store.put('shipping', 'standard', { fee: 5 });
  const restore = await backUp(kv);
  await store.put('shipping', 'standard', { fee: 7 });
  const reader = await startReader('copy');
  await restore();
  await clock.advance(30_000);
  expect(reader.get('shipping', 'standard')).toMatchObject({ value: { fee: 5 }, version: { epoch: 2 } });
});

test("every key is below the prefix, and ringwatch's configuration and mode are separate", async () => {
  const { clock, kv, store, startReader } = await openNamespace(SHOP);
  await store.put('shipping', 'standard', { fee: 5 });
  const reader = await startReader('both');
  await store.mode.set('redis-first');
  await clock.advance(10_000);
  expect(reader.mode).toBe('redis-first');
  expect((await kv.list('')).entries.map(({ key }) => key)).toEqual([
    'shop/config/.meta',
    'shop/config/shipping/standard',
    'shop/history/shipping/standard/01',
    'shop/mode',
  ]);
  expect(await new ConfigStore({ kv, clock }).mode.get()).toEqual({ mode: 'dual' });
});

test("a family with the name of one of ringwatch's has none of its rules", async () => {
  const schema = z.record(z.string(), z.string());
  const families = Object.fromEntries(ALL_FAMILIES.map((family) => [family, schema]));
  const { clock, kv, store, startReader } = await openNamespace(families);
  const value = { storageCluster: 'x', bucket: 'x', storageID: 'x', table_id: 'x', intervalMs: '1s' };
  const readers = [await startReader('kv'), await startReader('copy')];
  for (const family of ALL_FAMILIES) await store.put(family, 'put', value);
  const plan = await store.plan({
    documents: ALL_FAMILIES.map((family) => ({ family, key: 'applied', value })),
  });
  await store.apply(plan);
  await clock.advance(11_000);
  for (const reader of readers) {
    for (const family of ALL_FAMILIES) expect(reader.list(family)).toMatchObject([{ value }, { value }]);
  }
  for (const family of ALL_FAMILIES) await store.delete(family, 'put');
  expect((await kv.list('ringwatch/')).entries).toEqual([]);
  expect(store.relayReport).toMatchObject({ fault: undefined, mismatches: 0 });
});

test('a reader keeps the last good version of a document that fails its own schema', async () => {
  const { clock, kv, store } = await openNamespace(SHOP);
  await store.put('shipping', 'standard', { fee: 5 });
  const families = { shipping: z.object({ fee: z.number().max(6) }) };
  const reader = new ConfigReader({ namespace: defineNamespace({ prefix: 'shop', families }), kv, clock });
  onTestFinished(() => reader.close());
  await reader.start();
  await store.put('shipping', 'standard', { fee: 7 });
  await clock.advance(1_000);
  expect(reader.get('shipping', 'standard').value).toEqual({ fee: 5 });
  expect(reader.sources[0]?.unreadableIds).toEqual(['shipping/standard']);
});

describe('bad input', () => {
  test.each([
    { prefix: 'ringwatch', families: SHOP, cause: "holds ringwatch's configuration" },
    { prefix: 'a/b', families: SHOP, cause: 'the prefix "a/b" is invalid' },
    { prefix: '', families: SHOP, cause: 'the prefix "" is invalid' },
    { prefix: 'shop', families: {}, cause: 'has no families' },
    { prefix: 'shop', families: { '.meta': SHOP.shipping }, cause: 'the family name ".meta" is invalid' },
    { prefix: 'shop', families: { shipping: { fee: 5 } }, cause: 'the family shipping has no schema' },
  ])('a definition is refused if $cause', ({ prefix, families, cause }) => {
    expect(() => defineNamespace({ prefix, families: families as FamilySchemas })).toThrow(cause);
  });

  test('a write names the invalid field, or the families that exist', async () => {
    const { store } = await openNamespace(SHOP);
    // @ts-expect-error -- a fee is a number
    await expect(store.put('shipping', 'a', { fee: '5' })).rejects.toThrow('fee: Invalid input');
    // @ts-expect-error -- the family belongs to ringwatch
    await expect(store.put('brokers', 'settings', {})).rejects.toThrow(
      'no family brokers in shop; use one of shipping',
    );
  });

  test('a value that would not survive JSON is refused', async () => {
    const { store } = await openNamespace({ any: z.unknown() });
    await expect(store.put('any', 'a', { at: new Date() })).rejects.toThrow('a value of type Date');
    await expect(store.put('any', 'a', new Map())).rejects.toThrow('a value of type Map');
  });

  test('an asynchronous schema is refused', async () => {
    const { store } = await openNamespace({ slow: z.string().refine(async () => true) });
    await expect(store.put('slow', 'a', 'text')).rejects.toThrow('its schema is asynchronous');
  });

  test('a plan names the field of an issue from any Standard Schema', async () => {
    const issues = [{ message: 'is too low', path: [{ key: 'fees' }, { key: 0 }] }];
    const schema: FamilySchema = { '~standard': { version: 1, validate: () => ({ issues }) } };
    const { store } = await openNamespace({ shipping: schema });
    const { errors } = await store.plan({ documents: [{ family: 'shipping', key: 'a', value: {} }] });
    expect(errors).toMatchObject([{ field: 'fees.0', detail: 'is too low' }]);
  });

  test("a Redis copy without the namespace's prefix is refused", () => {
    const namespace = defineNamespace({ prefix: 'shop', families: SHOP });
    const copy = Object.assign(new MemoryCopy(), { prefix: '' });
    expect(() => new ConfigReader({ namespace, copy })).toThrow("new RedisCopy({ url, prefix: 'shop' })");
  });
});
