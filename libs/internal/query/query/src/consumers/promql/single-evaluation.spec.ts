/** A query is evaluated once, even if only the data shows that some of its series need their samples. */
import { BlockReader, minuteBlockOf } from '@ringwatch/history-blocks';
import { afterEach, expect, test, vi } from 'vitest';
import { ask, reportOf } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples, type HistogramSample, type Sample } from '../../sample-bench.suite.ts';
import { Planner } from '../../select/planner.ts';
import { BlockSource } from '../../sources/blocks/block-source.ts';
import { SUMMARY_SOURCE } from '../../sources/summaries/summary-source.ts';
import type { QueryThread } from '../../thread/query-thread.ts';
import { HOUR } from '../typed/typed-bench.suite.ts';
import { RollupBench } from './rollup-bench.suite.ts';
import { StoredSeries } from './select-series.ts';

vi.setConfig({ testTimeout: 60_000 });
afterEach(() => void vi.restoreAllMocks());

const HOURS = 6;
const SHOP = { instance: 'x', job: 'shop' };
const DELTA = { ...SHOP, __temporality__: 'delta' };

async function open() {
  const bench = await RollupBench.open(undefined);
  const origin = bench.hourAgo(HOURS);
  const secondsEvery = (step: number, hours = HOURS): number[] =>
    Array.from({ length: (hours * HOUR) / step }, (_, i) => i * step);
  return { bench, origin, secondsEvery };
}

test('a PromQL query selects again only the series whose summaries a join has made unusable', async () => {
  const { bench, origin, secondsEvery } = await open();
  await bench.submit(...secondsEvery(20).map((at) => reportOf('a', origin + at, { twin: at % 7 })));
  await submitSamples(
    bench,
    secondsEvery(60).flatMap((at): (Sample | HistogramSample)[] => {
      const timeMs = (origin + at) * 1_000 + 7;
      const histogram = histogramOf(at, at + 1, 2);
      const isLate = at >= (HOURS - 1) * HOUR;
      return [
        [{ __name__: 'latency', ...SHOP }, timeMs, histogram],
        [{ __name__: 'jobs_total', ...DELTA }, timeMs, 3],
        [{ __name__: 'twin', instance: 'a', job: 'ringwatch' }, timeMs, 500],
        isLate
          ? [{ __name__: 'changed', ...SHOP }, timeMs, histogram]
          : [{ __name__: 'changed', ...SHOP }, timeMs, at],
        [{ __name__: 'switched_total', ...(isLate ? DELTA : SHOP) }, timeMs, isLate ? 60 : at],
      ];
    }),
  );
  const range = { startMs: origin * 1_000, endMs: (origin + HOURS * HOUR) * 1_000, stepMs: HOUR * 1_000 };
  const run = (thread: QueryThread, expression: string) =>
    ask(thread, { kind: 'query_range', expression, ...range });
  /** The last number counts the series that are selected alone in blocks. */
  const cases = [
    ['histogram_count(increase(latency[4h]))', 0],
    ['increase(jobs_total[4h])', 0],
    ['count_over_time(twin[1h])', 1],
    ['last_over_time(changed[1h])', 1],
    ['increase(switched_total[4h])', 1],
  ] as const;
  const expected = await Promise.all(cases.map(([expression]) => run(bench.thread(), expression)));
  const compare = async (thread: QueryThread, readsBlocks: boolean): Promise<void> => {
    for (const [i, [expression, alone]] of cases.entries()) {
      using tables = vi.spyOn(StoredSeries.prototype, 'selectTables');
      using series = vi.spyOn(StoredSeries.prototype, 'select');
      using claims = vi.spyOn(Planner.prototype, 'claim');
      const actual = await run(thread, expression);
      expect(actual.data.result, `query ${expression}`).toHaveLength(1);
      expect(actual, `query ${expression}`).toEqual(expected[i]);
      expect(tables.mock.calls.length + series.mock.calls.length, `query ${expression}`).toBe(1);
      const narrowed = claims.mock.contexts.filter((planner) =>
        Reflect.get(planner as object, 'request').matchers.some(
          ({ name }: { name: string }) => name === 'job',
        ),
      );
      if (readsBlocks || alone === 0) expect(narrowed, `query ${expression}`).toHaveLength(alone);
    }
  };
  await bench.settle();
  await compare(bench.thread(), false);
  const { history } = await bench.seal();
  await compare(
    bench.headThread(undefined, undefined, undefined, { holdBlocks: () => history.hold() }),
    true,
  );
});

test.each([
  'an infinite value',
  'two reports of one millisecond',
  'corrupt rows of a minute block',
  'a source that overlaps a run',
] as const)('a typed query reads its range once despite %s', async (cause) => {
  const { bench, origin, secondsEvery } = await open();
  const odd = cause === 'an infinite value' ? Infinity : 1;
  await bench.submit(
    ...secondsEvery(2, 1).map((at) =>
      reportOf('a', origin + at, { load: at === 90 ? odd : at % 11, cpu: at }),
    ),
  );
  if (cause === 'two reports of one millisecond')
    await bench.submit(reportOf('a', origin + 90.000_2, { load: 99, cpu: 1 }));
  await bench.settle();
  const run = (thread: QueryThread) => {
    bench.monitor = bench.monitorOver(bench.local, {}, thread);
    const request = { hostId: 'a', seconds: 600, function: 'max', closedAtEnd: true, explain: true };
    return bench.stepped(origin, 0, HOUR, request);
  };
  const expected = await run(bench.thread());
  const { history } = await bench.seal();
  const minutes = history.rawBlocks.flatMap((block) => minuteBlockOf(block) ?? []);
  expect(minutes).not.toEqual([]);
  if (cause === 'corrupt rows of a minute block') corruptRows(minutes);
  if (cause === 'a source that overlaps a run') claimBlocksTwice();
  const ranges = vi.spyOn(SUMMARY_SOURCE, 'select');
  const actual = await run(bench.thread({}, bench.local, { holdBlocks: () => history.hold() }));
  expect(actual.plain).toHaveLength(6);
  expect(actual.plain).toEqual(expected.plain);
  expect(actual.partial).toBe(false);
  expect(JSON.parse(actual.explanation!).tiers.rollupMinutes).toBeGreaterThan(0);
  expect(ranges).toHaveBeenCalledOnce();
});

function corruptRows(blocks: readonly { name: string }[]): void {
  // oxlint-disable-next-line typescript/unbound-method
  const { parts } = BlockReader.prototype;
  vi.spyOn(BlockReader.prototype, 'parts').mockImplementation(async function (this: BlockReader, ...call) {
    const [block, ranges] = call;
    const all = await parts.apply(this, call);
    const isRows = (i: number): boolean =>
      blocks.some(({ name }) => name === block.name) && 'key' in ranges[i]!;
    return all.map((part, i) => (isRows(i) ? new Uint8Array(part.length) : part));
  });
}

function claimBlocksTwice(): void {
  // oxlint-disable-next-line typescript/unbound-method
  const { select } = BlockSource.prototype;
  vi.spyOn(BlockSource.prototype, 'select').mockImplementation(async function (this: BlockSource, read) {
    const first = await select.call(this, read);
    const second = await select.call(this, read);
    return { ...first, streams: [...first.streams, ...second.streams] };
  });
}
