import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { NUMBER_BYTES_MAX, writeNumber } from './decimal-text.ts';

function textOf(value: number): string {
  const out = Buffer.alloc(NUMBER_BYTES_MAX + 1);
  return out.toString('latin1', 1, writeNumber(new DataView(out.buffer, out.byteOffset), 1, value));
}

const anyDecimal = fc
  .tuple(fc.maxSafeInteger(), fc.integer({ min: 0, max: 20 }))
  .map(([digits, decimals]) => digits / 10 ** decimals);

test('a number is formatted exactly like String(value)', async () => {
  const any = fc.oneof(fc.double(), anyDecimal, fc.integer(), fc.maxSafeInteger());
  await fc.assert(
    fc.property(any, (value) => {
      expect(textOf(value)).toBe(Object.is(value, -0) ? '-0' : String(value));
    }),
    { numRuns: caseCount(20_000) },
  );
});

test.each([
  [-0, '-0'],
  [0.1 + 0.2, '0.30000000000000004'],
  [999_999_999.5, '999999999.5'],
  [1_000_000_000, '1000000000'],
  [-1_000_000_000_000.001, '-1000000000000.001'],
  [999_999_999_999_999, '999999999999999'],
  [0.000_001, '0.000001'],
  [0.000_000_1, '1e-7'],
  [-0.000_001_234_567_890_123_456_7, '-0.0000012345678901234567'],
  [1e21, '1e+21'],
  [-Number.MIN_VALUE, '-5e-324'],
  [-1.234_567_890_123_456_8e-300, '-1.2345678901234568e-300'],
])('%d', (value, text) => {
  expect(textOf(value)).toBe(text);
});
