import { expect, test } from 'vitest';
import { describeOutdatedMatchers } from './bound-matchers.ts';

const RECORDED = [{ record: 'job:max', expression: 'a', labels: { quantile: '1' } }];

test.each([
  ['rate(h_bucket{le="1"}[10s])', 'le="1.0"'],
  ['max_over_time(s{quantile!="0"}[5m:] @ 1)', 'quantile="0.0"'],
  ['s{quantile="0.50"}', 'quantile="0.5"'],
  ['h{le=~"0.5|250"}', 'le="250.0"'],
  ['h{le!~"[0-9]+"}', 'le="0.0"'],
  ['h{le="1048576"}', 'le="1.048576e+06"'],
])('%s needs %s', (expression, spelling) => {
  expect(describeOutdatedMatchers({ expression }, RECORDED)).toEqual([expect.stringContaining(spelling)]);
});

test.each([
  'h{le="1.0"}',
  'h{le="+Inf"}',
  'h{le!=""}',
  'h{le=~`1(\\.0)?`}',
  'h{code="1"}',
  'job:max{quantile="1"}',
])('%s still matches', (expression) => {
  expect(describeOutdatedMatchers({ expression }, RECORDED)).toEqual([]);
});
