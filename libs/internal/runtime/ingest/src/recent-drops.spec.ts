import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, formatSeriesKey } from '@ringwatch/metrics';
import { SampleBatch } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { RecentDrops } from './recent-drops.ts';

function open() {
  const clock = new FakeClock();
  const drops = new RecentDrops(clock, silentLogger);
  const dropHistogram = (sender: string, metric: string) => {
    const request = { batch: new SampleBatch(), metadata: [], histograms: { invalidMetric: metric } };
    const histograms = { written: 0, refused: 1, firstFault: new Fault('invalid_argument', 'refused') };
    drops.recordSamples({ written: 0, refused: 0, histograms }, request as never, sender);
  };
  return { clock, drops, dropHistogram };
}

test('a drop keeps its first metric, and ends ten minutes after its last repeat', async () => {
  const { clock, drops, dropHistogram } = open();
  dropHistogram('web', 'first');
  await clock.advance(500_000);
  dropHistogram('web', 'second');
  await clock.advance(500_000);
  expect(drops.list()).toMatchObject([{ reason: 'native_histogram', sender: 'web', metric: 'first' }]);
  await clock.advance(100_000);
  expect(drops.list()).toEqual([]);
});

test('senders beyond the tenth share one entry', () => {
  const { drops, dropHistogram } = open();
  for (let i = 0; i < 1_000; i++) dropHistogram(`s${i}`, 'm');
  expect(drops.list().slice(10)).toMatchObject([{ sender: '(others)' }]);
});

test.each(['"', '\\', '語', '\u0001'])('a name of many %j fits into a self-report', (character) => {
  const { drops, dropHistogram } = open();
  dropHistogram(character.repeat(5_000), character.repeat(5_000));
  const { sender = '', metric = '' } = drops.list()[0] ?? {};
  const labels = { reason: 'too_many_reports_per_second', sender, metric };
  const key = formatSeriesKey('ringwatch_sender_last_drop_timestamp_seconds', labels);
  expect(Buffer.byteLength(key)).toBeLessThan(DEFAULT_LIMITS.seriesKeyBytesMax);
});

test('a rejected request is recorded, unless its reason is known or it will be retried', () => {
  const { drops, dropHistogram } = open();
  dropHistogram('explained', 'm');
  drops.recordResponse(400, 'explained');
  drops.recordResponse(503, 'retrying');
  drops.recordResponse(401, 'revoked');
  expect(drops.list().map(({ reason }) => reason)).toEqual(['native_histogram', 'http_401']);
});

test('a report that its sender resends with its keys is no drop, and hides no other refusal', () => {
  const { drops } = open();
  const refusals = ['unknown_schema', 'too_many_metrics'].map((reason, index) => ({
    index,
    fault: new Fault('failed_precondition', reason, { reason }),
  }));
  drops.recordReports({ accepted: 0, duplicates: 0, late: 0, applied: [], refusals }, 'agent');
  expect(drops.list().map(({ reason }) => reason)).toEqual(['too_many_metrics']);
});
