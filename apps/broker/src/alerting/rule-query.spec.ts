import type { QueryThread } from '@ringwatch/query';
import { expect, test } from 'vitest';
import { ruleQueryOf } from './rule-query.ts';

test('a scalar is one sample, and expired reports do not make a result partial', async () => {
  const missing = ['reports are kept for 15 days', 'Redis is down'].map((why) => ({ what: 'history', why }));
  const data = [Buffer.from('{"resultType":"scalar",'), Buffer.from('"result":[1,"-Inf"]}')];
  const thread = {
    run: async () => ({ data, end: { completeness: { missing } } }),
  } as unknown as QueryThread;
  const query = { expression: '-Inf', timeMs: 1_000, samplesMax: 10 };
  expect(await ruleQueryOf(thread)(query, new AbortController().signal)).toEqual({
    samples: [{ labels: {}, value: -Infinity }],
    gaps: ['Redis is down'],
  });
});

test.each([
  [{ what: 'dropped', cause: 'evicted', why: 'any text' }, []],
  [{ what: 'dropped', why: 'an old broker states no cause' }, []],
  [{ what: 'history', cause: 'expired', why: 'any text' }, []],
  [{ what: 'history', cause: 'lost', why: 'reports are kept for' }, ['reports are kept for']],
])('retention by age or size holds no alert: %j leaves the gaps %j', async (gap, gaps) => {
  const data = [Buffer.from('{"resultType":"vector","result":[]}')];
  const thread = {
    run: async () => ({ data, end: { completeness: { missing: [gap] } } }),
  } as unknown as QueryThread;
  const query = { expression: 'avg_over_time(load[30d]) > 5', timeMs: 1_000, samplesMax: 10 };
  expect(await ruleQueryOf(thread)(query, new AbortController().signal)).toEqual({ samples: [], gaps });
});
