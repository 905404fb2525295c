import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { rank } from './rank.ts';

test('the heap returns the start of a stable sort, with NaN last', async () => {
  const value = fc.oneof(fc.double(), fc.integer({ min: -3, max: 3 }), fc.constantFrom(Number.NaN, -0));
  const values = fc.array(value, { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.property(values, fc.nat(220), fc.constantFrom('top', 'bottom'), (all, k, order) => {
      const sign = order === 'top' ? -1 : 1;
      const sorted = all
        .map((one, index) => ({ key: sign * one, index }))
        .sort((a, b) => +Number.isNaN(a.key) - +Number.isNaN(b.key) || +(a.key > b.key) - +(a.key < b.key));
      expect([...rank(Float64Array.from(all), k, order)]).toEqual(
        sorted.slice(0, k).map(({ index }) => index),
      );
    }),
    { numRuns: caseCount(500) },
  );
});

test('a small ranking works after a ranking that has grown the memory', () => {
  const large = Float64Array.from({ length: 5_000_000 }, (_, i) => i % 4_000_000);
  expect([...rank(large, 2)]).toEqual([3_999_999, 3_999_998]);
  expect([...rank(Float64Array.of(2, 1, 3), Infinity, 'bottom')]).toEqual([1, 0, 2]);
  expect([...rank(Float64Array.of(1), Number.NaN)]).toEqual([]);
});
