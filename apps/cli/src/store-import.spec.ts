import { Fault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import type { FilePage } from './report-files/text-file.ts';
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
  const { reasons } = await importReports(pages(), { ingest: { send }, log: () => undefined });
  expect(reasons).toEqual([
    { reason: 'timestamp_invalid', count: 1, detail: expect.stringMatching(/^line 3: timestamp must be/) },
    { reason: 'conflict', count: 1, detail: 'line 7: another report is stored' },
  ]);
});
