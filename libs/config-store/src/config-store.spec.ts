import { EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom, settle } from '@ringwatch/kernel/fake';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { ConfigReader, ConfigStore, defineNamespace, MemoryCopy, NO_VERSION } from './index.ts';

async function openStore(
  copy?: MemoryCopy,
): Promise<{ readonly store: ConfigStore; readonly kv: EmbeddedConsul; readonly clock: FakeClock }> {
  const clock = new FakeClock();
  const kv = await EmbeddedConsul.open({ clock });
  const random = new SeededRandom(1);
  const store = new ConfigStore({ kv, clock, random, ...(copy === undefined ? {} : { copy }) });
  await store.start();
  onTestFinished(() => store.close());
  return { store, kv, clock };
}

describe('reading', () => {
  test('a read that waited for a write sees it', async () => {
    const { store } = await openStore();
    const { document } = await store.put('feature-flags', 'a', { enabled: true });
    const expected = { value: { enabled: true }, version: document.version, source: 'authority', ageMs: 0 };
    expect(await store.get('feature-flags', 'a')).toMatchObject(expected);
    expect((await store.list('feature-flags')).documents).toHaveLength(1);
  });

  test('continues from memory, with source and age, while the source of truth is down', async () => {
    const copy = new MemoryCopy();
    const { store, kv } = await openStore(copy);
    await store.put('feature-flags', 'a', { enabled: true });
    await settle(); // The reader learns of the write through its watch.
    await kv.close();
    const [found] = (await store.list('feature-flags')).documents;
    expect(found).toMatchObject({ key: 'a', value: { enabled: true } });
    await expect(store.get('feature-flags', 'b')).rejects.toMatchObject({ code: 'not_found' });
    await expect(store.put('feature-flags', 'a', { enabled: false })).rejects.toMatchObject({
      code: 'unavailable',
    });
  });

  test('fails while nothing was ever loaded, and logs the outage of another namespace once', async () => {
    const [clock, logger] = [new FakeClock(), { ...silentLogger, warn: vi.fn(), info: vi.fn() }];
    const kv = await EmbeddedConsul.open({ clock });
    const outage = new Fault('unavailable', 'Consul is down');
    const failing = (['get', 'list'] as const).map((call) => vi.spyOn(kv, call).mockRejectedValue(outage));
    const namespace = defineNamespace({ prefix: 'shop', families: { fees: z.number() } });
    const store = new ConfigStore({ namespace, kv, clock, logger, copy: new MemoryCopy() });
    onTestFinished(() => store.close());
    await Promise.all([store.start(), clock.advance(10_000)]);
    expect(store.reader.isLoaded).toBe(false);
    await expect(store.get('fees', 'a')).rejects.toBe(outage);
    await expect(store.list('fees')).rejects.toBe(outage);

    for (const spy of failing) spy.mockRestore();
    await clock.advance(10_000);
    expect(store.reader.isLoaded).toBe(true);
    await expect(store.get('fees', 'a')).rejects.toMatchObject({ code: 'not_found' });
    const messages = [...logger.warn.mock.calls, ...logger.info.mock.calls].map(([, message]) => message);
    expect(messages.filter((message) => String(message).includes('Consul'))).toEqual([
      'cannot read the configuration from Consul; retrying',
      'Consul responds again',
    ]);
  });

  test.each([
    { title: 'family', family: 'nonsense', key: 'a', code: 'not_found', reason: 'family_unknown' },
    { title: 'key', family: 'routes', key: '../a', code: 'invalid_argument', reason: 'document_key_invalid' },
    { title: 'document', family: 'routes', key: 'a', code: 'not_found', reason: 'document_missing' },
  ])('an unknown $title is $code', async ({ family, key, code, reason }) => {
    const { store } = await openStore();
    await expect(store.get(family, key)).rejects.toMatchObject({ code, reason });
  });

  const brokenByHand = [
    '',
    'by hand',
    'null',
    '7',
    '[]',
    '{}',
    '{"format":1}',
    '{"format":2,"atMs":1,"hash":"","value":{}}',
    '{"format":1,"atMs":1,"hash":"00","value":{"enabled":true}}',
    '{"format":1,"atMs":"then","hash":"","value":{"enabled":true}}',
    '{"format":1,"atMs":1,"hash":"","value":{"enabled":"yes"}}',
    '\u0000\ufffd',
  ];
  test.each(brokenByHand)(
    'a document that reads %j is served in its last good version and marked',
    async (text) => {
      const { store, kv } = await openStore();
      await store.put('feature-flags', 'a', { enabled: true });
      await store.put('feature-flags', 'b', { enabled: true });
      await settle();
      await kv.put('ringwatch/config/feature-flags/a', text);
      const unreadable = expect.stringContaining('ringwatch/config/feature-flags/a is unreadable: ');
      const lastGood = { key: 'a', value: { enabled: true }, unreadable };
      expect(await store.get('feature-flags', 'a')).toMatchObject(lastGood);
      expect(await store.list('feature-flags')).toMatchObject({
        documents: [lastGood, { key: 'b' }],
        unreadable: [unreadable],
      });
      await settle();
      expect(store.sources[0]).toMatchObject({
        source: 'authority',
        fault: undefined,
        unreadable: [unreadable],
      });
    },
  );

  test('an unreadable document that was never known is a fault that names it', async () => {
    const { store, kv } = await openStore();
    await store.put('feature-flags', 'b', { enabled: true });
    await kv.put('ringwatch/config/feature-flags/a', 'by hand');
    await expect(store.get('feature-flags', 'a')).rejects.toMatchObject({
      code: 'failed_precondition',
      reason: 'document_unreadable',
      message: expect.stringContaining('ringwatch/config/feature-flags/a'),
    });
  });

  test('an unreadable document can be overwritten or deleted, but not conditionally', async () => {
    const { store, kv } = await openStore();
    const { document } = await store.put('feature-flags', 'a', { enabled: true });
    await kv.put('ringwatch/config/feature-flags/a', 'by hand');
    for (const ifVersion of [document.version, NO_VERSION]) {
      await expect(store.delete('feature-flags', 'a', { ifVersion })).rejects.toMatchObject({
        reason: 'version_mismatch',
      });
    }
    expect(await store.delete('feature-flags', 'a')).toMatchObject({ changed: true });
    await kv.put('ringwatch/config/feature-flags/a', 'by hand');
    expect(await store.put('feature-flags', 'a', { enabled: true })).toMatchObject({ changed: true });
  });
});

describe('a hold', () => {
  test('is released in every reader by deleting the missing documents', async () => {
    const copy = new MemoryCopy();
    const { store, kv, clock } = await openStore(copy);
    for (const key of ['a', 'b', 'c', 'd']) await store.put('feature-flags', key, { enabled: true });
    await settle();
    const other = new ConfigReader({ kv, clock });
    onTestFinished(() => other.close());
    await other.start();
    for (const key of ['a', 'b']) await kv.delete(`ringwatch/config/feature-flags/${key}`);
    await clock.advance(1_000);
    expect(store.sources[0]?.held).toEqual(['feature-flags']);
    expect(store.relayReport?.held).toEqual(['feature-flags']);
    expect(other.list('feature-flags')).toHaveLength(4);
    expect(await store.release('feature-flags')).toEqual(['a', 'b']);
    await clock.advance(1_000);
    expect(store.sources.flatMap(({ held }) => held)).toEqual([]);
    expect(store.relayReport).toMatchObject({ held: [], orphans: [] });
    expect(other.list('feature-flags').map(({ key }) => key)).toEqual(['c', 'd']);
    const copied = (await copy.read('feature-flags')).filter(({ text }) => text !== undefined);
    expect(copied.map(({ key }) => key)).toEqual(['c', 'd']);
    expect(await store.release('feature-flags')).toEqual([]);
  });

  test('cannot be released for an unknown family', async () => {
    const { store } = await openStore();
    await expect(store.release('nonsense')).rejects.toMatchObject({ reason: 'family_unknown' });
  });
});

describe('put validates', () => {
  test('the value against its family, at compile time and at run time', async () => {
    const { store } = await openStore();
    // @ts-expect-error -- an interval is a number
    const wrongType = store.put('brokers', 'settings', { intervalMs: 'x' });
    // @ts-expect-error -- there is no such setting
    const wrongName = store.put('brokers', 'settings', { interval: 5 });
    // @ts-expect-error -- there is no such family
    const wrongFamily = store.put('broker', 'settings', {});
    await expect(wrongType).rejects.toMatchObject({ reason: 'document_invalid' });
    await expect(wrongName).rejects.toMatchObject({ reason: 'document_invalid' });
    await expect(wrongFamily).rejects.toMatchObject({ reason: 'family_unknown' });
  });

  test.each([NaN, Infinity, -1, 0, 1.5, 2 ** 53, '1000', null])(
    'the number %j is refused',
    async (intervalMs) => {
      const { store } = await openStore();
      await expect(store.putJson('brokers', 'settings', { intervalMs })).rejects.toMatchObject({
        code: 'invalid_argument',
      });
    },
  );
});

test('reports the relay only where there is a copy', async () => {
  expect((await openStore()).store.relayReport).toBeUndefined();
  const copy = new MemoryCopy();
  copy.down(new Fault('unavailable', 'Redis is unavailable'));
  expect((await openStore(copy)).store.relayReport).toMatchObject({ held: [], orphans: [] });
});
