import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { Average } from '../aggregations/average.ts';
import { increaseBetween } from '../counter.ts';
import { packValues, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { increaseWithin } from './rollup.ts';
import { createRowRollup, readRow } from './summary-row.ts';
import { joinSummaries, STATS, summaryOf, type Summary } from './summary.ts';

function report(timestamp: number, metrics: Readonly<Record<string, number>>): Report {
  const schema = schemaOf(Object.keys(metrics).sort());
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId: 'a', timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
}

function statsOf(summary: Summary | undefined, key: string): number[] {
  const at = (summary?.schema.keys.indexOf(key) ?? -1) * STATS;
  return Array.from((summary as Summary).stats.subarray(at, at + STATS));
}

function increaseOf(stats: Float64Array, at: number): number {
  return increaseWithin(readRow(stats, at, true, createRowRollup()));
}

test('a gauge is summarised as count, min, max, sum and last; decimal sums are exact', () => {
  const summary = summaryOf([0.1, 0.2, 0.7, Number.NaN].map((load1, i) => report(i, { load1 })));
  expect(summary?.reports).toBe(4);
  expect(statsOf(summary, 'load1')).toEqual([3, 0.1, 0.7, 1, 0.7]);
});

test('an infinite value makes the mean infinite, from values and from their summary', () => {
  const values = [Infinity, 1];
  const average = new Average();
  for (const value of values) average.add(value);
  expect(average.take()).toBe(Infinity);
  const { stats } = summaryOf(values.map((load1, i) => report(i, { load1 }))) as Summary;
  average.join(readRow(stats, 0, false, createRowRollup()));
  expect(average.take()).toBe(Infinity);
});

test('the mean of equal values is recovered from a summary that has an infinite sum', () => {
  const stats = Float64Array.of(2, 1.5e308, 1.5e308, Infinity, 1.5e308);
  const average = new Average();
  average.join(readRow(stats, 0, false, createRowRollup()));
  expect(average.take()).toBe(1.5e308);
});

test('a counter is summarised as count, first, level, loss and last', () => {
  const summary = summaryOf([100, 110, 5, 25].map((n_total, i) => report(i, { n_total })));
  expect(statsOf(summary, 'n_total')).toEqual([4, 100, 25, 110, 25]);
  expect(increaseOf((summary as Summary).stats, 0)).toBe(35);
});

test('a summary covers metrics that appear in only some reports', () => {
  const summary = summaryOf([report(0, { a: 1 }), report(1, { b: 2, c_total: 3 }), report(2, { a: 4 })]);
  expect(summary?.schema.keys).toEqual(['a', 'b', 'c_total']);
  expect(statsOf(summary, 'a')).toEqual([2, 1, 4, 5, 4]);
  expect(statsOf(summary, 'b')).toEqual([1, 2, 2, 2, 2]);
  expect(statsOf(summary, 'c_total')).toEqual([1, 3, 3, 0, 3]);
  expect(summaryOf([])).toBeUndefined();
});

test('a counter that dips and then resets never has a negative increase', () => {
  const spans = [[1_000], [900, 0, 5]].map(
    (readings) => summaryOf(readings.map((n_total, i) => report(i, { n_total }))) as Summary,
  );
  const joined = spans.reduce(joinSummaries);
  expect(increaseOf(joined.stats, 0)).toBe(5);
});

test('a dip raises the level and is not a loss', () => {
  const summary = summaryOf([500.1, 500.07, 500.3, 500.41].map((n_total, i) => report(i, { n_total })));
  expect(statsOf(summary, 'n_total')).toEqual([4, 500.1, 500.44, 0, 500.41]);
});

describe('merged summaries', () => {
  /** Generates a counter that sometimes resets and dips slightly in 1% of readings. */
  function readings(random: SeededRandom, count: number): number[] {
    let level = Math.floor(random.next() * 1_000);
    return Array.from({ length: count }, () => {
      if (random.next() < 0.02) level = 0;
      level += Math.floor(random.next() * 100);
      return random.next() < 0.01 ? level - 1 : level;
    });
  }

  test('equal the summary of all their reports', () => {
    const random = new SeededRandom(7);
    for (let run = 0; run < 200; run++) {
      const counts = readings(random, 60);
      const loads = counts.map(() => Math.round(random.next() * 1_000) / 100);
      const reports = counts.map((n_total, i) => report(i, { load1: loads[i] as number, n_total }));
      const cuts = [0, 7, 20, 21, 60];
      const parts = cuts.slice(1).map((end, i) => summaryOf(reports.slice(cuts[i], end)) as Summary);
      const joined = parts.reduce(joinSummaries);
      const whole = summaryOf(reports) as Summary;
      expect(statsOf(joined, 'load1')).toEqual(statsOf(whole, 'load1'));
      const counted = counts.reduce(
        (sum, count, i) => sum + increaseBetween(counts[i - 1] ?? count, count),
        0,
      );
      const at = whole.schema.keys.indexOf('n_total') * STATS;
      expect(increaseOf(whole.stats, at)).toBe(counted);
      expect(statsOf(joined, 'n_total')).toEqual(statsOf(whole, 'n_total'));
    }
  });
});
