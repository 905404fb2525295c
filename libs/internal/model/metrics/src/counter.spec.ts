import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { counterIncrease, counterLevel } from './counter.ts';

/** Returns the increase at each reading after the first. */
function increasesOf([first = 0, ...readings]: readonly number[]): number[] {
  let level = first;
  return readings.map((reading) => {
    const increase = counterIncrease(level, reading);
    level = counterLevel(level, reading);
    return increase;
  });
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

describe('a counter', () => {
  test.each([
    { title: 'rises', readings: [10, 20, 20, 25], increases: [10, 0, 5] },
    {
      title: 'dips slightly and continues from the higher value',
      readings: [50000, 49999, 50049],
      increases: [0, 49],
    },
    {
      title: 'stays below its level for several readings',
      readings: [50000, 49998, 49999, 50001],
      increases: [0, 0, 1],
    },
    { title: 'resets to zero', readings: [50000, 0, 7], increases: [0, 7] },
    { title: 'resets and has increased since', readings: [50000, 300, 400], increases: [300, 100] },
    { title: 'resets twice', readings: [9, 3, 1], increases: [3, 1] },
    { title: 'starts at zero', readings: [0, 0, 4], increases: [0, 4] },
    { title: 'falls by a tenth', readings: [1000, 900, 1001], increases: [0, 1] },
    { title: 'falls by an eighth', readings: [1000, 875, 880], increases: [875, 5] },
    { title: 'wraps at 32 bits', readings: [4_294_967_290, 6], increases: [6] },
    { title: 'is negative, although it should never be', readings: [-5, -9, 3], increases: [0, 12] },
  ])('that $title', ({ readings, increases }) => {
    expect(increasesOf(readings)).toEqual(increases);
  });
});

test('an increase is never negative and never exceeds the reading', () => {
  fc.assert(
    fc.property(fc.array(fc.double({ min: 0, max: 1e15, noNaN: true }), { minLength: 2 }), (readings) => {
      for (const [i, increase] of increasesOf(readings).entries()) {
        expect(increase).toBeGreaterThanOrEqual(0);
        expect(increase).toBeLessThanOrEqual(readings[i + 1] as number);
      }
    }),
  );
});

test('small dips do not change the total increase', () => {
  const steps = fc.array(fc.record({ up: fc.nat(200), jitter: fc.nat(50) }), {
    minLength: 1,
    maxLength: 100,
  });
  fc.assert(
    fc.property(fc.integer({ min: 1_000, max: 1e9 }), steps, (first, walk) => {
      let total = first;
      const readings = walk.map(({ up, jitter }) => (total += up) - jitter);
      const highest = Math.max(first, ...readings);
      expect(sum(increasesOf([first, ...readings]))).toBe(highest - first);
    }),
  );
});
