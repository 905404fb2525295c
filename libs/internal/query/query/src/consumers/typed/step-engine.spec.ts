import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { BASELINE_DAYS } from './step-engine.ts';
import { DAY, HOUR, minutely, TypedBench } from './typed-bench.suite.ts';

/** The increases of the host `a` from both endpoints, which must agree. */
async function increases(bench: TypedBench, origin: number, start: number, end: number, seconds: number) {
  const stepped = await bench.stepped(origin, start, end, { seconds, function: 'increase' });
  const fleet = await bench.aggregate(origin, start, end, { metric: 'n_total', stepSeconds: seconds });
  expect(fleet.values).toEqual(stepped.values.filter(([, value]) => value !== undefined));
  return fleet.values;
}

describe.each([true, false])('with summaries %s', (hasSummaries) => {
  test('the step after a silence has the whole increase, wherever the query starts', async () => {
    const bench = new TypedBench(hasSummaries);
    const origin = bench.hourAgo(4);
    await bench.store(
      minutely('a', origin, 120, (n) => (n < 30 || n >= 90 ? { n_total: 10 * n } : undefined)),
    );
    for (const minute of [0, 20, 30, 45, 80, 90])
      expect(await increases(bench, origin, minute * 60, 6_000, 600)).toContainEqual([90, 700]);
  });

  test.each([HOUR, 5 * HOUR, 3 * DAY])(
    'a host that reports every %i s has its increases',
    async (interval) => {
      const bench = new TypedBench(hasSummaries);
      bench.retentionSeconds = 30 * DAY;
      const origin = bench.hourAgo(2);
      await bench.store(
        [2, 1, 0].map((age) => reportOf('a', origin - age * interval, { n_total: 50 - 7 * age })),
      );
      for (const step of [600, HOUR]) expect(await increases(bench, origin, 0, HOUR, step)).toEqual([[0, 7]]);
    },
  );

  test('a sample that is too old is no baseline, inside or before the range', async () => {
    const bench = new TypedBench(hasSummaries);
    bench.retentionSeconds = 30 * DAY;
    const origin = bench.hourAgo(2);
    for (const [host, days] of [
      ['a', BASELINE_DAYS + 1],
      ['b', BASELINE_DAYS],
    ] as const)
      await bench.store([
        reportOf(host, origin - days * DAY, { n_total: 1 }),
        reportOf(host, origin, { n_total: host === 'a' ? 100 : 8 }),
      ]);
    for (const start of [0, -20 * DAY]) {
      const request = { metric: 'n_total', stepSeconds: HOUR, together: 'sum' };
      expect((await bench.aggregate(origin, start, HOUR, request)).values).toContainEqual([0, 7]);
    }
  });

  test('every range, step and endpoint agrees with a model of the samples', async () => {
    for (const seed of [1, 2, 3]) {
      const random = new SeededRandom(seed);
      const below = (count: number) => Math.floor(random.next() * count);
      const bench = new TypedBench(hasSummaries);
      const origin = bench.hourAgo(7);
      const samples: { time: number; value: number; increase: number }[] = [];
      for (
        let [time, value] = [0, 1e6];
        time < 6 * HOUR;
        time += below(25) === 0 ? below(9_000) + 1 : 50 + below(20)
      ) {
        // A rise, a dip that counts 0, or a reset that counts the new value.
        const [kind, rise] = [below(20), below(1_000)];
        const isReset = kind === 0 && value > 10_000;
        const isDip = kind === 1 && value > 10_000;
        value = isReset ? rise : value + (isDip ? -100 : rise);
        samples.push({ time, value, increase: isDip || time === 0 ? 0 : rise });
      }
      await bench.store(samples.map(({ time, value }) => reportOf('a', origin + time, { n_total: value })));
      for (let round = 0; round < 12; round++) {
        const step = [600, 1_800, HOUR][round % 3] as number;
        const start = below(2) === 0 ? below(5 * HOUR) : below(5) * HOUR;
        const end = start + 1 + below(3 * HOUR);
        const expected = new Map<number, number>();
        for (const { time, increase } of samples.filter((one) => one.time >= start && one.time < end)) {
          const minute = (Math.floor(time / step) * step) / 60;
          expected.set(minute, (expected.get(minute) ?? 0) + increase);
        }
        expect(await increases(bench, origin, start, end, step), `seed ${seed}`).toEqual([...expected]);
      }
    }
  });
});

test('a series that the host omitted for a while has its own baseline', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(5);
  await bench.store(minutely('a', origin, 200, (n) => ({ other: 1, ...(n % 190 === 0 && { n_total: n }) })));
  const { plain } = await bench.stepped(origin, 190 * 60, 200 * 60, { seconds: 600, function: 'increase' });
  expect(plain.map(({ metrics }) => ({ ...metrics }))).toEqual([{ n_total: 190, other: 0 }]);
});
