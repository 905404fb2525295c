import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { watchShrinking } from './shrink-watch.ts';

test.each([
  ['once, after a deletion has ended', [100, 40, 5, 5, 5, 5], [3]],
  ['not for a small deletion', [10, 1, 1, 60, 40, 40], []],
  ['not while much data remains', [900, 200, 200], []],
])('a collection is due %s', async (_, sizesMib, expected) => {
  const clock = new FakeClock();
  const due: number[] = [];
  let at = 0;
  watchShrinking(
    clock,
    () => (sizesMib[at] as number) * 2 ** 20,
    () => due.push(at),
  );
  for (; at < sizesMib.length; at++) await clock.advance(5_000);
  expect(due).toEqual(expected);
});
