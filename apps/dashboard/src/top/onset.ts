/**
 * Answers "since when?" for one host's history. Three models are fitted by least squares: two levels, a
 * straight line, and a single peak. A model is reported only if it explains most of the variance and its
 * change is large enough to matter.
 */
import type { Column } from '../chart/columns.ts';

/** `at` is the index of the event in the column. Without an event, it is the index of the first value. */
export type Onset =
  | { readonly kind: 'shift'; readonly at: number; readonly from: number; readonly to: number }
  | { readonly kind: 'trend'; readonly from: number; readonly to: number }
  | { readonly kind: 'peak'; readonly at: number; readonly to: number }
  | { readonly kind: 'started' | 'ended' | 'steady' | 'varying'; readonly at: number };

/** The fraction of the variance that two levels or a line must explain. */
const EXPLAINED_MIN = 0.6;
/** The least change, as a fraction of the largest absolute value. */
const CHANGE_MIN = 0.1;
/** A peak is at least this many standard deviations from the mean. */
const PEAK_DEVIATIONS = 4;
const POINTS_MIN = 6;
/** A history has ended if it lacks this many final steps. */
const ENDED_STEPS = 3;

/**
 * Returns undefined without a value. `started` means too few values for a model.
 */
export function onsetOf(column: Column): Onset | undefined {
  const indexes = column.flatMap((value, i) => (value === null ? [] : [i]));
  const [first = 0, last] = [indexes[0], indexes.at(-1)];
  if (last === undefined) return undefined;
  if (column.length - last > ENDED_STEPS) return { kind: 'ended', at: last };
  if (indexes.length < POINTS_MIN) return { kind: 'started', at: first };
  const values = indexes.map((i) => column[i] as number);
  // Scaling to at most 1 keeps the squares finite.
  const scale = Math.max(...values.map(Math.abs)) || 1;
  const scaled = values.map((value) => value / scale);
  if (Math.max(...scaled) - Math.min(...scaled) < CHANGE_MIN) return { kind: 'steady', at: first };
  const mean = meanOf(scaled);
  const centred = scaled.map((value) => value - mean);
  const squares = dot(centred, centred);
  const split = bestSplit(centred);
  const line = explainedByLine(indexes, centred);
  if (Math.max(split.explained, line) >= EXPLAINED_MIN * squares) {
    const [from, to] = [meanOf(scaled.slice(0, split.at)), meanOf(scaled.slice(split.at))];
    if (Math.abs(to - from) < CHANGE_MIN / 2) return { kind: 'steady', at: first };
    if (line > split.explained)
      return { kind: 'trend', from: values[0] as number, to: values.at(-1) as number };
    return { kind: 'shift', at: indexes[split.at] as number, from: from * scale, to: to * scale };
  }
  const distances = centred.map(Math.abs);
  const farthest = Math.max(...distances);
  if (farthest < PEAK_DEVIATIONS * Math.sqrt(squares / values.length)) return { kind: 'varying', at: first };
  const peak = distances.indexOf(farthest);
  return { kind: 'peak', at: indexes[peak] as number, to: values[peak] as number };
}

/** Finds the index at which a second level explains the largest sum of squares. */
function bestSplit(centred: readonly number[]): { readonly at: number; readonly explained: number } {
  const { length } = centred;
  let best = { at: 1, explained: 0 };
  let sum = 0;
  for (let at = 1; at < length; at++) {
    sum += centred[at - 1] as number;
    const explained = (sum * sum * length) / (at * (length - at));
    if (explained > best.explained) best = { at, explained };
  }
  return best;
}

function explainedByLine(indexes: readonly number[], centred: readonly number[]): number {
  const middle = meanOf(indexes);
  const offsets = indexes.map((index) => index - middle);
  return dot(offsets, centred) ** 2 / dot(offsets, offsets);
}

function dot(a: readonly number[], b: readonly number[]): number {
  return a.reduce((sum, value, i) => sum + value * (b[i] as number), 0);
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
