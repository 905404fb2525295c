import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ValueSet } from './value-set.ts';

function combine(values: readonly number[], combiner: 'sum' | 'avg' = 'sum'): number {
  const set = new ValueSet();
  for (const value of values) set.add(value);
  return set.combine(combiner);
}

test('the sum is the exact sum, rounded once, in every order of the values', () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new SeededRandom(seed);
    const below = (count: number) => Math.floor(random.next() * count);
    // Few significant bits and wide exponents make ties and cancellation frequent.
    const values = Array.from({ length: 12 }, () => (below(7) - 3) * 2 ** (53 * below(4) + below(3)));
    const exact = Number(values.reduce((sum, value) => sum + BigInt(value), 0n));
    const orders = [values, values.toReversed(), values.toSorted((a, b) => a - b)];
    expect(
      orders.map((order) => combine(order)),
      `seed ${seed}`,
    ).toEqual([exact, exact, exact]);
  }
});

test('an overflow of part of the sum leaves the result finite, and infinite values remain', () => {
  const max = Number.MAX_VALUE;
  expect([combine([max, max, 1, -max, -max]), combine([max, max], 'avg')]).toEqual([1, max]);
  expect([combine([max, max]), combine([1, -Infinity]), combine([Infinity, -Infinity])]).toEqual([
    Infinity,
    -Infinity,
    Number.NaN,
  ]);
});
