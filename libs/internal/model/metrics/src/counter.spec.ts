import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { increaseBetween } from './counter.ts';

/** Returns the increase at each reading after the first. */
function increasesOf(readings: readonly number[]): number[] {
  return readings.slice(1).map((reading, i) => increaseBetween(readings[i] as number, reading));
}

describe('a counter', () => {
  test.each([
    { title: 'rises', readings: [10, 20, 20, 25], increases: [10, 0, 5] },
    {
      title: 'dips slightly and continues from the lower value',
      readings: [50000, 49999, 50049],
      increases: [0, 50],
    },
    {
      title: 'recovers from a dip over several readings',
      readings: [50000, 49998, 49999, 50001],
      increases: [0, 1, 2],
    },
    { title: 'resets to zero', readings: [50000, 0, 7], increases: [0, 7] },
    { title: 'resets and has increased since', readings: [50000, 300, 400], increases: [300, 100] },
    { title: 'resets twice', readings: [9, 3, 1], increases: [3, 1] },
    { title: 'starts at zero', readings: [0, 0, 4], increases: [0, 4] },
    { title: 'falls by a tenth', readings: [1000, 900, 1001], increases: [0, 101] },
    { title: 'falls by an eighth', readings: [1000, 875, 880], increases: [875, 5] },
    { title: 'wraps at 32 bits', readings: [4_294_967_290, 6], increases: [6] },
    { title: 'is negative, although it should never be', readings: [-5, -9, 3], increases: [0, 12] },
  ])('that $title', ({ readings, increases }) => {
    expect(increasesOf(readings)).toEqual(increases);
  });
});

test('an increase is never negative and never exceeds the reading', async () => {
  await fc.assert(
    fc.property(fc.array(fc.double({ min: 0, max: 1e15, noNaN: true }), { minLength: 2 }), (readings) => {
      for (const [i, increase] of increasesOf(readings).entries()) {
        expect(increase).toBeGreaterThanOrEqual(0);
        expect(increase).toBeLessThanOrEqual(readings[i + 1] as number);
      }
    }),
  );
});
