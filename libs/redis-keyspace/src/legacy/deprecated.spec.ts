import { expect, test } from 'vitest';
import { Keyspace, rollupPeriodStart, trimBelow, ttlMsOf } from '../index.ts';

const retention = { rawMs: 60_000, historyMs: 600_000 };

test('ttlMsOf limits reports, chunks and schemas, but not hosts', () => {
  const kinds = ['report', 'chunk', 'schema', 'host', 'config'] as const;
  expect(kinds.map((kind) => ttlMsOf(kind, retention))).toEqual([
    60_000,
    600_000,
    87_000_000,
    undefined,
    undefined,
  ]);
});

test('trimBelow subtracts the raw retention and stops at 0', () => {
  expect([trimBelow(100.5, retention), trimBelow(10, retention)]).toEqual([40, 0]);
});

test('rollup keys and periods accept a resolution as their first argument', () => {
  const keys = new Keyspace();
  expect(keys.rollup('1h', 'web-1')).toBe(keys.rollup('web-1'));
  expect(keys.rollup('1m', 'web-1')).toBe('monitor:aggregation:1m:web-1');
  expect(keys.rollup('1m')).toBe('monitor:aggregation:1h:1m');
  const seconds = Date.UTC(2026, 2, 14, 15) / 1_000;
  expect(rollupPeriodStart('1m', seconds)).toBe(Date.UTC(2026, 2, 14) / 1_000);
  expect(rollupPeriodStart('1h', seconds)).toBe(Date.UTC(2026, 2, 1) / 1_000);
});
