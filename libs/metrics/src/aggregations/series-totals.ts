/**
 * Aggregates one metric across hosts in two stages: each series is reduced to one value per step, and then
 * the series of each step are combined.
 */
import { Sum, type SumParts } from '../sum.ts';
import { AGGREGATIONS, type Aggregation, type AggregationName } from './aggregation.ts';

/** The functions that combine several series into one value (the `together` parameter of a query). */
export const COMBINERS = ['avg', 'sum', 'min', 'max'] as const;
export type Combiner = (typeof COMBINERS)[number];

/** The partial aggregate of all series in one step. `least` and `greatest` are the minimum and maximum. */
export interface StepTotal {
  readonly series: number;
  readonly sum: number;
  readonly least: number;
  readonly greatest: number;
  /** The sum with more precision and range. Present only if `sum` is rounded or has overflowed. */
  readonly sumParts?: SumParts;
}

const EMPTY_TOTAL: StepTotal = { series: 0, sum: 0, least: Infinity, greatest: -Infinity };

/** Returns the aggregations that summaries support for a gauge or a counter. The first is the default. */
export function summarisedAs(isCounter: boolean): readonly AggregationName[] {
  return isCounter ? ['increase', 'last'] : ['avg', 'min', 'max', 'last'];
}

export function mergeTotals(one: StepTotal = EMPTY_TOTAL, other: StepTotal = EMPTY_TOTAL): StepTotal {
  return {
    series: one.series + other.series,
    ...sumFields(sumOf(one, other)),
    least: Math.min(one.least, other.least),
    greatest: Math.max(one.greatest, other.greatest),
  };
}

export function combineSeries(total: StepTotal, together: Combiner): number {
  if (together === 'avg') return sumOf(total).mean(total.series);
  return { sum: total.sum, min: total.least, max: total.greatest }[together];
}

function sumOf(...totals: readonly StepTotal[]): Sum {
  const all = new Sum();
  for (const { sum, sumParts } of totals) {
    if (sumParts === undefined) all.add(sum);
    else all.addParts(sumParts);
  }
  return all;
}

function sumFields({ value, parts }: Sum): Pick<StepTotal, 'sum' | 'sumParts'> {
  return parts.low === 0 && parts.scale === 1 ? { sum: value } : { sum: value, sumParts: parts };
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

/** @deprecated No route uses this class. Query `/api/v1/aggregate`, or use PromQL. */
export class SeriesTotals {
  /** Series by key, then by host. */
  readonly #series = new Map<string, Map<string, Aggregation>>();
  readonly #totals = new Map<number, StepTotal>();
  #step = Number.NaN;

  constructor(private readonly options: SeriesTotalsOptions) {}

  /**
   * Adds a span that starts at `time` (Unix seconds). Spans must arrive in time order and must not cross a
   * step boundary.
   */
  add(time: number, { hostId, key, stats, at }: SeriesSpan): void {
    const { stepSeconds, aggregation } = this.options;
    if (stats[at] === 0) return;
    const step = Math.floor(time / stepSeconds) * stepSeconds;
    if (step !== this.#step) this.#finishStep();
    this.#step = step;
    let hosts = this.#series.get(key);
    if (hosts === undefined) this.#series.set(key, (hosts = new Map()));
    let series = hosts.get(hostId);
    if (series === undefined) hosts.set(hostId, (series = new AGGREGATIONS[aggregation]()));
    series.join(stats, at);
  }

  /**
   * Returns the totals by step start. Steps before `start` only provide counter baselines and are omitted.
   */
  totals(start: number): ReadonlyMap<number, StepTotal> {
    this.#finishStep();
    return new Map([...this.#totals].filter(([step]) => step >= start));
  }

  #finishStep(): void {
    const sum = new Sum();
    let [series, least, greatest] = [0, Infinity, -Infinity];
    for (const hosts of this.#series.values())
      for (const one of hosts.values()) {
        const value = one.take();
        if (Number.isNaN(value)) continue;
        series++;
        sum.add(value);
        least = Math.min(least, value);
        greatest = Math.max(greatest, value);
      }
    if (series > 0) this.#totals.set(this.#step, { series, ...sumFields(sum), least, greatest });
  }
}
