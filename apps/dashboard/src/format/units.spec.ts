import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../tools/services/seeds.mjs';
import { rateBetween, ratesOf } from './rate.ts';
import { digitsAmong, formatAge, formatTicks, formatValue, unitOf, type Unit } from './units.ts';

test.each<[number | null | undefined, Unit, string]>([
  [0.034, 'percent', '3.4 %'],
  [0.03, 'percent', '3.0 %'],
  [0.0996, 'percent', '10 %'],
  [0.5, 'percent', '50 %'],
  [0, 'percent', '0 %'],
  [1, 'percent', '100 %'],
  [0.996, 'percent', '99.6 %'],
  [0.999, 'percent', '99.9 %'],
  [0.99995, 'percent', '99.995 %'],
  [1.002, 'percent', '100.2 %'],
  [1 - 1e-12, 'percent', '100 %'],
  [0.9961, 'number', '0.996'],
  [99.97, 'number', '99.97'],
  [0, 'bytes', '0 B'],
  [790.4, 'bytes-per-second', '790 B/s'],
  [12.4, 'bytes-per-second', '12 B/s'],
  [1536, 'bytes', '1.50 KiB'],
  [8 * 1024 ** 3, 'bytes', '8.00 GiB'],
  [-2048, 'bytes-per-second', '-2.00 KiB/s'],
  [0.00025, 'seconds', '250 µs'],
  [0.25, 'seconds', '250 ms'],
  [7_200, 'seconds', '2 h'],
  [5.9e-8, 'seconds', '59 ns'],
  [5.9e-14, 'seconds', '5.9e-5 ns'],
  [0.9996, 'seconds', '1 s'],
  [119.97, 'seconds', '2 min'],
  [-90, 'seconds', '-90 s'],
  [5.9e21, 'seconds', '5.9e21 s'],
  [1_048_575, 'bytes', '1.00 MiB'],
  [-1_048_575, 'bytes', '-1.00 MiB'],
  [1023.6, 'bytes-per-second', '1.00 KiB/s'],
  [1_023, 'bytes', '1023 B'],
  [8e15, 'bytes', '7.11 PiB'],
  [8e18, 'bytes', '6.94 EiB'],
  [1e30, 'bytes', '1.00e30 B'],
  [9.9999e20, 'number', '1.00e21'],
  [-9.9999e20, 'per-second', '-1.00e21/s'],
  [1023.9999 * 1024 ** 6, 'bytes', '1.18e21 B'],
  [999_999, 'per-second', '1.00 M/s'],
  [999.5, 'number', '1.00 k'],
  [5.9e-8, 'number', '5.90e-8'],
  [5.9e21, 'number', '5.90e21'],
  [-(2 ** 63), 'number', '-9.22 E'],
  [0.0123, 'number', '0.012'],
  [9.996, 'number', '10.0'],
  [0.00012, 'percent', '0.012 %'],
  [5.9e12, 'percent', '5.90e14 %'],
  [5.9e-8, 'celsius', '5.90e-8 °C'],
  [-0, 'number', '0'],
  [1234, 'number', '1.23 k'],
  [3, 'number', '3'],
  [1.1, 'number', '1.10'],
  [1500, 'per-second', '1.50 k/s'],
  [48.26, 'celsius', '48.3 °C'],
  [null, 'bytes', '–'],
  [undefined, 'percent', '–'],
  [Number.NaN, 'number', '–'],
])('%s as %s reads %s', (value, unit, text) => {
  expect(formatValue(value, unit)).toBe(text);
});

test.each<[string, Unit]>([
  ['memory_available_bytes', 'bytes'],
  ['network_receive_bytes_total', 'bytes-per-second'],
  ['cpu_seconds_total', 'percent'],
  ['request_seconds', 'seconds'],
  ['cache_hit_ratio', 'percent'],
  ['requests_total', 'per-second'],
  ['load1', 'number'],
  ['process_start_time_seconds', 'instant'],
  ['backup_last_success_timestamp_seconds', 'instant'],
  ['cpu_time_seconds_total', 'percent'],
])('%s is measured in %s', (name, unit) => {
  expect(unitOf(name)).toBe(unit);
});

test('an age is formatted in its largest unit', () => {
  expect([4_900, 90_000, 7_300_000, 200_000_000].map(formatAge)).toEqual(['4 s', '1 min', '2 h', '2 d']);
});

test('a timestamp is formatted in local time, and a small value as a duration', () => {
  const at = new Date(2026, 10, 29, 6, 32, 8);
  expect(formatValue(at.getTime() / 1000, 'instant')).toBe('2026-11-29 06:32:08');
  expect(formatValue(0.25, 'instant')).toBe('250 ms');
  expect(formatValue(1.7e15, 'instant')).toBe('1.7e15 s');
});

test('a non-zero value never shows as zero, and units roll over in time', async () => {
  const units = [
    'percent',
    'bytes',
    'bytes-per-second',
    'seconds',
    'per-second',
    'celsius',
    'number',
  ] as const;
  await fc.assert(
    fc.property(
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      fc.constantFrom<Unit[]>(...units),
      (value, unit) => {
        const [, digits = '', name = ''] = /^-?([\d.e-]+) ?(.*)$/.exec(formatValue(value, unit)) ?? [];
        expect(Number(digits) === 0).toBe(value === 0);
        if (!digits.includes('e') && /^(B|.iB)/.test(name)) expect(Number(digits)).toBeLessThan(1024);
        if (!digits.includes('e') && unit === 'number') expect(Number(digits)).toBeLessThan(1000);
      },
    ),
    { numRuns: caseCount(2_000) },
  );
});

test('the labels of a timestamp axis are either all dates or all durations', () => {
  expect(formatTicks([0, 1.5e11, 3e11], 'instant')).toEqual(['0 s', '1.5e11 s', '3e11 s']);
  expect(formatTicks([-86_400, 1.7e9], 'instant')).toEqual(['-24 h', '19676 d']);
});

test('close ticks get enough digits to be distinct', () => {
  expect(formatTicks([1_000_000, 1_000_001], 'number')).toEqual(['1 M', '1.000001 M']);
});

test('a label is exact, although fewer digits would be distinct', () => {
  expect(formatTicks([2.005, 2.015, 2.025], 'number')).toEqual(['2.005', '2.015', '2.025']);
});

test.each<[number[], Unit, string[]]>([
  [[0.4512, 0.4538], 'percent', ['45.12 %', '45.38 %']],
  [[1_234_567, 1_234_590], 'number', ['1.23457 M', '1.23459 M']],
  [[0.1 + 0.2, 0.3], 'number', ['0.30', '0.30']],
  [[0, 0.5], 'percent', ['0 %', '50 %']],
])('the values %j of one chart get the digits that tell them apart', (values, unit, texts) => {
  const digits = digitsAmong([[...values, null]]);
  expect(values.map((value) => formatValue(value, unit, digits))).toEqual(texts);
});

describe('rates', () => {
  test('a counter that grows by ten in two seconds runs at five', () => {
    expect(rateBetween(10, 100, 20, 102)).toBe(5);
  });

  test('a reset counts from zero', () => {
    expect(ratesOf([1, 2, 3], [100, 110, 4], 3)).toEqual([null, 10, 4]);
  });

  test('no rate is drawn over a gap or an absent value', () => {
    expect(ratesOf([1, 2, 9, 10], [1, 2, 3, 4], 3)).toEqual([null, 1, null, 1]);
    expect(ratesOf([1, 2, 3], [1, null, 5], 3)).toEqual([null, null, 2]);
  });

  test('a rate that would overflow is clamped to the largest double', () => {
    expect(rateBetween(0, 1, 1.7e308, 1.5)).toBe(Number.MAX_VALUE);
  });

  test('there is no rate without elapsed time', () => {
    expect(rateBetween(1, 5, 2, 5)).toBeUndefined();
  });
});
