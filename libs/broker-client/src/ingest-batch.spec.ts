import { describe, expect, test } from 'vitest';
import type { BatchAck, ItemFault } from '@ringwatch/contracts';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { acknowledge, ITEM_ATTEMPTS_MAX, NAME_QUOTAS, newBatch } from './ingest-batch.ts';

const schema = schemaOf(['load1']);
const reports = ['a', 'b', 'c'].map((hostId): Report => ({
  hostId,
  timestamp: 1,
  intervalMs: 1_000,
  labels: undefined,
  schema,
  values: packValues([1]),
  late: false,
}));

const fault = (index: number, code: string, reason = code, retryAfterMs = 0): ItemFault => ({
  index,
  code,
  reason,
  detail: 'x',
  retryAfterMs,
});
const ack = (faults: ItemFault[], accepted = 0): BatchAck => ({
  sequence: 1,
  accepted,
  duplicates: 0,
  late: 0,
  faults,
  applied: [],
});

describe('an acknowledgement', () => {
  test('without faults ends the batch', () => {
    expect(acknowledge(newBatch(reports), ack([], 3)).state).toMatchObject({
      reports: [],
      accepted: 3,
      refusals: [],
    });
  });

  test('rejects reports with permanent faults, and keeps only the retryable reports', () => {
    const { state, retryAfterMs } = acknowledge(
      newBatch(reports),
      ack([fault(0, 'invalid_argument'), fault(2, 'unavailable', 'no_leader', 250)], 1),
    );
    expect(state.reports.map((report) => report.hostId)).toEqual(['c']);
    expect(state.refusals.map(({ report }) => report.hostId)).toEqual(['a']);
    expect(retryAfterMs).toBe(250);
  });

  test('accumulates counts over several attempts', () => {
    const first = acknowledge(newBatch(reports), ack([fault(0, 'unavailable')], 2)).state;
    const last = acknowledge(first, { ...ack([]), late: 1 }).state;
    expect(last).toMatchObject({ accepted: 3, late: 1, reports: [] });
  });

  test.each(['resource_exhausted', 'internal'])(
    'stops retrying after a few attempts on %s, but never on an unavailable broker',
    (code) => {
      let failing = newBatch(reports.slice(0, 1));
      let unavailable = newBatch(reports.slice(0, 1));
      for (let i = 0; i < ITEM_ATTEMPTS_MAX * 3; i++) {
        if (failing.reports.length > 0) failing = acknowledge(failing, ack([fault(0, code)])).state;
        unavailable = acknowledge(unavailable, ack([fault(0, 'unavailable')])).state;
      }
      expect([failing.attempts, failing.refusals.length]).toEqual([ITEM_ATTEMPTS_MAX, 1]);
      expect(unavailable.reports).toHaveLength(1);
    },
  );

  test.each(['deadline_exceeded', 'cancelled', 'aborted'])(
    'that ends with %s is sent again for as long as it takes, its outcome unknown',
    (code) => {
      let state = acknowledge(newBatch(reports), ack([fault(0, code), fault(2, code)], 1)).state;
      for (let i = 0; i < ITEM_ATTEMPTS_MAX * 10; i++)
        state = acknowledge(state, ack([fault(0, code, 'proposal_unknown'), fault(1, code)])).state;
      expect([state.refusals, state.reports.map(({ hostId }) => hostId)]).toEqual([[], ['a', 'c']]);
      expect(acknowledge(state, { ...ack([]), duplicates: 2 }).state).toMatchObject({
        reports: [],
        duplicates: 2,
      });
    },
  );

  test.each([...NAME_QUOTAS])(
    'that meets %s is handed back at once: the sender can leave names out',
    (reason) => {
      const { state } = acknowledge(
        newBatch(reports),
        ack([fault(1, 'resource_exhausted', reason, 60_000)], 2),
      );
      expect(state.reports).toEqual([]);
      expect(state.refusals).toMatchObject([
        { report: { hostId: 'b' }, fault: { reason, retryAfterMs: 60_000 } },
      ]);
    },
  );

  test('names the schemas whose keys must be sent again', () => {
    const { state, forgotten } = acknowledge(
      newBatch(reports),
      ack([fault(1, 'failed_precondition', 'unknown_schema')]),
    );
    expect([state.reports.length, forgotten]).toEqual([1, [schema.hash]]);
  });

  test('may have an unknown code or an index out of range', () => {
    const { state } = acknowledge(newBatch(reports), ack([fault(0, 'brand_new'), fault(99, 'unavailable')]));
    expect([state.refusals.length, state.reports.length]).toEqual([1, 0]);
  });
});
