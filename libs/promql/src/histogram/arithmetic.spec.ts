import { describe, expect, test } from 'vitest';
import { listFields, parseHistogram } from '../../conformance/histogram-notation.ts';
import { addHistograms } from './arithmetic.ts';
import { exponentialBound, listBuckets } from './bounds.ts';
import { isHistogramReset } from './comparison.ts';
import { formatHistogram } from './histogram-text.ts';

describe('bounds', () => {
  test.each([
    [0, 3, 1],
    [-1, 1, 0.7071067811865475],
    [-1, 3, 0.9170040432046711],
    [-255, 8, 0.5013556375251013],
    [-2, -2, 2 ** -8],
    [64, -4, Number.MAX_VALUE],
    [8_192, 3, Number.MAX_VALUE],
    [8_193, 3, Infinity],
  ])('the bucket %i of schema %i ends at %d', (index, schema, bound) => {
    expect(exponentialBound(index, schema)).toBe(bound);
  });

  test('buckets are listed in ascending order, and the zero bucket shortens its neighbours', () => {
    const histogram = parseHistogram('count:10 z_bucket:1 z_bucket_w:0.75 buckets:[2 0 3] n_buckets:[1 3]');
    const text = '{count:10, sum:0, [-2,-1):3, [-1,-0.75):1, [-0.75,0.75]:1, (0.75,1]:2, (2,4]:3}';
    expect(formatHistogram(histogram)).toBe(text);
  });

  test('the outer custom buckets reach to infinity', () => {
    expect(listBuckets(parseHistogram('schema:-53 custom_values:[1 2] buckets:[4 0 5]'))).toEqual([
      { lower: -Infinity, upper: 1, lowerInclusive: true, upperInclusive: true, count: 4 },
      { lower: 2, upper: Infinity, lowerInclusive: false, upperInclusive: true, count: 5 },
    ]);
  });
});

describe('addition', () => {
  test.each([
    ['buckets:[1 2]', 'offset:3 buckets:[4]', 'buckets:[1 2 0 4]'],
    ['schema:1 n_buckets:[1 2 3]', 'n_buckets:[1]', 'n_buckets:[2 5]'],
    ['z_bucket_w:1 z_bucket:1', 'buckets:[2 3]', 'z_bucket_w:1 z_bucket:3 buckets:[0 3]'],
    ['z_bucket_w:1.5 z_bucket:1', 'buckets:[2 3 4]', 'z_bucket_w:2 z_bucket:6 buckets:[0 0 4]'],
    ['z_bucket_w:1.5 z_bucket:1', 'buckets:[2 0 4]', 'z_bucket_w:1.5 z_bucket:3 buckets:[0 0 4]'],
  ])('%s plus %s is %s, in either order', (a, b, sum) => {
    const expected = listFields(parseHistogram(sum));
    expect(listFields(addHistograms(parseHistogram(a), parseHistogram(b))!)).toEqual(expected);
    expect(listFields(addHistograms(parseHistogram(b), parseHistogram(a))!)).toEqual(expected);
  });

  test('exponential and custom buckets have no sum', () => {
    expect(addHistograms(parseHistogram(''), parseHistogram('schema:-53'))).toBeUndefined();
  });
});

test.each([
  ['buckets:[1 2]', 'buckets:[1 2 1]', false],
  ['buckets:[1 2]', 'offset:1 buckets:[9]', true],
  ['n_buckets:[2]', 'n_buckets:[1]', true],
  ['sum:5', 'sum:4', false],
  ['schema:1 buckets:[1 1 1]', 'buckets:[1 2]', false],
  ['buckets:[1]', 'schema:1 buckets:[1]', true],
  ['buckets:[1 2]', 'z_bucket_w:1 z_bucket:1 buckets:[0 2]', false],
  ['buckets:[1 2]', 'z_bucket_w:1.5 z_bucket:9 buckets:[0 9]', true],
  ['z_bucket_w:1', 'z_bucket_w:0.5', true],
  ['count:2', 'count:1 counter_reset_hint:not_reset', false],
  ['count:1', 'count:2 counter_reset_hint:reset', true],
])('from %s to %s, a reset is %s', (previous, current, isReset) => {
  expect(isHistogramReset(parseHistogram(previous), parseHistogram(current))).toBe(isReset);
});
