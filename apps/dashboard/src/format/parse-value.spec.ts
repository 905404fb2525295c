import { expect, test } from 'vitest';
import { parseValue } from './parse-value.ts';
import type { Unit } from './units.ts';

test.each<[string, Unit, number | undefined]>([
  ['50', 'percent', 0.5],
  ['50%', 'percent', 0.5],
  ['50k', 'percent', undefined],
  ['-1.5e3', 'number', -1_500],
  ['10k', 'number', 10_000],
  ['1.5GiB', 'bytes', 1.5 * 2 ** 30],
  ['20MB/s', 'bytes-per-second', 2e7],
  ['250ms', 'seconds', 0.25],
  ['2', 'seconds', 2],
  ['2k', 'seconds', undefined],
  ['', 'number', undefined],
  ['1e999', 'number', undefined],
  ['5x', 'number', undefined],
])('%s as %s is %s', (text, unit, value) => {
  expect(parseValue(text, unit)).toBe(value);
});
