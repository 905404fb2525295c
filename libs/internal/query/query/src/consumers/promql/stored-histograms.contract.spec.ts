/** Queries of stored histograms and deltas. The oracle is the evaluator over the sent samples. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSeriesKey } from '@ringwatch/metrics';
import { evaluate, parse, type Histogram, type QueryResult, type Series } from '@ringwatch/promql';
import { NO_BUCKETS } from '@ringwatch/promql/internal/histograms';
import { fitHistogram, hostOfSeries, HostSamples, HOUR_MS, splitHistogram } from '@ringwatch/samples';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../../../tools/services/seeds.mjs';
import { ask } from '../../query-bench.suite.ts';
import type { QueryThread } from '../../thread/query-thread.ts';
import { PushingCluster } from '../push-down/pushing-cluster.suite.ts';
import { HOUR } from '../typed/typed-bench.suite.ts';
import { listStores, RollupBench } from './rollup-bench.suite.ts';

vi.setConfig({ testTimeout: 120_000 });
afterEach(() => void vi.restoreAllMocks());

const HOURS = 6;
const DELTA = { __temporality__: 'delta' };
const TARGET = { instance: 'a', job: 'shop' };

type Value = Histogram | number | 'stale';
interface Sent {
  readonly labels: Record<string, string>;
  readonly samples: (readonly [timeMs: number, value: Value])[];
}

function histogramOf(counts: Record<number, number>): Histogram {
  const indexes = Object.keys(counts)
    .map(Number)
    .sort((a, b) => a - b);
  const count = Object.values(counts).reduce((sum, one) => sum + one, 0);
  return {
    schema: 1,
    count,
    sum: 2 * count,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes, counts: indexes.map((index) => counts[index]!) },
    negative: NO_BUCKETS,
    resetHint: 'unknown',
  };
}

async function send(bench: RollupBench, all: readonly Sent[], keeps = (_key: string) => true) {
  for (const { labels: named, samples } of all) {
    const { __name__: name = '', ...labels } = named;
    const key = formatSeriesKey(name, labels);
    const host = new HostSamples(hostOfSeries((label) => labels[label]));
    const kept = {
      add: (own: string, timeMs: number, value: number) => keeps(own) && host.add(own, timeMs, value),
    };
    for (const [timeMs, value] of samples) {
      if (typeof value === 'object') splitHistogram(kept, key, timeMs, value);
      else host.add(key, timeMs, Number(value), value === 'stale');
    }
    const sent = bench.benchOf(host.hostId).replica.writer.submitSamples({ hosts: [host], metadata: [] });
    await bench.advance(0.002);
    expect((await sent).refusals).toEqual([]);
  }
}

/** Buckets appear, the schema falls, the counts reset, and the series ends or has a float at times. */
function createSamples(random: SeededRandom, originMs: number): Sent['samples'] {
  const below = (bound: number) => Math.floor(random.next() * bound);
  let counts: Record<number, number> = {};
  let schemaMax = 1;
  return Array.from({ length: HOURS * 60 }, (_, minute) => {
    const event = below(80);
    if (event === 0) [counts, schemaMax] = [{}, 1];
    if (event === 1) schemaMax = 0;
    const index = below(4) + below(4) - 3;
    counts[index] = (counts[index] ?? 0) + 1 + below(5);
    const histogram = fitHistogram(histogramOf(counts), { schemaMax, bucketsMax: 160 });
    return [originMs + minute * 60_000 + 7, event === 2 ? 'stale' : minute === 30 ? 5 : histogram] as const;
  });
}

function toSeries({ labels, samples }: Sent): Series {
  return {
    labels,
    timestamps: Float64Array.from(samples, ([timeMs]) => timeMs),
    values: Float64Array.from(samples, ([, value]) =>
      typeof value === 'object' ? value.count : Number(value),
    ),
    stale: Uint8Array.from(samples, ([, value]) => Number(value === 'stale')),
    histograms: samples.map(([, value]) => (typeof value === 'object' ? value : undefined)),
  };
}

const round = (value: number | string) => Number(Number(value).toPrecision(10));

function fromEvaluator({ value }: QueryResult) {
  return (value as { series: readonly Series[] }).series.map(({ labels, timestamps, values }) => ({
    metric: { ...labels },
    values: Array.from(values, (one, i) => [timestamps[i]! / 1_000, round(one)]),
  }));
}

async function query(
  thread: QueryThread,
  expression: string,
  startMs: number,
  endMs = startMs,
  stepMs = 60_000,
) {
  const request = { kind: 'query_range', expression, startMs, endMs, stepMs, explain: true };
  const { data, warnings, explanation } = await ask(thread, request);
  const result = (data.result as { metric: object; values: [number, string][] }[]).map(
    ({ metric, values }) => ({
      metric,
      values: values.map(([time, value]) => [time, round(value)]),
    }),
  );
  return { result, warnings, tiers: explanation.tiers, values: result.map(({ values }) => values[0]?.[1]) };
}

async function open(url: string | undefined) {
  const bench = await RollupBench.open(url);
  bench.retentionSeconds = (HOURS + 4) * HOUR;
  const originMs = bench.hourAgo(HOURS + 1) * 1_000;
  const at = (hours: number): number => originMs + Math.round(hours * HOUR_MS);
  const expireUntil = async (hours: number): Promise<void> => {
    const jumpMs = at(hours) + (bench.retentionSeconds - bench.now) * 1_000;
    for (const { clock, replica } of bench.benches) {
      clock.jumpWall(jumpMs);
      await replica.follow();
      replica.lead();
    }
    await bench.settle();
  };
  const seal = async (): Promise<QueryThread> => {
    const { history } = await bench.seal();
    return bench.headThread(undefined, undefined, undefined, { holdBlocks: () => history.hold() });
  };
  return { bench, at, expireUntil, seal };
}

describe.each(listStores())('histograms on $name', ({ url }) => {
  test.each(seedList('HISTOGRAM_SEEDS', { quick: 1, full: 10 }))(
    'every tier gives the results of the sent samples, seed %i',
    async (seed) => {
      const { bench, at, seal } = await open(url);
      const random = new SeededRandom(seed);
      const labelSets = [
        {},
        TARGET,
        { ...TARGET, path: '/' },
        { ...TARGET, 区域: '东' },
        { ...TARGET, 区域: '西' },
      ];
      const sent = [...labelSets, { instance: 'b' }].map((labels) => ({
        labels: { __name__: 'latency', ...labels },
        samples: createSamples(random, at(0)),
      }));
      const source = {
        async *select() {
          yield sent.map(toSeries);
        },
      };
      const compare = async (tier: string, thread: QueryThread) => {
        for (const [expression, stepMs] of [
          ['histogram_sum(latency)', 420_000],
          ['histogram_quantile(0.9, sum by (instance) (rate(latency[10m])))', 900_000],
          ['histogram_count(increase(latency[4h]))', HOUR_MS],
          ['histogram_fraction(0, 1, last_over_time(latency[4h]))', HOUR_MS],
          ['count(latency)', 60_000],
          ['sum(count_over_time(latency[5h]))', HOUR_MS],
          ['resets(latency[20m])', 1_800_000],
        ] as const) {
          const time = { startMs: at(0), endMs: at(HOURS), stepMs };
          const expected = await evaluate(parse(expression), { source, time });
          const actual = await query(thread, expression, time.startMs, time.endMs, stepMs);
          expect(actual.result.length, `${tier}: ${expression}`).toBeGreaterThan(0);
          expect(actual.result, `${tier}: ${expression}`).toEqual(fromEvaluator(expected));
          expect(new Set(actual.warnings), `${tier}: ${expression}`).toEqual(new Set(expected.warnings));
        }
      };
      const head = bench.headThread();
      await ask(head, { expression: 'up' });
      await send(bench, sent);
      await compare('log', bench.thread());
      await compare('head', head);
      await bench.settle();
      await compare('windows and rollups', bench.thread());
      await compare('push-down', new PushingCluster(bench).threadOf('a'));
      if (url === undefined) await compare('blocks', await seal());
    },
  );

  test('a range beyond the retention gets a warning and no approximation', async () => {
    const { bench, at, expireUntil, seal } = await open(url);
    const samples = createSamples(new SeededRandom(1), at(0)).filter(
      ([, value]) => typeof value === 'object',
    );
    await send(bench, [{ labels: { __name__: 'latency', ...TARGET }, samples }]);
    await bench.settle();
    await expireUntil(3.4);
    for (const start of [async () => bench.thread(), ...(url === undefined ? [seal] : [])]) {
      const thread = await start();
      for (const expression of ['latency', 'rate(latency[1h])']) {
        const old = await query(thread, expression, at(1), at(2), HOUR_MS);
        expect(old.result).toEqual([]);
        expect(old.warnings).toEqual([expect.stringContaining('histograms have no rollups')]);
      }
      const recent = await query(thread, 'histogram_count(rate(latency[1h]))', at(5));
      expect(recent.values[0]).toBeGreaterThan(0);
      expect(recent.warnings).toEqual([]);
    }
  });
});

describe('a torn sample', () => {
  const labels = { __name__: 'latency', ...TARGET };

  test('is omitted, with a warning only if the query needs it', async () => {
    const { bench } = await open(undefined);
    const nowMs = Math.floor(bench.now) * 1_000;
    const head = bench.headThread();
    await ask(head, { expression: 'up' });
    await send(bench, [{ labels, samples: [[nowMs - 30_000, histogramOf({ 1: 1, 2: 1 })]] }]);
    const torn = [{ labels, samples: [[nowMs - 20_000, histogramOf({ 1: 5, 2: 5 })] as const] }];
    await send(bench, torn, (key) => !key.includes('1p2'));
    await send(bench, [{ labels, samples: [[nowMs - 10_000, histogramOf({ 1: 6, 2: 6 })]] }]);
    for (const thread of [head, bench.thread()]) {
      const during = await query(thread, 'histogram_count(latency)', nowMs - 15_000);
      expect(during.values).toEqual([2]);
      expect(during.warnings).toEqual([expect.stringContaining('is incomplete and is omitted')]);
      const after = await query(thread, 'histogram_count(latency)', nowMs);
      expect(after.values).toEqual([12]);
      expect(after.warnings).toEqual([]);
    }
  });
});

describe.each(listStores())('deltas on $name', ({ url }) => {
  const minutes = (from: number, until: number) =>
    Array.from({ length: until - from }, (_, i) => from + i + 1);

  test('rate and increase add up the range in every tier, also beyond the retention', async () => {
    const { bench, at, expireUntil, seal } = await open(url);
    const times = minutes(0, HOURS * 60).map((minute) => at(minute / 60) - 5);
    await send(bench, [
      {
        labels: { __name__: 'jobs_total', ...DELTA, ...TARGET },
        samples: times.map((ms, i) => [ms, 3 * (i % 3)]),
      },
      {
        labels: { __name__: 'size', ...DELTA, ...TARGET },
        samples: times.map((ms, i) => [ms, histogramOf({ [i % 3]: 2 })]),
      },
    ]);
    const check = async (thread: QueryThread) => {
      const increase = await query(thread, 'increase(jobs_total[4h])', at(5));
      expect(increase.result).toEqual([{ metric: TARGET, values: [[at(5) / 1_000, 720]] }]);
      const rate = await query(thread, 'sum(rate(jobs_total[30m] offset 1h))', at(2), at(6), HOUR_MS);
      expect(rate.result[0]!.values.map(([, value]) => value)).toEqual([0.05, 0.05, 0.05, 0.05, 0.05]);
      expect((await query(thread, 'histogram_count(increase(size[1h]))', at(6))).values).toEqual([120]);
      expect((await query(thread, 'histogram_fraction(0, 1, rate(size[3m]))', at(6))).values).toEqual([
        round(1 / 3),
      ]);
    };
    await check(bench.thread());
    await bench.settle();
    await check(bench.thread());
    await check(new PushingCluster(bench).threadOf('a'));
    const sealed = url === undefined ? [await seal()] : [];
    for (const thread of sealed) await check(thread);
    await expireUntil(3.4);
    for (const thread of [bench.thread(), ...sealed])
      expect((await query(thread, 'increase(jobs_total[4h])', at(5))).values).toEqual([720]);
  });

  test('the rate of steady deltas is right for any range, in every tier', async () => {
    const { bench, at, seal } = await open(url);
    const times = Array.from({ length: 3 * 360 }, (_, i) => at(0) + i * 10_000 + 3_000);
    const named = (name: string) => ({ __name__: name, ...DELTA, ...TARGET });
    await send(bench, [
      { labels: named('jobs_total'), samples: times.map((ms) => [ms, 100]) },
      { labels: named('size'), samples: times.map((ms) => [ms, histogramOf({ 1: 100 })]) },
    ]);
    const check = async (thread: QueryThread) => {
      for (const seconds of [10, 15, 25, 135, 3_615]) {
        for (const expression of [
          `sum(rate(jobs_total[${seconds}s]))`,
          `increase(jobs_total[${seconds}s]) / ${seconds}`,
          `histogram_count(rate(size[${seconds}s]))`,
        ]) {
          const { result, warnings } = await query(thread, expression, at(1.5), at(2.5), 307_000);
          const errors = result[0]!.values.map(([, value]) => Math.abs(Number(value) / 10 - 1));
          expect(errors).toHaveLength(12);
          expect(Math.max(...errors)).toBeLessThan(0.01);
          expect(warnings).toEqual([]);
        }
      }
    };
    await check(bench.thread());
    await bench.settle();
    await check(bench.thread());
    await check(new PushingCluster(bench).threadOf('a'));
    if (url === undefined) await check(await seal());
  });

  test.each([TARGET, {}])('a counter that changes its temporality has one increase: %j', async (target) => {
    const { bench, at } = await open(url);
    const labels = { __name__: 'jobs_total', ...target };
    await send(bench, [
      { labels, samples: minutes(0, 60).map((minute) => [at(minute / 60), 1_000 + minute]) },
      { labels: { ...labels, ...DELTA }, samples: minutes(60, 120).map((minute) => [at(minute / 60), 1]) },
    ]);
    const { result } = await query(
      bench.thread(),
      'increase(jobs_total[10m])',
      at(55 / 60),
      at(75 / 60),
      600_000,
    );
    expect(result).toHaveLength(1);
    expect(result[0]!.values.map(([, value]) => value)).toEqual([10, 10.5, 10]);
  });

  test.each([
    ['irate(jobs_total[5m])', ['irate() is not meaningful for the delta series']],
    ['rate(sum(jobs_total)[5m:1m])', ['rate() of a subquery is not meaningful for the delta series']],
    ['delta(sum(rate(jobs_total[2m]))[5m:1m])', []],
    ['max_over_time(jobs_total[5m:1m])', []],
  ])('%s warns only if it takes deltas for totals', async (expression, texts) => {
    const { bench, at } = await open(url);
    const samples = minutes(0, 5).map((minute) => [at(minute / 60), 1] as const);
    await send(bench, [{ labels: { __name__: 'jobs_total', ...DELTA, ...TARGET }, samples }]);
    const { result, warnings } = await query(bench.thread(), expression, at(5 / 60));
    expect(result).toHaveLength(1);
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
  });
});
