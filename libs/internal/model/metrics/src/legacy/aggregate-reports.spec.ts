import { describe, expect, test } from 'vitest';
import type { AggregationName } from '../aggregations/aggregation-names.ts';
import { packValues, toPlain, type PlainReport, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { summaryOf, type Summary } from '../summary/summary.ts';
import { ReportAggregator, type AggregateOptions } from './aggregate-reports.ts';

function report(timestamp: number, metrics: Readonly<Record<string, number>>): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId: 'a', timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
}

function aggregated(reports: readonly Report[], options: AggregateOptions): PlainReport['metrics'][] {
  const aggregator = new ReportAggregator(options);
  const steps = reports.flatMap((one) => aggregator.add(one) ?? []);
  const last = aggregator.end();
  return [...steps, ...(last === undefined ? [] : [last])].map((step) => {
    return { at: step.timestamp, ...toPlain(step).metrics };
  });
}

const LOADS = [4, 1, 3, 10, 12, 5].map((load1, i) => report(i * 20, { load1 }));

describe('aggregation', () => {
  test.each([
    ['avg', [8 / 3, 9]],
    ['min', [1, 5]],
    ['max', [4, 12]],
    ['last', [3, 5]],
  ] as const)('%s yields one value per step', (name, wanted) => {
    const steps = aggregated(LOADS, { stepSeconds: 60, aggregationOf: () => name });
    expect(steps).toEqual(wanted.map((load1, i) => ({ at: i * 60, load1 })));
  });

  test('increase counts across step boundaries and counter resets', () => {
    const counts = [100, 110, 130, 5, 25].map((n, i) => report(i * 30, { n_total: n }));
    const steps = aggregated(counts, { stepSeconds: 60, aggregationOf: () => 'increase' });
    expect(steps.map((step) => step['n_total'])).toEqual([10, 25, 20]);
  });

  test('the default aggregation is last for counters and avg for gauges', () => {
    const reports = [1, 2].map((n) => report(n, { load1: n, n_total: n }));
    expect(aggregated(reports, { stepSeconds: 10 })).toEqual([{ at: 0, load1: 1.5, n_total: 2 }]);
  });
});

test('a step contains only the metrics that were reported in it', () => {
  const reports = [
    report(0, { a: 1 }),
    report(10, { b: 2 }),
    report(11, { a: 3, b: 4 }),
    report(45, { a: 5 }),
  ];
  const aggregationOf = (): AggregationName => 'max';
  expect(aggregated(reports, { stepSeconds: 10, aggregationOf })).toEqual([
    { at: 0, a: 1 },
    { at: 10, a: 3, b: 4 },
    { at: 40, a: 5 },
  ]);
});

test('the interval of a step is always a valid report interval', () => {
  for (const stepSeconds of [12.345678, 1e10]) {
    const aggregator = new ReportAggregator({ stepSeconds });
    aggregator.add(report(0, { a: 1 }));
    expect(aggregator.end()?.intervalMs).toBe(stepSeconds === 1e10 ? 2 ** 32 - 1 : 12_346);
  }
});

test('no reports yield no steps', () => {
  expect(aggregated([], { stepSeconds: 10 })).toEqual([]);
});

test('a step states the number of its reports, and the time of the last unless that is summarised', () => {
  const aggregator = new ReportAggregator({ stepSeconds: 60 });
  const summary = summaryOf(LOADS.slice(3)) as Summary;
  const steps = [
    ...LOADS.slice(0, 3).map((one) => aggregator.add(one)),
    aggregator.join({ ...summary, hostId: 'a', timestamp: 60 }),
    aggregator.end(),
  ].filter((step) => step !== undefined);
  expect(steps.map((step) => aggregator.samplesOf(step))).toEqual([
    { reports: 3, lastTimestamp: 40 },
    { reports: 3, lastTimestamp: undefined },
  ]);
});
