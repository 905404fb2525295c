import { expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { DAY, HOUR, minutely, TypedBench } from './typed-bench.suite.ts';

/** Three hours of a gauge and a counter that equal their minute. */
async function history() {
  const bench = new TypedBench();
  const origin = bench.hourAgo(4);
  await bench.store(minutely('a', origin, 180, (n) => ({ load: n, n_total: n })));
  return { bench, origin };
}

test('a step is whole, however many scans its reports need', async () => {
  const { bench, origin } = await history();
  const whole = await bench.stepped(origin, 300, 2_000, { seconds: 600 });
  expect(whole.values.flat()).toEqual([0, 7, 10, 14.5, 20, 24.5, 30, 31.5]);
  bench.monitor = bench.monitorOver(bench.local, { memoryBytesMax: 500 });
  expect((await bench.stepped(origin, 300, 2_000, { seconds: 600 })).plain).toEqual(whole.plain);
});

test('a step that is closed at its end has the report at that end, and not that at its start', async () => {
  const { bench, origin } = await history();
  const query = { seconds: 600, closedAtEnd: true };
  const { values, stepSamples } = await bench.stepped(origin, 600, 1_800, query);
  expect(values.flat()).toEqual([10, 15.5, 20, 25.5]);
  expect(stepSamples?.steps.map(({ lastTimestamp }) => lastTimestamp)).toEqual([
    origin + 1_200,
    origin + 1_800,
  ]);
  const hours = await bench.stepped(origin, 0, 2 * HOUR, { ...query, seconds: HOUR });
  expect([hours.tier, hours.values.flat()]).toEqual(['reports', [0, 30.5, 60, 90.5]]);
  const increase = bench.stepped(origin, 0, HOUR, { ...query, function: 'increase' });
  await expect(increase).rejects.toThrow('closed=end excludes increase');
});

test('a page names the start of the next page, and an increase continues across pages', async () => {
  const { bench, origin } = await history();
  const query = { seconds: 600, function: 'increase' };
  const first = await bench.stepped(origin, 0, HOUR, { ...query, limit: 2 });
  expect(first.nextStart).toBe(origin + 1_200);
  const rest = await bench.stepped(origin, 1_200, HOUR, query);
  expect([...first.plain, ...rest.plain]).toEqual((await bench.stepped(origin, 0, HOUR, query)).plain);
  expect(rest.nextStart).toBeUndefined();
});

test('whole hours come from rollups, unless the aggregation needs the samples', async () => {
  const { bench, origin } = await history();
  const hours = await bench.stepped(origin, 1_800, 9_000, { seconds: HOUR });
  expect([hours.tier, hours.values.flat()]).toEqual(['hours', [0, 44.5, 60, 89.5, 120, 134.5]]);
  expect(hours.stepSamples?.steps).toEqual([
    { reports: 30, lastTimestamp: origin + 3_540 },
    { reports: 60 },
    { reports: 30, lastTimestamp: origin + 8_940 },
  ]);
  const least = await bench.stepped(origin, 0, 2 * HOUR, { seconds: HOUR, function: 'min' });
  expect([least.tier, least.values.flat()]).toEqual(['reports', [0, 0, 60, 60]]);
});

test('the most specific entry chooses the aggregation of a series', async () => {
  const bench = new TypedBench(false);
  const origin = bench.hourAgo(1);
  const keys = ['a{x="1",y="1"}', 'a{x="1",y="2"}', 'a{x="2"}', 'b'];
  await bench.submit(
    ...minutely('a', origin, 3, (n) => Object.fromEntries(keys.map((key) => [key, [1, 9, 2][n] as number]))),
  );
  const entries = { '': 'min', a: 'max', 'a{x="1"}': 'last', 'a{x="1",y="2"}': 'avg' };
  const aggregations = Object.entries(entries).map(([metric, name]) => ({ metric, function: name }));
  const { plain } = await bench.stepped(origin, 0, 600, {
    seconds: 600,
    steps: { seconds: 600, aggregations },
  });
  expect(keys.map((key) => plain[0]?.metrics[key])).toEqual([2, 4, 9, 1]);
});

test('a metric that matches nothing gets a warning, and the steps of the reports remain', async () => {
  const { bench, origin } = await history();
  const { plain, warnings } = await bench.stepped(origin, 0, 1_200, { seconds: 600, metrics: ['lod'] });
  expect(plain.map(({ metrics }) => Object.keys(metrics))).toEqual([[], []]);
  expect(warnings?.messages).toEqual([expect.stringContaining('no series matches lod')]);
});

test('a range of years jumps over the time without reports', async () => {
  const bench = new TypedBench(false);
  const reports = [2 * DAY, 0].map((age) => ({
    ...reportOf('a', bench.now - age, { load: 1 }),
    intervalMs: 1,
  }));
  await bench.store(reports);
  bench.pagesRead = 0;
  const { plain } = await bench.stepped(bench.now, -3_000 * DAY, 3_000 * DAY, { seconds: DAY + 1 });
  expect(plain).toHaveLength(2);
  expect(bench.pagesRead).toBeLessThan(10);
});

test.each([
  ['step_invalid', { seconds: 0.5 }],
  ['step_invalid', { seconds: Number.NaN }],
  ['aggregation_unknown', { seconds: 600, function: 'p99' }],
  ['host_not_found', { seconds: 600 }],
  ['host_id_invalid', { seconds: 600, hostId: '' }],
])('a request fails with %s', async (reason, request) => {
  await expect(new TypedBench(false).stepped(0, 0, HOUR, request)).rejects.toMatchObject({ reason });
});

test('the error for too many steps names a step that is long enough', async () => {
  await expect(new TypedBench(false).stepped(0, 0, 15 * DAY, { seconds: 10 })).rejects.toMatchObject({
    reason: 'too_many_steps',
    detail: expect.stringContaining('118 s'),
  });
});
