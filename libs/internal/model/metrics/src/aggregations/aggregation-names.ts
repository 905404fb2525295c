/** The aggregations, by the names that queries use. */
import type { Aggregation } from './aggregation.ts';
import { Average } from './average.ts';
import { Greatest } from './greatest.ts';
import { Increase } from './increase.ts';
import { Last } from './last.ts';
import { Least } from './least.ts';

export const AGGREGATIONS = {
  avg: Average,
  min: Least,
  max: Greatest,
  last: Last,
  increase: Increase,
} as const satisfies Readonly<Record<string, new () => Aggregation>>;

export type AggregationName = keyof typeof AGGREGATIONS;

export function isAggregation(name: string): name is AggregationName {
  return Object.hasOwn(AGGREGATIONS, name);
}

/** Returns the aggregations that summaries support for a gauge or a counter. The first is the default. */
export function summarisedAs(isCounter: boolean): readonly AggregationName[] {
  return isCounter ? ['increase', 'last'] : ['avg', 'min', 'max', 'last'];
}

/** The functions that combine several series into one value (the `together` parameter of a query). */
export const COMBINERS = ['avg', 'sum', 'min', 'max'] as const;
export type Combiner = (typeof COMBINERS)[number];
