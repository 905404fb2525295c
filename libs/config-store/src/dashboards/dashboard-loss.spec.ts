import { expect, test } from 'vitest';
import { idOf } from '../document.ts';
import { openWorld } from '../read/read-world.suite.ts';

test('a dashboard that the source of truth has lost is reported and kept, unlike a deleted one', async () => {
  const { clock, kv, store } = await openWorld();
  for (const key of ['lost', 'deleted']) await store.put('dashboards', key, { title: key, rows: [] });
  await store.delete('dashboards', 'deleted');
  await clock.advance(10_000);
  expect(store.lostDocuments).toEqual([]);

  await kv.delete('ringwatch/dashboards/lost');
  await clock.advance(10_000);
  expect(store.lostDocuments.map(idOf)).toEqual(['dashboards/lost']);
  expect((await store.list('dashboards')).missing).toMatchObject([{ value: { title: 'lost' } }]);
});
