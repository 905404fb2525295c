import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { RETRIED_BYTES_PER_SECOND, RetrySchedule } from './retry-schedule.ts';

test('retries arrive no faster than a broker stores them, within the limits of a delay', async () => {
  const clock = new FakeClock();
  const schedule = new RetrySchedule(clock);
  const delays = [0.5, 0.5, 0.5, 2, 100].map((seconds) =>
    schedule.reserve(seconds * RETRIED_BYTES_PER_SECOND),
  );
  expect(delays).toEqual([1_000, 1_000, 1_500, 3_500, 20_000]);
  await clock.advance(20_000);
  expect(schedule.reserve(1_000)).toBe(1_000);
});
