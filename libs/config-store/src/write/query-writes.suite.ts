import type { KvStore } from '@ringwatch/consul-client';
import { beforeEach, describe, expect, test } from 'vitest';
import { decodeHead, encodeHead, headKeyOf, type FamilyHead } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { observedWriter, routeTo, STORAGE, type ObservedWriter, type OpenKv } from './writer.suite.ts';

let kv: KvStore;
let one: ObservedWriter;
let other: ObservedWriter;
const head = async (): Promise<FamilyHead | undefined> => decodeHead(await kv.get(headKeyOf('query-routes')));

export function queryWritesContract(open: OpenKv): void {
  describe('writes to the query families', () => {
    beforeEach(async () => {
      kv = await open();
      [one, other] = [observedWriter(kv), observedWriter(kv)];
      await one.writer.put('query-storages', 's', STORAGE);
    });
    describe('references', () => {
      references();
    });
    describe('heads', () => {
      heads();
    });
  });
}

function references(): void {
  test.each([{}, { dryRun: true }])('a dangling reference is refused by name with %j', async (options) => {
    await expect(one.writer.put('query-routes', 'a.b', routeTo('t'), options)).rejects.toThrow(
      'query-storages/t',
    );
    await one.writer.put('query-routes', 'a.b', routeTo('s'));
    await expect(one.writer.delete('query-storages', 's', options)).rejects.toThrow('query-routes a.b');
    await one.writer.delete('query-routes', 'a.b');
    expect((await one.writer.delete('query-storages', 's', options)).changed).toBe(true);
  });

  test('a route is refused if its storage is deleted after the check', async () => {
    one.beforeTransaction(() => other.writer.delete('query-storages', 's'));
    const put = one.writer.put('query-routes', 'a.b', routeTo('s'));
    await expect(put).rejects.toMatchObject({ reason: 'query_storage_missing' });
  });

  test('a storage is kept if a route starts to use it after the check', async () => {
    one.beforeTransaction(() => other.writer.put('query-routes', 'a.b', routeTo('s')));
    const deletion = one.writer.delete('query-storages', 's');
    await expect(deletion).rejects.toMatchObject({ reason: 'query_storage_in_use' });
  });
}

function heads(): void {
  test('a create lists nothing, and adds no key that an earlier release reads', async () => {
    const { document } = await one.writer.put('query-routes', 'system.cpu', routeTo('s'));
    expect(one.lists).toEqual([]);
    expect(await head()).toEqual({ sequence: 1, count: 1, recent: ['system.cpu'] });
    expect((await kv.get(headKeyOf('query-routes')))?.modifyIndex).toBe(document.version.index);
    expect((await kv.list('ringwatch/config/')).entries.map(({ key }) => key)).toEqual([
      'ringwatch/config/.meta',
    ]);
  });

  test('concurrent creates from two writers are all counted', async () => {
    const keys = Array.from({ length: 40 }, (_, at) => `db.t${at}`);
    await Promise.all(
      keys.map((key, at) => (at % 2 ? one : other).writer.put('query-routes', key, routeTo('s'))),
    );
    expect(await head()).toMatchObject({ sequence: 40, count: 40 });
  });

  test('a tombstone is subtracted once, however often it is purged', async () => {
    for (const key of ['a', 'b']) await one.writer.put('query-routes', key, routeTo('s'));
    const { document } = await one.writer.delete('query-routes', 'a');
    for (const { authority } of [one, other]) await authority.forget(document);
    expect(await head()).toMatchObject({ sequence: 3, count: 1 });
    expect(await kv.get(RINGWATCH.kvKeyOf('query-routes', 'a'))).toBeUndefined();
  });

  test.each(['corrupt', encodeHead({ sequence: 1, count: 10_000, recent: [] })])(
    'the head %s is recounted',
    async (value) => {
      await one.writer.put('query-routes', 'a', routeTo('s'));
      await kv.put(headKeyOf('query-routes'), value);
      await one.writer.put('query-routes', 'b', routeTo('s'));
      expect(await head()).toMatchObject({ count: 2, recent: ['b'] });
    },
  );
}
