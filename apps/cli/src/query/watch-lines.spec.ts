import type { ReceivedReport } from '@ringwatch/live-client';
import { expect, test } from 'vitest';
import { filtersOf, ReportLines } from './watch-lines.ts';

test('patterns are sorted into ids, names, series keys and globs', () => {
  const flags = { host: ['db-1', 'web-*'], label: ['a=b=c'], metric: ['load1', 'cpu_*', 'up{job="x"}'] };
  expect(filtersOf(flags)).toEqual({
    hosts: { ids: ['db-1'], globs: ['web-*'], labels: { a: 'b=c' } },
    metrics: { names: ['load1'], globs: ['cpu_*'], series: ['up{job="x"}'] },
  });
});

test.each([
  [{ label: ['rack'] }, 'is not name=value'],
  [{ label: ['=r7'] }, 'is not name=value'],
  [{ label: ['rack=a', 'rack=b'] }, 'has two values'],
  [{ host: [''] }, 'must not be empty'],
])('%j is rejected', (flags, message) => {
  expect(() => filtersOf(flags)).toThrow(message);
});

test('each report is printed once with its labels, and gaps become warnings', () => {
  const warnings: string[] = [];
  const lines = new ReportLines((message) => warnings.push(message), true);
  const flags = { seenAtMs: 0, older: false, repeated: false };
  const report: ReceivedReport = { host: 'a', timestamp: 1, keys: ['x', 'y'], values: [-0, null], ...flags };
  const hosts = [{ host: 'a', intervalMs: 0, labels: { rack: 'r7' } }];
  const snapshot = { type: 'snapshot', first: true, last: true, limited: undefined, hosts } as const;
  expect(lines.of({ ...snapshot, reports: [{ ...report, repeated: true }] })).toEqual([]);
  expect(lines.of({ type: 'reports', hosts: [], reports: [report] })).toEqual([
    '{"hostId":"a","timestamp":1,"labels":{"rack":"r7"},"metrics":{"x":-0}}\n',
  ]);
  expect(lines.of({ type: 'reports', hosts: [], reports: [{ ...report, keys: [], values: [] }] })).toEqual(
    [],
  );
  lines.of({ type: 'gap', skipped: 9, reason: 'every_ms' });
  lines.of({ type: 'gap', skipped: 7, reason: 'slow_reader' });
  lines.of({ type: 'reset', reason: 'position_expired' });
  expect(warnings).toEqual([
    expect.stringContaining('7 reports'),
    expect.stringContaining('position_expired'),
  ]);
});

test.each([
  ['no host', [[]], 1],
  ['no value of the metric', [[[null]]], 1],
  ['a match in its first part', [[[1]], []], 0],
  ['a match in its last part', [[], [[1]]], 0],
])('a snapshot with %s warns only if nothing matches', (_, parts, count) => {
  const warnings: string[] = [];
  const lines = new ReportLines((message) => warnings.push(message), true);
  const report = { host: 'a', timestamp: 1, keys: ['x'], seenAtMs: 0, older: false, repeated: false };
  for (const [i, part] of parts.entries()) {
    const [first, last] = [i === 0, i === parts.length - 1];
    const reports = part.map((values) => ({ ...report, values }));
    lines.of({ type: 'snapshot', first, last, limited: undefined, hosts: [], reports });
  }
  expect(warnings).toEqual(
    Array(count).fill('no report matches yet; waiting for new reports (imported series need --samples)'),
  );
});
