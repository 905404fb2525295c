/**
 * A selected series that has rollups besides its samples, and their conversion from the summaries of reports.
 */
import { createRowRollup, levelOf, readRow } from '@ringwatch/metrics';
import type { Series } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { HOUR_MS, hourStartMs, mergeRollups, mergeSeries, type Rollup } from '@ringwatch/samples';
import type { Condensed } from '@ringwatch/top-k';
import type { RolledRange } from './expiry.ts';
import { isForCounters, type RollupUse } from './rollup-request.ts';

/** The estimated size of a decoded rollup. */
const ROLLUP_BYTES = 300;
const SAMPLE_BYTES = 16;
/** The size of a histogram without its buckets, in samples. */
const HISTOGRAM_CELLS = 20;

const decoded = createRowRollup();

export interface RolledSeries extends Series {
  readonly rolled?:
    | {
        /** Ascending and disjoint. The samples of the series may overlap them. */
        readonly rollups: readonly Rollup[];
        /** The ranges in which samples may have expired. The rollups of later hours are exact. */
        readonly expired: readonly RolledRange[];
      }
    | undefined;
}

/** `key` is the stored key, which lacks the host's labels in a report. */
export interface KeyedSeries extends RolledSeries {
  readonly key: string;
  /** Only for `Feedback.condenserOf`: they stand for further samples, in the order of their first times. */
  readonly condensed?: readonly Condensed[] | undefined;
  /** True for a histogram of which the sources have not returned all needed samples. */
  readonly lacksSamples?: boolean | undefined;
}

/** The first and the last millisecond whose samples a rollup has. */
export function coveredFromMs({ firstMs, isWholeHour }: Rollup): number {
  return isWholeHour ? hourStartMs(firstMs) : firstMs;
}

export function coveredUntilMs({ lastMs, isWholeHour }: Rollup): number {
  return isWholeHour ? hourStartMs(lastMs) + HOUR_MS - 1 : lastMs;
}

/** Widens the estimated times of `placed` to the samples that `whole` has, so that these count only once. */
export function coverSamples(placed: Rollup, whole: Rollup, timestamps: Float64Array): Rollup {
  if (placed === whole) return placed;
  const from = firstAbove(timestamps, coveredFromMs(whole) - 1);
  const to = firstAbove(timestamps, coveredUntilMs(whole));
  if (from === to) return placed;
  const firstMs = Math.min(placed.firstMs, timestamps[from] as number);
  return { ...placed, firstMs, lastMs: Math.max(placed.lastMs, timestamps[to - 1] as number) };
}

/** Omits the rollups of the ranges that prefer samples, where the series has these samples. */
export function neededRollups({ timestamps, rolled }: RolledSeries): readonly Rollup[] {
  const { rollups = [], expired = [] } = rolled ?? {};
  if (!expired.some(({ prefersSamples }) => prefersSamples)) return rollups;
  return rollups.filter((rollup) => {
    const fromMs = coveredFromMs(rollup);
    const untilMs = coveredUntilMs(rollup);
    const ranges = expired.filter(({ start, end }) => start * 1_000 <= untilMs && fromMs < end * 1_000);
    const samples = firstAbove(timestamps, untilMs) - firstAbove(timestamps, fromMs - 1);
    // An import of rollups also writes single samples: see `HostAnchors`.
    return samples < Math.min(2, rollup.count) || !ranges.every(({ prefersSamples }) => prefersSamples);
  });
}

/**
 * Whether a join has put other data within a condensed run, so that only the samples give the right result.
 * @param msPerUnit of the series' timestamps. Those of condensed runs are always milliseconds.
 */
export function hasOverlappedRun({ timestamps, rolled, condensed }: KeyedSeries, msPerUnit = 1): boolean {
  if (condensed === undefined) return false;
  let reachedMs = -Infinity;
  for (const run of condensed) {
    const firstMs = run.timestamps[0] as number;
    const lastMs = run.timestamps.at(-1) as number;
    const previous = timestamps[firstAfterRun(timestamps, run, msPerUnit) - 1] ?? -Infinity;
    if (firstMs <= reachedMs || previous >= firstMs / msPerUnit) return true;
    if (rolled?.rollups.some((one) => firstMs <= coveredUntilMs(one) && coveredFromMs(one) <= lastMs))
      return true;
    reachedMs = lastMs;
  }
  return false;
}

/** Returns the first row after a run. A time in seconds may lie up to a millisecond after its run's time. */
export function firstAfterRun(timestamps: Float64Array, run: Condensed, msPerUnit: number): number {
  return firstAbove(timestamps, ((run.timestamps.at(-1) as number) + 0.999) / msPerUnit);
}

export function bytesOfSeries({
  values,
  rolled,
  condensed = [],
  histograms,
}: Omit<KeyedSeries, 'key'>): number {
  let cells = condensed.reduce((sum, run) => sum + run.values.length, values.length);
  for (const one of histograms ?? [])
    if (one !== undefined) cells += HISTOGRAM_CELLS + one.positive.counts.length + one.negative.counts.length;
  return SAMPLE_BYTES * cells + ROLLUP_BYTES * (rolled?.rollups.length ?? 0);
}

/** By the earlier timestamps. The series of a host share theirs, and so can share the joined timestamps. */
const joinedClocks = new WeakMap<
  Float64Array,
  { readonly later: Float64Array; readonly joined: Float64Array }
>();

/** Joins two series with equal labels. The first wins a shared timestamp. */
export function joinSeries(first: KeyedSeries, second: KeyedSeries): KeyedSeries {
  const { timestamps, values, stale } = joinSamples(first, second);
  const both = first.rolled &&
    second.rolled && {
      rollups: mergeRollups(first.rolled.rollups, second.rolled.rollups),
      expired: [...first.rolled.expired, ...second.rolled.expired],
    };
  const { key, labels } = first;
  const rolled = both ?? first.rolled ?? second.rolled;
  const lacksSamples = first.lacksSamples ?? second.lacksSamples;
  return { key, labels, timestamps, values, stale, rolled, condensed: joinRuns(first, second), lacksSamples };
}

function joinSamples(first: KeyedSeries, second: KeyedSeries): Omit<Series, 'labels'> {
  if (first.timestamps.length === 0) return second;
  if (second.timestamps.length === 0) return first;
  const [earlier, later] = precedes(second, first) ? [second, first] : [first, second];
  if (!precedes(earlier, later) || (first.stale ?? second.stale) !== undefined)
    return mergeSeries([earlier, later]);
  let clock = joinedClocks.get(earlier.timestamps);
  if (clock?.later !== later.timestamps) {
    clock = { later: later.timestamps, joined: concatCells(earlier.timestamps, later.timestamps) };
    joinedClocks.set(earlier.timestamps, clock);
  }
  return { timestamps: clock.joined, values: concatCells(earlier.values, later.values) };
}

function precedes(a: KeyedSeries, b: KeyedSeries): boolean {
  return (a.timestamps.at(-1) as number) < (b.timestamps[0] as number);
}

function concatCells(first: Float64Array, second: Float64Array): Float64Array {
  const cells = new Float64Array(first.length + second.length);
  cells.set(first);
  cells.set(second, first.length);
  return cells;
}

function joinRuns(
  { condensed: first }: KeyedSeries,
  { condensed: second }: KeyedSeries,
): KeyedSeries['condensed'] {
  if (first === undefined || second === undefined) return first ?? second;
  return [...first, ...second].sort((a, b) => (a.timestamps[0] as number) - (b.timestamps[0] as number));
}

/**
 * Decodes an hour of reports for PromQL. A counter's dip counts as no increase, as in typed queries. A gauge
 * lacks its first value: see {@link estimateFirstValues}.
 */
export function readHour(hour: number, stats: Float64Array, at: number, isCounter: boolean): Rollup {
  const { count, first, last, min, max, sum, sumScale = 1, loss } = readRow(stats, at, isCounter, decoded);
  const marginMs = Math.ceil(HOUR_MS / count / 2);
  return {
    firstMs: hour * 1_000 + marginMs,
    lastMs: hour * 1_000 + HOUR_MS - marginMs,
    staleMs: Number.NaN,
    count,
    first,
    last,
    min,
    max,
    sum: sum / sumScale,
    falls: 0,
    loss: isCounter ? levelOf(decoded) - last + loss : 0,
    dips: 0,
    isWholeHour: true,
  };
}

/**
 * A gauge begins an hour with the last value of the hour before. For a rate it is a counter with another
 * name, such as a histogram's bucket: it rose from its minimum, unless its extremes show a reset.
 */
export function estimateFirstValues(rollups: readonly Rollup[], use: RollupUse): void {
  for (const [i, rollup] of rollups.entries()) {
    const previous = rollups[i - 1];
    const isAdjacent = previous !== undefined && coveredUntilMs(previous) + 1 === coveredFromMs(rollup);
    const before = isAdjacent ? previous.last : undefined;
    if (rollup.count === 1) continue;
    if (!isForCounters(use)) rollup.first = before ?? rollup.last;
    else if (rollup.last === rollup.max) rollup.first = rollup.min;
    else {
      rollup.first = Math.min(before ?? Infinity, rollup.max);
      rollup.loss = rollup.max;
    }
  }
}
