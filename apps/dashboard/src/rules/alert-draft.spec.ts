import { expect, test } from 'vitest';
import { conditionOf, defaultOperator, refuseDuration, withMeasure, withQuery } from './alert-draft.ts';
import { ALERT_MEASURES } from './measure-rule.ts';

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

test.each([
  ['<', '10%', 'memory', { operator: '<', threshold: '10%' }],
  ['<', '', 'memory', { operator: '<' }],
  ['>', '90%', 'memory-available', { operator: '>', threshold: '' }],
  ['>', '', 'memory-available', { operator: '<' }],
])('CPU %s %j with the measure %s becomes %j', (operator, threshold, id, expected) => {
  const choice = { measure: ALERT_MEASURES[0], hosts: { kind: 'all' } } as const;
  const next = ALERT_MEASURES.find((measure) => measure.id === id)!;
  expect(withMeasure({ ...DRAFT, operator, threshold }, choice, next)).toMatchObject(expected);
});

test('a new query keeps a chosen condition', () => {
  expect(withQuery({ ...DRAFT, operator: '<', threshold: '' }, 'b').operator).toBe('<');
  expect(withQuery({ ...DRAFT, threshold: '' }, 'b < 1').operator).toBe('');
});

test('a duration above the limit is refused with the name and the unit of its field', () => {
  expect(refuseDuration('30d')).toBeUndefined();
  expect(refuseDuration('999w')).toBe('For is 999w, and the limit is 30 days. Enter at most 30d.');
  expect(conditionOf({ ...DRAFT, duration: '999w' })).toBeUndefined();
});
