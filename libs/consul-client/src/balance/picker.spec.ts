import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { pickerOf, type Candidate, type Strategy } from './picker.ts';

const PICKS = 60_000;

function candidatesOf(weights: readonly number[]): readonly Candidate[] {
  return weights.map((weight, i) => ({ id: `web-${i}`, weight, outstanding: 0 }));
}

function countsOf(strategy: Strategy, weights: readonly number[], seed: number): readonly number[] {
  const pick = pickerOf(strategy, candidatesOf(weights), new SeededRandom(seed));
  const counts = weights.map(() => 0);
  for (let i = 0; i < PICKS; i++) counts[pick(`key ${i}`)]! += 1;
  return counts;
}

/** Pearson's chi-square statistic of `counts` against the distribution that `weights` define. */
function chiSquare(counts: readonly number[], weights: readonly number[]): number {
  const sum = weights.reduce((a, b) => a + b, 0);
  return counts.reduce((total, count, i) => {
    const expected = (PICKS * (weights[i] as number)) / sum;
    return total + (expected === 0 ? count : (count - expected) ** 2 / expected);
  }, 0);
}

describe('distribution of calls', () => {
  const weights = [1, 2, 3, 4, 0, 10];
  const equal = weights.map(() => 1);
  /** Critical value for five degrees of freedom at p = 0.001. */
  const LIMIT = 20.5;

  test.each([1, 2, 3])('random picks follow the expected distribution, seed %i', (seed) => {
    expect(chiSquare(countsOf('random', weights, seed), equal)).toBeLessThan(LIMIT);
    expect(chiSquare(countsOf('weighted-random', weights, seed), weights)).toBeLessThan(LIMIT);
    // The statistic rejects a distribution that ignores the weights.
    expect(chiSquare(countsOf('random', weights, seed), weights)).toBeGreaterThan(1_000);
  });

  test.each([1, 2, 3])('round-robin shares are exact, seed %i', (seed) => {
    expect(countsOf('round-robin', weights, seed)).toEqual(equal.map(() => PICKS / 6));
    expect(countsOf('weighted-round-robin', weights, seed)).toEqual([3_000, 6_000, 9_000, 12_000, 0, 30_000]);
  });
});

test('weighted round robin interleaves instances evenly', () => {
  const pick = pickerOf('weighted-round-robin', candidatesOf([5, 1, 1]), new SeededRandom(1));
  expect(Array.from({ length: 7 }, () => pick(''))).toEqual([0, 0, 1, 0, 2, 0, 0]);
});

test.each(['weighted-round-robin', 'weighted-random'] as const)(
  '%s uses all instances when none has a weight',
  (strategy) => {
    expect(countsOf(strategy, [0, 0, 0], 1).every((count) => count > PICKS / 4)).toBe(true);
  },
);

test('the instance with the fewest outstanding calls is picked, and idle instances rotate', () => {
  const candidates = [3, 0, 1].map((outstanding, i) => ({ id: `web-${i}`, weight: 1, outstanding }));
  const pick = pickerOf('least-outstanding', candidates, new SeededRandom(1));
  expect([pick(''), pick(''), pick('')]).toEqual([1, 1, 1]);
  (candidates[1] as { outstanding: number }).outstanding = 2;
  expect(pick('')).toBe(2);
  expect(countsOf('least-outstanding', [1, 1, 1], 1)).toEqual([20_000, 20_000, 20_000]);
});

test('a key maps to the same instance while that instance exists', () => {
  const five = pickerOf('ring', candidatesOf([1, 1, 1, 1, 1]), new SeededRandom(1));
  const four = pickerOf('ring', candidatesOf([1, 1, 1, 1]), new SeededRandom(2));
  const keys = Array.from({ length: 1_000 }, (_, i) => `user ${i}`);
  const moved = keys.filter((key) => five(key) !== four(key));
  expect(moved.length).toBeGreaterThan(100);
  expect(moved.every((key) => five(key) === 4)).toBe(true);
});
