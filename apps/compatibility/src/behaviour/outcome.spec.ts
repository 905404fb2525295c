import { expect, test } from 'vitest';
import { BASE_SECONDS } from './base-time.ts';
import {
  compareBehaviour,
  formatBehaviour,
  parseBehaviour,
  toFacts,
  type Outcome,
  type Precision,
} from './outcome.ts';

const body = { reason: 'late', detail: 'too late', steps: [{ value: 10 }] };

function findBreaks(current: Outcome, precision: Precision = 'values'): string[] {
  const text = formatBehaviour(new Map([['call', toFacts({ status: 200, body }, precision)]]));
  const breaks = compareBehaviour(parseBehaviour(text), new Map([['call', toFacts(current, precision)]]));
  return breaks.map(({ item }) => item);
}

test('a new field and a reworded message pass', () => {
  expect(findBreaks({ status: 200, body: { ...body, detail: 'expired', hint: 1 } })).toEqual([]);
});

test.each([
  ['status', { status: 400, body }],
  ['body.reason', { status: 200, body: { ...body, reason: undefined } }],
  ['body.detail', { status: 200, body: { ...body, detail: 1 } }],
  ['body.steps.0.value', { status: 200, body: { ...body, steps: [{ value: 670 }] } }],
  ['body.steps.length', { status: 200, body: { ...body, steps: [{ value: 10 }, { value: 1 }] } }],
])('a change of %s is a break', (path, current) => {
  expect(findBreaks(current)).toEqual([`call ${path}`]);
});

test('a list whose types are recorded may grow, but keeps its types', () => {
  const withSteps = (...steps: object[]): Outcome => ({ status: 200, body: { ...body, steps } });
  expect(findBreaks(withSteps({ value: 1 }, { value: 2 }), 'types')).toEqual([]);
  expect(findBreaks(withSteps({ value: '1' }), 'types')).toEqual(['call body.steps.*.value']);
});

test('a recorded call that is not replayed is a break', () => {
  expect(compareBehaviour(new Map([['call', ['status = 0']]]), new Map())).toHaveLength(1);
});

test('timestamps are relative to the base time', () => {
  expect(toFacts({ status: 0, body: BASE_SECONDS + 60 }, 'values')).toContain('body = T+60');
});
