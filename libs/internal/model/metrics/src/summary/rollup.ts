/**
 * The rollup: the aggregate of consecutive samples of one series. Builds and queries compute on this type.
 * Summaries (summary-row.ts), rollup pages and hourly blocks only encode it.
 *
 * Tested by summary.spec.ts, and by rollup.spec.ts of `@ringwatch/samples`.
 */
import { isReset } from '../counter.ts';
import { roundingError, Sum } from '../sum.ts';
import { shortestDecimal } from './shortest-decimal.ts';

/** The value of {@link Rollup.falls} for two or more falls. */
export const MANY_FALLS = 2;
/** An hour has fewer than 2^24 reports of a host, so a scaled count is below 1 and a scaled sum is finite. */
export const LARGE_SCALE = 2 ** -24;
/** Rounding changes a gauge's sum by at most this fraction (of 1, if the sum is smaller). */
const ROUNDING_MAX = 1e-12;

/**
 * Selects the arithmetic, on which stored bytes and responses depend:
 *
 * - `imported`: every fall is a reset, as in PromQL.
 * - `counter`, of reports: a small fall is a dip (counter.ts), which adds to `level` instead of `loss`.
 * - `gauge`, of reports: falls do not count, and the sum survives an overflow.
 */
export type RollupRule = 'imported' | 'counter' | 'gauge';

/** Times are Unix milliseconds. Staleness markers are not samples. */
export interface Rollup {
  firstMs: number;
  lastMs: number;
  /** The time of the staleness marker after the last sample, or NaN. It may be unknown in the next hour. */
  staleMs: number;
  count: number;
  first: number;
  last: number;
  /** As in PromQL, the extremes are NaN only if all values are. */
  min: number;
  max: number;
  sum: number;
  /** The number of samples that are lower than their predecessor, up to {@link MANY_FALLS}. */
  falls: number;
  /** The sum of those predecessors. PromQL's increase is `last - first + loss`. */
  loss: number;
  /** The part of `loss` that typed queries do not count, because they tell dips from resets. */
  dips: number;
  /**
   * The last value plus the dips since the last reset. Default: `last`. The rule `counter` keeps dips out of
   * `loss`, because a stored summary has no field for `dips`.
   */
  level?: number;
  /** The factor in `sum`: {@link LARGE_SCALE} if the sum is outside the range of float64. Default: 1. */
  sumScale?: number;
  /** The times are estimates, because summaries store none. The samples count as spread over the hour. */
  readonly isWholeHour?: true;
}

export function rollupOfSample(timeMs: number, value: number): Rollup {
  return {
    firstMs: timeMs,
    lastMs: timeMs,
    staleMs: Number.NaN,
    count: 1,
    first: value,
    last: value,
    min: value,
    max: value,
    sum: value,
    falls: 0,
    loss: 0,
    dips: 0,
  };
}

/** Adds the next sample. Hot path: each rule has its own function, which is small enough for V8 to inline. */
export function addImportedSample(rollup: Rollup, timeMs: number, value: number): void {
  if (value < rollup.last) addFall(rollup, value);
  addExtremes(rollup, value, value);
  rollup.lastMs = timeMs;
  rollup.staleMs = Number.NaN;
  rollup.count++;
  rollup.last = value;
  rollup.sum += value;
}

export function addCounterValue(rollup: Rollup, value: number): void {
  advanceLevel(rollup, value);
  rollup.count++;
  rollup.last = value;
}

/** Returns the rounding error of the sum, which the caller accumulates. */
export function addGaugeValue(rollup: Rollup, value: number): number {
  const before = rollup.sum;
  if (value < rollup.min) rollup.min = value;
  if (value > rollup.max) rollup.max = value;
  rollup.count++;
  rollup.last = value;
  rollup.sum += value;
  return roundingError(before, value, rollup.sum);
}

/** Adds the rollup of the following samples. Both must have samples. */
export function addRollup(rollup: Rollup, later: Rollup, rule: RollupRule): void {
  if (rule === 'counter') advanceLevel(rollup, later.first);
  if (rule === 'imported' && later.first < rollup.last) addFall(rollup, later.first);
  rollup.lastMs = later.lastMs;
  rollup.staleMs = later.staleMs;
  rollup.count += later.count;
  rollup.last = later.last;
  switch (rule) {
    case 'imported':
      addExtremes(rollup, later.min, later.max);
      rollup.sum += later.sum;
      rollup.falls = Math.min(rollup.falls + later.falls, MANY_FALLS);
      rollup.loss += later.loss;
      rollup.dips += later.dips;
      return;
    case 'counter': {
      const dips = levelOf(rollup) - later.first;
      rollup.level = levelOf(later) + (later.loss === 0 ? dips : 0);
      if (later.loss !== 0) rollup.loss = rollup.loss + later.loss + dips;
      return roundCounter(rollup);
    }
    case 'gauge': {
      rollup.min = Math.min(rollup.min, later.min);
      rollup.max = Math.max(rollup.max, later.max);
      const sum = new Sum();
      sum.add(rollup.sum, rollup.sumScale);
      sum.add(later.sum, later.sumScale);
      return setGaugeSum(rollup, sum);
    }
  }
}

/** Returns the increase since the first value as typed queries count it, under either counter rule. */
export function increaseWithin(rollup: Rollup): number {
  // The loss includes the first value, so subtracting these two first keeps a small level exact.
  return Math.max(0, rollup.loss - rollup.dips - rollup.first + levelOf(rollup));
}

export function levelOf(rollup: Rollup): number {
  return rollup.level ?? rollup.last;
}

function advanceLevel(rollup: Rollup, value: number): void {
  const { last } = rollup;
  const level = levelOf(rollup);
  if (value >= last) rollup.level = level === last ? value : value + (level - last);
  else if (isReset(last, value)) {
    rollup.level = value;
    rollup.loss += level - Math.min(0, value);
  } else rollup.level = level;
}

function addFall(rollup: Rollup, value: number): void {
  rollup.falls = Math.min(rollup.falls + 1, MANY_FALLS);
  rollup.loss += rollup.last;
  rollup.dips += isReset(rollup.last, value) ? Math.min(0, value) : value;
}

function addExtremes(rollup: Rollup, min: number, max: number): void {
  if (min < rollup.min || Number.isNaN(rollup.min)) rollup.min = min;
  if (max > rollup.max || Number.isNaN(rollup.max)) rollup.max = max;
}

/** Removes the floating-point error of an imported series' sums, so that they compress like the values. */
export function roundSums(rollup: Rollup, isCounter: boolean): void {
  const { count, first, min, max, sum, falls, loss } = rollup;
  const error = count * Number.EPSILON;
  if (min === max && !Number.isNaN(sum)) rollup.sum = first * count;
  else rollup.sum = shortestDecimal(sum, error * Math.abs(sum));
  if (falls === MANY_FALLS) rollup.loss = shortestDecimal(loss, error * Math.abs(loss));
  if (!isCounter) rollup.dips = 0;
}

/** As {@link roundSums}, for the rule `counter`. */
export function roundCounter(rollup: Rollup): void {
  const { count, first, last, loss } = rollup;
  const level = levelOf(rollup);
  const error = count * Number.EPSILON;
  if (level > last) {
    const rounded = shortestDecimal(level, error * Math.abs(level));
    // A counter that never rose keeps an increase of exactly 0.
    if (level !== first && (loss !== 0 || rounded >= first)) rollup.level = rounded;
  }
  if (loss > 0 && loss !== first) rollup.loss = shortestDecimal(loss, error * loss);
}

/** As {@link roundSums}, for the rule `gauge`. */
export function roundGauge(rollup: Rollup): void {
  const { count, min, max, sum } = rollup;
  const error = 2 * Number.EPSILON * Math.max(Math.abs(min), Math.abs(max)) * count;
  rollup.sum = shortestDecimal(sum, Math.min(error, ROUNDING_MAX * Math.max(1, Math.abs(sum))));
}

/** Sets a sum that may have overflowed. The count and the extremes must be up to date. */
export function setGaugeSum(rollup: Rollup, sum: Sum): void {
  const { value } = sum;
  const scaled = sum.scaledBy(LARGE_SCALE);
  const isLarge = !Number.isFinite(value) && Number.isFinite(scaled) && rollup.count * LARGE_SCALE < 1;
  rollup.sumScale = isLarge ? LARGE_SCALE : 1;
  rollup.sum = isLarge ? scaled : value;
  if (!isLarge) roundGauge(rollup);
}
