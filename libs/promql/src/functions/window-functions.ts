/** The functions that reduce the samples of one series in one range to a value. */
import { fitLine, meanOf, quantileOf, sumOf, varianceOf } from './statistics.ts';

/**
 * The samples `from` to `to - 1` of a series; there are at least `samplesMin`. The evaluator reuses the
 * object.
 */
export interface Window {
  timestamps: Float64Array;
  values: Float64Array;
  /** For counter functions: the index of each sample that is lower than the sample before, ascending. */
  resets: readonly number[];
  from: number;
  to: number;
  /** The range is (endMs - rangeMs, endMs]. */
  endMs: number;
  rangeMs: number;
  /** The evaluation time. It differs from `endMs` with `offset` or `@`. */
  timeMs: number;
  /** The function's scalar argument at this step. */
  parameter: number;
}

export interface WindowFunction {
  readonly reduce: (window: Window) => number;
  /** With fewer samples there is no result. Default 1. */
  readonly samplesMin?: number;
  /** The work per sample of the window. Default 1; 0 for constant time. */
  readonly cost?: number;
  readonly isForCounters?: boolean;
  readonly keepsName?: boolean;
}

/**
 * A series is taken to go on to the edge of the range if the gap there is within this many sample intervals.
 */
const EXTRAPOLATION_INTERVALS = 1.1;

/** The change over the whole range, extrapolated from the first and the last sample. */
function extrapolatedChange(window: Window, isCounter: boolean, perSeconds: number): number {
  const { timestamps, values, resets, from, to } = window;
  const first = values[from] as number;
  let change = (values[to - 1] as number) - first;
  for (let i = firstAbove(resets, from); i < resets.length && (resets[i] as number) < to; i++)
    change += values[(resets[i] as number) - 1] as number;
  const firstMs = timestamps[from] as number;
  const lastMs = timestamps[to - 1] as number;
  return extrapolate({ first, firstMs, lastMs, count: to - from, change }, window, isCounter, perSeconds);
}

type SampledChange = Readonly<Record<'first' | 'firstMs' | 'lastMs' | 'count' | 'change', number>>;

/** Extends the change between the first and the last of `count` samples to their range. */
export function extrapolate(
  sampled: SampledChange,
  range: Pick<Window, 'endMs' | 'rangeMs'>,
  isCounter: boolean,
  perSeconds: number,
): number {
  return sampled.change * extrapolationFactor(sampled, range, isCounter, perSeconds);
}

export function extrapolationFactor(
  { first, firstMs, lastMs, count, change }: SampledChange,
  { endMs, rangeMs }: Pick<Window, 'endMs' | 'rangeMs'>,
  isCounter: boolean,
  perSeconds: number,
): number {
  const sampled = (lastMs - firstMs) / 1_000;
  const interval = sampled / (count - 1);
  let before = (firstMs - (endMs - rangeMs)) / 1_000;
  let after = (endMs - lastMs) / 1_000;
  if (before >= interval * EXTRAPOLATION_INTERVALS) before = interval / 2;
  if (after >= interval * EXTRAPOLATION_INTERVALS) after = interval / 2;
  // A counter is not extrapolated to below zero.
  if (isCounter && change > 0 && first >= 0 && sampled * (first / change) < before)
    before = sampled * (first / change);
  return (sampled + before + after) / sampled / perSeconds;
}

export function firstAbove(ascending: ArrayLike<number>, bound: number): number {
  let [low, high] = [0, ascending.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ascending[middle] as number) > bound) high = middle;
    else low = middle + 1;
  }
  return low;
}

export function findResets(values: Float64Array): number[] {
  const resets: number[] = [];
  for (let i = 1; i < values.length; i++)
    if (isCounterReset(values[i - 1] as number, values[i] as number)) resets.push(i);
  return resets;
}

/**
 * Prometheus' rule: every fall is a reset. Typed queries have the rule in
 * libs/internal/model/metrics/src/counter.ts.
 */
export function isCounterReset(previous: number, value: number): boolean {
  return value < previous;
}

function instantRate({ timestamps, values, to }: Window): number {
  const [previous, last] = [values[to - 2] as number, values[to - 1] as number];
  const seconds = ((timestamps[to - 1] as number) - (timestamps[to - 2] as number)) / 1_000;
  return (isCounterReset(previous, last) ? last : last - previous) / seconds;
}

/** The highest value for the sign 1, and the lowest for -1. The result is NaN only if all values are. */
function extreme({ values, from, to }: Window, sign: 1 | -1): number {
  let best = values[from] as number;
  for (let i = from + 1; i < to; i++)
    if ((values[i] as number) * sign > best * sign || Number.isNaN(best)) best = values[i] as number;
  return best;
}

function countPairs(
  { values, from, to }: Window,
  counts: (previous: number, value: number) => boolean,
): number {
  let count = 0;
  for (let i = from + 1; i < to; i++) if (counts(values[i - 1] as number, values[i] as number)) count++;
  return count;
}

function lineOf({ timestamps, values, from, to }: Window, originMs: number): ReturnType<typeof fitLine> {
  return fitLine(timestamps.subarray(from, to), values.subarray(from, to), originMs);
}

function predictLinear(window: Window): number {
  const { slope, intercept } = lineOf(window, window.timeMs);
  return slope * window.parameter + intercept;
}

export const WINDOW_FUNCTIONS: Readonly<Record<string, WindowFunction>> = {
  rate: {
    reduce: (w) => extrapolatedChange(w, true, w.rangeMs / 1_000),
    samplesMin: 2,
    cost: 0,
    isForCounters: true,
  },
  increase: { reduce: (w) => extrapolatedChange(w, true, 1), samplesMin: 2, cost: 0, isForCounters: true },
  delta: { reduce: (w) => extrapolatedChange(w, false, 1), samplesMin: 2, cost: 0 },
  irate: { reduce: instantRate, samplesMin: 2, cost: 0 },
  idelta: {
    reduce: ({ values, to }) => (values[to - 1] as number) - (values[to - 2] as number),
    samplesMin: 2,
    cost: 0,
  },
  deriv: { reduce: (w) => lineOf(w, w.timestamps[w.from] as number).slope, samplesMin: 2, cost: 10 },
  predict_linear: { reduce: predictLinear, samplesMin: 2, cost: 10 },
  resets: { reduce: (w) => countPairs(w, isCounterReset) },
  changes: {
    reduce: (w) => countPairs(w, (previous, value) => value !== previous && !Object.is(value, previous)),
  },
  avg_over_time: { reduce: ({ values, from, to }) => meanOf(values, from, to) },
  sum_over_time: { reduce: ({ values, from, to }) => sumOf(values, from, to) },
  min_over_time: { reduce: (w) => extreme(w, -1) },
  max_over_time: { reduce: (w) => extreme(w, 1) },
  count_over_time: { reduce: ({ from, to }) => to - from, cost: 0 },
  present_over_time: { reduce: () => 1, cost: 0 },
  first_over_time: { reduce: ({ values, from }) => values[from] as number, cost: 0, keepsName: true },
  last_over_time: { reduce: ({ values, to }) => values[to - 1] as number, cost: 0, keepsName: true },
  stdvar_over_time: { reduce: ({ values, from, to }) => varianceOf(values, from, to), cost: 10 },
  stddev_over_time: { reduce: ({ values, from, to }) => Math.sqrt(varianceOf(values, from, to)), cost: 10 },
  quantile_over_time: {
    reduce: ({ values, from, to, parameter }) => quantileOf(parameter, values.slice(from, to)),
    cost: 10,
  },
};
