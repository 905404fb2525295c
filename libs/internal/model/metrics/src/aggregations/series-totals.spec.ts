import { expect, test } from 'vitest';
import { SeriesTotals } from '../legacy/series-totals.ts';
import { packValues, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { summaryOf, type Summary } from '../summary/summary.ts';
import type { AggregationName } from './aggregation-names.ts';
import { mergeTotals, combineSeries, type StepTotal } from './series-totals.ts';

const WINDOW = 600;

/** Summarises a host's readings in one window. */
function spanOf(
  hostId: string,
  key: string,
  readings: readonly number[],
): Parameters<SeriesTotals['add']>[1] {
  const reports = readings.map((value, i): Report => {
    const common = { hostId, intervalMs: 1_000, labels: undefined, late: false };
    return { ...common, timestamp: i, schema: schemaOf([key]), values: packValues([value]) };
  });
  return { hostId, key, stats: (summaryOf(reports) as Summary).stats, at: 0 };
}

function totalsOf(aggregation: AggregationName, key: string): ReadonlyMap<number, StepTotal> {
  const isCounter = key.endsWith('_total');
  const totals = new SeriesTotals({ stepSeconds: 2 * WINDOW, aggregation, isCounter });
  const windows = [
    { a: [1, 5], b: [100] },
    { a: [9], b: [110, 120] },
    { a: [10, 20], c: [7] },
  ];
  for (const [i, hosts] of windows.entries())
    for (const [hostId, readings] of Object.entries(hosts))
      totals.add(i * WINDOW, spanOf(hostId, key, readings));
  return totals.totals(0);
}

test.each([
  ['avg', 'sum', [5 + 110, 15 + 7]],
  ['min', 'min', [1, 7]],
  ['max', 'max', [120, 20]],
  ['avg', 'avg', [(5 + 110) / 2, 11]],
] as const)('reduces a gauge by %s and combines the series by %s', (aggregation, together, wanted) => {
  const totals = totalsOf(aggregation, 'load1');
  expect(Array.from(totals.values(), (total) => combineSeries(total, together))).toEqual(wanted);
  expect(Array.from(totals, ([step, { series }]) => [step, series])).toEqual([
    [0, 2],
    [2 * WINDOW, 2],
  ]);
});

test('a counter continues from the previous step, and a new counter from its first value', () => {
  const totals = totalsOf('increase', 'n_total');
  expect(Array.from(totals.values(), (total) => combineSeries(total, 'sum'))).toEqual([8 + 20, 11]);
  expect(Array.from(totalsOf('last', 'n_total').values(), ({ sum }) => sum)).toEqual([129, 27]);
});

test('totals of several partitions can be merged', () => {
  const one = { series: 2, sum: 10, least: 1, greatest: 9 };
  expect(mergeTotals(undefined, mergeTotals(one, { series: 1, sum: 20, least: 20, greatest: 20 }))).toEqual({
    series: 3,
    sum: 30,
    least: 1,
    greatest: 20,
  });
});
