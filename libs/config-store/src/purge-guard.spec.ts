import { EmbeddedConsul } from '@ringwatch/consul-client';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter } from './config-writer.ts';
import { PurgeGuard } from './purge-guard.ts';
import { SourceOfTruth } from './source-of-truth.ts';

const DAY_MS = 86_400_000;

test('a process that starts a year ahead keeps a tombstone for a day of running time', async () => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const authority = new SourceOfTruth(kv);
  const clock = new FakeClock();
  const writer = new ConfigWriter({ authority, clock });
  for (const key of ['live', 'deleted']) await writer.put('dashboards', key, { title: key, rows: [] });
  await writer.delete('dashboards', 'deleted');
  const { documents } = await authority.list('dashboards');
  const ahead = new FakeClock(clock.nowMs() + 365 * DAY_MS);
  const guard = new PurgeGuard(ahead);
  expect(guard.selectDue(documents)).toEqual([]);
  await ahead.advance(DAY_MS - 1);
  expect(guard.selectDue(documents)).toEqual([]);
  await ahead.advance(1);
  expect(guard.selectDue(documents)).toMatchObject([{ key: 'deleted' }]);
});
