import { EmbeddedConsul } from '@ringwatch/consul-client';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { ConfigWriter, SourceOfTruth } from '../index.ts';
import { purgeDashboards } from './purge-dashboards.ts';

const HOUR_MS = 3_600_000;

test('a deleted dashboard and its history are purged after a day', async () => {
  const kv = await EmbeddedConsul.open();
  onTestFinished(() => kv.close());
  const clock = new FakeClock();
  const authority = new SourceOfTruth(kv);
  const writer = new ConfigWriter({ authority, clock });
  for (const key of ['live', 'old', 'recent']) await writer.put('dashboards', key, { title: key, rows: [] });
  await writer.delete('dashboards', 'old');
  await clock.advance(24 * HOUR_MS);
  await writer.delete('dashboards', 'recent');
  const stop = new AbortController();
  const purging = purgeDashboards(authority, clock, silentLogger, stop.signal);
  await clock.advance(HOUR_MS);
  await expect
    .poll(async () => [...(await authority.readFamily('dashboards')).keys()])
    .toEqual(['live', 'recent']);
  stop.abort();
  await purging;
  await expect(writer.history('dashboards', 'old')).rejects.toMatchObject({ code: 'not_found' });
});
