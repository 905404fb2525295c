import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../tools/services/seeds.mjs';
import { axisEnds, fittedEnds, scaleEnds, shareOfScale, ticksOf, TICKS_MAX } from './axis.ts';
import { formatTick, formatTicks, type Unit } from './units.ts';

const UNITS = [
  'percent',
  'bytes',
  'bytes-per-second',
  'seconds',
  'instant',
  'per-second',
  'celsius',
  'number',
] as const;
const MAX = Number.MAX_VALUE;

const anyUnit = fc.constantFrom<Unit[]>(...UNITS);
/** Doubles of every magnitude, plus realistic integers, dates and extreme values. */
const anyValue = fc.oneof(
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.double({ noNaN: true, min: -1e6, max: 1e6 }),
  fc.double({ noNaN: true, min: 1.5e9, max: 2e9 }),
  fc.integer(),
  fc.constantFrom(0, -0, 5e-324, -5e-324, MAX, -MAX, -(2 ** 63), 2 ** 64, 1_048_575, 8e15),
);
const anyData = fc.oneof(
  fc.array(anyValue, { minLength: 1, maxLength: 5 }),
  anyValue.map((value) => [value, value]),
);

describe('an axis', () => {
  test('has finite ends in order with all data inside, for every sign and magnitude', async () => {
    await fc.assert(
      fc.property(anyData, anyUnit, (data, unit) => {
        const [min, max] = [Math.min(...data), Math.max(...data)];
        for (const { low, high } of [
          axisEnds(min, max, unit),
          axisEnds(min, max, unit, 1),
          fittedEnds(min, max, unit),
          scaleEnds(min, max, unit),
        ]) {
          expect([low, high].every(Number.isFinite)).toBe(true);
          expect(low).toBeLessThan(high);
          expect(low).toBeLessThanOrEqual(min);
          expect(high).toBeGreaterThanOrEqual(max);
          for (const value of data) {
            const share = shareOfScale(value, { low, high });
            expect(share).toBeGreaterThanOrEqual(0);
            expect(share).toBeLessThanOrEqual(1);
          }
        }
      }),
      { numRuns: caseCount(2_000) },
    );
  });

  test.each([axisEnds, fittedEnds])(
    'has a few ascending ticks within its ends, with distinct labels',
    async (endsOf) => {
      await fc.assert(
        fc.property(anyData, anyUnit, fc.integer({ min: 1, max: 30 }), (data, unit, room) => {
          const ends = endsOf(Math.min(...data), Math.max(...data), unit);
          const ticks = ticksOf(ends, unit, room);
          expect(ticks.length).toBeLessThanOrEqual(TICKS_MAX);
          expect(ticks.length).toBeGreaterThan(1);
          expect([...ticks].sort((a, b) => a - b)).toEqual(ticks);
          expect(ticks.every((tick) => tick >= ends.low && tick <= ends.high)).toBe(true);
          expect(new Set(formatTicks(ticks, unit)).size).toBe(ticks.length);
        }),
        { numRuns: caseCount(2_000) },
      );
    },
  );

  test.each<[number, number, Unit]>([
    [0.995, 0.9999, 'percent'],
    [1e9, 1e9 + 50, 'bytes'],
    [-71, -70, 'number'],
  ])('that is fitted to %s..%s spends most of its length on the data', (min, max, unit) => {
    const ends = fittedEnds(min, max, unit);
    expect(shareOfScale(max, ends) - shareOfScale(min, ends)).toBeGreaterThan(0.8);
  });

  test('that is fitted ends at 100 %, includes a close zero, and ignores floating-point errors', () => {
    expect(fittedEnds(0.995, 1, 'percent').high).toBe(1);
    expect(fittedEnds(1, 10, 'number').low).toBe(0);
    expect(fittedEnds(0.3, 0.1 + 0.2, 'number').low).toBeCloseTo(0.27);
  });

  test('defaults to 0..1 without data', () => {
    expect(axisEnds(null, null, 'number')).toEqual({ low: 0, high: 1 });
  });

  test.each<[string, number, number]>([
    ['the smallest 64-bit integer', -(2 ** 63), -(2 ** 63)],
    ['values below zero', -100, -50],
    ['values around zero', -3, 5],
  ])('of %s includes zero, so that sizes can be compared', (_what, min, max) => {
    const { low, high } = axisEnds(min, max, 'number');
    expect([low < min, high >= 0, high > max]).toEqual([true, true, true]);
  });

  test('of timestamps surrounds them, and its ticks are dates or times of day', () => {
    const ends = axisEnds(1.7e9, 1.7e9, 'instant');
    expect(ends).toEqual({ low: 1.7e9 - 30, high: 1.7e9 + 30 });
    expect(formatTicks(ticksOf(ends, 'instant', 4), 'instant')[0]).toMatch(/^\d\d:\d\d:\d\d$/);
    const days = axisEnds(1.7e9, 1.7e9 + 30 * 86_400, 'instant');
    expect(formatTicks(ticksOf(days, 'instant', 4), 'instant')[0]).toMatch(/^2023-1\d-\d\d$/);
  });

  test.each([1e8, 253_402_300_799])('at the minimum or maximum timestamp has only date labels: %s', (at) => {
    for (const ends of [axisEnds(at, at, 'instant'), scaleEnds(at, at, 'instant')]) {
      const labels = formatTicks(ticksOf(ends, 'instant', 4), 'instant');
      expect(labels.every((label) => /^[\d: -]+$/.test(label))).toBe(true);
    }
  });

  test('has ticks at round values', () => {
    const labels = (high: number, unit: Unit): readonly string[] =>
      formatTicks(ticksOf({ low: 0, high }, unit, 4), unit);
    expect(labels(1, 'percent')).toEqual(['0 %', '50 %', '100 %']);
    expect(labels(7 * 1024 ** 3, 'bytes')).toEqual(['0 B', '2 GiB', '4 GiB', '6 GiB']);
    expect(labels(0.7, 'number')).toEqual(['0', '0.2', '0.4', '0.6']);
    expect(labels(5.9e-8, 'number')).toEqual(['0', '2e-8', '4e-8']);
    expect(labels(5.9e21, 'number')).toEqual(['0', '2e21', '4e21']);
    expect(labels(8e15, 'bytes')).toEqual(['0 B', '2 PiB', '4 PiB', '6 PiB']);
    expect(labels(1.23e22, 'bytes')).toEqual(['0 B', '5e21 B', '1e22 B']);
    expect(labels(1.12e300, 'seconds')).toEqual(['0 s', '5e299 s', '1e300 s']);
    expect(labels(1.9e12, 'instant')).toEqual(['0 s', '5e11 s', '1e12 s', '1.5e12 s']);
    expect(labels(7_000, 'seconds')).toEqual(['0 s', '30 min', '1 h', '1.5 h']);
  });
});

describe('a scale', () => {
  test.each<[number, Unit, number]>([
    [5 * 1024 ** 2, 'bytes-per-second', 8 * 1024 ** 2],
    [1024, 'bytes', 1024],
    [3.2, 'number', 5],
    [7, 'number', 10],
    [0.12, 'per-second', 0.2],
    [0, 'bytes', 1],
    [5.9e-8, 'number', 1e-7],
  ])('that holds %s %s ends at %s', (max, unit, end) => {
    expect(scaleEnds(0, max, unit).high).toBe(end);
  });

  test('of values below zero has its strongest end at zero', () => {
    expect(scaleEnds(-100, -50, 'number')).toEqual({ low: -100, high: 0 });
  });

  test('has no trailing zeros in its labels', () => {
    const ticks = [
      formatTick(8 * 1024 ** 3, 'bytes'),
      formatTick(0.05, 'percent'),
      formatTick(2.5, 'number'),
    ];
    expect(ticks).toEqual(['8 GiB', '5 %', '2.5']);
  });
});
