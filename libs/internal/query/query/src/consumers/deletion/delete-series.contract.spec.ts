/** The oracle of a deletion is a cluster that has never received the deleted data. */
import { randomUUID } from 'node:crypto';
import { DeleteSeriesRequest, type QueryRequest } from '@ringwatch/contracts';
import { refillReports } from '@ringwatch/replica';
import { describe, expect, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { ask, reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { listStores, RollupBench } from '../promql/rollup-bench.suite.ts';
import { HOUR } from '../typed/typed-bench.suite.ts';
import { planDeletion } from './plan-deletion.ts';

vi.setConfig({ testTimeout: 120_000 });

const HOURS = IS_FULL ? 8 : 6;
const STEP = 300;
const SELECTORS = ['{user=~"u[01]"}', 'load{instance="r"}', '{instance="s"}'];
/** Seconds from the first sample, both inclusive. */
const RANGE = [1.5 * HOUR, 5.25 * HOUR] as const;
const BLOCKS = { name: 'history blocks', url: undefined, isSealed: true, opensBlocks: true };
const TIERS = [
  ...listStores().map((store) => ({ ...store, isSealed: false, opensBlocks: false })),
  { name: 'scanned history blocks', url: undefined, isSealed: true, opensBlocks: false },
];

async function open({ url, isSealed, opensBlocks }: (typeof TIERS)[number], isOracle = false) {
  const bench = await RollupBench.open(url);
  bench.retentionSeconds = (HOURS + 12) * HOUR;
  const origin = bench.hourAgo(HOURS + 8);
  const times = Array.from({ length: (HOURS * HOUR) / STEP }, (_, i) => i * STEP);
  const isKept = (time: number) => !isOracle || time < RANGE[0] || time > RANGE[1];
  const samplesAt = (time: number, users: string[]) =>
    users.map((user): Sample => [{ __name__: 'hits', instance: 'a', user }, (origin + time) * 1_000, time]);
  await submitSamples(
    bench,
    times.flatMap((time) => samplesAt(time, isKept(time) ? ['u0', 'u1', 'u2'] : ['u2'])),
  );
  await submitSamples(
    bench,
    isOracle
      ? []
      : samplesAt(2 * HOUR, ['u0']).map(([labels, ...rest]) => [{ ...labels, brief: 'yes' }, ...rest]),
  );
  await bench.submit(
    ...times.map((time) => reportOf('r', origin + time, { ...(isKept(time) && { load: time }), free: 1 })),
    ...times.filter(isKept).map((time) => reportOf('s', origin + time, { load: 7 })),
  );
  await bench.settle();
  const sealed = isSealed ? await bench.seal() : undefined;
  const holdBlocks = sealed && opensBlocks ? () => sealed.history.hold() : undefined;
  const thread = bench.headThread(undefined, undefined, undefined, { holdBlocks });
  if (opensBlocks) bench.monitor = bench.monitorOver(bench.local, {}, thread);
  const at = (seconds: number) => (origin + seconds) * 1_000;
  const whole = { startMs: at(0), endMs: at(HOURS * HOUR) };
  const inside = { startMs: at(2 * HOUR), endMs: at(5 * HOUR) };
  const requests: Partial<QueryRequest>[] = [
    { kind: 'query_range', expression: '{__name__=~"hits|load|free"}', ...whole, stepMs: STEP * 1_000 },
    { kind: 'query_range', expression: 'sum_over_time(hits[2h])', ...whole, stepMs: HOUR * 1_000 },
    { kind: 'query_range', expression: 'count_over_time(load[2h])', ...whole, stepMs: HOUR * 1_000 },
    { kind: 'labels', ...whole },
    { kind: 'samples', name: 'a', ...whole },
  ];
  const readAll = async () => ({
    prometheus: await Promise.all(requests.map((request) => ask(thread, request))),
    fleet: (await bench.aggregate(origin, 0, HOURS * HOUR, { stepSeconds: HOUR })).values,
    reports: (await bench.stepped(origin, 0, HOURS * HOUR, { hostId: 'r', seconds: HOUR })).plain,
  });
  /** The oracle cannot check this: a block lists a series during a pause too. */
  const listInside = async () => {
    const series = await ask(thread, { kind: 'series', selectors: ['hits', 'load'], ...inside });
    const users = await ask(thread, { kind: 'label_values', name: 'user', ...inside });
    return [series.data, users.data];
  };
  const plan = (request: Partial<DeleteSeriesRequest>) => {
    const empty = DeleteSeriesRequest.decode(Buffer.alloc(0));
    return planDeletion({ ...empty, ...request }, bench.context(undefined, undefined, { hasAliases: true }));
  };
  const deleteSeries = async (selectors: string[], [start, end]: readonly [number, number]) => {
    const { entries, summary } = await plan({ selectors, startMs: at(start), endMs: at(end) });
    const logged = entries.map(async ({ partition, ...deleted }) =>
      bench.benches[partition]?.replica.writer.deleteSeries({
        id: randomUUID(),
        by: '',
        description: '',
        ...deleted,
      }),
    );
    await bench.advance(0.002);
    await Promise.all(logged);
    return summary;
  };
  const expire = async () => {
    const jumpMs = whole.endMs + (bench.retentionSeconds + HOUR - bench.now) * 1_000;
    for (const { clock, replica } of bench.benches) {
      clock.jumpWall(jumpMs);
      await replica.follow();
      replica.lead();
    }
    await bench.settle();
    if (isSealed) await bench.seal();
  };
  const isDeleting = () => bench.benches.some(({ replica }) => replica.flush.isDeletingSeries);
  const refill = () => {
    const { replica, log } = bench.benchOf('r');
    const backup = times.map((time) => reportOf('r', origin + time, { load: time, free: -1 }));
    return refillReports({ replica: replica.reader, log, keptMs: bench.retentionSeconds * 1_000 }, backup);
  };
  return {
    refill,
    bench,
    thread,
    at,
    samplesAt,
    readAll,
    listInside,
    plan,
    deleteSeries,
    expire,
    isDeleting,
  };
}

/** `npm test` reads the windows of one store, and the blocks as the query thread does. */
const READ_TIERS = [...(IS_FULL ? TIERS : TIERS.slice(-2, -1)), BLOCKS];

describe.each(READ_TIERS)('with $name', (tier) => {
  test('every read lacks the series at once, after the steps, and after the expiry', async () => {
    const [own, oracle] = [await open(tier), await open(tier, true)];
    const expected = await oracle.readAll();
    expect(await own.readAll()).not.toEqual(expected);
    const gate = { open: (): void => undefined };
    own.bench.deletionGate = new Promise((resolve) => (gate.open = resolve));
    expect(await own.deleteSeries(SELECTORS, RANGE)).toMatchObject({
      series: 5,
      hosts: 3,
      wholeReportHosts: 1,
    });
    const listed = [[{ __name__: 'hits', instance: 'a', user: 'u2' }], ['u2']];
    expect([await own.readAll(), await own.listInside()]).toEqual([expected, listed]);
    await own.bench.settle();
    expect([own.isDeleting(), await own.readAll()]).toEqual([true, expected]);
    gate.open();
    await own.bench.settle();
    expect([own.isDeleting(), await own.readAll()]).toEqual([false, expected]);
    expect(await own.listInside()).toEqual(listed);
    for (const { bench, expire } of [own, oracle]) {
      if (tier.isSealed) await bench.seal();
      await expire();
    }
    const hourly = async ({ readAll }: typeof own) => (await readAll()).prometheus.slice(1, 3);
    expect(await hourly(own)).toEqual(await hourly(oracle));
  });

  const tags = tier === BLOCKS ? [] : ['full'];
  test('a refill undoes a deletion in every read, also after the expiry', { tags }, async () => {
    const own = await open(tier);
    const oracle = await open(tier);
    const expected = await oracle.readAll();
    await own.deleteSeries(['load{instance="r"}'], RANGE);
    await own.bench.settle();
    expect(await own.readAll()).not.toEqual(expected);
    expect(await own.refill()).toBe((RANGE[1] - RANGE[0]) / STEP + 1);
    expect(await own.readAll()).toEqual(expected);
    await own.bench.settle();
    expect(await own.readAll()).toEqual(expected);
    expect(await own.refill()).toBe(0);
    for (const { bench, expire } of [own, oracle]) {
      if (tier.isSealed) await bench.seal();
      await expire();
    }
    const hourly = await own.readAll();
    const { reports, prometheus } = await oracle.readAll();
    expect(hourly.reports).toEqual(reports);
    expect(hourly.prometheus[2]).toEqual(prometheus[2]);
  });
});

describe.each(IS_FULL ? TIERS : TIERS.slice(-1))('with $name', (tier) => {
  test("a backup's rollups return a deleted series to the hours that exist only as rollups", async () => {
    const { bench, readAll, deleteSeries, expire, refill } = await open(tier);
    await expire();
    const { rollups } = bench.benchOf('r').replica.reader;
    const { records } = await rollups.read('r', 0);
    const expected = await readAll();
    await deleteSeries(['load{instance="r"}'], [HOUR, 3 * HOUR - 1]);
    await bench.settle();
    expect((await readAll()).reports).not.toEqual(expected.reports);
    await rollups.merge('r', records);
    expect(await refill()).toBe(0);
    const restored = await readAll();
    expect(restored.reports).toEqual(expected.reports);
    expect(restored.fleet).toEqual(expected.fleet);
    expect(restored.prometheus[2]).toEqual(expected.prometheus[2]);
  });

  test('an import into the range is kept, although the store has not applied the deletion', async () => {
    const { bench, at, samplesAt, deleteSeries } = await open(tier);
    const count = async () =>
      (await bench.query('count_over_time(hits{user="u0"}[1d])', at(HOURS * HOUR))).result.series;
    await deleteSeries(['hits'], [0, HOURS * HOUR]);
    await submitSamples(bench, [...samplesAt(HOUR, ['u0']), ...samplesAt(HOUR + 1, ['u0'])]);
    const expected = { '{instance="a", user="u0"}': [[at(HOURS * HOUR), 2]] };
    expect(await count()).toEqual(expected);
    await bench.settle();
    expect(await count()).toEqual(expected);
  });

  test('an hour that exists only as a rollup is deleted whole', async () => {
    const { bench, at, deleteSeries, expire } = await open(tier);
    await expire();
    const hours = async (selector: string) => {
      const range = { startMs: at(HOUR) - 1, endMs: at(4 * HOUR), stepMs: HOUR * 1_000 };
      const { series, gaps } = (await bench.query(`count_over_time(${selector}[1h])`, range)).result;
      return [
        gaps,
        Object.values(series).flatMap((points) =>
          points.map(([timeMs]) => Math.ceil((timeMs - at(0)) / HOUR / 1_000)),
        ),
      ];
    };
    const selectors = ['hits{user="u1"}', 'load{instance="r"}'];
    expect(await deleteSeries(selectors, [1.4 * HOUR, 1.6 * HOUR])).toMatchObject({ series: 2 });
    for (const selector of selectors) expect(await hours(selector)).toEqual([[], [1, 3, 4]]);
    await bench.settle();
    // Redis expires keys by its own clock, so it still has the samples, and rebuilds the rest of the hour.
    for (const selector of tier.url === undefined ? selectors : [])
      expect(await hours(selector)).toEqual([[], [1, 3, 4]]);
  });
});

test('the query thread applies a pending deletion to the blocks, and not to later samples', async () => {
  const { bench, thread, at, samplesAt, deleteSeries, isDeleting } = await open(BLOCKS);
  const gate = { open: (): void => undefined };
  bench.deletionGate = new Promise((resolve) => (gate.open = resolve));
  await deleteSeries(['hits{user="u0"}', 'load'], [STEP, HOURS * HOUR]);
  await submitSamples(bench, samplesAt(HOUR, ['u0']));
  const expression = 'sum(count_over_time(hits{user="u0"}[9h])) + sum(count_over_time(load[9h]))';
  const { data, explanation } = await ask(thread, { expression, endMs: at(HOURS * HOUR), explain: true });
  expect(isDeleting()).toBe(true);
  gate.open();
  // The first samples of three series, and the later sample.
  expect(data.result[0].value[1]).toBe('4');
  expect(explanation.tiers).toMatchObject({ chunks: 0, pages: 0 });
  await bench.settle();
});

test('a plan obeys the scope, and leaves derived series alone', async () => {
  const { bench, plan } = await open(TIERS[0] as (typeof TIERS)[number]);
  const scoped = await plan({ selectors: ['{__name__=~"hits|load"}'], onlyHosts: { patterns: ['r'] } });
  expect(scoped.summary).toMatchObject({ series: 1, exampleHosts: ['r'] });
  expect(scoped.entries.flatMap(({ series }) => series).map(({ hostIds }) => hostIds)).toEqual([['r']]);
  const derived = await plan({ selectors: ['up'] });
  expect([derived.summary, derived.entries.length]).toMatchObject([{ series: 0, derivedSeries: 2 }, 0]);
  bench.behind = [{ cause: 'unavailable', why: 'no quorum', what: 'recent' }];
  await expect(plan({ selectors: ['hits'] })).rejects.toMatchObject({ reason: 'deletion_incomplete' });
});

test.each([
  [[], 'no match[] parameter provided'],
  [['{}'], 'at least one non-empty matcher'],
  [['rate(x[5m])'], 'parse error'],
  [Array(101).fill('x'), 'has 101 selectors'],
])('a plan refuses invalid selectors (%#)', async (selectors, detail) => {
  const request = { ...DeleteSeriesRequest.decode(Buffer.alloc(0)), selectors };
  await expect(planDeletion(request, new RollupBench(false).context())).rejects.toThrow(detail);
});
