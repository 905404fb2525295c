import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { BUILT_IN_RULES } from '../built-in-rules.ts';
import type { Rule } from '../rule.ts';
import { countFailingRules, NAMED_RULES_MAX } from './failing-rules.ts';

const { isCapped: _, ...RULE } = BUILT_IN_RULES[0] as Rule;
const OVER_LIMIT = new Fault('out_of_range', 'too many alerts', { reason: 'alert_limit' });

function statusOf(rule: Partial<Rule>, fault?: Fault) {
  return { rule: { ...RULE, ...rule }, last: { expression: '', timeMs: 0, durationMs: 0, fault } };
}

test('each failing rule has its cause', () => {
  const counts = countFailingRules([
    statusOf({ key: 'healthy' }),
    statusOf({ key: 'limited' }, OVER_LIMIT),
    statusOf({ key: 'broken', broken: 'invalid expression' }),
    statusOf({ key: 'capped', isCapped: true }, OVER_LIMIT),
    statusOf({ key: 'partial' }, new Fault('unavailable', 'the result is partial')),
  ]);
  expect(counts.map(([{ rule, cause }]) => `${rule} ${cause}`)).toEqual([
    'broken error',
    'limited error',
    'partial unavailable',
    'capped truncated',
  ]);
});

test('the rules past the limit share one series', () => {
  const statuses = Array.from({ length: 1_000 }, (_item, i) => statusOf({ key: `r${i}` }, OVER_LIMIT));
  expect(countFailingRules(statuses).slice(NAMED_RULES_MAX)).toEqual([
    [{ rule: '(others)', cause: 'error' }, 1_000 - NAMED_RULES_MAX],
  ]);
});
