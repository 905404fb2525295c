import { QueryRequest } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import type { PartitionReader } from '../../port/partition-reader.ts';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { ENTRY_AGE_MS_MAX } from '../../runtime/cache-usage.ts';
import { DEFAULT_QUERY_LIMITS } from '../../runtime/query-limits.ts';
import { QueryProfile } from '../../sources/query-profile.ts';
import { runPrometheusQuery } from '../prometheus/prometheus-query.ts';
import { ResultCache } from './result-cache.ts';

interface Explanation {
  readonly samples: number;
  readonly tiers: Record<string, number>;
  readonly resultCache: { outcome: string; reason?: string; evaluatedSteps?: number };
}

/** Two hosts with seven hours of reports, and a query over the last six. */
async function setUp(bytesMax = 1_000_000) {
  const bench = new QueryBench();
  const end = Math.floor(bench.now / 60) * 60;
  const times = Array.from({ length: 7 * 30 }, (_, i) => end - 120 * i).toReversed();
  await bench.submit(...times.flatMap((time) => ['a', 'b'].map((id) => reportOf(id, time, { load: 1 }))));
  await bench.advance(90);
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const resultCache = new ResultCache(bytesMax, clock);
  const explain = async (
    changes: Partial<QueryRequest> = {},
    reader: PartitionReader = bench.local,
    limits = DEFAULT_QUERY_LIMITS,
  ): Promise<Explanation> => {
    const range = { startMs: (end - 6 * 3_600) * 1_000, endMs: end * 1_000, stepMs: 60_000 };
    const empty = QueryRequest.decode(Buffer.alloc(0));
    const request = { ...empty, kind: 'query_range', expression: 'sum(load)', ...range, ...changes };
    const profile = new QueryProfile(clock);
    const context = bench.context(reader, undefined, { profile, limits });
    const result = profile.attachTo(await runPrometheusQuery(request, context, resultCache));
    return JSON.parse(result.end.explanation ?? '') as Explanation;
  };
  return { bench, end, clock, resultCache, explain };
}

test('a query over a moving range reads only its newest window again', async () => {
  const { bench, end, explain } = await setUp();
  const cold = await explain();
  expect(cold.resultCache).toEqual({ outcome: 'miss', cachedSteps: 0, evaluatedSteps: 361 });
  expect(cold.tiers['chunks']).toBeGreaterThan(0);
  expect(await explain()).toMatchObject({ samples: 0, resultCache: { outcome: 'hit' } });
  await bench.submit(reportOf('a', end + 30, { load: 2 }));
  const moved = await explain({ startMs: (end + 60 - 6 * 3_600) * 1_000, endMs: (end + 60) * 1_000 });
  expect(moved.resultCache.outcome).toBe('partial');
  expect(moved.samples).toBeLessThan(cold.samples / 15);
});

test('a late report invalidates only the steps that read its window', async () => {
  const { bench, end, explain } = await setUp();
  await explain();
  await bench.submit(reportOf('a', end - 3 * 3_600 + 1, { load: 2 }));
  expect((await explain()).resultCache.evaluatedSteps).toBeLessThanOrEqual(17);
});

test('the series limit applies to each evaluated range, not to their sum', async () => {
  const { bench, end, explain } = await setUp();
  const limits = { ...DEFAULT_QUERY_LIMITS, seriesMax: 2 };
  await explain({}, bench.local, limits);
  await bench.submit(...[1, 4].map((hours) => reportOf('a', end - hours * 3_600 + 1, { load: 2 })));
  expect((await explain({}, bench.local, limits)).resultCache.outcome).toBe('partial');
});

test.each([
  [{ expression: 'load @ 100' }, '@'],
  [{ expression: 'max_over_time(load[5m:step()])' }, 'step()'],
  [{ expression: 'load offset (range() * 0)' }, 'range()'],
  [{ expression: '{instance="a"}' }, 'up'],
  [{ expression: 'vector(1)' }, 'no selector'],
  [{ noCache: true }, 'disables'],
])('%j bypasses the cache', async (changes, reason) => {
  const { explain, resultCache } = await setUp();
  expect((await explain(changes)).resultCache.reason).toContain(reason);
  expect(resultCache.takeUsage()).toEqual({ hits: 0, misses: 0, bytes: 0 });
});

test('a partial result is not cached', async () => {
  const { bench, explain, resultCache } = await setUp();
  bench.tamper = (chunk) => Buffer.from(chunk).fill(0, chunk.length - 4);
  await explain();
  expect(resultCache.takeUsage().bytes).toBe(0);
});

test('entries have a maximum age', async () => {
  const { clock, explain } = await setUp();
  await explain();
  clock.nowMs += ENTRY_AGE_MS_MAX;
  expect((await explain()).resultCache.outcome).toBe('miss');
});

test('the cache stays within its size', async () => {
  const { explain, resultCache } = await setUp(30_000);
  for (let i = 0; i < 5; i++) await explain({ expression: `load + ${i}` });
  const { bytes } = resultCache.takeUsage();
  expect(bytes).toBeGreaterThan(15_000);
  expect(bytes).toBeLessThanOrEqual(30_000);
});
