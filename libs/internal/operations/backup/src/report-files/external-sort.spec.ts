import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ExternalSort } from './external-sort.ts';

type Item = readonly [key: number, index: number];
const compare = (a: Item, b: Item): number => a[0] - b[0];

test(
  'the order is that of a stable in-memory sort, with any amount of memory',
  { timeout: 60_000 },
  async () => {
    const keys = fc.array(fc.nat(20), { maxLength: 400, size: 'max' });
    await fc.assert(
      fc.property(keys, fc.constantFrom(1, 3, 200, 1_000), (given, memoryBytes) => {
        const items = given.map((key, index): Item => [key, index]);
        const sort = new ExternalSort({ compare, bytesOf: () => 1, memoryBytes });
        for (const item of items) sort.add(item);
        expect([...sort.sorted()]).toEqual(items.toSorted(compare));
        expect([...sort.sorted()]).toHaveLength(items.length);
        sort.close();
      }),
      { numRuns: 40 },
    );
  },
);

test('items beyond the memory limit are read back from disk', () => {
  const sort = new ExternalSort({ compare, bytesOf: () => 1, memoryBytes: 10 });
  const items = Array.from({ length: 1_005 }, (_, index): Item => [-index, index]);
  for (const item of items) sort.add(item);
  expect([...sort.sorted()].filter((item) => items.includes(item))).toHaveLength(5);
  sort.close();
});
