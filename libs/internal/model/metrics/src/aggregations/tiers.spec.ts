/** The same samples give the same result from reports, window summaries and hourly rollups. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { increaseBetween } from '../counter.ts';
import { SeriesTotals } from '../legacy/series-totals.ts';
import { packValues, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { decodeDay, encodeDay, hoursOf } from '../summary/summary-values.ts';
import { joinSummaries, summaryOf, type Summary } from '../summary/summary.ts';
import { ReportAggregator } from '../legacy/aggregate-reports.ts';
import type { AggregationName } from './aggregation-names.ts';
import { combineSeries, mergeTotals, type StepTotal } from './series-totals.ts';

const HOUR = 3_600;
const MAX = Number.MAX_VALUE;

function reportsOf(key: string, values: readonly number[], intervalSeconds: number): Report[] {
  const common = { hostId: 'a', intervalMs: 0, labels: undefined, late: false, schema: schemaOf([key]) };
  return values.map((value, i) => ({
    ...common,
    timestamp: i * intervalSeconds,
    values: packValues([value]),
  }));
}

/** Returns the summary after a round trip through the stored format. */
function stored(summary: Summary): Summary {
  return hoursOf(decodeDay(encodeDay(new Map([[0, summary]]))), () => summary.schema).get(0) as Summary;
}

function spansOf<T>(items: readonly T[], timeOf: (item: T) => number, seconds: number): [number, T[]][] {
  const startOf = (item: T): number => Math.floor(timeOf(item) / seconds) * seconds;
  const starts = [...new Set(items.map(startOf))];
  return starts.map((start) => [start, items.filter((item) => startOf(item) === start)]);
}

/** Returns the values of the steps, for each tier and for both step engines. */
function stepsByTier(
  reports: readonly Report[],
  aggregation: AggregationName,
  stepSeconds: number,
): Record<string, number[]> {
  const windows = spansOf(reports, ({ timestamp }) => timestamp, 600).map(([timestamp, some]) => {
    return { ...stored(summaryOf(some) as Summary), hostId: 'a', timestamp };
  });
  const hours = spansOf(windows, ({ timestamp }) => timestamp, HOUR).map(([timestamp, some]) => {
    return { ...stored((some as Summary[]).reduce(joinSummaries)), hostId: 'a', timestamp };
  });
  const ofHost = (feed: (aggregator: ReportAggregator) => (Report | undefined)[]): number[] => {
    const aggregator = new ReportAggregator({ stepSeconds, aggregationOf: () => aggregation });
    return [...feed(aggregator), aggregator.end()].flatMap((step) => step?.values.readDoubleLE(0) ?? []);
  };
  const fleet = new SeriesTotals({ stepSeconds, aggregation, isCounter: aggregation === 'increase' });
  for (const { timestamp, stats } of windows) fleet.add(timestamp, { hostId: 'a', key: 'k', stats, at: 0 });
  return {
    reports: ofHost((aggregator) => reports.map((report) => aggregator.add(report))),
    windows: ofHost((aggregator) => windows.map((window) => aggregator.join(window))),
    fleet: Array.from(fleet.totals(0).values(), (total) => combineSeries(total, 'avg')),
    ...(stepSeconds % HOUR === 0 && {
      hours: ofHost((aggregator) => hours.map((hour) => aggregator.join(hour))),
    }),
  };
}

/** Returns the distinct totals over all tiers and steps. */
function totalIncreases(values: readonly number[]): number[] {
  const totals = [600, 1_800, HOUR, 4 * HOUR]
    .flatMap((step) => Object.values(stepsByTier(reportsOf('n_total', values, 60), 'increase', step)))
    .map((steps) => steps.reduce((sum, value) => sum + value));
  return [...new Set(totals)];
}

describe('the increase of a counter', () => {
  test.each([5, 10, 59, 60, 61])('continues right after a dip at minute %i', (dip) => {
    const values = Array.from({ length: 180 }, (_, i) => 1e6 + 1_000 * i - (i >= dip ? 101_000 : 0));
    expect(totalIncreases(values)).toEqual([178_000]);
  });

  test('is the sum over neighbouring samples, with any mix of dips and resets', () => {
    for (let seed = 0; seed < 50; seed++) {
      const random = new SeededRandom(seed);
      let value = 10_000;
      const values = Array.from({ length: 200 }, () => {
        const falls = random.next() < 0.3;
        const kept = random.next() < 0.9 ? 1 - random.next() / 7 : random.next();
        return (value = Math.floor(falls ? value * kept : value + random.next() * 1_000));
      });
      const total = values.reduce((sum, one, i) => sum + increaseBetween(values[i - 1] ?? one, one), 0);
      expect(totalIncreases(values), `seed ${seed}`).toEqual([total]);
    }
  });

  test('is exact after the reset of a very large counter', () => {
    expect(totalIncreases([1e18, 5, 7])).toEqual([7]);
  });
});

describe('a mean', () => {
  const cases = [
    { values: [1.5e308, 1.5e308], mean: 1.5e308 },
    { values: [-MAX, -MAX, -MAX], mean: -MAX },
    { values: [2 ** 1023, 2 ** 1023, 2 ** 1022, 0], mean: 5 * 2 ** 1020 },
    { values: [1.5e308, 1.5e308, -1.5e308, -1.5e308], mean: 0 },
    { values: [5e-324, 5e-324], mean: 5e-324 },
    { values: [Infinity, 1], mean: Infinity },
  ];
  const cancelling = [
    { values: [1e16, 1, -1e16, 1], mean: 0.5 },
    { values: [1e15, 0.3, -1e15, 0.3], mean: 0.15 },
  ];

  test.each(cases)('of $values is $mean in every tier', ({ values, mean }) => {
    for (const interval of [1, 300, 600, 1_800])
      for (const [tier, steps] of Object.entries(
        stepsByTier(reportsOf('g', values, interval), 'avg', 2 * HOUR),
      ))
        expect(steps, `${tier}, every ${interval} s`).toEqual([mean]);
  });

  test.each(cancelling)('of $values in one window keeps the small terms', ({ values, mean }) => {
    for (const steps of Object.values(stepsByTier(reportsOf('g', values, 1), 'avg', HOUR)))
      expect(steps).toEqual([mean]);
  });

  test.each([...cases, ...cancelling])(
    'of hosts with $values is $mean in any partitions',
    ({ values, mean }) => {
      for (const partitions of [1, 2, 4]) {
        const totals = Array.from(
          { length: partitions },
          () => new SeriesTotals({ stepSeconds: 600, aggregation: 'avg', isCounter: false }),
        );
        for (const [i, report] of reportsOf('g', values, 1).entries()) {
          const { stats } = summaryOf([report]) as Summary;
          totals[i % partitions]?.add(0, { hostId: `host-${i}`, key: 'g', stats, at: 0 });
        }
        const total = totals.map((one) => one.totals(0).get(0)).reduce((a, b) => mergeTotals(a, b));
        expect(combineSeries(total as StepTotal, 'avg')).toBe(mean);
      }
    },
  );

  test('of equal values is recovered from a summary in which release 3ab8ab0 stored an infinite sum', () => {
    const aggregator = new ReportAggregator({ stepSeconds: HOUR });
    const stats = Float64Array.of(2, 1.5e308, 1.5e308, Infinity, 1.5e308);
    aggregator.join({ hostId: 'a', timestamp: 0, schema: schemaOf(['g']), reports: 2, stats });
    expect(aggregator.end()?.values.readDoubleLE(0)).toBe(1.5e308);
  });
});
