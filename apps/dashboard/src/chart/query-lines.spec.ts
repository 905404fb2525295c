import { expect, test } from 'vitest';
import { stepFor } from '@ringwatch/dashboards';
import type { Labels, QueryResult } from './prometheus-api.ts';
import { seriesNames } from './promql-text.ts';
import { linesOf } from './query-lines.ts';
import { columnOf, stepsWithin } from './query-steps.ts';

const STEPS = { start: 10, end: 50, step: 10 };

test('steps are round multiples inside the range, and there is always one', () => {
  expect([1, 3_600, 1_296_000, 1e9].map((seconds) => stepFor(seconds))).toEqual([1, 10, 3_600, 33 * 86_400]);
  expect(stepsWithin({ start: 3.5, end: 59 }, 10)).toEqual(STEPS);
  expect(stepsWithin({ start: 11, end: 12 }, 10)).toEqual({ start: 10, end: 10, step: 10 });
});

test('missing and non-finite samples are gaps', () => {
  const samples = [
    [10, '1'],
    [30, 'NaN'],
    [40, '+Inf'],
    [50, '-2e3'],
  ] as const;
  expect(columnOf(samples, STEPS)).toEqual([1, null, null, null, -2_000]);
});

test('a line is named by the labels that distinguish it', () => {
  const labels = (instance: string, mode: string): Labels => ({
    __name__: 'x',
    job: 'ringwatch',
    instance,
    mode,
  });
  expect(seriesNames([labels('a', 'user'), labels('a', 'idle')])).toEqual(['user', 'idle']);
  expect(seriesNames([labels('a', 'user'), labels('b\u202E', 'idle')])).toEqual(['a', 'b⟨U+202E⟩']);
  expect(seriesNames([labels('a', 'x'), labels('a', 'y'), labels('b', 'x')])[2]).toBe('b mode="x"');
  expect(seriesNames([labels('a', 'user')])).toEqual(['x a mode="user"']);
});

test('a query with many series does not displace the other queries', () => {
  const result = (...ids: string[]): QueryResult => ({
    series: ids.map((instance) => ({ metric: { instance }, values: [] })),
    truncated: false,
    warnings: [],
  });
  const queries = [{ expr: 'many' }, { expr: 'one', legend: 'median' }];
  const lines = linesOf({ steps: STEPS, queries, results: [result('a', 'b', 'c'), result('d')] }, 3);
  expect(lines.series.map(({ label }) => label)).toEqual(['a', 'b', 'median']);
  expect(lines.truncated).toBe(true);
});

test('the series with the highest peaks are drawn, in the order of the result', () => {
  const peaks = { a: 'NaN', b: '-7', c: '-2', d: '+Inf', e: '9' };
  const series = Object.entries(peaks).map(([instance, peak]) => ({
    metric: { instance },
    values: [
      [10, peak],
      [20, '-8'],
    ] as const,
  }));
  const results = [{ series, truncated: false, warnings: [] }];
  const lines = linesOf({ steps: STEPS, queries: [{ expr: 'x' }], results }, 2);
  expect(lines.series.map(({ label }) => label)).toEqual(['c', 'e']);
});

test('a comparison pairs series by their labels, and keeps a series that has ended since', () => {
  const resultOf = (values: Record<string, number>) => ({
    series: Object.entries(values).map(([pod, value]) => ({
      metric: { pod },
      values: [[0, String(value)] as const],
    })),
    truncated: false,
    warnings: [],
  });
  const { series, points } = linesOf(
    {
      steps: { start: 0, end: 0, step: 1 },
      queries: [{ expr: 'up' }],
      results: [resultOf({ new: 1, both: 2 })],
      earlier: [resultOf({ both: 3, old: 4 })],
    },
    10,
  );
  expect(series.map(({ label }) => label)).toEqual(['new', 'both', 'old']);
  expect(points.columns).toEqual([[1], [2], [null]]);
  expect(points.earlier?.columns).toEqual([[null], [3], [4]]);
});
