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
import type { TimeRange } from '../../model/expiry.ts';
import { ceilHour } from '../../model/hours.ts';
import {
  coveredFromMs,
  coveredUntilMs,
  type RolledSeries,
  type SeriesRollup,
} from '../../model/rolled-series.ts';
import type { RollupUse } from '../../model/rollup-request.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { RangeTotals } from './range-totals.ts';

export const RESOLUTION_NOTICE =
  'PromQL info: data older than the retention comes from hourly rollups, and has a resolution of 1 hour';

/** The work that a step counts as, and the work between two checkpoints. */
const STEP_WORK = 20;
const CHECKPOINT_WORK = 20_000;

/** Replaces each series that has rollups with its results. */
export async function reduceRollups(
  context: QueryContext,
  batch: readonly RolledSeries[],
  reduction: RangeReduction,
): Promise<Series[]> {
  const reduced: Series[] = [];
  for (const series of batch)
    reduced.push(series.rolled === undefined ? series : await reduceSeries(context, series, reduction));
  return reduced.filter(({ values }) => values.length > 0);
}

async function reduceSeries(
  context: QueryContext,
  series: RolledSeries,
  reduction: RangeReduction,
): Promise<Series> {
  const { ends, notes } = reduction;
  const steps = ends.stepMs === 0 ? 1 : ends.count;
  const reducer = new RangeReducer(series, reduction);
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
  const results = { labels: series.labels, timestamps, values, stale: stale.includes(1) ? stale : undefined };
  return reduction.function === 'instant' ? results : { ...withoutMarkers(results), isReduced: true };
}

class RangeReducer {
  work = 0;
  hasUsedExpired = false;
  readonly #use: RollupUse;
  readonly #function: WindowFunction;
  readonly #rangeMs: number;
  readonly #samples: Series;
  readonly #resets: readonly number[];
  readonly #rollups: readonly SeriesRollup[];
  readonly #expired: readonly TimeRange[];
  readonly #coveredUntilMs: readonly number[];
  /** The position of the first exact rollup. */
  readonly #firstExact: number;

  constructor(
    private readonly series: RolledSeries,
    { function: name, rangeMs }: RangeReduction,
  ) {
    this.#use = name as RollupUse;
    this.#function = WINDOW_FUNCTIONS[name === 'instant' ? 'last_over_time' : name] as WindowFunction;
    this.#rangeMs = rangeMs;
    this.#samples = withoutMarkers(series);
    this.#resets = this.#function.isForCounters === true ? findResets(this.#samples.values) : [];
    this.#rollups = series.rolled?.rollups ?? [];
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
      const rollup = this.#rollups[next] as SeriesRollup;
      const fromMs = coveredFromMs(rollup);
      if (fromMs > endMs) break;
      if (from < to && (timestamps[from] as number) <= (this.#coveredUntilMs[next] as number)) {
        totals.addSamples(this.#samples, this.#resets, from, firstAbove(timestamps, fromMs - 1));
        from = firstAbove(timestamps, this.#coveredUntilMs[next] as number);
      }
      totals.addRollup(rollup);
    }
    this.work += STEP_WORK;
    if (next === first) return this.#reduceSamples(from, to, endMs);
    totals.addSamples(this.#samples, this.#resets, from, to);
    this.work += totals.work;
    this.hasUsedExpired ||= first < this.#firstExact;
    const { staleMs } = this.#rollups[next - 1] as SeriesRollup;
    return this.#isStale(totals.lastMs, endMs, staleMs) ? undefined : totals.result();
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
