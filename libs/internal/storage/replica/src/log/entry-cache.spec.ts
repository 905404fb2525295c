import { expect, test } from 'vitest';
import { EntryCache } from './entry-cache.ts';
import { EntryMemory } from './entry-memory.ts';

/** A partition with entries of these sizes in memory, oldest first. */
function ownerOf(cache: EntryCache) {
  const sizes: number[] = [];
  const owner = { evict: (): number => sizes.shift() ?? 0 };
  const add = (bytes: number): void => {
    sizes.push(bytes);
    cache.add(owner, bytes);
  };
  return { sizes, add, drop: () => cache.drop(owner) };
}

test('the oldest entries across partitions are evicted first, and the newest stays', () => {
  const cache = new EntryCache(100);
  const [one, two] = [ownerOf(cache), ownerOf(cache)];
  one.add(40);
  two.add(30);
  one.add(30);
  two.add(20);
  expect([one.sizes, two.sizes, cache.bytes]).toEqual([[30], [30, 20], 80]);
  one.add(500);
  expect([one.sizes, two.sizes, cache.bytes]).toEqual([[500], [], 500]);
  for (let i = 0; i < 1_000; i++) one.add(10);
  for (let i = 0; i < 10; i++) two.add(10);
  one.add(10);
  expect([one.sizes, two.sizes.length, cache.bytes]).toEqual([[10], 9, 100]);
});

test('a dropped entry frees its bytes, and the later entries of its partition keep their turn', () => {
  const cache = new EntryCache(100);
  const one = ownerOf(cache);
  const two = ownerOf(cache);
  one.add(40);
  two.add(30);
  one.add(20);
  one.drop();
  expect(cache.bytes).toBe(50);
  two.add(60);
  expect([one.sizes, two.sizes, cache.bytes]).toEqual([[20], [60], 80]);
});

test('memory for entries is aligned to 8 bytes and overlaps no other', () => {
  const memory = new EntryMemory();
  const entries = [1, 8, 13, 100_000, 24, 200_000, 300_000].map((bytes) =>
    memory.adopt(Buffer.alloc(1 + bytes, bytes % 251).subarray(1)),
  );
  expect(entries.map(({ byteOffset }) => byteOffset % 8)).toEqual(entries.map(() => 0));
  expect(entries.every((entry) => entry.every((byte) => byte === entry.length % 251))).toBe(true);
});
