import { expect, test } from 'vitest';
import { rangeSelectorsOf } from './scrape-interval.ts';

test.each([
  ['sum by (a) (rate(m{job="a"}[1m])) / n', ['m{job="a"}']],
  ['rate(a:b [1m] offset 1d) + increase({"x.y", z=~\'[}]\'}[1m:15s])', ['a:b', '{"x.y", z=~\'[}]\'}']],
  ['rate(m {path="\\"}[1m]", b=`\\`}[1m])', ['m {path="\\"}[1m]", b=`\\`}']],
  ['label_replace(up, "a", "b[1m]", "", "") # rate(c[1m])', []],
  ['max_over_time((a + b)[1m:])', []],
])('the range selectors of %s are %j', (expr, selectors) => {
  expect(rangeSelectorsOf(expr)).toEqual(selectors);
});
