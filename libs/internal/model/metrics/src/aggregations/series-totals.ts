/**
 * Aggregates one metric across hosts in two stages: each series is reduced to one value per step, and then
 * the series of each step are combined.
 */
import { Sum, type SumParts } from '../sum.ts';
import type { AggregationName } from './aggregation-names.ts';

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

export function sumFields({ value, parts }: Sum): Pick<StepTotal, 'sum' | 'sumParts'> {
  return parts.low === 0 && parts.scale === 1 ? { sum: value } : { sum: value, sumParts: parts };
}
