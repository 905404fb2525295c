/**
 * A summary holds the rollups of one host's series over a time span, as encoded rows (summary-row.ts).
 * Merging spans in time order gives the summary of all their values, up to floating-point error.
 *
 * Tested by summary.spec.ts.
 */
import type { Report } from '../report.ts';
import { schemaOf, type Schema } from '../schema.ts';
import { isCounter } from '../series-key.ts';
import { Sum } from '../sum.ts';
import {
  addCounterValue,
  addGaugeValue,
  addRollup,
  roundCounter,
  roundGauge,
  setGaugeSum,
} from './rollup.ts';
import { createRowRollup, readRow, restartRollup, unscaledCount, writeRow } from './summary-row.ts';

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

const rollup = createRowRollup();
const later = createRowRollup();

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
  const values = new Float64Array(end - from);
  const rows = reports
    .slice(from, end)
    .map(({ values: row }) => new DataView(row.buffer, row.byteOffset, row.length));
  for (const [key, ofCounter] of areCounters.entries()) {
    for (let row = 0; row < rows.length; row++)
      values[row] = (rows[row] as DataView).getFloat64(key * 8, true);
    summariseValues(values, ofCounter, stats, key * STATS);
  }
  return { schema, reports: end - from, stats };
}

/** Writes the statistics of one series into `stats` at offset `at`. NaN means absent. */
export function summariseValues(
  values: Float64Array,
  ofCounter: boolean,
  stats: Float64Array = new Float64Array(STATS),
  at = 0,
): Float64Array {
  let from = 0;
  while (from < values.length && Number.isNaN(values[from])) from++;
  if (from === values.length) return stats.fill(Number.NaN, at + 1, at + STATS);
  // Adding 0 turns -0 into 0.
  restartRollup(rollup, (values[from] as number) + 0);
  let error = 0;
  for (let row = from + 1; row < values.length; row++) {
    const value = (values[row] as number) + 0;
    if (Number.isNaN(value)) continue;
    if (ofCounter) addCounterValue(rollup, value);
    else error += addGaugeValue(rollup, value);
  }
  rollup.sum += error;
  if (ofCounter) roundCounter(rollup);
  else if (Number.isFinite(rollup.sum)) roundGauge(rollup);
  else setGaugeSum(rollup, sumOfValues(values));
  writeRow(stats, at, ofCounter, rollup);
  return stats;
}

/** The slow path, for a sum that overflowed. */
function sumOfValues(values: Float64Array): Sum {
  const sum = new Sum();
  for (const value of values) if (!Number.isNaN(value)) sum.add(value);
  return sum;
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

/**
 * Unites two summaries of the same span. Each series gets the statistics that cover more values, and those of
 * `kept` on a tie. @returns `kept` itself if `other` adds nothing.
 */
function uniteSummaries<T extends Summary>(kept: T | undefined, other: T): T {
  if (kept === undefined) return other;
  const isSameSchema = kept.schema.hash === other.schema.hash;
  const schema = isSameSchema
    ? kept.schema
    : schemaOf([...new Set([...kept.schema.keys, ...other.schema.keys])]);
  const { stats } = widen(kept, schema);
  const offered = widen(other, schema).stats;
  let hasChanged = other.reports > kept.reports;
  for (let at = 0; at < stats.length; at += STATS) {
    if (unscaledCount(offered[at] as number) <= unscaledCount(stats[at] as number)) continue;
    stats.set(offered.subarray(at, at + STATS), at);
    hasChanged = true;
  }
  return hasChanged ? { ...kept, schema, stats, reports: Math.max(kept.reports, other.reports) } : kept;
}

/** Unites the summaries of each hour. @returns `kept` itself if `others` add nothing. */
export function uniteHours<T extends Summary>(
  kept: ReadonlyMap<number, T>,
  others: Iterable<readonly [hour: number, T]>,
): ReadonlyMap<number, T> {
  const united = new Map(kept);
  for (const [hour, other] of others) united.set(hour, uniteSummaries(united.get(hour), other));
  return [...united].every(([hour, summary]) => summary === kept.get(hour)) ? kept : united;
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
  if (stats[at] === 0) return stats.set(next.subarray(nextAt, nextAt + STATS), at);
  readRow(stats, at, isCounter, rollup);
  readRow(next, nextAt, isCounter, later);
  addRollup(rollup, later, isCounter ? 'counter' : 'gauge');
  writeRow(stats, at, isCounter, rollup);
}
