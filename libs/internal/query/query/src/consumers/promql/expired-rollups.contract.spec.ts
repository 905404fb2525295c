/** Beyond the retention, rollups serve queries. The oracle is the same query before the samples expired. */
import { QueryRequest } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import type { EmbeddedStore } from '@ringwatch/metrics-store';
import { parse, parseSelector } from '@ringwatch/promql';
import { HOUR_MS, RollupStore } from '@ringwatch/samples';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { ask } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { ResultCache } from '../cache/result-cache.ts';
import { listLabelValues } from '../listings/series-listings.ts';
import { PushingCluster } from '../push-down/pushing-cluster.suite.ts';
import { HOUR, minutely } from '../typed/typed-bench.suite.ts';
import { evaluateStored, LOOKBACK_MS } from './evaluate-stored.ts';
import { RESOLUTION_NOTICE } from './reduce-rollups.ts';
import { listStores, RollupBench } from './rollup-bench.suite.ts';

vi.setConfig({ testTimeout: 120_000 });
afterEach(() => void vi.restoreAllMocks());

const HOURS = 12;
const MINUTES = HOURS * 60;
/** For tests that read at most the first hour of the reports, whose summaries take most of the setup. */
const FEW_REPORTS = { reportCount: IS_FULL ? MINUTES : 70 };

/** Counters rise by 1 per second. The pod `old` ends with a marker after 150 minutes. */
function* samplesFrom(originMs: number): Generator<Sample> {
  const target = { instance: 'a', job: 'shop' };
  for (let minute = 0; minute < MINUTES; minute++) {
    const timeMs = originMs + minute * 60_000;
    yield [{ __name__: 'jobs_total', ...target }, timeMs, 60 * (1 + (minute % 100))];
    yield [{ __name__: 'dips_total', ...target }, timeMs, 1_000 + minute - 3 * (minute % 2)];
    yield [{ __name__: 'queue', ...target, pod: minute < 150 ? 'old' : 'new' }, timeMs, (minute * 7) % 90];
    if (minute === 150) yield [{ __name__: 'queue', ...target, pod: 'old' }, timeMs, 'stale'];
    if (minute < 120) yield [{ __name__: 'node_load1', instance: 'r:9100', job: 'node' }, timeMs, 9];
  }
}

/** `expire` moves the end of the retention into the seventh hour. */
async function open(url: string | undefined, { hasSampleRollups = true, reportCount = MINUTES } = {}) {
  const bench = await RollupBench.open(url);
  bench.hasSampleRollups = hasSampleRollups;
  bench.retentionSeconds = (HOURS + 4) * HOUR;
  const origin = bench.hourAgo(HOURS + 2);
  await submitSamples(bench, [...samplesFrom(origin * 1_000)]);
  await bench.submit(
    ...minutely('r', origin + 30, reportCount, (minute) => ({
      uptime_seconds: minute,
      load1: 1 + (minute % 77),
      bytes_total: 60 * (1 + (minute % 100)),
      calls_count: 60 * minute,
      ...(minute < 60 && { early: 1 }),
      'filesystem_size_bytes{mountpoint="/"}': 5,
      'filesystem_readonly{device="sda",mountpoint="/"}': 0,
    })),
  );
  await bench.settle();
  const at = (hours: number): number => origin * 1_000 + Math.round(hours * HOUR_MS);
  const expire = async (): Promise<void> => {
    const jumpMs = at(6.4) + (bench.retentionSeconds - bench.now) * 1_000;
    for (const { clock, replica } of bench.benches) {
      clock.jumpWall(jumpMs);
      await replica.follow();
      replica.lead();
    }
    await bench.settle();
  };
  return { bench, origin, at, expire, hourly: { startMs: at(1), endMs: at(HOURS), stepMs: HOUR_MS } };
}

describe.each(IS_FULL ? listStores() : listStores().slice(-1))('with $name', ({ url }) => {
  test('whole hours keep their results across the end of the retention, and get the notice', async () => {
    const { bench, expire, hourly } = await open(url);
    const overTime = ['avg', 'sum', 'min', 'max', 'count', 'last', 'present'].flatMap((name) => [
      `${name}_over_time(queue[3h])`,
      `${name}_over_time(load1[3h])`,
    ]);
    const texts = [
      ...overTime,
      'queue',
      'load1',
      'first_over_time(queue[1h])',
      'sum(rate(jobs_total[2h]))',
      'increase(jobs_total[1d] @ end())',
      'rate(bytes_total[2h])',
      'rate(calls_count[1h])',
      'max_over_time(queue{pod=~"o.*"}[2h:1h])',
      'node_load1',
      'node_filesystem_size_bytes',
      'node_time_seconds',
    ];
    const before = await Promise.all(texts.map((text) => bench.query(text, hourly)));
    await expire();
    for (const [i, text] of texts.entries()) {
      const { series } = before[i]!.result;
      expect(series, `query ${text}`).not.toEqual({});
      expect((await bench.query(text, hourly, bench.routed)).result, `query ${text}`).toEqual({
        series,
        infos: [RESOLUTION_NOTICE],
        gaps: [],
      });
    }
  });

  test('push-down returns the same results and the notice', async () => {
    const { bench, expire, hourly } = await open(url);
    await expire();
    const cluster = new PushingCluster(bench);
    const single = bench.thread({}, bench.local, { hasAliases: () => true });
    const { signal } = new AbortController();
    for (const expression of ['sum(rate(jobs_total[2h]))', 'avg_over_time(load1[3h])', 'max(node_load1)']) {
      const request = { ...QueryRequest.decode(Buffer.alloc(0)), ...hourly, kind: 'query_range', expression };
      const pushed = await cluster.threadOf('a').run('prometheus', request, signal);
      expect(pushed).toEqual(await single.run('prometheus', request, signal));
      expect(pushed.end.infos).toEqual([RESOLUTION_NOTICE]);
    }
    expect(cluster.calls).not.toContain('scan');
  });

  test('ranges that cut hours have the right rate, and unexpired steps are unchanged', async () => {
    const { bench, at, expire } = await open(url);
    const range = { startMs: at(2), endMs: at(11), stepMs: 421_000 };
    const unexpired = async () =>
      Object.values((await bench.query('avg_over_time(queue[5m])', range)).result.series)
        .flat()
        .filter(([timeMs]) => timeMs > at(6.6));
    const before = await unexpired();
    await expire();
    expect(await unexpired()).toEqual(before);
    for (const selector of ['jobs_total[5m]', 'jobs_total[95m]', 'bytes_total[5m]', 'calls_count[5m]']) {
      const points = Object.values((await bench.query(`rate(${selector})`, range)).result.series).flat();
      expect(points, `query ${selector}`).toHaveLength(77);
      for (const [, rate] of points) expect(rate, `query ${selector}`).toBeCloseTo(1, 9);
    }
    expect((await bench.query('count(queue)', at(2.52))).result.series).toEqual({ '{}': [[at(2.52), 1]] });
    expect((await bench.query('queue', at(6.7))).result.infos).toEqual([]);
  });

  test('listings, scopes, typed queries, the result cache and deletions cover rollups', async () => {
    const { bench, origin, at, expire, hourly } = await open(url, FEW_REPORTS);
    const aggregates = () =>
      Promise.all(
        ['queue', 'jobs_total', 'dips_total'].map(async (metric) => {
          const { values, partial } = await bench.aggregate(origin, HOUR, HOURS * HOUR, {
            metric,
            stepSeconds: HOUR,
          });
          return { values, partial };
        }),
      );
    const list = (name: string, selector: string, scope?: string[]) =>
      listLabelValues(
        bench.context(bench.routed),
        { selectors: [parseSelector(selector)], startMs: at(0), endMs: at(HOURS), scope },
        name,
      );
    const cache = new ResultCache(2 ** 20, systemClock);
    const query = {
      ...hourly,
      text: 'queue',
      expression: parse('queue'),
      lookbackMs: LOOKBACK_MS,
      scope: undefined,
      hasAliases: false,
    };
    const cached = (context = bench.context()) =>
      cache.evaluate(query, context, (time) => evaluateStored({ ...query, time }, context));
    const before = await aggregates();
    expect(before.map(({ values }) => values.length)).toEqual([11, 11, 11]);
    expect((await cached()).infos).toEqual([]);
    await expire();
    expect(await aggregates()).toEqual(before);
    expect([(await cached()).infos, (await cached()).infos]).toEqual([
      [RESOLUTION_NOTICE],
      [RESOLUTION_NOTICE],
    ]);
    expect([
      await list('pod', 'queue'),
      await list('instance', 'early'),
      await list('pod', 'queue', ['r']),
    ]).toEqual([['new', 'old'], ['r'], []]);
    expect((await bench.query('queue', hourly, bench.local, ['r'])).result).toEqual({
      series: {},
      infos: [],
      gaps: [],
    });
    await bench.benchOf('a').replica.writer.deleteHost('a');
    await submitSamples(bench, [[{ __name__: 'queue', instance: 'a', pod: 'next' }, at(11), 1]]);
    expect(await list('pod', 'queue')).toEqual(['next']);
    await bench.settle();
    expect(await list('pod', 'queue')).toEqual(['next']);
  });
});

test('a range that rollups cannot serve is a gap', async () => {
  const { bench, expire, hourly } = await open(undefined);
  await expire();
  const causesOf = async (text: string, reader = bench.local as RollupBench['withoutRollups']) =>
    (await bench.query(text, hourly, reader)).result.gaps.map(({ cause }) => cause);
  for (const text of ['deriv(jobs_total[5m])', 'timestamp(queue)', 'avg_over_time(bytes_total[1h])'])
    expect(await causesOf(text), `query ${text}`).toEqual(['expired']);
  expect(await causesOf('queue', bench.withoutRollups)).toEqual(['expired']);
  vi.spyOn(RollupStore.prototype, 'pages').mockResolvedValue({
    pages: [],
    unreadable: ['a page is missing'],
    nextStart: undefined,
  });
  expect(await causesOf('queue')).toContain('corrupt');
});

test('the expired samples that an import leaves in the log are no input of a function', async () => {
  const bench = await RollupBench.open(undefined);
  bench.retentionSeconds = 4 * HOUR;
  bench.flushGate = new Promise((resolve) => onTestFinished(() => resolve()));
  const timeMs = (hours: number) => bench.hourAgo(hours) * 1_000;
  const jobs = { __name__: 'jobs_total', instance: 'a' };
  await submitSamples(
    bench,
    [9, 8, 2, 1].map((hours) => [jobs, timeMs(hours), 10 - hours]),
  );
  const changes = async (hours: number) =>
    (await bench.query('changes(jobs_total[12h])', timeMs(hours))).result;
  const [old, recent] = [await changes(7), await changes(1)];
  expect(old).toMatchObject({ gaps: [{ cause: 'expired' }] });
  expect(old.series).toEqual({});
  expect(recent.series).toEqual({ '{instance="a"}': [[timeMs(1), 1]] });
});

test('samples that expired before they had rollups are a gap', async () => {
  const { bench, expire, hourly } = await open(undefined, { ...FEW_REPORTS, hasSampleRollups: false });
  await expire();
  expect((await bench.query('queue', hourly)).result).toMatchObject({
    infos: [],
    gaps: [{ cause: 'expired' }],
  });
});

test.each(IS_FULL ? listStores() : listStores().slice(0, 1))(
  'hours after the last rollup are a gap once they expire, with $name',
  async ({ url }) => {
    const bench = await RollupBench.open(url);
    bench.retentionSeconds = (HOURS + 4) * HOUR;
    const originMs = bench.hourAgo(HOURS + 2) * 1_000;
    const samples = [...samplesFrom(originMs)];
    await submitSamples(bench, samples.slice(0, 1_000));
    await bench.settle();
    bench.hasSampleRollups = false;
    await submitSamples(bench, samples.slice(1_000));
    await bench.settle();
    bench.retentionSeconds = HOUR;
    const queryUntil = async (hours: number) => {
      const range = { startMs: originMs + HOUR_MS, endMs: originMs + hours * HOUR_MS, stepMs: HOUR_MS };
      return (await bench.query('queue', range)).result;
    };
    expect((await queryUntil(3)).gaps).toEqual([]);
    expect((await queryUntil(HOURS)).gaps).toMatchObject([{ cause: 'expired' }]);
  },
);

test('rollups also serve the samples that a full store has evicted', async () => {
  const { bench, at, hourly } = await open(undefined, FEW_REPORTS);
  const { series } = (await bench.query('queue', hourly)).result;
  const { tables, retention } = (bench.history as EmbeddedStore).parts;
  retention.keptSince = at(4.5) / 1_000;
  await tables.transactions.run(() => tables.pages.dropBefore(retention.keptSince, () => false));
  expect((await bench.query('queue', hourly)).result).toMatchObject({
    series,
    infos: [RESOLUTION_NOTICE],
    gaps: [{ cause: 'evicted' }],
  });
});

test('a shortened retention deletes hourly blocks, and their range is a gap', async () => {
  const { bench, origin, at, hourly } = await open(undefined, FEW_REPORTS);
  const { history } = await bench.seal(4);
  const advanceDays = async (days: number): Promise<void> => {
    for (const { clock, replica } of bench.benches) {
      clock.jumpWall(days * 24 * HOUR_MS);
      await replica.follow();
      replica.lead();
    }
    await bench.settle();
    await bench.seal(4);
  };
  const listResolutions = () =>
    history.partitions
      .flatMap((partition) => history.blocksOf(partition))
      .map(({ resolution }) => resolution);
  const readCauses = async () => {
    const { completeness } = await bench.aggregate(origin, 0, 2 * HOUR, {
      metric: 'load1',
      stepSeconds: HOUR,
    });
    const results = [await bench.query('queue', hourly), await bench.query('load1', hourly)];
    const gaps = [completeness?.missing ?? [], ...results.map(({ result }) => result.gaps)];
    return gaps.map((all) => all.some(({ cause }) => cause === 'expired'));
  };
  await advanceDays(3);
  expect(new Set(listResolutions())).toEqual(new Set(['hourly']));
  expect(await readCauses()).toEqual([false, false, false]);

  history.deletableRollupsMs = async () => at(0);
  await bench.seal();
  expect(await readCauses()).toEqual([false, false, false]);

  history.deletableRollupsMs = async () => at(48);
  bench.retention.rollupsSinceMs = () => at(48);
  await bench.seal();
  expect(listResolutions()).toEqual([]);
  expect(await readCauses()).toEqual([true, true, true]);
});

test('a recent query reads no rollups', async () => {
  const { bench, at } = await open(undefined, FEW_REPORTS);
  const pages = vi.spyOn(RollupStore.prototype, 'pages');
  expect((await bench.query('rate(jobs_total[1h]) + on () queue', at(11))).samples).toBeGreaterThan(0);
  expect(pages).not.toHaveBeenCalled();
});

test('the index serves listings beyond the retention, and knows the series of rollups', async () => {
  const { bench, expire } = await open(undefined, FEW_REPORTS);
  await expire();
  await submitSamples(bench, [[{ __name__: 'fresh', instance: 'a' }, Math.round(bench.now * 1_000), 1]]);
  const thread = bench.headThread();
  const list = async (name: string, selector: string) =>
    (await ask(thread, { kind: 'label_values', name, selectors: [selector], endMs: bench.now * 1_000 })).data;
  await list('pod', 'queue');
  await thread.servers[0]?.head?.loader.idle();
  const reads = vi.spyOn(bench.local, 'read');
  expect(await list('instance', 'fresh')).toEqual(['a']);
  expect(reads).not.toHaveBeenCalled();
  expect(await list('pod', 'queue')).toEqual(['new', 'old']);
  expect(await list('instance', 'early')).toEqual(['r']);
});
