import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ALL_FAMILIES, ConfigStore, MemoryCopy } from './index.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';
import { STORAGE } from './write/writer.suite.ts';

test("the folder keys of Consul's web page are not documents", async () => {
  const kv = await EmbeddedConsul.open();
  const folders = ALL_FAMILIES.map((family) => RINGWATCH.kvKeyOf(family, ''));
  for (const key of ['ringwatch/config/', 'ringwatch/config/routes/old/', ...folders]) await kv.put(key, '');
  const store = new ConfigStore({ kv, copy: new MemoryCopy() });
  onTestFinished(() => store.close());
  await store.put('query-storages', '1', STORAGE);
  await store.start();
  await expect.poll(() => store.relayReport).toMatchObject({ comparisons: 1, mismatches: 0 });
  expect(store.sources.flatMap(({ unreadable }) => unreadable)).toEqual([]);
  for (const family of ALL_FAMILIES) expect((await store.list(family)).unreadable).toEqual([]);
  expect((await store.plan({ documents: [], prune: ['routes', 'dashboards'] })).changes).toEqual([]);
});
