import { setImmediate as tick } from 'node:timers/promises';
import type { Clock } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { Pacer } from './pacer.ts';

test.each([
  { taskMs: 1, perTick: 8 },
  { taskMs: 8, perTick: 1 },
  { taskMs: 0, perTick: 33 },
])('a slice of 8 ms serves $perTick waiting tasks of $taskMs ms', async ({ taskMs, perTick }) => {
  let nowMs = 0;
  let done = 0;
  const pacer = new Pacer({ clock: { monotonicMs: () => nowMs } as Clock, defer: setImmediate, sliceMs: 8 });
  expect(pacer.pause(0)).toBeUndefined();
  nowMs += 100;
  const tasks = Array.from({ length: 100 }, async () => {
    await pacer.pause(0);
    nowMs += taskMs;
    done++;
  });
  for (let ticks = 1; ticks <= 3; ticks++) {
    await tick();
    expect(done).toBe(ticks * perTick);
    nowMs += 100;
  }
  await Promise.all(tasks);
});
