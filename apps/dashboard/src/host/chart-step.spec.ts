import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { secondsOfRange } from '../route.ts';
import { stepFor } from './chart-step.ts';

test('short ranges are not downsampled, and long ranges are reduced to a drawable number of points', () => {
  const ranges = ['1m', '5m', '15m', '30m', '1h', '6h', '24h', '7d', '15d', '90d'];
  const steps = ranges.map((range) => stepFor({ start: 0, end: secondsOfRange(range) }));
  expect(steps).toEqual([0, 0, 0, 2, 5, 30, 120, 900, 1_800, 10_800]);
});

test('any long range has between 350 and 901 points', async () => {
  const seconds = fc.double({ min: 901, max: 4e9, noNaN: true });
  await fc.assert(
    fc.property(seconds, (end) => {
      const points = end / stepFor({ start: 0, end });
      expect(points).toBeGreaterThan(350);
      expect(points).toBeLessThanOrEqual(901);
    }),
  );
});

test('a paused 15-minute range is not downsampled, even with fractional ends', () => {
  expect(stepFor({ start: 0.1, end: 900.1 + 1e-6 })).toBe(0);
});
