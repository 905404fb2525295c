/**
 * Encodes a rollup of reports as a row of five numbers (docs/internals/formats/summary.md):
 *
 *     gauge      count, min, max, sum, last
 *     counter    count, first, level, loss, last
 *
 * A gauge's count is scaled like its sum, so a count between 0 and 1 identifies a scaled sum.
 */
import { LARGE_SCALE, levelOf, rollupOfSample, type Rollup } from './rollup.ts';

/** Returns a rollup for {@link readRow} to overwrite, so that decoding allocates nothing. */
export function createRowRollup(): Rollup {
  return Object.assign(rollupOfSample(Number.NaN, Number.NaN), { level: Number.NaN, sumScale: 1 });
}

/** Sets a reused rollup to a single value. */
export function restartRollup(rollup: Rollup, value: number): void {
  rollup.count = 1;
  rollup.first = value;
  rollup.last = value;
  rollup.min = value;
  rollup.max = value;
  rollup.sum = value;
  rollup.sumScale = 1;
  rollup.level = value;
  rollup.loss = 0;
}

/** Decodes the row at offset `at`. The fields that it lacks describe only its last value. Hot path. */
export function readRow(stats: Float64Array, at: number, isCounter: boolean, into: Rollup): Rollup {
  const count = stats[at] as number;
  restartRollup(into, stats[at + 4] as number);
  into.count = unscaledCount(count);
  if (isCounter) {
    into.first = stats[at + 1] as number;
    into.level = stats[at + 2] as number;
    into.loss = stats[at + 3] as number;
    return into;
  }
  into.min = stats[at + 1] as number;
  into.max = stats[at + 2] as number;
  into.sum = stats[at + 3] as number;
  // A stored sum may have overflowed to Infinity. The sum can be recovered if all values are equal.
  const isRecovered = !Number.isFinite(into.sum) && into.min === into.max;
  if (isRecovered) into.sum = into.min * (count * LARGE_SCALE);
  if (isRecovered || count < 1) into.sumScale = LARGE_SCALE;
  return into;
}

export function writeRow(stats: Float64Array, at: number, isCounter: boolean, rollup: Rollup): void {
  stats[at] = rollup.count * (rollup.sumScale ?? 1);
  stats[at + 1] = isCounter ? rollup.first : rollup.min;
  stats[at + 2] = isCounter ? levelOf(rollup) : rollup.max;
  stats[at + 3] = isCounter ? rollup.loss : rollup.sum;
  stats[at + 4] = rollup.last;
}

/** Returns the number of values for a count as it is stored. */
export function unscaledCount(count: number): number {
  return count < 1 ? count / LARGE_SCALE : count;
}
