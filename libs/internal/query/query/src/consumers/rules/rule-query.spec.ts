import type { RuleQuery } from '@ringwatch/alerting';
import type { Missing } from '@ringwatch/replica';
import { expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';
import { runRuleQuery } from './rule-query.ts';

function runWithGaps(expression: string, gaps: readonly object[], changes: Partial<RuleQuery> = {}) {
  const context = new QueryBench().context();
  context.addGaps(gaps as Missing[]);
  return runRuleQuery({ ...queryOf(expression, 1_000, {}), ...changes }, context);
}

test('a scalar is one sample, and expired reports do not make a result partial', async () => {
  const missing = [
    { what: 'history', cause: 'expired', why: 'reports are kept for 15 days' },
    { what: 'history', cause: 'unavailable', why: 'Redis is down' },
  ];
  expect(await runWithGaps('-Inf', missing)).toMatchObject({
    samples: [{ labels: {}, value: -Infinity }],
    gaps: ['Redis is down'],
  });
});

test.each([
  [{ what: 'dropped', cause: 'evicted', why: 'any text' }, []],
  [{ what: 'history', cause: 'expired', why: 'any text' }, []],
  [{ what: 'history', cause: 'lost', why: 'reports are kept for' }, ['reports are kept for']],
])('retention by age or size holds no alert: %j leaves the gaps %j', async (gap, gaps) => {
  expect(await runWithGaps('vector(1) > 5', [gap])).toMatchObject({ samples: [], gaps });
});

test.each([
  ['lost', { cause: 'lost', to: 500 }, []],
  ['lost', { cause: 'lost', to: 501 }, ['gap']],
  ['lost', { cause: 'unavailable', to: 500 }, ['gap']],
  ['lost', { cause: 'corrupt' }, ['gap']],
  ['corrupt', { cause: 'corrupt' }, []],
] as const)('after %s history was accepted, %j leaves the gaps %j', async (cause, gap, gaps) => {
  const acceptedLosses = [{ cause, storage: 'main', until: 500 }];
  const result = await runWithGaps('vector(1)', [{ what: 'history', why: 'gap', ...gap }], {
    acceptedLosses,
  });
  expect(result.gaps).toEqual(gaps);
});

const { signal } = new AbortController();

function queryOf(expression: string, timeMs: number, textsByKey: Record<string, string[]>): RuleQuery {
  const templates = Object.entries(textsByKey).map(([key, texts]) => ({
    key,
    labels: [],
    annotations: texts,
    limit: 1_000,
  }));
  return { expression, timeMs, samplesMax: 1_001, templates };
}

test(
  'oversized templates on 1,000 alerts fail alone, and small queries pass them',
  { tags: ['full'], timeout: 30_000 },
  async () => {
    const bench = new QueryBench();
    await bench.submit(...Array.from({ length: 1_000 }, (_, i) => reportOf(`h${i}`, bench.now, { m: 7 })));
    const thread = bench.thread();
    const large = Array.from({ length: 14 }, (_, i) => `${i}${'{{$labels}}'.repeat(370)}`);
    const query = queryOf('sum by (instance) (m)', bench.now * 1_000, {
      large,
      small: ['is {{ $value }}'],
    });
    const running = thread.run('rule', query, signal);
    let passed = 0;
    for (; thread.active > 0; passed++) await ask(thread, { expression: '1' });
    const { expansions } = await running;
    expect(passed).toBeGreaterThan(10);
    expect(expansions.get('large')?.get(large[13] as string)?.outputs[0]).toContain(
      'exceed 4194304 characters',
    );
    expect(expansions.get('small')?.get('is {{ $value }}')?.outputs).toEqual(Array(1_000).fill('is 7'));
  },
);

test('expansions count towards the memory limit of the query', async () => {
  const thread = new QueryBench().thread({ memoryBytesMax: 200_000 });
  const texts = Array.from({ length: 32 }, (_, i) => `${i} {{ $value }}`.padEnd(4_000, 'x'));
  await thread.run('rule', queryOf('1', 0, { rule: texts.slice(0, 1) }), signal);
  const running = thread.run('rule', queryOf('1', 0, { rule: texts }), signal);
  await expect(running).rejects.toMatchObject({ reason: 'query_limit' });
});

test.each([
  ['{{ $value }} {{ query "time()" | first | value }}', '40 100'],
  ['{{ range 3 }}{{ printf "vector(%d)" . | query | first | value }}{{ end }}', '012'],
  ['{{ query "(" }}', 'the query failed: 1:2'],
  ['{{ query "m[1m]" }}', 'the result is a matrix'],
])('the template %s prints %s', async (text, expected) => {
  const query = { ...queryOf('time()', 100_000, { rule: [text] }), queryOffsetMs: 60_000 };
  const { expansions } = await new QueryBench().thread().run('rule', query, signal);
  expect(expansions.get('rule')?.get(text)).toEqual({
    outputs: [expect.stringContaining(expected)],
    hasQueried: true,
  });
});

test('a query of a template that hangs fails only its annotation', async () => {
  const bench = new QueryBench();
  bench.hosted.catchUp = () => new Promise(() => undefined);
  // The virtual clock never reaches the timeout of the whole query.
  const thread = bench.thread({ timeoutMs: 400 }, bench.local, { clock: bench.benchOf('a').clock });
  const text = '{{ query "m" }}';
  const { samples, expansions } = await thread.run('rule', queryOf('1', 0, { rule: [text] }), signal);
  expect(samples).toHaveLength(1);
  expect(expansions.get('rule')?.get(text)?.outputs).toEqual([expect.stringContaining('time limit')]);
});

test('the input quota of a host counts a histogram as one series', async () => {
  const bench = new QueryBench();
  const timeMs = bench.now * 1_000;
  const histogram = histogramOf(1, ...Array.from({ length: 100 }, () => 1));
  const labelsOf = (path: number) => ({ __name__: 'latency', instance: 'a', path: String(path) });
  await submitSamples(
    bench,
    Array.from({ length: 120 }, (_, path) => [labelsOf(path), timeMs, histogram] as const),
  );
  const query = { ...queryOf('sum(histogram_count(latency))', timeMs, {}), isolation: 'hosts' } as const;
  expect(await runRuleQuery(query, bench.context())).toMatchObject({
    samples: [{ value: 12_000 }],
    truncatedHosts: [],
  });
});
