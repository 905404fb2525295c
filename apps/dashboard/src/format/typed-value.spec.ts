import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { readValue, writeValue, type TypedValue } from './typed-value.ts';
import type { Unit } from './units.ts';

const SEED = 109;
const UNITS: readonly Unit[] = ['percent', 'bytes', 'bytes-per-second', 'seconds', 'per-second', 'celsius'];

test.each<[string, number, Unit | undefined]>([
  ['600MiB', 629_145_600, 'bytes'],
  [' 1.5 GB ', 1.5e9, 'bytes'],
  ['512Mi', 536_870_912, 'bytes'],
  ['20MB/s', 2e7, 'bytes-per-second'],
  ['7%', 0.07, 'percent'],
  ['99.95 %', 0.9995, 'percent'],
  ['９０％', 0.9, 'percent'],
  ['2s', 2, 'seconds'],
  ['5m', 300, 'seconds'],
  ['300ms', 0.3, 'seconds'],
  ['50/s', 50, 'per-second'],
  ['80°C', 80, 'celsius'],
  ['5M', 5e6, undefined],
  ['010', 10, undefined],
  ['-1.5e3', -1_500, undefined],
])('%j is %s in %s', (text, value, unit) => {
  expect(readValue(text)).toEqual({ kind: 'value', value, unit });
});

test.each([
  '',
  'MiB',
  '600 apples',
  '1,5',
  '1 000',
  '1.2.3',
  '0x10',
  '1e999',
  '100Mb/s',
  '1h30m',
  '5%%',
  '2s\n3',
])('%j is refused', (text) => {
  expect(readValue(text).kind).toBe('refused');
});

test('a value in another unit is refused with an example', () => {
  expect(readValue('600MiB', 'percent')).toEqual({
    kind: 'refused',
    reason: '"600MiB" is not a percentage. Enter one such as 90%.',
  });
});

test.each<[number, Unit, string]>([
  [629_145_600, 'bytes', '600MiB'],
  [1.5 * 2 ** 30, 'bytes', '1.5GiB'],
  [2e7, 'bytes-per-second', '20MB/s'],
  [808_390_657, 'bytes', '808390657'],
  [0.005, 'percent', '0.5%'],
  [86_400, 'seconds', '1d'],
  [0.25, 'seconds', '250ms'],
  [0, 'bytes', '0B'],
])('%s in %s is written as %s', (value, unit, text) => {
  expect(writeValue(value, unit)).toBe(text);
});

/** Returns the first value that does not survive being written and read, or that accepts a trailing word. */
function findViolation(read: (text: string, unit: Unit) => TypedValue): string | undefined {
  const random = new SeededRandom(SEED);
  for (let run = 0; run < 2_000; run++) {
    const unit = UNITS[randomBelow(random, UNITS.length)] as Unit;
    const base = [10, 60, 1_024][randomBelow(random, 3)] as number;
    const value = (randomBelow(random, 2_000) - 100) * base ** (randomBelow(random, 7) - 2);
    const text = writeValue(value, unit);
    const result = read(text, unit);
    if (result.kind !== 'value' || result.value !== value) return `changed: ${value} as ${text}`;
    if (read(`${text} or so`, unit).kind !== 'refused') return `truncated: ${text}`;
  }
  return undefined;
}

test(`a written value is read exactly, and only as a whole (seed ${SEED})`, () => {
  expect(findViolation(readValue)).toBeUndefined();
});

test('the check finds a reader that confuses MiB with MB, and one that drops further words', () => {
  expect(findViolation((text, unit) => readValue(text.replace('iB', 'B'), unit))).toMatch(/^changed/);
  expect(findViolation((text, unit) => readValue(text.split(' ')[0] ?? '', unit))).toMatch(/^truncated/);
});
