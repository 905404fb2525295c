import { expect, test } from 'vitest';
import type { Step } from './rule-schedule.ts';
import { stagesOf } from './stages.ts';
import { testRule } from './test-rule.suite.ts';

const record = (name: string, expression: string): Step => [
  testRule(name, { expression, isRecording: true }),
];
const sizesOf = (...steps: Step[]) => stagesOf(steps).map((stage) => stage.length);

test('independent recording rules share a stage, also if an earlier rule reads a later one', () => {
  expect(sizesOf(record('a', 'c'), record('b', 'x'), record('c', 'y'))).toEqual([3]);
});

test.each([
  'a',
  'x + max_over_time(rate(a[5m])[1h:])',
  '{__name__="a"}',
  '{"a"}',
  '{__name__=~"a|z"}',
  '{job="j"}',
])('a rule that reads %s waits for the metric a', (expression) => {
  expect(sizesOf(record('a', 'x'), record('b', 'x'), record('c', expression))).toEqual([2, 1]);
});

test('an alerting rule has a stage of its own', () => {
  expect(sizesOf(record('a', 'x'), [testRule('Hot')], record('b', 'ALERTS'))).toEqual([1, 1, 1]);
});
