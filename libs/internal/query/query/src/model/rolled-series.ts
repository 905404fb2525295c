/**
 * A selected series that has rollups besides its samples, and their conversion from the summaries of reports.
 */
import { addGaugeSum, Sum } from '@ringwatch/metrics/internal';
import type { Series } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { mergeSeries } from '@ringwatch/samples';
import { HOUR_MS, hourStartMs, mergeRollups, rollupOfSample, type Rollup } from '@ringwatch/samples/internal';
import type { RolledRange } from './expiry.ts';
import { isForCounters, type RollupUse } from './rollup-request.ts';

/** The estimated size of a decoded rollup. */
const ROLLUP_BYTES = 300;

export interface SeriesRollup extends Rollup {
  /** The rollup of reports has no times. Its samples count as evenly spread over its hour. */
  readonly isWholeHour?: true;
}

export interface RolledSeries extends Series {
  readonly rolled?:
    | {
        /** Ascending and disjoint. The samples of the series may overlap them. */
        readonly rollups: readonly SeriesRollup[];
        /** The ranges in which samples may have expired. The rollups of later hours are exact. */
        readonly expired: readonly RolledRange[];
      }
    | undefined;
}

/** `key` is the stored key, which lacks the host's labels in a report. */
export interface KeyedSeries extends RolledSeries {
  readonly key: string;
}

/** The first and the last millisecond whose samples a rollup has. */
export function coveredFromMs({ firstMs, isWholeHour }: SeriesRollup): number {
  return isWholeHour ? hourStartMs(firstMs) : firstMs;
}

export function coveredUntilMs({ lastMs, isWholeHour }: SeriesRollup): number {
  return isWholeHour ? hourStartMs(lastMs) + HOUR_MS - 1 : lastMs;
}

/** Omits the rollups of the ranges that prefer samples, where the series has these samples. */
export function neededRollups({ timestamps, rolled }: RolledSeries): readonly SeriesRollup[] {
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

export function bytesOfSeries({ values, rolled }: RolledSeries): number {
  return 2 * values.byteLength + ROLLUP_BYTES * (rolled?.rollups.length ?? 0);
}

/** Joins two series with equal labels. The first wins a shared timestamp. */
export function joinSeries(first: KeyedSeries, second: KeyedSeries): KeyedSeries {
  // Parts in time order need no sorting.
  const isSecondEarlier = (second.timestamps.at(-1) ?? Infinity) < (first.timestamps[0] ?? -Infinity);
  const { timestamps, values, stale } = mergeSeries(isSecondEarlier ? [second, first] : [first, second]);
  const both = first.rolled &&
    second.rolled && {
      rollups: mergeRollups(first.rolled.rollups, second.rolled.rollups),
      expired: [...first.rolled.expired, ...second.rolled.expired],
    };
  const { key, labels } = first;
  return { key, labels, timestamps, values, stale, rolled: both ?? first.rolled ?? second.rolled };
}

/** Converts the summary of a counter. A dip counts as no increase, as in typed queries. */
export function rollupOfCounter(hour: number, stats: Float64Array, at: number): SeriesRollup {
  const rollup = wholeHour(hour, stats[at] as number, stats[at + 4] as number);
  rollup.first = stats[at + 1] as number;
  rollup.loss = (stats[at + 2] as number) - rollup.last + (stats[at + 3] as number);
  return rollup;
}

/** Converts the summary of a gauge. It lacks the first value: see {@link estimateFirstValues}. */
export function rollupOfGauge(hour: number, stats: Float64Array, at: number): SeriesRollup {
  const sum = new Sum();
  const rollup = wholeHour(hour, addGaugeSum(sum, stats, at), stats[at + 4] as number);
  rollup.min = stats[at + 1] as number;
  rollup.max = stats[at + 2] as number;
  rollup.sum = sum.value;
  return rollup;
}

/**
 * A gauge begins an hour with the last value of the hour before. For a rate it is a counter with another
 * name, such as a histogram's bucket: it rose from its minimum, unless its extremes show a reset.
 */
export function estimateFirstValues(rollups: readonly SeriesRollup[], use: RollupUse): void {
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

function wholeHour(hour: number, count: number, last: number): SeriesRollup {
  const marginMs = Math.ceil(HOUR_MS / count / 2);
  const rollup = rollupOfSample(hour * 1_000 + marginMs, last);
  rollup.lastMs = hour * 1_000 + HOUR_MS - marginMs;
  rollup.count = count;
  return Object.assign(rollup, { isWholeHour: true as const });
}
