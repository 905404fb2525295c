/**
 * Aggregates one metric across hosts in two stages: each series is reduced to one value per step, and then
 * the series of each step are combined.
 */
import { increaseFrom, joinStats, STATS } from '../summary/summary.ts';
import type { AggregationName } from './aggregation.ts';

/** The functions that combine several series into one value (the `together` parameter of a query). */
export const COMBINERS = ['avg', 'sum', 'min', 'max'] as const;
export type Combiner = (typeof COMBINERS)[number];

/** The partial aggregate of all series in one step. `least` and `greatest` are the minimum and maximum. */
export interface StepTotal {
  readonly series: number;
  readonly sum: number;
  readonly least: number;
  readonly greatest: number;
}

const EMPTY_TOTAL: StepTotal = { series: 0, sum: 0, least: Infinity, greatest: -Infinity };

/** Returns the aggregations that summaries support for a gauge or a counter. The first is the default. */
export function summarisedAs(isCounter: boolean): readonly AggregationName[] {
  return isCounter ? ['increase', 'last'] : ['avg', 'min', 'max', 'last'];
}

export function mergeTotals(one: StepTotal = EMPTY_TOTAL, other: StepTotal = EMPTY_TOTAL): StepTotal {
  return {
    series: one.series + other.series,
    sum: one.sum + other.sum,
    least: Math.min(one.least, other.least),
    greatest: Math.max(one.greatest, other.greatest),
  };
}

export function combineSeries({ series, sum, least, greatest }: StepTotal, together: Combiner): number {
  return { avg: sum / series, sum, min: least, max: greatest }[together];
}

interface Series {
  /** Statistics of the current step. */
  readonly stats: Float64Array;
  /** The counter's level at the end of the previous step, or NaN if there was none. */
  before: number;
}

/** The summary of one series of one host over a time span. */
export interface SeriesSpan {
  readonly hostId: string;
  readonly key: string;
  /** Holds the series' `STATS` numbers at offset {@link at}. */
  readonly stats: Float64Array;
  readonly at: number;
}

export interface SeriesTotalsOptions {
  readonly stepSeconds: number;
  /** One of {@link summarisedAs}. */
  readonly aggregation: AggregationName;
  readonly isCounter: boolean;
}

export class SeriesTotals {
  /** Series by key, then by host. */
  readonly #series = new Map<string, Map<string, Series>>();
  readonly #totals = new Map<number, StepTotal>();
  #step = Number.NaN;

  constructor(private readonly options: SeriesTotalsOptions) {}

  /**
   * Adds a span that starts at `time` (Unix seconds). Spans must arrive in time order and must not cross a
   * step boundary.
   */
  add(time: number, { hostId, key, stats, at }: SeriesSpan): void {
    const { stepSeconds, isCounter } = this.options;
    const step = Math.floor(time / stepSeconds) * stepSeconds;
    if (step !== this.#step) this.#finishStep();
    this.#step = step;
    let hosts = this.#series.get(key);
    if (hosts === undefined) this.#series.set(key, (hosts = new Map()));
    let series = hosts.get(hostId);
    if (series === undefined) {
      series = { stats: new Float64Array(STATS), before: Number.NaN };
      hosts.set(hostId, series);
    }
    joinStats(series.stats, 0, stats, at, isCounter);
  }

  /**
   * Returns the totals by step start. Steps before `start` only provide counter baselines and are omitted.
   */
  totals(start: number): ReadonlyMap<number, StepTotal> {
    this.#finishStep();
    return new Map([...this.#totals].filter(([step]) => step >= start));
  }

  #finishStep(): void {
    let [series, sum, least, greatest] = [0, 0, Infinity, -Infinity];
    for (const one of [...this.#series.values()].flatMap((hosts) => [...hosts.values()])) {
      if (one.stats[0] === 0) continue;
      const value = this.#valueOf(one);
      one.before = one.stats[2] as number;
      one.stats[0] = 0;
      if (Number.isNaN(value)) continue;
      series++;
      sum += value;
      least = Math.min(least, value);
      greatest = Math.max(greatest, value);
    }
    if (series > 0) this.#totals.set(this.#step, { series, sum, least, greatest });
  }

  #valueOf({ stats, before }: Series): number {
    const [count, first, greatest, sum, last] = stats as unknown as [number, number, number, number, number];
    switch (this.options.aggregation) {
      case 'avg':
        return sum / count;
      case 'min':
        return first;
      case 'max':
        return greatest;
      case 'last':
        return last;
      case 'increase':
        return increaseFrom(Number.isNaN(before) ? first : before, stats, 0).counted;
    }
  }
}
