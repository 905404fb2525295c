import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { timeUnitFault } from './time-unit.ts';

const now = 1_700_000_000;

test.each([
  ['milliseconds', now * 1e3],
  ['microseconds', now * 1e6],
  ['nanoseconds', now * 1e9],
  ['milliseconds', -now * 1e3],
])('%s are detected', (unit, time) => {
  const fault = timeUnitFault(time);
  expect(fault).toMatchObject({ code: 'invalid_argument', reason: 'time_unit' });
  expect(fault?.detail).toContain(unit);
  expect(fault?.detail).toContain(`as ${time < 0 ? -now : now}`);
});

test('times from 1990 to 2100 are accepted in seconds and detected in every other unit', async () => {
  const seconds = fc.double({ min: 631_152_000, max: 4_102_444_800, noNaN: true });
  await fc.assert(
    fc.property(seconds, (time) => {
      expect(timeUnitFault(time)).toBeUndefined();
      expect(timeUnitFault(time * 1e3)?.detail).toContain('milliseconds');
      expect(timeUnitFault(time * 1e6)?.detail).toContain('microseconds');
      expect(timeUnitFault(time * 1e9)?.detail).toContain('nanoseconds');
    }),
  );
});

test.each([0, 1, 1e11, Number.NaN, Number.POSITIVE_INFINITY])(
  '%d is not mistaken for another unit',
  (time) => {
    expect(timeUnitFault(time)).toBeUndefined();
  },
);
