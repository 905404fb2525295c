import { EmbeddedConsul } from '@ringwatch/consul-client';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter, SourceOfTruth } from '../index.ts';
import { DashboardIndex } from './dashboard-index.ts';

test('a listing includes every write, and reuses the summaries of unchanged documents', async () => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const writer = new ConfigWriter({ authority: new SourceOfTruth(kv) });
  for (const key of ['d', 'c', 'b', 'a']) await writer.put('dashboards', key, { title: key, rows: [] });
  const index = new DashboardIndex(kv);
  const before = await index.list();
  await writer.put('dashboards', 'b', { title: 'Renamed', uid: 'x1', tags: ['web'], rows: [] });
  await writer.delete('dashboards', 'c');
  await kv.put('ringwatch/dashboards/d', 'a manual edit');
  const after = await index.list();
  expect(after).toMatchObject([{ key: 'a' }, { key: 'b', title: 'Renamed', uid: 'x1', tags: ['web'] }]);
  expect(after[0]).toBe(before[0]);
});
