import { expect, test } from 'vitest';
import { appendSamples, mergeRollups, type Rollup } from './rollup.ts';

function rollUp(...minutes: number[]) {
  const rollups: Rollup[] = [];
  const timestamps = Float64Array.from(minutes, (minute) => minute * 60_000);
  appendSamples(rollups, { key: 'up', timestamps, values: Float64Array.from(minutes), stale: undefined });
  return rollups;
}

test('a late sample that splits a stay replaces the larger, outdated rollup', () => {
  const outdated = rollUp(2, 30, 31);
  const current = rollUp(1, 2, 30, 31);
  expect(outdated.map(({ count }) => count)).toEqual([3]);
  expect(current.map(({ count }) => count)).toEqual([2, 2]);
  expect(mergeRollups(current, outdated)).toEqual(current);
  expect(mergeRollups(outdated, current)).toEqual(current);
  expect(mergeRollups(current, current)).toEqual(current);
});
