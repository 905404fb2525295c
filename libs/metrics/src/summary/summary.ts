/**
 * A summary reduces a series over a time span to five numbers. They are sufficient to compute avg, min, max,
 * last and increase, for that span or for several consecutive spans.
 *
 *     gauge      count, min, max, sum, last
 *     counter    count, first, level after the last value (counter.ts), reset correction, last
 *
 * 1. The increase of a counter is `level - first + reset correction`.
 * 2. Merging spans in time order gives the summary of all their values. The exceptions are floating-point
 *    error, and counters whose consecutive dips add up to the size of a reset.
 *
 * Tested by summary.spec.ts.
 */
import { counterIncrease, counterLevel } from '../counter.ts';
import type { Report } from '../report.ts';
import { schemaOf, type Schema } from '../schema.ts';
import { isCounter } from '../series-key.ts';

/** Number of statistics per series. */
export const STATS = 5;

/** The summary of one host's reports over a time span. */
export interface Summary {
  readonly schema: Schema;
  readonly reports: number;
  /** {@link STATS} numbers per key of the schema. A key without values has count 0, followed by NaNs. */
  readonly stats: Float64Array;
}

/** The window summaries of selected series, for hosts that share a schema. */
export interface SummarisedHosts {
  readonly hostIds: readonly string[];
  /** The log index up to which reports are included. */
  readonly index: number;
  readonly keys: readonly string[];
  /** One array per key, with {@link STATS} numbers per host. */
  readonly stats: readonly Float64Array[];
}

/** The hourly rollup of selected series of one host. */
export interface SummarisedHour extends Summary {
  /** Start of the hour, in Unix seconds. */
  readonly start: number;
}

/** Caches which keys of a schema are counters. */
const counters = new WeakMap<Schema, readonly boolean[]>();

export function countersOf(schema: Schema): readonly boolean[] {
  const known = counters.get(schema);
  if (known !== undefined) return known;
  const found = schema.keys.map(isCounter);
  counters.set(schema, found);
  return found;
}

/** Summarises one host's reports, which must be distinct and sorted by time. Undefined if there are none. */
export function summaryOf(reports: readonly Report[]): Summary | undefined {
  let whole: Summary | undefined;
  for (let from = 0; from < reports.length;) {
    const { schema } = reports[from] as Report;
    let end = from + 1;
    while (reports[end]?.schema.hash === schema.hash) end++;
    const part = summaryOfSameSchema(reports, from, end);
    whole = whole === undefined ? part : joinSummaries(whole, part);
    from = end;
  }
  return whole;
}

function summaryOfSameSchema(reports: readonly Report[], from: number, end: number): Summary {
  const { schema } = reports[from] as Report;
  const areCounters = countersOf(schema);
  const stats = new Float64Array(schema.keys.length * STATS);
  for (let at = 0; at < stats.length; at += STATS) stats.fill(Number.NaN, at + 1, at + STATS);
  for (let row = from; row < end; row++) {
    const { values } = reports[row] as Report;
    for (let key = 0; key < areCounters.length; key++) {
      const value = values.readDoubleLE(key * 8) + 0; // Adding 0 turns -0 into 0.
      if (Number.isNaN(value)) continue;
      if (areCounters[key] === true) addCounterValue(stats, key * STATS, value);
      else addGaugeValue(stats, key * STATS, value);
    }
  }
  for (let key = 0; key < areCounters.length; key++)
    if (areCounters[key] !== true) roundSum(stats, key * STATS);
  return { schema, reports: end - from, stats };
}

function addGaugeValue(stats: Float64Array, at: number, value: number): void {
  if (stats[at] === 0) stats.fill(value, at + 1, at + STATS);
  else {
    if (value < (stats[at + 1] as number)) stats[at + 1] = value;
    if (value > (stats[at + 2] as number)) stats[at + 2] = value;
    stats[at + 3] = (stats[at + 3] as number) + value;
    stats[at + 4] = value;
  }
  stats[at] = (stats[at] as number) + 1;
}

function addCounterValue(stats: Float64Array, at: number, value: number): void {
  const level = stats[at + 2] as number;
  if (stats[at] === 0) {
    stats[at + 1] = value;
    stats[at + 2] = value;
    stats[at + 3] = 0;
  } else {
    const next = counterLevel(level, value);
    stats[at + 2] = next;
    if (next < level) stats[at + 3] = (stats[at + 3] as number) + resetCorrection(level, next);
  }
  stats[at + 4] = value;
  stats[at] = (stats[at] as number) + 1;
}

/** Returns the correction that a reset adds to `last - first` to give the true increase. */
function resetCorrection(level: number, next: number): number {
  return level - next + counterIncrease(level, next);
}

/**
 * Rounds a sum to the fewest decimals within its floating-point error bound. The result is as accurate and
 * compresses better.
 */
function roundSum(stats: Float64Array, at: number): void {
  const sum = stats[at + 3] as number;
  const greatest = Math.max(Math.abs(stats[at + 1] as number), Math.abs(stats[at + 2] as number));
  const error = (stats[at] as number) ** 2 * greatest * Number.EPSILON;
  for (let scale = 1; scale <= 1e15; scale *= 10) {
    const rounded = Math.round(sum * scale) / scale;
    if (!(Math.abs(rounded - sum) <= error)) continue;
    stats[at + 3] = rounded + 0;
    return;
  }
}

/** Merges `one` with `next`, the summary of the following span. */
export function joinSummaries(one: Summary, next: Summary): Summary {
  const reports = one.reports + next.reports;
  if (one.schema.hash === next.schema.hash) {
    const stats = one.stats.slice();
    const areCounters = countersOf(one.schema);
    for (let key = 0; key < areCounters.length; key++)
      joinStats(stats, key * STATS, next.stats, key * STATS, areCounters[key] === true);
    return { schema: one.schema, reports, stats };
  }
  const schema = schemaOf([...new Set([...one.schema.keys, ...next.schema.keys])].sort());
  return joinSummaries({ ...widen(one, schema), reports: one.reports }, widen(next, schema));
}

/** Widens a summary to a schema with more keys. */
function widen({ schema, stats, reports }: Summary, wider: Schema): Summary {
  const offsets = new Map(schema.keys.map((key, at) => [key, at * STATS]));
  const wide = new Float64Array(wider.keys.length * STATS);
  for (const [at, key] of wider.keys.entries()) {
    const from = offsets.get(key);
    if (from === undefined) wide.fill(Number.NaN, at * STATS + 1, (at + 1) * STATS);
    else wide.set(stats.subarray(from, from + STATS), at * STATS);
  }
  return { schema: wider, stats: wide, reports };
}

/** Merges the statistics of a later span (`next` at `nextAt`) into `stats` at `at`. */
export function joinStats(
  stats: Float64Array,
  at: number,
  next: Float64Array,
  nextAt: number,
  isCounter: boolean,
): void {
  if (next[nextAt] === 0) return;
  if (stats[at] === 0) {
    stats.set(next.subarray(nextAt, nextAt + STATS), at);
    return;
  }
  stats[at] = (stats[at] as number) + (next[nextAt] as number);
  stats[at + 4] = next[nextAt + 4] as number;
  if (isCounter) {
    const level = stats[at + 2] as number;
    const start = counterLevel(level, next[nextAt + 1] as number);
    const lost = next[nextAt + 3] as number;
    // After a dip, the counter continues from its previous level, and a reset loses at least that level.
    const isBehind = lost === 0 && (next[nextAt + 2] as number) < start;
    stats[at + 2] = isBehind ? start : (next[nextAt + 2] as number);
    const lostThen = lost === 0 ? 0 : Math.max(lost, start);
    stats[at + 3] =
      (stats[at + 3] as number) + lostThen + (start < level ? resetCorrection(level, start) : 0);
    return;
  }
  stats[at + 1] = Math.min(stats[at + 1] as number, next[nextAt + 1] as number);
  stats[at + 2] = Math.max(stats[at + 2] as number, next[nextAt + 2] as number);
  stats[at + 3] = (stats[at + 3] as number) + (next[nextAt + 3] as number);
  roundSum(stats, at);
}

/** Returns a counter's increase since its first value, or NaN if it has no values. */
export function increaseOf(stats: Float64Array, at: number): number {
  return (stats[at + 2] as number) - (stats[at + 1] as number) + (stats[at + 3] as number);
}

/** Returns the increase of a counter over a span, starting from `level`, and its level after the span. */
export function increaseFrom(
  level: number,
  stats: Float64Array,
  at: number,
): { readonly counted: number; readonly level: number } {
  const both = Float64Array.of(1, level, level, 0, level);
  joinStats(both, 0, stats, at, true);
  return { counted: increaseOf(both, 0), level: both[2] as number };
}
