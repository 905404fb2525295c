import { expect, test } from 'vitest';
import { ratesOf } from './rate.ts';

test('a small dip is not a reset: its rate is zero, and the next rate starts from the lower value', () => {
  expect(ratesOf([1, 2, 3, 4], [500, 499, 500, 503], 3)).toEqual([null, 0, 1, 3]);
  expect(ratesOf([1, 2, 3, 4], [500, 499, null, 500.5], 3)).toEqual([null, 0, null, 0.75]);
});
