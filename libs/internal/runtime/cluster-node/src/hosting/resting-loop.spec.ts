import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test, vi } from 'vitest';
import { RestingLoop } from './resting-loop.ts';

test('a loop rests until an event, a failure or a veto makes it active', async () => {
  const clock = new FakeClock();
  const pass = vi.fn(() => Promise.resolve());
  const mayRest = vi.fn(() => true);
  const loop = new RestingLoop({ clock, everyMs: 500, pass, mayRest, onError: () => undefined });
  const passesIn = async (seconds: number) => {
    pass.mockClear();
    for (let i = 0; i < 2 * seconds; i++) await clock.advance(500);
    return pass.mock.calls.length;
  };
  expect([await passesIn(30), await passesIn(10)]).toEqual([60, 5]);
  loop.wake();
  expect([await passesIn(30), await passesIn(10)]).toEqual([60, 5]);
  pass.mockRejectedValueOnce(new Error('no leader'));
  expect([await passesIn(32), await passesIn(10)]).toEqual([61, 5]);
  mayRest.mockReturnValue(false);
  expect(await passesIn(4)).toBe(5);
  loop.stop();
  loop.wake();
  expect(await passesIn(4)).toBe(0);
});
