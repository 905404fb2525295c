import { expect, test } from 'vitest';
import type { Clock } from './clock.ts';
import { settle } from './fake.ts';
import { TimeSlices } from './time-slices.ts';

test.each([
  { isUrgent: false, stepsMs: [2, 2, 2, 2, 2, 2, 2], pausesMs: [6, 6] },
  { isUrgent: true, stepsMs: [2, 2, 2, 2, 2, 2, 2], pausesMs: [0, 0] },
  { isUrgent: false, stepsMs: [3_600_000], pausesMs: [1_000] },
])('work whose urgency is $isUrgent pauses for $pausesMs ms', async ({ isUrgent, stepsMs, pausesMs }) => {
  const paused: number[] = [];
  let timeMs = 0;
  const clock: Clock = {
    nowMs: () => timeMs,
    monotonicMs: () => timeMs,
    after: (delayMs, fire) => {
      paused.push(delayMs);
      timeMs += delayMs;
      setImmediate(fire);
      return () => undefined;
    },
  };
  const slices = new TimeSlices(clock, () => isUrgent);
  for (const stepMs of stepsMs) {
    timeMs += stepMs;
    await slices.pause();
  }
  await settle();
  expect(paused).toEqual(pausesMs);
});

test.each([
  [0, 5],
  [30, 30],
  [400, 50],
])('beside turns of %i ms, urgent work runs in slices of %i ms', async (turnMs, sliceMs) => {
  let nowMs = 0;
  let turns = 0;
  const after: Clock['after'] = (_, run) => {
    nowMs += turnMs;
    turns++;
    queueMicrotask(run);
    return () => undefined;
  };
  const slices = new TimeSlices({ nowMs: () => nowMs, monotonicMs: () => nowMs, after }, () => true, 50);
  for (let step = 0; step < 100 * sliceMs; step++) {
    nowMs++;
    await slices.pause();
  }
  expect(turns).toBe(100);
});
