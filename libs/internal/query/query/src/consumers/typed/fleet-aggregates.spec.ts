import type { AggregateHostsRequest } from '@ringwatch/contracts';
import { describe, expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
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

test.each(['avg', 'p50'])('by groups the %s by a host label, a series label or instance', async (name) => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  const metricsOf = (i: number) => () => ({ 'load{cpu="0"}': 2 ** i, 'load{cpu="1"}': 100 });
  await bench.store(HOSTS.flatMap((host, i) => minutely(host, origin, 10, metricsOf(i))));
  await bench.store(['db-1', 'db-4'].map((host) => reportOf(host, bench.now, { load: 0 }, { role: 'db' })));
  const groupsOf = async (by: string, request: Partial<AggregateHostsRequest> = {}) => {
    const reply = await bench.aggregate(origin, 0, HOUR, { by, function: name, together: 'sum', ...request });
    const groups = reply.groups?.groups.map(({ labelValue, steps }) => `${labelValue}=${steps[0]?.value}`);
    return [reply.steps[0]?.value, ...(groups ?? [])];
  };
  expect(await groupsOf('role')).toEqual([415, '=203', 'db=212']);
  expect(await groupsOf('cpu')).toEqual([415, '0=15', '1=400']);
  expect(await groupsOf('constructor')).toEqual([415, '=415']);
  const onlyHosts = { patterns: ['web-*'] };
  expect(await groupsOf('instance', { onlyHosts })).toEqual([203, 'web-1=101', 'web-4=102']);
  expect(await groupsOf('role', { onlyHosts })).toEqual([203, '=203']);
});

test('percentiles interpolate, over the samples of a step and across series', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(HOSTS.flatMap((host, i) => minutely(host, origin, 20, (n) => ({ load: 100 * i + n }))));
  const of = async (name: string, together: string) =>
    (await bench.aggregate(origin, 0, HOUR, { function: name, together })).steps.map(({ value }) => value);
  expect(await of('min', 'p50')).toEqual([150, 160]);
  expect(await of('min', 'p87.5')).toEqual([262.5, 272.5]);
  expect(await of('p50', 'min')).toEqual([4.5, 14.5]);
  expect(await of('p100', 'p100')).toEqual(await of('max', 'max'));
  expect(await of('p0', 'p0')).toEqual(await of('min', 'min'));
});

test('a step may be shorter than a window, or cut across windows', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(minutely('a', origin, 30, (n) => ({ load: n, n_total: 5 * n })));
  const of = async (metric: string, stepSeconds: number, end: number) =>
    (await bench.aggregate(origin, 120, end, { metric, stepSeconds })).values.flat();
  expect(await of('load', 120, 420)).toEqual([2, 2.5, 4, 4.5, 6, 6]);
  expect(await of('load', 900, HOUR)).toEqual([0, 8, 15, 22]);
  expect(await of('n_total', 120, 420)).toEqual([2, 10, 4, 10, 6, 5]);
});

test('a rate is steady across partial steps, uneven steps, a silence and a reset', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  const counter = (n: number) => (n > 12 && n < 33 ? undefined : { n_total: 120 * (n < 45 ? n : n - 44) });
  await bench.store(minutely('a', origin, 60, counter));
  const of = async (stepSeconds: number, start: number, end: number) =>
    (await bench.aggregate(origin, start, end, { metric: 'n_total', function: 'rate', stepSeconds })).values;
  expect((await of(600, 530, 3_010)).flat()).toEqual([0, 2, 10, 2, 30, 2, 40, 2, 50, 2]);
  expect((await of(90, 0, 360)).flat()).toEqual([0, 2, 1.5, 2, 3, 2, 4.5, 2]);
  // The first sample of a series has no rate.
  expect((await of(60, 0, 120)).flat()).toEqual([1, 2]);
});

test.each<Partial<AggregateHostsRequest>>([
  { stepSeconds: 60 },
  { stepSeconds: HOUR, function: 'p95' },
  { stepSeconds: HOUR, metric: 'n_total', function: 'rate' },
])('%j needs samples, so it is partial after they have expired', async (request) => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(minutely('a', origin, 60, (n) => ({ load: n, n_total: n })));
  expect((await bench.aggregate(origin, 0, HOUR, request)).partial).toBe(false);
  bench.retentionSeconds = HOUR;
  bench.expire(origin + HOUR);
  expect(await bench.aggregate(origin, 0, HOUR, request)).toMatchObject({ steps: [], partial: true });
});

test('groups, their steps and the values of a percentile are limited', async () => {
  const bench = new TypedBench(false);
  const origin = bench.hourAgo(3);
  const series = Array.from({ length: 1_001 }, (_, i) => [`load{a="${i}",b="${i % 1_000}"}`, 1]);
  await bench.store(minutely('a', origin, 101, () => Object.fromEntries(series)));
  const of = (request: Partial<AggregateHostsRequest>) => bench.aggregate(origin, 0, 2 * HOUR, request);
  expect((await of({ by: 'b' })).groups?.groups).toHaveLength(1_000);
  await expect(of({ by: 'a' })).rejects.toThrow('more groups than the limit of 1000');
  await expect(of({ by: 'b', stepSeconds: 60 })).rejects.toThrow('more steps than the limit of 100000');
  bench.monitor = bench.monitorOver(bench.local, { memoryBytesMax: 1_000_000 });
  expect((await of({ stepSeconds: 60 })).steps).toHaveLength(101);
  for (const request of [
    { stepSeconds: 60, together: 'p50' },
    { stepSeconds: 1_000 * DAY, function: 'p50' },
  ])
    await expect(of(request)).rejects.toMatchObject({ reason: 'query_limit' });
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
  await bench.benchOf('db-1').replica.writer.deleteHost('db-1');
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
  ['step_invalid', { stepSeconds: 1.5 }],
  ['step_invalid', { stepSeconds: Infinity }],
  ['step_invalid', { stepSeconds: Number.NaN }],
  ['step_invalid', { stepSeconds: -600 }],
  ['too_many_steps', { range: { start: 0, end: 600 * 11_001 } }],
  ['aggregation_unknown', { function: 'increase' }],
  ['aggregation_unknown', { function: 'rate' }],
  ['aggregation_unknown', { metric: 'n_total', function: 'p95' }],
  ['aggregation_unknown', { together: 'median' }],
  ['aggregation_unknown', { together: 'p101' }],
  ['too_many_patterns', { onlyHosts: { patterns: Array.from({ length: 65 }, String) } }],
])('a request fails with %s', async (reason, request) => {
  const query = new TypedBench(false).aggregate(0, 0, HOUR, request);
  await expect(query).rejects.toMatchObject({ code: 'invalid_argument', reason });
});
