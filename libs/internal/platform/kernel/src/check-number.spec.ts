import { expect, test } from 'vitest';
import { checkInteger, checkIntegers, checkNumber } from './index.ts';

const refused = (pattern: string) =>
  expect.objectContaining({
    code: 'invalid_argument',
    reason: 'number_out_of_range',
    message: expect.stringContaining(pattern),
  });

test.each([NaN, Infinity, -Infinity, 1.5, 2 ** 53, '2', '', null, undefined, true, {}, [], 1n])(
  'checkInteger rejects %s',
  (value) => {
    expect(() => checkInteger('countMax', value as number)).toThrow(refused('countMax is not an integer: '));
  },
);

test.each([NaN, Infinity, '2', null, undefined, true, new Date(0), 1n])('checkNumber rejects %s', (value) => {
  expect(() => checkNumber('weight', value as number)).toThrow(refused('weight is not a finite number: '));
});

test('a range is inclusive at both ends', () => {
  for (const value of [1, 5]) expect(checkInteger('count', value, { min: 1, max: 5 })).toBe(value);
  for (const value of [0, 6, -1]) {
    expect(() => checkInteger('count', value, { min: 1, max: 5 })).toThrow(
      refused(`count is ${value}, outside the range 1..5`),
    );
  }
  expect(checkNumber('share', 0.5, { max: 1 })).toBe(0.5);
});

test('undefined options are skipped, and all other options are checked', () => {
  const ranges = { waitMs: { min: 1 }, countMax: {} };
  expect(checkIntegers({}, ranges)).toEqual({});
  expect(checkIntegers({ waitMs: undefined, countMax: 3 }, ranges)).toEqual({
    waitMs: undefined,
    countMax: 3,
  });
  expect(() => checkIntegers({ waitMs: 1, countMax: NaN }, ranges)).toThrow(refused('countMax'));
  expect(() => checkIntegers({ waitMs: '5' as unknown as number }, ranges)).toThrow(refused('waitMs'));
});
