import type { QueryRequest } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { ask, RETENTION_SECONDS } from '../../query-bench.suite.ts';
import type { QueryLimits } from '../../runtime/query-limits.ts';
import { histogramOf, submitSamples, type HistogramSample, type Sample } from '../../sample-bench.suite.ts';
import { minutely, TypedBench } from '../typed/typed-bench.suite.ts';
import { ChangeRanking } from './change-ranking.ts';
import type { Changes } from './rank-changes.ts';

const MINUTES = 81;
/** The last minute of the baseline. */
const START = 64;
const noise = (minute: number): number => Math.sin(minute * minute);
const since = (minute: number): number => Math.max(0, minute - START);
const step = (minute: number): number => Math.sign(since(minute));
const namesOf = ({ series }: Changes) => series.map(({ labels }) => labels['__name__']);

type Values = (minute: number) => number | 'stale' | HistogramSample[2] | undefined;

function open() {
  const bench = new TypedBench();
  const origin = bench.hourAgo(2);
  const timeMs = (minute: number): number => (origin + minute * 60) * 1_000;
  const write = (labels: Record<string, string>, values: Values) => {
    const samples = Array.from({ length: MINUTES }, (_, minute): (Sample | HistogramSample)[] => {
      const value = values(minute);
      return value === undefined
        ? []
        : [
            [{ instance: 'web:80', job: 'app', ...labels }, timeMs(minute), value] as
              | Sample
              | HistogramSample,
          ];
    });
    return submitSamples(bench, samples.flat());
  };
  const report = (hostId: string, metrics: (minute: number) => Record<string, number>) =>
    bench.store(minutely(hostId, origin, MINUTES, metrics));
  const periods = { startMs: timeMs(START), endMs: timeMs(MINUTES - 1), lookbackMs: START * 60_000 };
  const query = (request: Partial<QueryRequest> = {}, limits: Partial<QueryLimits> = {}) => {
    const thread = bench.thread(limits, bench.routed, { hasAliases: () => true });
    return ask(thread, { kind: 'changes', name: 'web', limit: 10, ...periods, ...request });
  };
  const changes = async (request?: Partial<QueryRequest>) => (await query(request)).data as Changes;
  return { write, report, query, changes };
}

test.each<[string, string, Values, object]>([
  ['a step', 'x', (m) => 10 + noise(m) + 8 * step(m), { kind: 'rose', isRate: false }],
  ['a step before the range', 'x', (m) => 10 + noise(m) + 8 * step(m + 4), { kind: 'rose' }],
  ['a ramp', 'x', (m) => 50 + noise(m) - since(m), { kind: 'fell' }],
  ['a spike', 'x', (m) => (m === 70 ? 30 : noise(m)), { kind: 'rose', during: 30 }],
  ['a small loss of availability', 'x', (m) => 0.9999 - 0.005 * step(m), { kind: 'fell', before: 0.9999 }],
  ['a frozen gauge', 'x', (m) => (m > START ? 0.1 : noise(m)), { kind: 'stalled', during: 0.1 }],
  ['a stopped counter', 'x_total', (m) => 120 * (m - since(m)), { isRate: true, before: 2, during: 0 }],
  ['an untyped counter', 'x', (m) => 60 * (m + since(m)), { isRate: true, before: 1, during: 2 }],
  ['a gauge named like a counter', 'x_count', (m) => 8 + 8 * step(m), { isRate: false, during: 16 }],
  ['a series that ends', 'x', (m) => (m > START ? 'stale' : 1), { kind: 'missing', before: 1 }],
  ['a series that begins', 'x', (m) => (m > START ? 7 : undefined), { kind: 'new', during: 7 }],
  ['a step among infinities', 'x', (m) => (m % 5 === 0 ? Infinity : step(m)), { before: 0, during: 1 }],
])('%s is a change', async (_, name, values, expected) => {
  const { write, changes } = open();
  await write({ __name__: name }, values);
  expect((await changes()).series).toMatchObject([expected]);
});

test.each<[string, string, Values]>([
  ['noise', 'x', (m) => 1e9 * noise(m)],
  ['a constant', 'x', () => 0],
  ['a steady trend', 'x', (m) => 1_000 - m],
  ['a periodic job', 'x', (m) => (m % 10 === 0 ? 100 : 0)],
  ['the reset of a counter', 'x_total', (m) => 60 * (m > 70 ? m - 70 : m)],
  ['the reset of a histogram', 'x_bucket', (m) => 60 * (m > 70 ? m - 70 : m)],
  ['a single event', 'x_total', (m) => (m > 70 ? 1 : 0)],
  ['a lost sample', 'x', (m) => (m === 70 ? undefined : 1)],
  ['a series that ended long before', 'x', (m) => (m > 30 ? undefined : 1)],
])('%s is no change', async (_, name, values) => {
  const { write, changes } = open();
  await write({ __name__: name }, values);
  expect(await changes()).toMatchObject({ series: [], total: 1 });
});

test('a host ranks its reports and imported series whatever their scale, but no alias or alert', async () => {
  const { write, report, changes } = open();
  await report('web', (m) => ({ load1: 1e9 * (noise(m) + 3 * step(m)) }));
  await report('db', (m) => ({ other: step(m) }));
  await write({ __name__: 'wait' }, (m) => 1e-6 * (noise(m) + 20 * step(m)));
  await write({ __name__: 'ALERTS' }, step);
  expect(namesOf(await changes())).toEqual(['wait', 'load1']);
  expect(namesOf(await changes({ limit: 1 }))).toEqual(['wait']);
});

test('an expression selects each series once, within the scope of the caller', async () => {
  const { report, changes } = open();
  for (const hostId of ['web', 'db']) await report(hostId, (m) => ({ load: step(m), other: step(m) }));
  const request = { name: '', selectors: ['sum(load) / max(load{instance="web"})'] };
  expect(namesOf(await changes(request))).toEqual(['load', 'load']);
  const onlyHosts = { patterns: ['db'] };
  expect(await changes({ ...request, onlyHosts })).toMatchObject({ total: 1, series: [{ hostId: 'db' }] });
  expect(await changes({ onlyHosts })).toEqual({ total: 0, compared: 0, series: [] });
});

test('a metric has three series in the ranking of a host, and all in that of a selector', async () => {
  const { write, changes } = open();
  for (const cpu of '01234') await write({ __name__: 'busy', cpu }, step);
  expect((await changes()).series).toHaveLength(3);
  expect((await changes({ selectors: ['busy'] })).series).toHaveLength(5);
});

test('a new series ranks by its size within its metric', async () => {
  const { write, changes } = open();
  const resident = (program: string, values: Values) =>
    write({ __name__: 'resident_bytes', program }, values);
  await resident('steady', () => 1e9);
  for (const program of ['a', 'b', 'c']) await resident(program, (m) => (m > START ? 'stale' : 1e7));
  await resident('small', (m) => (m > START ? 5e7 : undefined));
  await resident('large', (m) => (m > START ? 4e9 : undefined));
  await write({ __name__: 'load' }, (m) => 10 + noise(m) + 8 * step(m));
  const [first] = (await changes()).series;
  expect(first).toMatchObject({ labels: { program: 'large' }, kind: 'new', during: 4e9 });
  const { series } = await changes({ selectors: ['resident_bytes'] });
  expect(series.map(({ labels }) => labels['program'])).toEqual(['large', 'a', 'b', 'c', 'small']);
});

test('a new series that replaces another, or has no peer on its host, keeps the base score', async () => {
  const { write, changes } = open();
  await write({ __name__: 'memory', pod: 'old' }, (m) => (m > START ? 'stale' : 4e9));
  await write({ __name__: 'memory', pod: 'new' }, (m) => (m > START ? 4e9 : undefined));
  await write({ __name__: 'memory', instance: 'db:80' }, (m) => (m > START ? 9e9 : undefined));
  const { series } = await changes({ name: '', selectors: ['memory'] });
  expect(series.filter(({ kind }) => kind === 'new').map(({ score }) => score)).toEqual([2, 2]);
});

/** Writes 600 observations per minute, which take 0.1 s before the range and 2 s within it. */
async function writeSlowingHistogram(write: ReturnType<typeof open>['write'], labels: object): Promise<void> {
  for (const le of ['0.25', '0.5', '1'])
    await write({ ...labels, __name__: 'wait_seconds_bucket', le }, (m) => 600 * (m - since(m)));
  await write({ ...labels, __name__: 'wait_seconds_bucket', le: '+Inf' }, (m) => 600 * m);
  await write({ ...labels, __name__: 'wait_seconds_count' }, (m) => 600 * m);
  await write({ ...labels, __name__: 'wait_seconds_sum' }, (m) => 60 * m + 1_140 * since(m));
}

test('a folded histogram is one change of its mean, which its expression returns', async () => {
  const { write, changes, query } = open();
  for (const path of ['/a', '/b']) await writeSlowingHistogram(write, { path });
  expect((await changes()).series).toHaveLength(5);
  const { series } = await changes({ foldsHistograms: true });
  expect(series).toMatchObject([
    { labels: { __name__: 'wait_seconds' }, kind: 'rose', isRate: false, before: 0.1, during: 2 },
  ]);
  const { data } = await query({ kind: 'query', expression: series[0]!.expr });
  expect(Number(data.result[0].value[1])).toBeCloseTo(2);
});

test('folding keeps a change of the count, lone buckets and gauges, and ignores a restart', async () => {
  const { write, changes } = open();
  await write({ __name__: 'busier_count' }, (m) => 60 * (m + since(m)));
  await write({ __name__: 'busier_sum' }, (m) => 30 * (m + since(m)));
  await write({ __name__: 'restarted_count' }, (m) => 60 * (m > 70 ? m - 70 : m));
  await write({ __name__: 'restarted_sum' }, (m) => 30 * (m > 70 ? m - 70 : m));
  for (const le of '12') await write({ __name__: 'lone_bucket', le }, (m) => 60 * (m - since(m)));
  for (const pool of 'ab') await write({ __name__: 'thread_count', pool }, (m) => 8 + 8 * step(m));
  expect(
    namesOf(await changes({ foldsHistograms: true }))
      .map(String)
      .sort(),
  ).toEqual(['busier_count', 'lone_bucket', 'thread_count', 'thread_count']);
});

test("the targets behind a rule rank their other metrics, and no other target's", async () => {
  const { write, changes } = open();
  await writeSlowingHistogram(write, {});
  await write({ __name__: 'pool_size' }, (m) => 20 - 18 * step(m));
  await write({ __name__: 'neighbour', instance: 'web:81' }, step);
  await write({ __name__: 'other_job', job: 'db' }, step);
  const selectors = ['histogram_quantile(0.95, sum by (le) (rate(wait_seconds_bucket[5m]))) > 1'];
  const request = { name: '', selectors, ranksTargets: true };
  expect(await changes(request)).toMatchObject({
    series: [{ labels: { __name__: 'pool_size' }, kind: 'fell' }],
    targets: { total: 1, compared: 1 },
  });
  const onlyHosts = { patterns: ['db'] };
  expect(await changes({ ...request, onlyHosts })).toMatchObject({ series: [], targets: { total: 0 } });
});

test('a recorded series stands for its job within the scope, and for itself without a job', async () => {
  const { write, changes } = open();
  await write({ __name__: 'job:wait', instance: '' }, step);
  await write({ __name__: 'all:wait', instance: '', job: '' }, step);
  await write({ __name__: 'pool_size' }, step);
  const request = { name: '', selectors: ['job:wait'], ranksTargets: true };
  expect(namesOf(await changes(request))).toEqual(['pool_size']);
  expect(namesOf(await changes({ ...request, onlyHosts: { patterns: ['job:app'] } }))).toEqual([]);
  expect(namesOf(await changes({ ...request, selectors: ['all:wait'] }))).toEqual(['all:wait']);
});

test('of many targets, those whose selected series changed are compared', async () => {
  const { report, changes } = open();
  for (let i = 10; i < 35; i++) {
    const change = i === 33 ? step : () => 0;
    await report(`web-${i}`, (m) => ({ wait: change(m), pool_size: change(m) }));
  }
  expect(await changes({ name: '', selectors: ['wait'], ranksTargets: true })).toMatchObject({
    series: [{ hostId: 'web-33', labels: { __name__: 'pool_size' } }],
    targets: { total: 25, compared: 20 },
  });
});

test.each(['a.b_total', 'inf'])('the expression of a change of %s returns its value', async (name) => {
  const { write, changes, query } = open();
  await write({ __name__: name, 'the path': '"\\\n' }, (m) => 60 * (m + since(m)));
  const { series } = await changes();
  const { data } = await query({ kind: 'query', expression: series[0]!.expr });
  expect(Number(data.result[0].value[1])).toBeCloseTo(2);
});

test('the limits of queries apply, and an expired baseline is a gap', async () => {
  const { report, query } = open();
  await report('web', (m) => ({ a: m, b: m }));
  await expect(query({}, { seriesMax: 1 })).rejects.toThrow('--query-series-max');
  await expect(query({}, { samplesMax: 10 })).rejects.toThrow('--query-samples-max');
  const { warnings } = await query({ lookbackMs: 2 * RETENTION_SECONDS * 1_000 });
  expect(warnings).toEqual([expect.stringMatching(/^partial response: .* only hourly rollups/)]);
});

test.each<[Partial<QueryRequest>, string]>([
  [{ name: '' }, 'give a host or a selector'],
  [{ limit: 101 }, 'use 1 to 100'],
  [{ endMs: 1 }, 'the range is empty'],
  [{ lookbackMs: 1e12 }, 'at most 1000 times the range'],
  [{ selectors: ['vector(1)'] }, 'have 0 selectors'],
])('the request %j is refused', async (request, message) => {
  await expect(open().query(request)).rejects.toThrow(message);
});

test('a ranking keeps the highest scores of more candidates than it holds', () => {
  const ranking = new ChangeRanking(3, 2);
  ranking.add({ labels: { __name__: 'rare' }, score: 1 });
  for (let i = 0; i < 5_000; i++) ranking.add({ labels: { __name__: 'common' }, score: (i * 7) % 5_000 });
  expect(ranking.top().map(({ score }) => score)).toEqual([4_999, 4_998, 1]);
});

test.each<[string, Record<string, string>, Values, object, RegExp]>([
  [
    'the mean of a histogram',
    {},
    (m) => histogramOf(60 * (m + since(m)), 60 * m),
    { isRate: false, before: 1, during: 2 },
    /^histogram_avg\(rate\(\{/,
  ],
  [
    'the count of a histogram',
    {},
    (m) => histogramOf(60 * (m + since(m)), 60 * (m + since(m))),
    { isRate: true, before: 1, during: 2 },
    /^histogram_count\(rate\(\{/,
  ],
  [
    'a gauge histogram',
    {},
    (m) => ({ ...histogramOf(1, 5 + 5 * step(m)), resetHint: 'gauge' }),
    { isRate: false, before: 5, during: 10 },
    /^histogram_count\(avg_over_time\(\{/,
  ],
  [
    'the rate of deltas',
    { __temporality__: 'delta' },
    (m) => 60 + 60 * step(m),
    { isRate: true, before: 1, during: 2 },
    /^rate\(\{/,
  ],
  [
    'the mean of a delta histogram',
    { __temporality__: 'delta' },
    (m) => histogramOf(60 + 60 * step(m), 60),
    { before: 1, during: 2 },
    /^histogram_avg\(rate\(\{/,
  ],
])('a rise of %s is one change', async (_, labels, values, expected, expr) => {
  const { write, changes } = open();
  await write({ __name__: 'x', ...labels }, values);
  for (const foldsHistograms of [false, true]) {
    const series = [{ kind: 'rose', ...expected, expr: expect.stringMatching(expr) }];
    expect(await changes({ foldsHistograms })).toMatchObject({ total: 1, series });
  }
});

test('a folded ranking has one series of a native histogram', async () => {
  const { write, changes } = open();
  for (const path of ['/a', '/b']) await write({ __name__: 'x', path }, (m) => histogramOf(m + since(m), m));
  expect(namesOf(await changes())).toEqual(['x', 'x']);
  expect(namesOf(await changes({ foldsHistograms: true }))).toEqual(['x']);
});
