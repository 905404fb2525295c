import { Fault } from '@ringwatch/kernel';
import { packValues, schemaOf, toWire, type Report } from '@ringwatch/metrics';
import { expect, test, vi } from 'vitest';
import { importReports } from './store-import.ts';
import { findDuplicates } from './stored-duplicates.ts';

type Queries = Parameters<typeof findDuplicates>[0];

const stored = [1, 2, 3].map((timestamp): Report => {
  const [schema, values] = [schemaOf(['a', 'b']), packValues([7, timestamp === 3 ? 8 : Number.NaN])];
  return { hostId: 'h', timestamp, intervalMs: 0, labels: undefined, schema, values, late: false };
});

/** Imports `a` at each stored timestamp into brokers that reject every report as a conflict. */
function importAgain(queries: Queries, values: readonly number[]) {
  const fault = new Fault('already_exists', 'another report is stored', { reason: 'conflict' });
  const send = async (reports: readonly Report[]) => {
    return { accepted: 0, late: 0, duplicates: 0, refusals: reports.map((report) => ({ report, fault })) };
  };
  async function* pages() {
    yield values.map((a, at) => ({ hostId: 'h', timestamp: at + 1, metrics: { a } }));
  }
  return importReports(pages(), {
    pushSamples: vi.fn(),
    ingest: { send },
    findDuplicates: (conflicts) => findDuplicates(queries, conflicts),
    log: () => undefined,
  });
}

test('a report without its absent series is a duplicate; other differences are conflicts', async () => {
  const getMetrics = async () => ({ ...toWire(stored), chunks: [], completeness: undefined });
  expect(await importAgain({ getMetrics }, [7, 9, 7])).toMatchObject({ duplicates: 1, refused: 2 });
});

test('conflicts remain refusals if the stored reports cannot be read', async () => {
  const getMetrics = () => Promise.reject(new Fault('permission_denied', 'the token may not read'));
  expect(await importAgain({ getMetrics }, [7, 7])).toMatchObject({ duplicates: 0, refused: 2 });
});
