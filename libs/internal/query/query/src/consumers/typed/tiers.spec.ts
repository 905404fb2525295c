/** The same samples give the same result from reports, window summaries and hourly rollups. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { increaseBetween } from '@ringwatch/metrics';
import { describe, expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { HOUR, minutely, TypedBench } from './typed-bench.suite.ts';

const MAX = Number.MAX_VALUE;
const MINUTES = 200;

interface Counter {
  readonly key: string;
  readonly values: readonly number[];
  readonly increase: number;
}

function counterWithDip(minute: number): Counter {
  const values = Array.from({ length: 180 }, (_, i) => 1e6 + 1_000 * i - (i >= minute ? 101_000 : 0));
  return { key: `dip_${minute}_total`, values, increase: 178_000 };
}

/** A mix of dips and resets, whose increase is the sum over neighbouring samples. */
function randomCounter(seed: number): Counter {
  const random = new SeededRandom(seed);
  let value = 10_000;
  const values = Array.from({ length: MINUTES }, () => {
    const falls = random.next() < 0.3;
    const kept = random.next() < 0.9 ? 1 - random.next() / 7 : random.next();
    value = Math.floor(falls ? value * kept : value + random.next() * 1_000);
    return value;
  });
  const increase = sum(values.map((one, i) => increaseBetween(values[i - 1] ?? one, one)));
  return { key: `seed_${seed}_total`, values, increase };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

const COUNTERS: readonly Counter[] = [
  ...[5, 10, 59, 60, 61].map(counterWithDip),
  ...Array.from({ length: 50 }, (_, seed) => randomCounter(seed)),
  { key: 'huge_total', values: [1e18, 5, 7], increase: 7 },
];

const MEANS = [
  { values: [1.5e308, 1.5e308], mean: 1.5e308 },
  { values: [-MAX, -MAX, -MAX], mean: -MAX },
  { values: [2 ** 1023, 2 ** 1023, 2 ** 1022, 0], mean: 5 * 2 ** 1020 },
  { values: [1.5e308, 1.5e308, -1.5e308, -1.5e308], mean: 0 },
  { values: [5e-324, 5e-324], mean: 5e-324 },
];
/** A summary keeps the small terms only within its window. */
const CANCELLING = [
  { values: [1e16, 1, -1e16, 1], mean: 0.5 },
  { values: [1e15, 0.3, -1e15, 0.3], mean: 0.15 },
];

describe.each([true, false])('with summaries %s', (hasSummaries) => {
  /** `origin` is the start of a step of two hours. */
  function open(): { bench: TypedBench; origin: number } {
    const bench = new TypedBench(hasSummaries);
    const hour = bench.hourAgo(6);
    return { bench, origin: hour - (hour % (2 * HOUR)) };
  }

  test('the increase of a counter with dips and resets does not depend on the step', async () => {
    const { bench, origin } = open();
    const metricsAt = (minute: number): Record<string, number> =>
      Object.fromEntries(
        COUNTERS.filter(({ values }) => minute < values.length).map(({ key, values }) => [
          key,
          values[minute]!,
        ]),
      );
    await bench.store(minutely('a', origin, MINUTES, metricsAt));
    for (const seconds of [600, 1_800, HOUR, 4 * HOUR]) {
      const { plain } = await bench.stepped(origin, 0, 4 * HOUR, { seconds, function: 'increase' });
      for (const { key, increase } of COUNTERS) {
        const fleet = await bench.aggregate(origin, 0, 4 * HOUR, { metric: key, stepSeconds: seconds });
        expect(sum(plain.map(({ metrics }) => metrics[key] ?? 0)), `${key}, step ${seconds}`).toBe(increase);
        expect(sum(fleet.steps.map(({ value }) => value)), `fleet's ${key}, step ${seconds}`).toBe(increase);
      }
    }
  });

  test.each([
    ...MEANS.map((one) => ({ ...one, intervals: [1, 300, 600, 1_800] })),
    ...CANCELLING.map((one) => ({ ...one, intervals: [1] })),
  ])('the mean of $values over time is $mean', async ({ values, mean, intervals }) => {
    const { bench, origin } = open();
    const reportsEvery = (interval: number) =>
      values.map((load, i) =>
        reportOf(`every-${interval}`, origin + i * interval, { load }, { interval: `${interval}` }),
      );
    await bench.store(intervals.flatMap(reportsEvery));
    for (const interval of intervals) {
      const hostId = `every-${interval}`;
      const labels = { interval: `${interval}` };
      const stepped = await bench.stepped(origin, 0, 2 * HOUR, { hostId, seconds: 2 * HOUR });
      const fleet = await bench.aggregate(origin, 0, 2 * HOUR, { labels, stepSeconds: 2 * HOUR });
      expect(stepped.values, `host ${hostId}`).toEqual([[0, mean]]);
      expect(fleet.values, `fleet of ${hostId}`).toEqual([[0, mean]]);
    }
  });

  test.each([...MEANS, ...CANCELLING])(
    'the mean of hosts with $values is $mean',
    async ({ values, mean }) => {
      const { bench, origin } = open();
      await bench.store(values.map((load, i) => reportOf(`host-${i}`, origin, { load })));
      const fleet = await bench.aggregate(origin, 0, 600, { stepSeconds: 600, together: 'avg' });
      expect(fleet.values).toEqual([[0, mean]]);
    },
  );

  test('each function reduces the metrics that a step has, and the default follows their kind', async () => {
    const { bench, origin } = open();
    const reportAt = (minute: number, metrics: Record<string, number>) =>
      reportOf('a', origin + minute * 60, metrics);
    await bench.store([
      reportAt(0, { load: 4, n_total: 1 }),
      reportAt(1, { load: 1, n_total: 2 }),
      reportAt(2, { load: 1.5 }),
      reportAt(3, { load: 1.5 }),
      reportAt(20, { other: 7 }),
    ]);
    const { plain } = await bench.stepped(origin, 0, HOUR, { seconds: 600 });
    expect(plain.map(({ metrics }) => metrics)).toEqual([{ load: 2, n_total: 2 }, { other: 7 }]);
    for (const [name, value] of Object.entries({ avg: 2, min: 1, max: 4, last: 1.5 })) {
      const request = { seconds: 600, function: name, metrics: ['load'] };
      expect((await bench.stepped(origin, 0, 600, request)).values, `function ${name}`).toEqual([[0, value]]);
    }
  });

  test('the interval of a step is always a valid report interval', async () => {
    const { bench, origin } = open();
    await bench.store([reportOf('a', origin, { load: 1 })]);
    const intervalAt = async (seconds: number) =>
      (await bench.stepped(origin, 0, 600, { seconds })).reports[0]?.intervalMs;
    expect(await intervalAt(12.345678)).toBe(12_346);
    expect(await intervalAt(1e7)).toBe(2 ** 32 - 1);
  });
});
