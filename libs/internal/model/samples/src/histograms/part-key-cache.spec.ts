import { expect, test } from 'vitest';
import { PartKeyCache } from './part-key-cache.ts';

test('a full cache keeps its keys and admits no others, until many misses empty it', () => {
  const cache = new PartKeyCache(700);
  const isKept = (anchor: string): boolean => {
    const keys = cache.keysOf(anchor);
    if (keys.known?.has('sum') === true) return true;
    expect(cache.add(keys, 'sum', 'sum')).toBe(`${anchor}{"~part"="sum"}`);
    return false;
  };
  expect(['a', 'a', 'b', 'b', 'a'].map(isKept)).toEqual([false, true, false, false, true]);
  for (let i = 0; i < 100; i++) isKept('b');
  expect(['b', 'a'].map(isKept)).toEqual([true, false]);
});
