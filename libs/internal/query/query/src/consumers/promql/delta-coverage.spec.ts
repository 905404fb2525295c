import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { findCoverageFactor, LOOKBEHIND_MS } from './delta-coverage.ts';

const END_MS = 10_000_000;

/** Returns the largest relative error of the rate of steady exports with jitter. */
function findWorstError(factorOf: typeof findCoverageFactor): { error: number; seed: number } {
  let worst = { error: 0, seed: 0 };
  for (let seed = 1; seed <= 500; seed++) {
    const random = new SeededRandom(seed);
    const intervalMs = [5_000, 10_000, 15_000, 60_000][randomBelow(random, 4)]!;
    const replicas = 1 + randomBelow(random, 3);
    const rangeMs = (replicas === 1 ? 1 : 2) * intervalMs + 100 + randomBelow(random, 20 * intervalMs);
    const startMs = END_MS - rangeMs;
    const phaseMs = randomBelow(random, intervalMs);
    const timesMs: number[] = [];
    for (let timeMs = phaseMs; timeMs <= END_MS; timeMs += intervalMs)
      for (let replica = 0; replica < replicas; replica++)
        timesMs.push(timeMs + 300 * replica + randomBelow(random, 10));
    const known = Float64Array.from(timesMs.filter((ms) => ms > startMs - LOOKBEHIND_MS && ms <= END_MS));
    const increase = known.filter((ms) => ms > startMs).length * factorOf(known, startMs, END_MS);
    const error = Math.abs(increase / ((replicas * rangeMs) / intervalMs) - 1);
    if (error > worst.error) worst = { error, seed };
  }
  return worst;
}

test('the rate of steady deltas is within 1% for any range, unlike their plain sum', () => {
  const { error, seed } = findWorstError(findCoverageFactor);
  expect(error, `seed ${seed}`).toBeLessThan(0.01);
  expect(findWorstError(() => 1).error).toBeGreaterThan(0.2);
});

test.each([
  ['one delta', [100]],
  ['two sporadic deltas', [60, 240]],
  ['irregular deltas', [10, 70, 190, 250]],
  ['a series that starts', [150, 210, 270]],
  ['a series that ends', [10, 70, 130]],
  ['a whole number of intervals with jitter', [20, 80.004, 140, 200.002, 260.009]],
])('the sum of %s is exact', (_, seconds) => {
  const timesMs = Float64Array.from(seconds, (second) => second * 1_000);
  expect(findCoverageFactor(timesMs, 0, 300_000)).toBe(1);
});
