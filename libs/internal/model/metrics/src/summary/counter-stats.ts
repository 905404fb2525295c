/**
 * The statistics of a counter in a summary: count, first, level, loss, last.
 *
 * The level is the last value plus the dips since the last reset, and the loss is the total that resets
 * removed. The increase (counter.ts) is therefore `level - first + loss`. Dips are not part of the loss,
 * because release 3ab8ab0 reads any loss as a reset of the whole counter.
 */
import { increaseBetween, isReset } from '../counter.ts';
import { shortestDecimal } from './shortest-decimal.ts';

export function addCounterValue(stats: Float64Array, at: number, value: number): void {
  if (stats[at] === 0) {
    stats[at + 1] = value;
    stats[at + 2] = value;
    stats[at + 3] = 0;
    stats[at + 4] = value;
  } else advance(stats, at, value);
  stats[at] = (stats[at] as number) + 1;
}

/** Updates level, loss and last for the next value. */
function advance(stats: Float64Array, at: number, value: number): void {
  const level = stats[at + 2] as number;
  const last = stats[at + 4] as number;
  stats[at + 4] = value;
  if (value >= last) stats[at + 2] = level === last ? value : value + (level - last);
  else if (isReset(last, value)) {
    stats[at + 2] = value;
    stats[at + 3] = (stats[at + 3] as number) + (level - Math.min(0, value));
  }
}

/** Merges the statistics of a later span into `stats`. Both must have values. */
export function joinCounter(stats: Float64Array, at: number, next: Float64Array, nextAt: number): void {
  const first = next[nextAt + 1] as number;
  const loss = next[nextAt + 3] as number;
  advance(stats, at, first);
  const dips = (stats[at + 2] as number) - first;
  stats[at] = (stats[at] as number) + (next[nextAt] as number);
  stats[at + 2] = (next[nextAt + 2] as number) + (loss === 0 ? dips : 0);
  if (loss !== 0) stats[at + 3] = (stats[at + 3] as number) + loss + dips;
  stats[at + 4] = next[nextAt + 4] as number;
  roundCounter(stats, at);
}

/** Removes the floating-point error from level and loss, so that they compress like the values. */
export function roundCounter(stats: Float64Array, at: number): void {
  const error = (stats[at] as number) * Number.EPSILON;
  const level = stats[at + 2] as number;
  const loss = stats[at + 3] as number;
  if (level > (stats[at + 4] as number)) {
    const rounded = shortestDecimal(level, error * Math.abs(level));
    // A counter that never rose keeps an increase of exactly 0.
    if (level !== stats[at + 1] && (loss !== 0 || rounded >= (stats[at + 1] as number)))
      stats[at + 2] = rounded;
  }
  if (loss > 0 && loss !== stats[at + 1]) stats[at + 3] = shortestDecimal(loss, error * loss);
}

/** Returns a counter's increase since its first value, or NaN if it has no values. */
export function increaseOf(stats: Float64Array, at: number): number {
  // The loss includes the first value, so subtracting these two first keeps a small level exact.
  return Math.max(0, (stats[at + 3] as number) - (stats[at + 1] as number) + (stats[at + 2] as number));
}

/**
 * Returns the increase of a counter over a span, given its last value before the span. The returned `level`
 * is the baseline for the following span.
 */
export function increaseFrom(
  level: number,
  stats: Float64Array,
  at: number,
): { readonly counted: number; readonly level: number } {
  if (stats[at] === 0) return { counted: 0, level };
  const counted = increaseBetween(level, stats[at + 1] as number) + increaseOf(stats, at);
  return { counted, level: stats[at + 4] as number };
}
