import { expect, test } from 'vitest';
import { headLimitOf, planMemory } from './memory-plan.ts';

const GIB = 2 ** 30;

test('a large machine has larger caches, and its heap bounds the series', () => {
  const plan = planMemory({ memoryBytes: 64 * GIB, heapBytes: 4 * GIB });
  expect(plan).toMatchObject({ headBytes: 8 * GIB, logCacheBytes: GIB / 4, seriesBytes: 4 * GIB });
});

test('the head uses the memory that the series leave', () => {
  const plan = planMemory({ memoryBytes: 8 * GIB, heapBytes: 4 * GIB });
  expect(headLimitOf(plan, 0)).toBeGreaterThan(3 * GIB);
  expect(1.5 * headLimitOf(plan, 2 * GIB) + 2 * GIB + plan.queryBytes).toBeLessThan(7.5 * GIB);
  expect(headLimitOf(plan, plan.seriesBytes)).toBe(GIB);
});

test.each([0, GIB])('a head of %d bytes keeps that size on a large machine', (headBytes) => {
  expect(headLimitOf(planMemory({ memoryBytes: 64 * GIB, heapBytes: GIB, headBytes }), 0)).toBe(headBytes);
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
