/** Queries within expired hours are right, close or refused. The oracle is the query before expiry. */
import type { QueryRequest } from '@ringwatch/contracts';
import { appendSamples, dayStartMs, HOUR_MS, recordOfPage, RollupDay } from '@ringwatch/samples';
import { describe, expect, test, vi } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { ask } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { HOUR } from '../typed/typed-bench.suite.ts';
import { FILTER_NOTICE } from './filter-rollups.ts';
import { RESOLUTION_NOTICE } from './reduce-rollups.ts';
import { listStores, RollupBench } from './rollup-bench.suite.ts';
import { SUBQUERY_NOTICE } from './subquery-rollups.ts';

vi.setConfig({ testTimeout: 120_000 });

const HOURS = 6;
const MINUTE_MS = 60_000;
const LAYOUTS = [
  ...listStores().map((store) => ({ ...store, hasBlocks: false })),
  { name: 'history blocks', url: undefined, hasBlocks: true },
];

/** The role changes and returns within the second hour, and changes with the first scrape of the fifth. */
function roleAt(minute: number) {
  if (minute >= 240) return 'last';
  return minute >= 80 && minute < 100 ? 'standby' : 'primary';
}

function* samplesFrom(originMs: number): Generator<Sample> {
  for (let minute = 0; minute < HOURS * 60; minute++) {
    const timeMs = originMs + minute * MINUTE_MS + 20_000;
    const of = (name: string, labels = {}) => ({ __name__: name, instance: 'a', ...labels });
    yield [of('info', { role: roleAt(minute) }), timeMs, 1];
    if (minute > 0 && roleAt(minute) !== roleAt(minute - 1))
      yield [of('info', { role: roleAt(minute - 1) }), timeMs, 'stale'];
    yield [of('probe'), timeMs, Number(minute < 70 || minute >= 110)];
    yield [of('blip'), timeMs, Number(minute !== 120)];
    yield [of('level'), timeMs, 3 * minute];
    yield [of('jobs_total'), timeMs, 60 * (1 + (minute % 100))];
    yield [of('crashes_total'), timeMs, minute % 7];
    const pod = { __name__: 'served_total', instance: `pod-${Math.floor(minute / 30)}:80` };
    yield [pod, timeMs, 10 * (minute % 30)];
  }
}

async function open({ url, hasBlocks }: (typeof LAYOUTS)[number]) {
  const bench = await RollupBench.open(url);
  bench.retentionSeconds = 30 * HOUR;
  const originMs = bench.hourAgo(HOURS + 2) * 1_000;
  const { history } = hasBlocks ? await bench.seal() : {};
  const settle = async () => {
    await bench.settle();
    if (hasBlocks) await bench.seal();
  };
  const { clock } = bench.benchOf('a');
  const thread = bench.thread({}, bench.local, {
    clock,
    resultCacheBytes: 2 ** 20,
    ...(history && { holdBlocks: () => history.hold() }),
  });
  const at = (hours: number) => originMs + Math.round(hours * HOUR_MS);
  const pass = async (hours: number) => {
    for (const one of bench.benches) {
      one.clock.jumpWall(hours * HOUR_MS);
      await one.replica.follow();
      one.replica.lead();
    }
    await settle();
  };
  const range = (expression: string, stepMs: number, more: Partial<QueryRequest> = {}) =>
    ask(thread, { kind: 'query_range', expression, startMs: at(0), endMs: at(HOURS), stepMs, ...more });
  const instant = (expression: string, hours = HOURS) => ask(thread, { expression, endMs: at(hours) });
  const value = async (expression: string, hours?: number) =>
    Number((await instant(expression, hours)).data.result[0]?.value[1]);
  return { bench, thread, at, settle, pass, range, instant, value };
}

describe.each(IS_FULL ? LAYOUTS : LAYOUTS.slice(-1))('with $name', (layout) => {
  test('expired hours give results that are right, close or refused', async () => {
    const { bench, thread, at, settle, pass, range, instant, value } = await open(layout);
    await submitSamples(bench, [...samplesFrom(at(0))]);
    await settle();
    const exact = async () => ({
      join: (await range('group by (role) (probe * on (instance) group_left (role) info)', 30 * MINUTE_MS))
        .data,
      roles: (await range('info', MINUTE_MS)).data,
      resets: await value('resets(jobs_total[6h])'),
      pods: await value('sum(increase(served_total[6h]))'),
      dip: await value('min_over_time(blip[6h:1m])'),
      outagesAtHours: (await range('probe == 0', HOUR_MS)).data,
      outagesOfHours: (await range('min_over_time(probe[1h]) == 0', HOUR_MS)).data,
      irate: await value('irate(jobs_total[5m])', 2.5),
    });
    const close = [
      'avg_over_time(probe[6h:1m])',
      'avg_over_time(blip[6h:1m])',
      'avg_over_time(level[6h:1m])',
      'sum_over_time((100 * sum(probe))[6h:1m])',
      'max_over_time((1 - probe)[6h:1m])',
      'avg_over_time(sum(rate(jobs_total[5m]))[5h:5m])',
      'delta(level[95m])',
    ];
    const before = await exact();
    const expected = await Promise.all(close.map((expression) => value(expression)));
    await pass(34);

    expect(await exact()).toEqual(before);
    for (const [i, expression] of close.entries())
      expect((await value(expression)) / expected[i]!, `query ${expression}`).toBeCloseTo(1, 2);
    expect(await instant('avg_over_time(probe[6h:1m])')).toMatchObject({
      warnings: [],
      infos: [RESOLUTION_NOTICE],
    });
    for (const expression of [
      'avg_over_time((probe == bool 1)[6h:1m])',
      'max_over_time(rate(level[5m])[6h:1m])',
    ])
      expect(await instant(expression), `query ${expression}`).toMatchObject({
        data: { result: [] },
        infos: [SUBQUERY_NOTICE],
      });
    for (const expression of [
      'probe == 0',
      'probe == bool 0',
      'count_values("v", probe)',
      'level unless probe == 0',
      'rate(level[5m]) > 0',
    ])
      expect(await range(expression, 5 * MINUTE_MS), `query ${expression}`).toMatchObject({
        data: { result: [] },
        warnings: [expect.stringMatching(/^partial response/)],
        infos: [FILTER_NOTICE],
      });
    expect((await instant('probe == 0', 1.5)).warnings).toHaveLength(1);
    for (const expression of ['probe == 0', 'min_over_time(probe[1h]) == 0', 'level / (probe > 0)'])
      expect((await range(expression, HOUR_MS)).warnings, `query ${expression}`).toEqual([]);
    expect(await value('max_over_time(rate(level[5m])[6h:1h])')).toBeCloseTo(3 / 60, 2);
    expect(await instant('resets(crashes_total[6h])')).toMatchObject({
      data: { result: [] },
      infos: expect.arrayContaining([expect.stringContaining('several resets')]),
    });

    // The later pods began after this range, and leave no gap in it.
    expect((await instant('served_total', 0.25)).warnings).toEqual([]);

    const first = await range('probe', 5 * MINUTE_MS);
    const { explanation, ...again } = await range('probe', 5 * MINUTE_MS, { explain: true });
    expect(again).toEqual(first);
    expect(again.infos).toEqual([RESOLUTION_NOTICE]);
    expect(explanation.resultCache.outcome).toBe('hit');

    const listing = { kind: 'label_values', name: 'role', startMs: at(0), endMs: at(HOURS) };
    expect((await ask(thread, listing)).data).toEqual(['last', 'primary', 'standby']);
    const read = await ask(thread, { expression: 'probe', endMs: at(2), explain: true });
    expect('scan' in read.explanation.reads).toBe(!layout.hasBlocks);
  });

  test('imported rollups stay visible under a longer retention, until samples replace them', async () => {
    const { bench, at, settle, instant, value } = await open(layout);
    const rules = () => [{ hosts: '*', keptMs: bench.retentionSeconds * 1_000 }];
    bench.retention.observe(rules(), bench.now * 1_000);
    const labels = { __name__: 'level', instance: 'a' };
    const dayMs = dayStartMs(at(-72));
    const values = Float64Array.from({ length: 180 }, (_, minute) => minute);
    const timestamps = values.map((minute) => dayMs + minute * MINUTE_MS + 20_000);
    const samples = Array.from(timestamps, (timeMs, minute): Sample => [labels, timeMs, minute]);
    const rollups: Parameters<typeof appendSamples>[0] = [];
    appendSamples(rollups, { key: '', timestamps, values });
    const day = await RollupDay.open(dayMs, [], undefined);
    const pages = await day.encode(new Map([['level{instance="a"}', rollups]]), (_, added) => added);
    await submitSamples(bench, [samples[0]!, samples.at(-1)!]);
    await bench.benchOf('a').replica.reader.rollups.merge('a', pages.map(recordOfPage));
    await settle();

    bench.retentionSeconds = 200 * HOUR;
    bench.retention.observe(rules(), bench.now * 1_000);
    const hours = (dayMs - at(0)) / HOUR_MS + 3;
    expect(await value('sum_over_time(level[3h])', hours)).toBe((179 * 180) / 2);
    expect((await instant('deriv(level[3h])', hours)).warnings).toHaveLength(1);
    expect(await value('level', hours - 0.5)).toBe(120);

    await submitSamples(bench, samples);
    await settle();
    expect(await value('level', hours - 0.5)).toBe(149);
  });
});
