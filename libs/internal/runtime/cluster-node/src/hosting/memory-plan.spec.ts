import { expect, test } from 'vitest';
import { planMemory } from './memory-plan.ts';

const GIB = 2 ** 30;

test('a large machine keeps the full caches, and its heap bounds the series', () => {
  const plan = planMemory({ memoryBytes: 64 * GIB, heapBytes: 4 * GIB });
  expect(plan).toEqual({ headBytes: GIB, logCacheBytes: GIB / 4, seriesBytes: 4 * GIB });
});

test.each([0.25, 1, 2, 8])('the plan for %d GiB has room for series, and fits', (size) => {
  const { headBytes, logCacheBytes, seriesBytes } = planMemory({
    memoryBytes: size * GIB,
    heapBytes: Infinity,
  });
  expect(seriesBytes).toBeGreaterThan((size * GIB) / 11);
  expect(headBytes + logCacheBytes + 1.25 * seriesBytes).toBeLessThan(size * GIB);
});

test('a head that is turned off leaves its memory to the series', () => {
  const limits = { memoryBytes: 2 * GIB, heapBytes: Infinity };
  const plan = planMemory({ ...limits, headBytes: 0 });
  expect(plan.headBytes).toBe(0);
  expect(plan.seriesBytes).toBeGreaterThan(planMemory(limits).seriesBytes);
});
