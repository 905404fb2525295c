import { SeededRandom } from '@ringwatch/kernel/fake';
import { evaluate, parse, type SeriesSource } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { StoredSeries } from '../../consumers/promql/select-series.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { QueryBench, reportOf, type StoreKind } from '../../query-bench.suite.ts';
import { REPORTS_KEY } from '../batch.ts';
import type { QueryContext } from '../query-context.ts';
import { scanTables } from './scan-tables.ts';

const QUERIES = [
  'a',
  'sum by (x) (rate(b_total[2m]))',
  'avg by (role, exported_role) (avg_over_time(b_total{x!="2"}[90s]))',
  'max without (x) (b_total{exported_role="inner"})',
  'quantile_over_time(0.9, {__name__="b_total", role="outer"}[3m])',
  'topk(2, count_over_time(a[1m]))',
];

/** The series as the TypeScript decoder returns them, filtered by their complete labels. */
function oracleOf(context: QueryContext): SeriesSource {
  return {
    async *select({ matchers, startMs, endMs }) {
      const [filter, start, end] = [new SeriesFilter(matchers), startMs / 1_000 - 1, endMs / 1_000 + 1];
      const scan = { matchers, start, end, content: 'reports', unit: 'ms' } as const;
      for await (const { series } of scanTables(context, { ...scan, sortsHosts: true }))
        yield series.filter(({ key, labels }) => key !== REPORTS_KEY && filter.matches(labels));
    },
  };
}

async function expectSameResults(bench: QueryBench, query: string, hint: string): Promise<QueryContext> {
  const endMs = Math.round(bench.now * 1_000);
  const time = { startMs: endMs - 1_200_000, endMs, stepMs: 20_000 };
  const [context, other] = [bench.context(), bench.context()];
  const found = await evaluate(parse(query), { time, source: new StoredSeries(context, undefined) });
  const expected = await evaluate(parse(query), { time, source: oracleOf(other), usesKernels: false });
  expect(found, `${query}, ${hint}`).toStrictEqual(expected);
  expect(found.value).toHaveProperty('series.0');
  expect(context.gaps, `${query}, ${hint}`).toEqual(other.gaps);
  return context;
}

test.each<StoreKind>(IS_FULL ? ['raw', 'shared', 'local'] : ['raw', 'local'])(
  'the kernels equal TypeScript over a %s store',
  async (kind) => {
    const [bench, random] = [new QueryBench(kind), new SeededRandom(7)];
    const below = (count: number) => Math.floor(random.next() * count);
    const keysOf: Record<string, (round: number) => string[]> = {
      steady: () => ['b_total{x="1"}', 'b_total{role="inner",x="2"}'],
      late: () => ['b_total{x="1"}'],
      changing: (round) => [`b_total{x="${Math.floor(round / 25)}"}`],
      churning: (round) => [`b_total{x="${Math.floor(round / 6)}"}`],
      flapping: () => [`b_total{x="${below(2)}"}`],
    };
    for (let round = 0; round < 90; round++) {
      const reports = Object.entries(keysOf).map(([hostId, keys]) => {
        const values = keys(round).map((key) => [
          key,
          below(9) === 0 ? Number.NaN : (round % 40) * 9 + below(9),
        ]);
        const timestamp = Math.floor(bench.now) - (hostId === 'late' && below(4) === 0 ? below(100) : 0);
        return reportOf(
          hostId,
          timestamp,
          { a: below(100) / 10, ...Object.fromEntries(values) },
          { role: 'outer' },
        );
      });
      await bench.submit(...reports);
      await bench.advance(10);
      if (round % 15 !== 14) continue;
      for (const query of QUERIES)
        expect((await expectSameResults(bench, query, `round ${round}`)).gaps).toEqual([]);
    }
    bench.tamper = (chunk) => (chunk.at(-1)! % 3 === 0 ? chunk.fill(0x55, 36, 40) : chunk);
    const { gaps } = await expectSameResults(bench, 'sum(rate(b_total[2m]))', 'corrupt chunks');
    expect(gaps.length > 0).toBe(kind !== 'raw');
  },
);

test('a wide host is decoded in several tables, and each series is counted once', async () => {
  const bench = new QueryBench();
  const keys = Array.from({ length: 8_000 }, (_, i) => `b_total{x="${i}"}`);
  for (let round = 0; round < 140; round++) {
    await bench.submit(
      reportOf('wide', bench.now, Object.fromEntries(keys.map((key, i) => [key, i * round]))),
    );
    await bench.advance(5);
  }
  const scan = {
    matchers: [],
    start: 0,
    end: bench.now,
    content: 'samples',
    unit: 'ms',
  } as const;
  const sizes: number[] = [];
  for await (const decoded of scanTables(bench.context(), scan))
    if (decoded.table) sizes.push(decoded.table.size);
  expect(sizes).toEqual([7_489, 511]);
  await expectSameResults(bench, 'increase(b_total[1m])', 'wide');
}, 120_000);
