import { expect, test } from 'vitest';
import { alignedDelayMs } from './cadence.ts';

test.each([
  [0, 1_000],
  [1_250.7, 750],
  [1_997, 3],
  [1_999.4, 1_001],
])('a task at %d ms waits %d ms for the next full second', (nowMs, delayMs) => {
  expect(alignedDelayMs({ monotonicMs: () => nowMs }, 1_000)).toBe(delayMs);
});
