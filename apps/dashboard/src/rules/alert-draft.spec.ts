import { expect, test } from 'vitest';
import { conditionOf, defaultOperator } from './alert-draft.ts';

const DRAFT = {
  name: 'A',
  query: 'a',
  operator: '>',
  threshold: '010',
  duration: '1h30m',
  severity: 'info',
  summary: '',
};

test.each([
  ['rate(a[5m])', 'rate(a[5m]) > 10'],
  ['a or b', '(a or b) > 10'],
  ['a # note', '(a # note\n) > 10'],
  ['a > bool 1', '(a > bool 1) > 10'],
  ['a < 1', 'a < 1'],
  ['a < 1 and b', 'a < 1 and b'],
])('the query %j becomes the condition %j', (query, expression) => {
  const draft = { ...DRAFT, query, operator: defaultOperator(query) };
  expect(conditionOf(draft)).toEqual({ expression, forMs: 5_400_000 });
});

test.each([
  { threshold: '' },
  { threshold: '600 apples' },
  { threshold: '2s', query: 'free_bytes' },
  { threshold: '90%', query: '100 * a / b' },
  { threshold: '2s', query: 'latency_ms' },
  { duration: '' },
  { duration: '5' },
  { duration: '1m1h' },
])('a draft with %j has no condition', (fields) => {
  expect(conditionOf({ ...DRAFT, ...fields })).toBeUndefined();
});
