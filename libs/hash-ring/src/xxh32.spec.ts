import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../tools/services/seeds.mjs';
import xxhash from 'xxhash-wasm';
import { partitionOf, partitionToken, PARTITIONS_MAX } from './partition.ts';
import { xxh32, xxh32Bytes } from './xxh32.ts';

const golden = JSON.parse(readFileSync(new URL('../testdata/xxh32.json', import.meta.url), 'utf8')) as [
  string,
  number,
][];
const { h32, h32Raw } = await xxhash();

test.each(golden)('the stored hash of %j is %i', (text, hash) => {
  expect(xxh32(text)).toBe(hash);
});

test('the hash of any string matches xxhash-wasm over its UTF-8', async () => {
  const text = fc.string({ unit: 'grapheme', maxLength: 80 });
  const property = fc.property(text, (value) => xxh32(value) === h32(value, 0));
  await expect(fc.assert(property, { numRuns: caseCount(2_000) })).resolves.toBeUndefined();
});

test('the hash of any bytes matches xxhash-wasm at any buffer offset', async () => {
  const bytes = fc.uint8Array({ maxLength: 100 });
  const skipped = fc.integer({ min: 0, max: 7 });
  const property = fc.property(bytes, skipped, (value, skip) => {
    return xxh32Bytes(value.subarray(skip)) === h32Raw(value.slice(skip), 0);
  });
  await expect(fc.assert(property, { numRuns: caseCount(2_000) })).resolves.toBeUndefined();
});

test('a host keeps its partition, and every partition gets hosts', () => {
  const counts = new Uint32Array(64);
  for (let i = 0; i < 64_000; i++) {
    const partition = partitionOf(`host-${i}`, 64);
    counts[partition] = (counts[partition] as number) + 1;
  }
  // The count is binomial with mean 1,000 and standard deviation 31. Allow 5 deviations.
  for (const count of counts) expect(Math.abs(count - 1_000)).toBeLessThan(160);
  expect(partitionOf('web-1', 64)).toBe(xxh32('web-1') % 64);
});

test('partition tokens are evenly spaced, even if the count does not divide 2³²', () => {
  for (const count of [1, 3, 16, 64, PARTITIONS_MAX]) {
    const tokens = Array.from({ length: count }, (_, partition) => partitionToken(partition, count));
    expect(tokens[0]).toBe(0);
    for (let i = 1; i < count; i++) {
      const gap = (tokens[i] as number) - (tokens[i - 1] as number);
      expect(Math.abs(gap - 2 ** 32 / count)).toBeLessThan(1);
    }
  }
});

test.each([0, -1, 1.5, NaN, Infinity, PARTITIONS_MAX + 1, '64', undefined, null])(
  'a partition count of %j is rejected',
  (count) => {
    for (const call of [
      () => partitionOf('web-1', count as number),
      () => partitionToken(0, count as number),
    ])
      expect(call).toThrow(
        expect.objectContaining({ code: 'invalid_argument', reason: 'number_out_of_range' }),
      );
  },
);

test.each([-1, 64, 0.5, NaN, '1', undefined])('a partition %j of 64 is rejected', (partition) => {
  expect(() => partitionToken(partition as number, 64)).toThrow(
    expect.objectContaining({ code: 'invalid_argument' }),
  );
});

test.each([undefined, null, 7, ['a'], Buffer.from('a')])('a key that is %j is rejected', (key) => {
  const badKey = expect.objectContaining({ code: 'invalid_argument', reason: 'bad_key' });
  expect(() => xxh32(key as never)).toThrow(badKey);
  expect(() => partitionOf(key as never, 64)).toThrow(badKey);
  if (!Buffer.isBuffer(key)) expect(() => xxh32Bytes(key as never)).toThrow(badKey);
});
