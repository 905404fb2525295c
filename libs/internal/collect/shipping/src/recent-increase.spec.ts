import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { RECENT_MS, RecentIncrease } from './recent-increase.ts';

test('a loss before the first observation counts, and expires', async () => {
  const clock = new FakeClock();
  const losses = new RecentIncrease(clock);
  expect(losses.observe(3)).toBe(true);
  await clock.advance(RECENT_MS);
  expect(losses.observe(3)).toBe(false);
  expect(losses.observe(4)).toBe(true);
});
