import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { DIGITS_MAX, roundToDigits } from './round.ts';

const digits = fc.integer({ min: 1, max: DIGITS_MAX });
/** Any float64, plus typical metric values: few integer digits and many decimals. */
const value = fc.oneof(
  fc.double(),
  fc.double({ min: -1e6, max: 1e6, noDefaultInfinity: true }),
  fc.tuple(fc.integer({ min: 0, max: 1e6 }), fc.integer({ min: 0, max: 9 })).map(([n, p]) => n / 10 ** p),
);

/** A slow reference implementation based on `toPrecision`. Ties round away from zero. */
function expected(given: number, kept: number): number {
  if (!Number.isFinite(given) || Number.isInteger(given)) return given;
  if (Math.abs(given) >= 10 ** (kept - 1)) return Math.sign(given) * Math.round(Math.abs(given));
  return Number(given.toPrecision(kept));
}

describe('rounding to significant digits', () => {
  test.each([
    { given: 0.123456789, kept: 6, rounded: 0.123457 },
    { given: 55.123456789, kept: 4, rounded: 55.12 },
    { given: -2.5, kept: 1, rounded: -3 },
    { given: 99.9996, kept: 5, rounded: 100 },
    { given: 1234567.891, kept: 3, rounded: 1234568 },
    { given: 1.005, kept: 3, rounded: 1 },
    { given: 1234567, kept: 1, rounded: 1234567 },
    { given: 2 ** 53 - 1, kept: 6, rounded: 2 ** 53 - 1 },
    { given: 1.2345e-30, kept: 2, rounded: 1.2e-30 },
    { given: 5e-324, kept: 6, rounded: 5e-324 },
    { given: Number.MAX_VALUE, kept: 6, rounded: Number.MAX_VALUE },
    { given: -0, kept: 6, rounded: -0 },
    { given: Infinity, kept: 6, rounded: Infinity },
    { given: NaN, kept: 6, rounded: NaN },
  ])('turns $given into $rounded at $kept digits', ({ given, kept, rounded }) => {
    expect(roundToDigits(given, kept)).toBe(rounded);
  });

  test('matches toPrecision, except that it keeps the integer part', async () => {
    const isExpected = fc.property(value, digits, (given, kept) => {
      expect(roundToDigits(given, kept)).toBe(expected(given, kept));
    });
    await fc.assert(isExpected, { numRuns: caseCount(20_000) });
  });

  test('is idempotent', async () => {
    const isStable = fc.property(value, digits, (given, kept) => {
      const once = roundToDigits(given, kept);
      expect(roundToDigits(once, kept)).toBe(once);
    });
    await fc.assert(isStable, { numRuns: caseCount(20_000) });
  });
});
