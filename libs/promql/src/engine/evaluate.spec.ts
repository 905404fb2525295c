import { describe, expect, test } from 'vitest';
import { runScript } from '../../conformance/run-script.ts';
import { evaluate, MemorySource, parse, type EvaluateOptions, type SeriesSource } from '../index.ts';

const SCRIPT = `
load 10s
  ticks_total{host="a"} 0+10x100
  level{host="a"} 0+1x100
  other{host="a"} 5x100
  early{host="a"} 1 stale
  later{host="a"} _ _ 2
  broken_bucket{le="1"} 9 9
  broken_bucket{le="2"} NaN 1
  broken_bucket{le="3"} 4 9
  broken_bucket{le="+Inf"} 10 10

eval instant at 0 histogram_quantile(0.5, broken_bucket)
  {} 3
eval instant at 10s histogram_quantile(2, broken_bucket)
  expect no_info
  {} +Inf
eval instant at 100s sum_over_time(level[30s:10s])
  {host="a"} 27
eval instant at 105s sum_over_time(level[30s:10s] offset 9s)
  {host="a"} 24
eval instant at 10s count_over_time(level[5m:] @ 600)
  {host="a"} 5
eval instant at 600s max_over_time(rate(ticks_total[1m])[5m:30s])
  {host="a"} 1
eval instant at 100s level[25s:10s]
  expect range vector from 80s to 100s step 10s
  level{host="a"} 8 9 10
eval instant at 100s count_over_time(level[2 * (10s + 5s)])
  {host="a"} 3
eval instant at 100s level offset (10 + 10) + 2
  {host="a"} 10
eval instant at 100s level offset -20s
  level{host="a"} 12
eval range from 60s to 120s step 30s count_over_time(level[min_of(step(), range())])
  {host="a"} 3 3 3
eval range from 0 to 1000s step 500s sum_over_time(level[20s])
  {host="a"} 0 99 199
eval instant at 0 abs({__name__=~"level|other"})
  expect fail msg: vector cannot contain metrics with the same labelset
eval range from 0 to 20s step 10s -{__name__=~"early|later"}
  {host="a"} -1 _ -2
eval instant at 0 label_replace({"level"}, "région", "$1-\${1}x$$", "host", "(.)")
  level{host="a", "région"="a-ax$"} 0
eval instant at 0 sum by (__proto__, constructor) (label_replace(other, "__proto__", "p", "", ""))
  {__proto__="p"} 5
eval instant at 0 avg(label_replace(vector(1.5e308), "a", "1", "", "") or vector(1.5e308))
  {} 1.5e308
eval instant at 0 deg(asin(vector(1))) + sinh(vector(0))
  {} 90
eval instant at 0 -2 ^ 2 + 0x10 + 1_000 + 1m
  1072
`;

test('subqueries, duration expressions, name collisions and UTF-8 names have the right values', async () => {
  const outcomes = await runScript(SCRIPT);
  expect(outcomes.filter(({ status }) => status !== 'passed')).toEqual([]);
  expect(outcomes).toHaveLength(19);
});

describe('limits', () => {
  const timestamps = Float64Array.from({ length: 1_000 }, (_, i) => i * 1_000);
  const fleet: SeriesSource = {
    async *select() {
      for (let host = 0; host < 2_000; host++)
        yield [{ labels: { __name__: 'a_total', host: String(host) }, timestamps, values: timestamps }];
    },
  };
  const run = (query: string, options: Partial<EvaluateOptions> = {}) =>
    evaluate(parse(query), {
      source: fleet,
      time: { startMs: 0, endMs: 999_000, stepMs: 1_000 },
      ...options,
    });
  const limits = { memoryBytesMax: 1_000_000 };

  test('an aggregation of many series needs only the memory of its groups', async () => {
    const { value } = await run('sum(rate(a_total[1m]) * 2)', { limits });
    expect('series' in value && value.series[0]?.values.at(-1)).toBeCloseTo(4_000_000);
  });

  test.each(['a_total', 'topk(1, a_total)', 'sum(a_total / a_total)', 'count(count_values("v", a_total))'])(
    '%s stops at the memory limit',
    async (query) => {
      await expect(run(query, { limits })).rejects.toMatchObject({ limit: 'memoryBytesMax' });
    },
  );

  test('too many steps are refused before anything is read', async () => {
    const source: SeriesSource = { select: () => expect.unreachable() };
    await expect(run('a', { source, limits: { stepsMax: 998 } })).rejects.toMatchObject({
      limit: 'stepsMax',
      needed: 999,
    });
    await expect(run('rate(a[1y:1ms])', { source })).rejects.toMatchObject({ limit: 'stepsMax' });
  });

  test('one expensive series is cancelled between its steps', async () => {
    const source = new MemorySource().add(
      { __name__: 'a' },
      Array.from(timestamps, (time) => [time, time] as const),
    );
    const controller = new AbortController();
    let work = 0;
    const checkpoint = (amount: number) => {
      work += amount;
      if (work > 100_000) controller.abort(new Error('left'));
      return undefined;
    };
    await expect(
      run('quantile_over_time(0.5, a[1h])', { source, checkpoint, signal: controller.signal }),
    ).rejects.toThrow('left');
    expect(work).toBeLessThan(200_000);
  });
});
