import { expect, test } from 'vitest';
import { format } from '../syntax/format.ts';
import { parse } from '../syntax/parse.ts';
import { fragmentAt, planFragments } from './fragment-plan.ts';

test.each([
  ['sum by (mode) (rate(a[5m]))', ['sum by (mode) (rate(a[5m]))']],
  ['max_over_time(abs(a)[1h:1m]) > time()', ['max_over_time(abs(a)[1h:1m]) > time()']],
  ['max_over_time(sum(a)[1h:1m])', ['sum(a)']],
  ['sum(a / -b)', ['a', '-b']],
  ['a > scalar(b)', ['a', 'b']],
  ['topk(3, a)', ['topk(3, a)']],
  ['topk by (job) (3, a)', ['a']],
  ['topk(scalar(b), a)', ['b', 'a']],
  ['b or topk(1, a)', ['topk(1, a)']],
  ['sum(absent(a))', ['a']],
  ['stddev(a)', []],
  ['rate({job="a"}[5m])', []],
  ['sum(vector(1)) + hour()', []],
  ['a[5m]', []],
])('the fragments of %s are %j', (text, expected) => {
  const root = parse(text);
  const fragments = planFragments(root, true);
  expect(Array.from(fragments.keys(), (node) => format(node))).toEqual(expected);
  for (const [node, path] of fragments) expect(fragmentAt(root, path)).toBe(node);
});

test('a path to any other node is refused', () => {
  expect(fragmentAt(parse('a / b'), [])).toBeUndefined();
  expect(fragmentAt(parse('a / b'), [2, 0])).toBeUndefined();
});
