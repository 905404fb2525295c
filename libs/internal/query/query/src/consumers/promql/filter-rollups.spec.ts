import { parse } from '@ringwatch/promql';
import { childrenOf, type RangeReduction } from '@ringwatch/promql/internal';
import { expect, test } from 'vitest';
import { isFilteredWithinHours } from './filter-rollups.ts';

/** Returns the names of the selectors that rollups do not serve at a step of one minute. */
function listRefused(text: string): string {
  const root = parse(text);
  const reduction = { function: 'instant', ends: { startMs: 0, stepMs: 60_000 } } as RangeReduction;
  const list = (node: typeof root): (string | undefined)[] => {
    if (node.kind === 'range') return list(node.selector);
    if (node.kind !== 'selector') return childrenOf(node).flatMap(list);
    return isFilteredWithinHours(root, node.matchers, reduction) ? [node.name] : [];
  };
  return list(root).join(' ');
}

test.each([
  ['a == 0', 'a'],
  ['1 > bool a', 'a'],
  ['a != b', 'a b'],
  ['count(sum(a) / abs(b) < 1)', 'a b'],
  ['count_values("v", a)', 'a'],
  ['rate(a[5m]) > 1', 'a'],
  ['max_over_time(a[59m]) == 0', 'a'],
  ['last_over_time(a[1h]) == 0', 'a'],
  ['avg_over_time(a[5m:1m]) < 1', 'a'],
  ['absent(a == 1)', 'a'],
  ['a and b == 0', 'b'],
  ['(a and b) == 0', 'a'],
  ['a unless b == 0', 'a b'],
  ['a == 0 or b', 'a b'],
  ['a or b == 0', 'b'],
  ['a / (b > 1)', 'b'],
  ['a / (b > bool 0)', 'b'],
  ['a / (b > 0) > 1', 'a b'],
  ['a / (b > 0)', ''],
  ['a unless b', ''],
  ['topk(3, rate(a[5m]))', ''],
  ['count(a) < 3', ''],
  ['absent(a) == 1', ''],
  ['a and on () hour() > 8', ''],
  ['a unless min_over_time(b[1h]) == 0', ''],
  ['avg_over_time(a[1d:1m]) < 0.99', ''],
  ['time() - last_over_time(a[30d]) > 86400', ''],
])('in %s, rollups do not serve "%s"', (text, names) => {
  expect(listRefused(text)).toBe(names);
});
