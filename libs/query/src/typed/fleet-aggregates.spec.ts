import type { AggregateHostsRequest } from '@ringwatch/contracts';
import { describe, expect, test } from 'vitest';
import { reportOf } from '../query-bench.suite.ts';
import { DAY, HOUR, minutely, TypedBench } from './typed-bench.suite.ts';

/** Two hosts in each partition. */
const HOSTS = ['web-1', 'web-4', 'db-1', 'db-4'];

describe.each([true, false])('with summaries %s', (hasSummaries) => {
  test('series of all partitions are combined, and filtered by current host labels', async () => {
    const bench = new TypedBench(hasSummaries);
    const origin = bench.hourAgo(3);
    await bench.store(HOSTS.flatMap((host, i) => minutely(host, origin, 20, () => ({ load: 2 ** i }))));
    await bench.store([reportOf('db-1', bench.now, { load: 0 }, { role: 'db' })]);
    const firstStep = async (request: Partial<AggregateHostsRequest>) =>
      (await bench.aggregate(origin, 0, HOUR, request)).steps[0];
    expect(await firstStep({})).toEqual({ timestamp: origin, value: 3.75, series: 4 });
    expect(await firstStep({ together: 'sum' })).toMatchObject({ value: 15 });
    expect(await firstStep({ together: 'min' })).toMatchObject({ value: 1 });
    expect(await firstStep({ together: 'max' })).toMatchObject({ value: 8 });
    expect(await firstStep({ labels: { role: 'db' } })).toMatchObject({ value: 4, series: 1 });
    expect(await firstStep({ onlyHosts: { patterns: ['web-*'] } })).toMatchObject({ value: 1.5, series: 2 });
  });

  test('only samples in the range count, also where it cuts a step or a window', async () => {
    const bench = new TypedBench(hasSummaries);
    const origin = bench.hourAgo(4);
    await bench.store(minutely('a', origin, 180, (load) => ({ load })));
    const of = async (name: string, from: number, to: number) =>
      (
        await bench.aggregate(origin, from * 60, to * 60, { stepSeconds: HOUR, function: name })
      ).values.flat();
    expect(await of('max', 0, 90)).toEqual([0, 59, 60, 89]);
    expect(await of('max', 60, 93.5)).toEqual([60, 93]);
    expect(await of('min', 24.5, 125)).toEqual([0, 25, 60, 60, 120, 120]);
    expect(await of('avg', 62, 65)).toEqual([60, 63]);
  });

  test('the mean of values near the largest number is finite', async () => {
    const bench = new TypedBench(hasSummaries);
    const origin = bench.hourAgo(3);
    await bench.store(HOSTS.flatMap((host) => minutely(host, origin, 2, () => ({ load: 1.5e308 }))));
    expect((await bench.aggregate(origin, 0, HOUR, {})).values).toEqual([[0, 1.5e308]]);
  });

  test('a selector matches by a subset of labels, unless a host has exactly that series', async () => {
    const bench = new TypedBench(hasSummaries);
    const origin = bench.hourAgo(3);
    const cpus = { 'cpu{id="0",mode="idle"}': 1, 'cpu{id="1",mode="idle"}': 2, 'cpu{id="0",mode="user"}': 4 };
    await bench.store([
      reportOf('a', origin, cpus),
      reportOf('b', origin, { ...cpus, 'cpu{mode="idle"}': 8 }),
    ]);
    const found = await bench.aggregate(origin, 0, HOUR, { metric: 'cpu{mode="idle"}', together: 'sum' });
    expect([found.steps, found.warnings]).toEqual([[{ timestamp: origin, value: 11, series: 3 }], undefined]);
    const { steps, warnings } = await bench.aggregate(origin, 0, HOUR, { metric: 'cpus' });
    expect([steps, warnings?.messages]).toEqual([[], [expect.stringContaining('no series matches cpus')]]);
  });
});

test('summaries replace the scan of their windows', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(minutely('a', origin, 60, (load) => ({ load })));
  bench.pagesRead = 0;
  expect((await bench.aggregate(origin, 0, HOUR, { stepSeconds: HOUR })).values).toEqual([[0, 29.5]]);
  expect(bench.pagesRead).toBe(0);
});

test('the summaries of a deleted host do not count for its successor', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(HOSTS.flatMap((host) => minutely(host, origin, 1, () => ({ load: 1 }))));
  await bench.benchOf('db-1').replica.deleteHost('db-1');
  await bench.submit(reportOf('db-1', bench.now, { load: 1 }));
  expect((await bench.aggregate(origin, 0, HOUR, {})).steps).toMatchObject([{ series: 3 }]);
});

test.each(['load', 'n_total'])(
  '15 days of %s in a young cluster cost about as much as an hour',
  async (metric) => {
    const bench = new TypedBench();
    bench.retentionSeconds = 16 * DAY;
    const origin = bench.hourAgo(1);
    await bench.store(HOSTS.flatMap((host) => minutely(host, origin, 60, (n) => ({ load: 1, n_total: n }))));
    const hour = await bench.aggregate(origin, 0, HOUR, { metric });
    [bench.pagesRead, bench.valuesRead] = [0, 0];
    const days = await bench.aggregate(origin, HOUR - 15 * DAY, HOUR, { metric });
    expect([days.values, days.partial]).toEqual([hour.values, false]);
    // The range has 2,160 windows in each of two partitions.
    expect(bench.valuesRead).toBeLessThan(400);
    expect(bench.pagesRead).toBeLessThanOrEqual(5 * HOSTS.length);
  },
);

test('a series counts once towards the limit, however many reads it needs', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(HOSTS.flatMap((host) => minutely(host, origin, 40, (n) => ({ n_total: n }))));
  const within = (seriesMax: number) => {
    bench.monitor = bench.monitorOver(bench.local, { seriesMax });
    return bench.aggregate(origin, 900, 2_100, { metric: 'n_total' });
  };
  expect((await within(4)).steps).toHaveLength(3);
  await expect(within(3)).rejects.toMatchObject({ code: 'out_of_range', reason: 'query_limit' });
});

test('a query of too many summaries is refused before the work', async () => {
  const bench = new TypedBench(false);
  bench.retentionSeconds = 10_000 * DAY;
  await bench.submit(...Array.from({ length: 8 }, (_, i) => reportOf(`h${i}`, bench.now, { load: 1 })));
  const query = bench.aggregate(bench.now, -10_000 * DAY, 0, { stepSeconds: DAY });
  await expect(query).rejects.toMatchObject({ reason: 'range_too_long' });
});

test.each<[string, Partial<AggregateHostsRequest>]>([
  ['metric_missing', { metric: '' }],
  ['time_missing', { range: undefined }],
  ['range_empty', { range: { start: 5, end: 5 } }],
  ['time_invalid', { range: { start: Number.NaN, end: 5 } }],
  ['step_invalid', { stepSeconds: 60 }],
  ['step_invalid', { stepSeconds: Number.NaN }],
  ['step_invalid', { stepSeconds: -600 }],
  ['too_many_steps', { range: { start: 0, end: 600 * 11_001 } }],
  ['aggregation_unknown', { function: 'increase' }],
  ['aggregation_unknown', { together: 'median' }],
  ['too_many_patterns', { onlyHosts: { patterns: Array.from({ length: 65 }, String) } }],
])('a request fails with %s', async (reason, request) => {
  const query = new TypedBench(false).aggregate(0, 0, HOUR, request);
  await expect(query).rejects.toMatchObject({ code: 'invalid_argument', reason });
});
