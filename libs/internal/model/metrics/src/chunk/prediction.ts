/**
 * Predictive coding: integers are stored as residuals from a predicted value. The first integer is always 0
 * and is not stored. The writer chooses the predictor with the smallest residuals.
 */
export const Predictor = {
  /** Predicts the previous value. */
  last: 0,
  /** Predicts one constant for all rows. */
  level: 1,
  /** Predicts the previous value plus a constant slope. */
  slope: 2,
  /** Predicts the previous value plus the previous delta (delta-of-delta). */
  change: 3,
  /** Predicts the previous value plus an exponential moving average of the deltas (weight 1/4). */
  average: 4,
} as const;

export interface Prediction {
  /** A {@link Predictor}. */
  readonly predictor: number;
  /** The constant for `level`, 0 for `last`, and the first predicted delta for the other predictors. */
  readonly start: number;
}

/** A long column is judged by the first rows of each period. */
const SAMPLE = { rows: 32, period: 128 };

/** Returns the prediction with the smallest sum of absolute residuals. */
export function choosePrediction(integers: Float64Array, count: number): Prediction {
  let sum = 0;
  for (let i = 1; i < count; i++) sum += integers[i] as number;
  const level = Math.round(sum / count);
  const slope = Math.round((integers[count - 1] as number) / (count - 1));
  const rows = count > 2 * SAMPLE.period ? SAMPLE.rows : SAMPLE.period;
  let last = 0;
  let byLevel = 0;
  let bySlope = 0;
  let byChange = 0;
  let byAverage = 0;
  let changed = slope;
  let average = slope * 4;
  for (let from = 1; from < count; from += SAMPLE.period) {
    const end = Math.min(count, from + rows);
    for (let i = from; i < end; i++) {
      const integer = integers[i] as number;
      const change = integer - (integers[i - 1] as number);
      const expected = Math.floor(average / 4);
      last += Math.abs(change);
      byLevel += Math.abs(integer - level);
      bySlope += Math.abs(change - slope);
      byChange += Math.abs(change - changed);
      byAverage += Math.abs(change - expected);
      average += change - expected;
      changed = change;
    }
  }
  const least = Math.min(last, byLevel, bySlope, byChange, byAverage);
  if (least === last) return { predictor: Predictor.last, start: 0 };
  if (least === byLevel) return { predictor: Predictor.level, start: level };
  if (least === bySlope) return { predictor: Predictor.slope, start: slope };
  if (least === byAverage) return { predictor: Predictor.average, start: slope };
  return { predictor: Predictor.change, start: slope };
}

/** Writes the residuals of all integers but the first into `differences`. */
export function computeResiduals(
  integers: Float64Array,
  count: number,
  { predictor, start }: Prediction,
  differences: Float64Array,
): void {
  let before = 0;
  let expected = predictor === Predictor.last ? 0 : start;
  let average = start * 4;
  for (let i = 1; i < count; i++) {
    const integer = integers[i] as number;
    const change = integer - before;
    differences[i - 1] = predictor === Predictor.level ? integer - start : change - expected;
    if (predictor === Predictor.change) expected = change;
    else if (predictor === Predictor.average) {
      average += change - expected;
      expected = Math.floor(average / 4);
    }
    before = integer;
  }
}

/** Inverts {@link differ} in place: converts the residuals from index 1 to `end` back into integers. */
export function restore(numbers: Float64Array, end: number, { predictor, start }: Prediction): void {
  let integer = 0;
  switch (predictor) {
    case Predictor.level:
      for (let i = 1; i < end; i++) numbers[i] = start + (numbers[i] as number);
      return;
    case Predictor.last:
    case Predictor.slope:
      for (let i = 1; i < end; i++) numbers[i] = integer += start + (numbers[i] as number);
      return;
    case Predictor.change: {
      let change = start;
      for (let i = 1; i < end; i++) numbers[i] = integer += change += numbers[i] as number;
      return;
    }
    case Predictor.average: {
      let average = start * 4;
      for (let i = 1; i < end; i++) {
        const difference = numbers[i] as number;
        numbers[i] = integer += Math.floor(average / 4) + difference;
        average += difference;
      }
      return;
    }
  }
  throw new RangeError(`unknown predictor ${predictor}`);
}
