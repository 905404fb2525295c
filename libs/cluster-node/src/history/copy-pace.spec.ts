import type { Clock } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { CopySlices } from './copy-pace.ts';

test.each([
  [0, 5],
  [30, 30],
  [400, 50],
])('beside turns of %i ms, a copy works in slices of %i ms', async (turnMs, sliceMs) => {
  let nowMs = 0;
  let turns = 0;
  const after: Clock['after'] = (_, run) => {
    nowMs += turnMs;
    turns++;
    queueMicrotask(run);
    return () => undefined;
  };
  const slices = new CopySlices({ nowMs: () => nowMs, monotonicMs: () => nowMs, after });
  for (let step = 0; step < 100 * sliceMs; step++) {
    nowMs++;
    await slices.pause();
  }
  expect(turns).toBe(100);
});
