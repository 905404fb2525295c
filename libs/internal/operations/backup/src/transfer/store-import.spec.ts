import { Fault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { decodeSampleBatch } from '@ringwatch/samples';
import { expect, test, vi } from 'vitest';
import type { FilePage } from '../report-files/text-file.ts';
import { importReports } from './store-import.ts';

test('a refusal names the line of its report, and a report in a file needs a timestamp', async () => {
  async function* pages(): AsyncGenerator<FilePage> {
    const report = { hostId: 'a', metrics: { load1: 1 } };
    yield Object.assign([report, { ...report, timestamp: 1 }], { lines: [3, 7] });
  }
  const fault = new Fault('already_exists', 'another report is stored', { reason: 'conflict' });
  const send = async (reports: readonly Report[]) => {
    return { accepted: 0, late: 0, duplicates: 0, refusals: reports.map((report) => ({ report, fault })) };
  };
  const { reasons } = await importReports(pages(), {
    ingest: { send },
    pushSamples: vi.fn(),
    log: () => undefined,
  });
  expect(reasons).toEqual([
    { reason: 'timestamp_invalid', count: 1, detail: expect.stringMatching(/^line 3: timestamp must be/) },
    { reason: 'conflict', count: 1, detail: 'line 7: another report is stored' },
  ]);
});

test('lines of samples are sent apart from reports, and their refusals are counted', async () => {
  const line = { version: 1, series: 'up', timestampsMs: [1, 2, 3], values: [1, 'stale', 1] };
  async function* pages(): AsyncGenerator<FilePage> {
    yield Object.assign([{ ...line, values: [] }, line], { lines: [4, 5] });
  }
  const firstFault = new Fault('out_of_range', 'too far ahead', { reason: 'timestamp_in_future' });
  const pushSamples = async (bytes: Buffer) => {
    expect(decodeSampleBatch(bytes).batch.hosts).toMatchObject([{ timesMs: [1, 2, 3], stale: new Set([1]) }]);
    return { written: 1, refused: 2, firstFault };
  };
  expect(
    await importReports(pages(), { ingest: { send: vi.fn() }, pushSamples, log: vi.fn() }),
  ).toMatchObject({
    samples: 1,
    refused: 3,
    reasons: [
      { reason: 'sample_line_invalid', count: 1, detail: expect.stringMatching(/^line 4: /) },
      { reason: 'timestamp_in_future', count: 2 },
    ],
  });
});
