import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { expiryClock } from './expiry-clock.ts';

const HOUR_MS = 3_600_000;

test('reports expire by the wall clock', async () => {
  const clock = new FakeClock();
  const expiry = expiryClock(clock);
  await clock.advance(HOUR_MS);
  expect(expiry.nowMs()).toBe(clock.nowMs());
});

test.each([HOUR_MS, -HOUR_MS])(
  'a clock jump of %d ms for 3 s shortens lifetimes by at most 3 s',
  async (leapMs) => {
    const clock = new FakeClock();
    const expiry = expiryClock(clock);
    clock.jumpWall(leapMs);
    for (let second = 0; second < 3; second++) {
      await clock.advance(1_000);
      expiry.nowMs();
    }
    clock.jumpWall(-leapMs);
    expect(Math.abs(expiry.nowMs() - clock.nowMs())).toBeLessThanOrEqual(3_000);
  },
);

test('the clock catches up with a permanent jump in as much time as the jump', async () => {
  const clock = new FakeClock();
  const expiry = expiryClock(clock);
  clock.jumpWall(HOUR_MS);
  await clock.advance(HOUR_MS);
  expect(expiry.nowMs()).toBe(clock.nowMs());
});
