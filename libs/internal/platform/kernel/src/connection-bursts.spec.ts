import { expect, test } from 'vitest';
import { recordConnection, YIELD_MS_MAX } from './connection-bursts.ts';
import { FakeClock } from './fake.ts';
import { TimeSlices } from './time-slices.ts';

const SLICE_MS = 10;

/** One connection arrives in each of the first pauses. */
async function pauseMsWith(connections: number) {
  const clock = new FakeClock();
  const slices = new TimeSlices(clock);
  await clock.advance(SLICE_MS);
  const startMs = clock.monotonicMs();
  const paused = slices.pause().then(() => clock.monotonicMs() - startMs);
  for (let i = 0; i < 50; i++) {
    if (i < connections) recordConnection();
    await clock.advance(SLICE_MS);
  }
  return paused;
}

test('a long task pauses until the thread has accepted a burst of connections', async () => {
  expect(await pauseMsWith(0)).toBe(SLICE_MS);
  expect(await pauseMsWith(5)).toBe(6 * SLICE_MS);
});

test('an endless burst does not starve the task', async () => {
  expect(await pauseMsWith(Infinity)).toBe(SLICE_MS + YIELD_MS_MAX);
});
