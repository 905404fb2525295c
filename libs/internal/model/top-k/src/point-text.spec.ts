import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { pointText } from './point-text.ts';

const SPECIAL = new Map([
  [Infinity, '+Inf'],
  [-Infinity, '-Inf'],
]);

const textOf = (value: number) => (Object.is(value, -0) ? '-0' : (SPECIAL.get(value) ?? String(value)));

/** @returns the pairs that differ from the text of JavaScript. */
function wrongPairs(values: readonly number[], timesMs = values.map((_, row) => 1_700_000_000_000 + row)) {
  const bytes = pointText(Float64Array.from(timesMs), Float64Array.from(values), String);
  const pairs = Buffer.from(bytes)
    .toString()
    .split(/(?=,\[)/);
  const expected = values.map((value, row) => `,[${timesMs[row]! / 1_000},"${textOf(value)}"]`);
  return expected.flatMap((text, row) => (pairs[row] === text ? [] : [[text, pairs[row]]]));
}

test('any double has the text that JavaScript gives it', async () => {
  const value = fc.oneof(
    fc.double(),
    fc.double({ min: 1e-7, max: 2 ** 54, noNaN: true }),
    fc.tuple(fc.integer(), fc.nat(16)).map(([digits, decimals]) => digits / 10 ** decimals),
    // Two shortest decimals are equally close to some of these.
    fc.tuple(fc.maxSafeInteger(), fc.nat(12)).map(([digits, halvings]) => digits / 2 ** halvings),
  );
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 400, size: 'max' }), (values) => {
      expect(wrongPairs(values)).toEqual([]);
    }),
    { numRuns: 200 },
  );
});

test('powers of two and ten, and their neighbours, have the text that JavaScript gives them', () => {
  const powers = Array.from({ length: 80 }, (_, i) => [2 ** (i - 24), Number(`1e${i - 24}`)]).flat();
  const near = powers.flatMap((power) => [power * (1 - 2 ** -53), power, power * (1 + 2 ** -52)]);
  expect(
    wrongPairs([...near, ...near.map((value) => -value), 0, -0, Infinity, -Infinity, Number.NaN]),
  ).toEqual([]);
});

test('repeated values have the same text, and zeros keep their sign', () => {
  expect(wrongPairs([0.25, 0.25, 1e-9, 1e-9, 0.25, 0, -0, -0, 0, Number.NaN, Number.NaN])).toEqual([]);
});

test('times keep their milliseconds, whatever their size', () => {
  const timesMs = [-1_500, 0, 1, 10, 1_000, 1_700_000_000_120, 1e22];
  expect(
    wrongPairs(
      timesMs.map(() => 1),
      timesMs,
    ),
  ).toEqual([]);
});
