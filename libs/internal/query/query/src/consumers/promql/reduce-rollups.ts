/**
 * Evaluates a selector or a range function over a series that has rollups. A range in which no sample has
 * expired uses only exact rollups, so its result does not depend on the other ranges of the query.
 */
import type { Series } from '@ringwatch/promql';
import {
  findResets,
  firstAbove,
  WINDOW_FUNCTIONS,
  withoutMarkers,
  type RangeReduction,
  type WindowFunction,
} from '@ringwatch/promql/internal';
import { HOUR_MS, hourStartMs, type Rollup } from '@ringwatch/samples';
import type { TimeRange } from '../../model/expiry.ts';
import { ceilHour } from '../../model/hours.ts';
import {
  coveredFromMs,
  coveredUntilMs,
  neededRollups,
  type RolledSeries,
} from '../../model/rolled-series.ts';
import type { RollupUse } from '../../model/rollup-request.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { RangeTotals } from './range-totals.ts';
import type { HourStatistic } from './subquery-rollups.ts';

export const RESOLUTION_NOTICE =
  'PromQL info: data older than the retention comes from hourly rollups, and has a resolution of 1 hour';

const RESETS_NOTICE =
  'PromQL info: resets() has no value for a range in which an expired hour has several resets, because ' +
  'hourly rollups do not count them';

/** The work that a step counts as, and the work between two checkpoints. */
const STEP_WORK = 20;
const CHECKPOINT_WORK = 20_000;

/**
 * Replaces each series that has rollups with its results.
 * @param statistic the value of a rollup that a selector returns. Default: its first value.
 */
export async function reduceRollups(
  context: QueryContext,
  batch: readonly RolledSeries[],
  reduction: RangeReduction,
  statistic?: HourStatistic,
): Promise<Series[]> {
  const reduced: Series[] = [];
  for (const series of batch) {
    const reducer = series.rolled && new RangeReducer(series, reduction, statistic);
    reduced.push(reducer === undefined ? series : await reduceSeries(context, reducer, reduction));
  }
  return reduced.filter(({ values }) => values.length > 0);
}

async function reduceSeries(
  context: QueryContext,
  reducer: RangeReducer,
  reduction: RangeReduction,
): Promise<Series> {
  const { ends, notes } = reduction;
  const steps = ends.stepMs === 0 ? 1 : ends.count;
  const timestamps = new Float64Array(steps);
  const values = new Float64Array(steps);
  const stale = new Uint8Array(steps);
  for (let step = 0; step < steps; step++) {
    const endMs = ends.startMs + step * ends.stepMs;
    const value = reducer.valueAt(endMs);
    timestamps[step] = endMs;
    values[step] = value ?? Number.NaN;
    stale[step] = value === undefined ? 1 : 0;
    if (reducer.work < CHECKPOINT_WORK && step < steps - 1) continue;
    await context.checkpoint(reducer.work);
    reducer.work = 0;
  }
  if (reducer.hasUsedExpired) notes.addAnnotation('info', RESOLUTION_NOTICE);
  if (reducer.hasOmittedResets) notes.addAnnotation('info', RESETS_NOTICE);
  const { labels } = reducer.series;
  const results = { labels, timestamps, values, stale: stale.includes(1) ? stale : undefined };
  return reduction.function === 'instant' ? results : { ...withoutMarkers(results), isReduced: true };
}

class RangeReducer {
  work = 0;
  hasUsedExpired = false;
  hasOmittedResets = false;
  readonly #use: RollupUse;
  readonly #function: WindowFunction;
  readonly #rangeMs: number;
  readonly #samples: Series;
  readonly #resets: readonly number[];
  readonly #rollups: readonly Rollup[];
  readonly #expired: readonly TimeRange[];
  readonly #coveredUntilMs: readonly number[];
  /** The position of the first exact rollup. */
  readonly #firstExact: number;

  constructor(
    readonly series: RolledSeries,
    { function: name, rangeMs }: RangeReduction,
    private readonly statistic: HourStatistic | undefined,
  ) {
    this.#use = name as RollupUse;
    this.#function = WINDOW_FUNCTIONS[name === 'instant' ? 'last_over_time' : name] as WindowFunction;
    this.#rangeMs = rangeMs;
    this.#samples = withoutMarkers(series);
    const needsResets = this.#function.isForCounters === true || name === 'resets';
    this.#resets = needsResets ? findResets(this.#samples.values) : [];
    this.#rollups = neededRollups(series);
    this.#expired = series.rolled?.expired ?? [];
    this.#coveredUntilMs = this.#rollups.map(coveredUntilMs);
    const exactFromMs = ceilHour(Math.max(0, ...this.#expired.map(({ end }) => end))) * 1_000;
    this.#firstExact = firstAbove(this.#coveredUntilMs, exactFromMs - 1);
  }

  valueAt(endMs: number): number | undefined {
    const startMs = endMs - this.#rangeMs;
    const { timestamps } = this.#samples;
    const isExpired = this.#expired.some(({ start, end }) => start * 1_000 <= endMs && startMs < end * 1_000);
    const first = Math.max(firstAbove(this.#coveredUntilMs, startMs), isExpired ? 0 : this.#firstExact);
    const totals = new RangeTotals(this.#use, endMs, this.#rangeMs);
    const to = firstAbove(timestamps, endMs);
    let from = firstAbove(timestamps, startMs);
    let next = first;
    for (; next < this.#rollups.length; next++) {
      const rollup = this.#rollups[next] as Rollup;
      const fromMs = coveredFromMs(rollup);
      if (fromMs > endMs) break;
      if (from < to && (timestamps[from] as number) <= (this.#coveredUntilMs[next] as number)) {
        totals.addSamples(this.#samples, this.#resets, from, firstAbove(timestamps, fromMs - 1));
        from = firstAbove(timestamps, this.#coveredUntilMs[next] as number);
      }
      totals.addRollup(rollup);
    }
    this.work += STEP_WORK;
    // The functions of the evaluator cannot count condensed samples.
    const needsTotals = this.#samples.counts !== undefined && this.#use !== 'instant';
    if (next === first && !needsTotals) return this.#reduceSamples(from, to, endMs);
    totals.addSamples(this.#samples, this.#resets, from, to);
    this.work += totals.work;
    this.hasUsedExpired ||= first < Math.min(next, this.#firstExact);
    this.hasOmittedResets ||= this.#use === 'resets' && totals.hasUncountedFalls;
    return this.#use === 'instant' ? this.#select(totals, next - 1) : totals.result();
  }

  /** Returns the value of a selector. @param position the last rollup in its range. */
  #select(totals: RangeTotals, position: number): number | undefined {
    const { lastMs, endMs } = totals;
    const rollup = this.#rollups[position] as Rollup;
    if (this.#isStale(lastMs, endMs, rollup.staleMs || this.#impliedMarkerMs(position))) return undefined;
    if (this.statistic === undefined || !(lastMs <= rollup.lastMs)) return totals.result();
    return this.statistic === 'mean' ? rollup.sum / rollup.count : rollup[this.statistic];
  }

  /**
   * A rollup may lack a staleness marker that falls into the next hour. If the series does not continue
   * there, it ends when its next sample was due, but not on the full hour. @returns NaN otherwise.
   */
  #impliedMarkerMs(position: number): number {
    const { firstMs, lastMs, count, isWholeHour } = this.#rollups[position] as Rollup;
    const intervalMs = (lastMs - firstMs) / (count - 1);
    const dueMs = lastMs + intervalMs;
    const nextHourMs = hourStartMs(lastMs) + HOUR_MS;
    if (isWholeHour === true || !(dueMs >= nextHourMs)) return Number.NaN;
    const { timestamps } = this.#samples;
    const nextSampleMs = timestamps[firstAbove(timestamps, lastMs)] ?? Infinity;
    const nextMs = Math.min(nextSampleMs, this.#rollups[position + 1]?.firstMs ?? Infinity);
    return nextMs > dueMs + intervalMs / 2 ? Math.max(dueMs, nextHourMs + 1) : Number.NaN;
  }

  #reduceSamples(from: number, to: number, endMs: number): number | undefined {
    const { reduce, samplesMin = 1, cost = 1 } = this.#function;
    const { timestamps, values } = this.#samples;
    if (to - from < samplesMin || this.#isStale(timestamps[to - 1] as number, endMs, Number.NaN))
      return undefined;
    this.work += cost * (to - from);
    return reduce({
      timestamps,
      values,
      resets: this.#resets,
      from,
      to,
      endMs,
      rangeMs: this.#rangeMs,
      timeMs: endMs,
      parameter: Number.NaN,
    });
  }

  /**
   * Whether a selector ends at a staleness marker after the last sample: a stored one, or that of a rollup.
   */
  #isStale(lastMs: number, endMs: number, staleMs: number): boolean {
    if (this.#use !== 'instant') return false;
    const { timestamps, stale } = this.series;
    const newest = firstAbove(timestamps, endMs) - 1;
    return (
      (stale?.[newest] === 1 && (timestamps[newest] as number) > lastMs) ||
      (staleMs > lastMs && staleMs <= endMs)
    );
  }
}
