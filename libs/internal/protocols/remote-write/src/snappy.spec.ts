import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { uncompress } from './snappy.ts';
import { snappy, varint } from './write-requests.suite.ts';

const MAX = 1 << 20;
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

test('the output of another implementation is restored', async () => {
  const run = fc.tuple(fc.uint8Array({ maxLength: 300, size: 'max' }), fc.integer({ min: 1, max: 40 }));
  const scratch = Buffer.alloc(4_096);
  await fc.assert(
    fc.property(fc.array(run, { maxLength: 20 }), (runs) => {
      const bytes = Buffer.concat(runs.flatMap(([part, times]) => Array.from({ length: times }, () => part)));
      expect(uncompress(snappy.compress(bytes), MAX, scratch).equals(bytes)).toBe(true);
    }),
  );
});

test.each([
  ['a 4-byte offset', '05 04 6162 0b 02000000', 'ababa'],
  ['a 4-byte literal length', '02 fc 01000000 6162', 'ab'],
  ['an overlapping copy', '09 00 61 11 01', 'aaaaaaaaa'],
  ['no elements', '00', ''],
])('a body with %s is restored', (_, body, text) => {
  expect(uncompress(hex(body), MAX).toString()).toBe(text);
});

test('the declared length is checked before decompression', () => {
  const declaring = (length: number): Buffer => Buffer.concat([varint(length), Buffer.alloc(200)]);
  expect(() => uncompress(declaring(2 ** 31), MAX)).toThrow('declares 2147483648 bytes');
  expect(() => uncompress(declaring(MAX), MAX)).toThrow('203 bytes cannot expand');
});

test.each([
  ['no length', ''],
  ['an endless length', 'ff ff ff ff ff ff'],
  ['too little output', '05 00 61'],
  ['too much output', '01 04 6162'],
  ['a truncated literal', '02 04 61'],
  ['a truncated literal length', '02 f4 01'],
  ['a truncated copy', '05 00 61 0e 01'],
  ['a copy from before the output', '05 00 61 01 02'],
  ['a copy with offset 0', '05 00 61 01 00'],
])('a body with %s is refused', (_, body) => {
  expect(() => uncompress(hex(body), MAX, Buffer.alloc(64))).toThrow("not in snappy's block format");
});
