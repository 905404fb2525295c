import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { followLoad } from './heap-governor.ts';

/** Each character is one second: `#` at a full core, `+` at a third, `g` with 5 collections, and `.` idle. */
async function changesUnder(loads: string, youngMibAt = (_second: number) => 2) {
  const clock = new FakeClock();
  const changes: string[] = [];
  let second = 0;
  const meters = {
    readLoad: () => ({ '#': 1, '+': 0.33 })[loads.charAt(second - 1)] ?? 0,
    countCollections: () => 5 * (loads.slice(0, second).split('g').length - 1),
    isYoungSmall: () => youngMibAt(second) < 16,
  };
  const stop = followLoad(clock, meters, (mode) => changes.push(`${second} ${mode}`));
  for (second = 1; second <= loads.length; second++) await clock.advance(1_000);
  stop();
  return changes;
}

test('short bursts leave the heaps small', async () => {
  expect(await changesUnder('#.#..#.#')).toEqual(['0 quiet']);
});

test('sustained load lets the heaps grow and they shrink once after it', async () => {
  expect(await changesUnder(`.##.......##${'.'.repeat(400)}`)).toEqual([
    '0 quiet',
    '3 growing',
    '22 quiet',
    '132 shrinking',
    '162 quiet',
  ]);
});

test('the young generation stays moderate unless the load lasts', async () => {
  const changes = await changesUnder(
    `${'#'.repeat(40)}${'.'.repeat(10)}`,
    (second) => 2 ** Math.min(second, 5),
  );
  expect(changes).toEqual(['0 quiet', '2 growing', '4 busy', '30 growing', '41 busy', '50 quiet']);
});

test('a moderate load lets the young generation grow once it lasts', async () => {
  expect(await changesUnder(`${'+'.repeat(20)}.${'+'.repeat(40)}`, () => 16)).toEqual([
    '0 quiet',
    '51 growing',
  ]);
});

test('a quiet process enlarges its young generation while collections are frequent', async () => {
  expect(await changesUnder('gggg.ggggggg..')).toEqual(['0 quiet', '10 cramped', '13 quiet']);
});

test('frequent collections do not enlarge a moderate young generation', async () => {
  const changes = await changesUnder('g'.repeat(20), (second) => (second < 8 ? 2 : 16));
  expect(changes).toEqual(['0 quiet', '5 cramped', '8 quiet']);
});
