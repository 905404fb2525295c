import { formatHolds } from '@ringwatch/health';
import { expect, test } from 'vitest';
import { checkOwnClock } from './broker-clocks.ts';

const DAY_MS = 86_400_000;

function brokerAt(guardedMs: number) {
  return { ownClock: async () => ({ timeMs: Date.now(), guardedMs, hold: null }) };
}

test.each([DAY_MS, -DAY_MS])('a move is refused if the guarded time differs by %i ms', async (offsetMs) => {
  await expect(checkOwnClock(brokerAt(Date.now() + offsetMs), 'move')).rejects.toThrow('cannot move');
});

test('a move is allowed with equal clocks', async () => {
  await expect(checkOwnClock(brokerAt(Date.now()), 'move')).resolves.toBeUndefined();
});

test('a hold is shown with its deadline', () => {
  const hold = { aheadMs: DAY_MS, jumpMs: DAY_MS, remainingMs: 5_400_000 };
  const clock = { timeMs: Date.UTC(2028, 0, 15), guardedMs: Date.UTC(2028, 0, 14), hold };
  expect(formatHolds([{ broker: 'a', clock }])).toContain('held for 1h30m, until 2028-01-15T01:30:00Z');
  expect(formatHolds([{ broker: 'a', clock: { ...clock, hold: null } }])).toBe('');
});
