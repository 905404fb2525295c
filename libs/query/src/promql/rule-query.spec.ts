import type { RuleQuery } from '@ringwatch/alerting/internal';
import { expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../query-bench.suite.ts';
import type { PrometheusResult } from './prometheus-query.ts';
import { decodeResult } from './rule-query.ts';

test('a scalar is one sample, and expired reports do not make a result partial', () => {
  const missing = ['reports are kept for 15 days', 'Redis is down'].map((why) => ({ what: 'history', why }));
  const data = [Buffer.from('{"resultType":"scalar",'), Buffer.from('"result":[1,"-Inf"]}')];
  const result = { data, end: { completeness: { missing } } } as unknown as PrometheusResult;
  expect(decodeResult(result)).toEqual({
    samples: [{ labels: {}, value: -Infinity }],
    gaps: ['Redis is down'],
  });
});

test.each([
  [{ what: 'dropped', cause: 'evicted', why: 'any text' }, []],
  [{ what: 'dropped', why: 'an old broker states no cause' }, []],
  [{ what: 'history', cause: 'expired', why: 'any text' }, []],
  [{ what: 'history', cause: 'lost', why: 'reports are kept for' }, ['reports are kept for']],
])('retention by age or size holds no alert: %j leaves the gaps %j', (gap, gaps) => {
  const data = [Buffer.from('{"resultType":"vector","result":[]}')];
  const result = { data, end: { completeness: { missing: [gap] } } } as unknown as PrometheusResult;
  expect(decodeResult(result)).toEqual({ samples: [], gaps });
});

const { signal } = new AbortController();

function queryOf(expression: string, timeMs: number, textsByKey: Record<string, string[]>): RuleQuery {
  const templates = Object.entries(textsByKey).map(([key, texts]) => ({ key, texts, limit: 1_000 }));
  return { expression, timeMs, samplesMax: 1_001, templates };
}

test('oversized templates on 1,000 alerts fail only their rule, and small queries pass them', async () => {
  const bench = new QueryBench();
  await bench.submit(...Array.from({ length: 1_000 }, (_, i) => reportOf(`h${i}`, bench.now, { m: 7 })));
  const thread = bench.thread();
  const large = Array.from({ length: 14 }, (_, i) => `${i}${'{{$labels}}'.repeat(370)}`);
  const query = queryOf('sum by (instance) (m)', bench.now * 1_000, {
    large,
    small: ['literal', 'is {{ $value }}'],
  });
  const running = thread.run('rule', query, signal);
  let passed = 0;
  for (; thread.active > 0; passed++) await ask(thread, { expression: '1' });
  const { expansions } = await running;
  expect(passed).toBeGreaterThan(10);
  expect(expansions.get('large')).toBe('too_large');
  expect(expansions.get('small')).toEqual(new Map([['is {{ $value }}', Array(1_000).fill('is 7')]]));
}, 30_000);

test('expansions count towards the memory limit of the query', async () => {
  const thread = new QueryBench().thread({ memoryBytesMax: 200_000 });
  const texts = Array.from({ length: 32 }, (_, i) => `${i} {{ $value }}`.padEnd(4_000, 'x'));
  await thread.run('rule', queryOf('1', 0, { rule: texts.slice(0, 1) }), signal);
  const running = thread.run('rule', queryOf('1', 0, { rule: texts }), signal);
  await expect(running).rejects.toMatchObject({ reason: 'query_limit' });
});
