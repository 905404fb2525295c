/** The aggregations that add one series after another to a running result per group. */
import type { Totals } from '@ringwatch/top-k';
import { OVERFLOW_SCALE, roundingError } from '../functions/statistics.ts';
import type { Reduction } from '../syntax/ast.ts';
import type { StepSeries } from './step-series.ts';

interface Reducer {
  /** Hot path. */
  readonly add: (totals: Totals, series: StepSeries) => void;
  readonly finish: (totals: Totals, step: number) => number;
}

function addSums(
  { counts, values: sums, errors, isScaled }: Totals,
  { values, present }: StepSeries,
  scalesDown: boolean,
): void {
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    let sum = sums[step] as number;
    let value = values[step] as number;
    if (scalesDown && isScaled[step] === 0 && Math.abs(sum + value) === Infinity) {
      isScaled[step] = 1;
      sum *= OVERFLOW_SCALE;
      (errors[step] as number) *= OVERFLOW_SCALE;
    }
    if (isScaled[step] === 1) value *= OVERFLOW_SCALE;
    sums[step] = sum + value;
    (errors[step] as number) += roundingError(sum, value, sum + value);
    (counts[step] as number)++;
  }
}

/** NaN is the result only if all values are NaN. */
function addExtremes({ counts, values: best }: Totals, { values, present }: StepSeries, sign: 1 | -1): void {
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    const known = best[step] as number;
    if (
      (counts[step] as number)++ === 0 ||
      (values[step] as number) * sign > known * sign ||
      Number.isNaN(known)
    )
      best[step] = values[step] as number;
  }
}

function addCounts({ counts }: Totals, { present }: StepSeries): void {
  for (let step = 0; step < present.length; step++) (counts[step] as number) += present[step] as number;
}

/** Welford's algorithm. */
function addDistances(
  { counts, values: means, errors: squares }: Totals,
  { values, present }: StepSeries,
): void {
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    const value = values[step] as number;
    const distance = value - (means[step] as number);
    (means[step] as number) += distance / ++(counts[step] as number);
    (squares[step] as number) += distance * (value - (means[step] as number));
  }
}

const sumAt = ({ values, errors }: Totals, step: number): number =>
  (values[step] as number) + (errors[step] as number);
const countAt = ({ counts }: Totals, step: number): number => counts[step] as number;
const valueAt = ({ values }: Totals, step: number): number => values[step] as number;
const varianceAt = (totals: Totals, step: number): number =>
  (totals.errors[step] as number) / countAt(totals, step);

export const REDUCERS: Readonly<Record<Reduction, Reducer>> = {
  sum: { add: (totals, series) => addSums(totals, series, false), finish: sumAt },
  avg: {
    add: (totals, series) => addSums(totals, series, true),
    finish: (totals, step) =>
      sumAt(totals, step) / countAt(totals, step) / (totals.isScaled[step] === 1 ? OVERFLOW_SCALE : 1),
  },
  min: { add: (totals, series) => addExtremes(totals, series, -1), finish: valueAt },
  max: { add: (totals, series) => addExtremes(totals, series, 1), finish: valueAt },
  count: { add: addCounts, finish: countAt },
  group: { add: addCounts, finish: () => 1 },
  stdvar: { add: addDistances, finish: varianceAt },
  stddev: { add: addDistances, finish: (totals, step) => Math.sqrt(varianceAt(totals, step)) },
};
