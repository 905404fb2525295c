import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { UNOPPOSED_MS } from './correction-vote.ts';
import { AGREEMENT_MS, CLOCK_JUMP_MS, LeaderClock } from './leader-clock.ts';

const HOUR_MS = 3_600_000;
const LEAPS_MS = [HOUR_MS, -HOUR_MS];

/**
 * Advances time by `seconds`. Each second, `hostIds` report with clocks `aheadMs` ahead of the wall clock.
 */
async function pass(
  clock: FakeClock,
  leader: LeaderClock,
  seconds: number,
  hostIds: readonly string[] = [],
  aheadMs = 0,
): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    await clock.advance(1_000);
    for (const hostId of hostIds) leader.heard(hostId, clock.nowMs() + aheadMs);
    leader.nowMs();
  }
}

test('a small offset is slewed away at a tenth of the elapsed time', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, clock.nowMs() + 1_000);
  await clock.advance(5_000);
  expect(leader.nowMs() - clock.nowMs()).toBe(500);
  await clock.advance(5_000);
  expect(leader.nowMs() - clock.nowMs()).toBe(0);
});

test.each(LEAPS_MS)('a leap of %d ms that no sender confirms is not followed', async (leapMs) => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, 0);
  clock.jumpWall(leapMs);
  await pass(clock, leader, 60, ['a', 'b', 'c'], -leapMs);
  expect(leader.nowMs() - clock.nowMs()).toBe(-leapMs);
  await pass(clock, leader, 60);
  expect(leader.nowMs() - clock.nowMs()).toBe(-leapMs);
});

test.each(LEAPS_MS)('a leap of %d ms is followed when most senders agree with it', async (leapMs) => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, 0);
  clock.jumpWall(leapMs);
  leader.heard('wrong', clock.nowMs() - leapMs);
  await pass(clock, leader, AGREEMENT_MS / 1_000, ['a', 'b']);
  expect(leader.nowMs() - clock.nowMs()).toBe(-leapMs);
  await pass(clock, leader, 1, ['a', 'b']);
  expect(leader.nowMs() - clock.nowMs()).toBe(0);
});

test('an age is certain if it elapsed on the monotonic clock or senders agree on the time', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, clock.nowMs() + HOUR_MS);
  expect(leader.isOlder(10_000)).toBe(false);
  leader.heard('a', clock.nowMs());
  expect(leader.isOlder(10_000)).toBe(false);
  await clock.advance(10_000);
  expect(leader.isOlder(10_000)).toBe(true);
  const right = new LeaderClock(clock, 0);
  right.heard('a', clock.nowMs() + CLOCK_JUMP_MS);
  expect(right.isOlder(HOUR_MS)).toBe(true);
});

test('hosts that replay old reports do not hold back the certain time', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, clock.nowMs());
  const first = new LeaderClock(clock, 0);
  for (let hour = 24; hour > 0; hour--) {
    await clock.advance(1_000);
    for (const hostId of ['a', 'b', 'c']) {
      leader.heard(hostId, clock.nowMs() - hour * HOUR_MS);
      first.heard(hostId, clock.nowMs() - hour * HOUR_MS);
    }
  }
  expect(leader.certainMs()).toBe(clock.nowMs());
  expect(first.certainMs()).toBe(clock.nowMs());
  leader.heard('live', clock.nowMs() - HOUR_MS);
  expect(leader.certainMs()).toBe(clock.nowMs() - HOUR_MS + CLOCK_JUMP_MS);
});

test('single old reports from many hosts hold back the certain time only briefly', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, clock.nowMs());
  for (let i = 0; i < 100; i++) leader.heard(`h${i}`, clock.nowMs() - 72 * HOUR_MS);
  expect(leader.certainMs()).toBeLessThan(clock.nowMs() - 71 * HOUR_MS);
  await clock.advance(60_000);
  expect(leader.certainMs()).toBe(clock.nowMs());
});

test('senders that stopped in the future do not outvote a correction', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, 0);
  await pass(clock, leader, 5, ['a', 'b', 'c']);
  clock.jumpWall(-HOUR_MS);
  await pass(clock, leader, 12, ['a']);
  expect(leader.nowMs()).toBe(clock.nowMs());
});

test('without writes, the time goes back and returns, but never beyond its highest value', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, 0);
  const offsetsMs: number[] = [];
  for (const leapMs of [-HOUR_MS, HOUR_MS, HOUR_MS]) {
    clock.jumpWall(leapMs);
    await pass(clock, leader, UNOPPOSED_MS / 1_000 + 1);
    offsetsMs.push(clock.nowMs() - leader.nowMs());
  }
  expect(offsetsMs).toEqual([0, 0, HOUR_MS]);
});

test('one write per minute contradicts a clock that is behind', async () => {
  const clock = new FakeClock();
  const leader = new LeaderClock(clock, 0);
  clock.jumpWall(-HOUR_MS);
  for (let minute = 0; minute < 5; minute++) {
    await pass(clock, leader, 60);
    leader.heard(undefined, clock.nowMs() + HOUR_MS);
  }
  expect(leader.nowMs() - clock.nowMs()).toBe(HOUR_MS);
});
