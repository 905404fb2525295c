import { expect, test } from 'vitest';
import { mergeSeries } from './sample-series.ts';

const part = (timestamps: number[], values: number[], stale?: number[]) => ({
  key: 'up',
  timestamps: Float64Array.from(timestamps),
  values: Float64Array.from(values),
  stale: stale && Uint8Array.from(stale),
});

test('consecutive parts are joined with their staleness markers', () => {
  const merged = mergeSeries([part([1, 2], [10, 20]), part([3], [Number.NaN], [1])]);
  expect(merged).toEqual(part([1, 2, 3], [10, 20, Number.NaN], [0, 0, 1]));
});

test('the first part that has a timestamp wins, in any order of time', () => {
  const merged = mergeSeries([part([2, 4], [Number.NaN, 40], [1, 0]), part([1, 2, 4], [-1, -2, -4])]);
  expect(merged).toEqual(part([1, 2, 4], [-1, Number.NaN, 40], [0, 1, 0]));
});
