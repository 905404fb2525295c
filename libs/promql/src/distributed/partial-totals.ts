/**
 * The running result of one group, which can be merged with the results of other brokers.
 *
 * Merging changes the order of additions. A compensated sum almost never depends on that order, and two
 * bounds per step prove it: see {@link isSumUnique}.
 */
import { Totals } from '@ringwatch/top-k';
import type { StepSeries } from '../engine/step-series.ts';
import { REDUCERS } from '../engine/reductions.ts';
import { roundingError } from '../functions/statistics.ts';
import type { Reduction } from '../syntax/ast.ts';

export type MergeableReduction = Exclude<Reduction, 'stddev' | 'stdvar'>;

/** A series or a group at every step, as it travels between brokers. */
export interface StepColumns {
  readonly values: Float64Array;
  /** A series: 1 at each step with a value. A group: float64 counts, errors, magnitudes and least values. */
  readonly details: Uint8Array;
}

const DETAIL_COLUMNS = 4;
/** The largest relative error of one addition. */
const UNIT_ROUNDOFF = 2 ** -53;
/** Below this sum of magnitudes, no order of additions overflows. */
const MAGNITUDE_MAX = 2 ** 1_000;
const EXPONENT_MASK = 0x7ff0_0000;
const scratch = new DataView(new ArrayBuffer(8));

export class PartialTotals {
  static readonly BYTES_PER_STEP = Totals.BYTES_PER_STEP + 16;

  readonly #totals: Totals;
  /** An upper bound of the sum of the finite absolute values. For an extreme: the number of -0 values. */
  readonly #magnitudes: Float64Array;
  /** A lower bound of the absolute values that are not 0. */
  readonly #least: Float64Array;
  readonly #isSum: boolean;
  readonly #isExtreme: boolean;

  constructor(
    private readonly operator: MergeableReduction,
    private readonly steps: number,
  ) {
    this.#totals = new Totals(steps);
    this.#magnitudes = new Float64Array(steps);
    this.#least = new Float64Array(steps).fill(Infinity);
    this.#isSum = operator === 'sum' || operator === 'avg';
    this.#isExtreme = operator === 'min' || operator === 'max';
  }

  add(series: StepSeries): void {
    // A mean needs no scaling, because a sum that may overflow is never unique.
    REDUCERS[this.#isSum ? 'sum' : this.operator].add(this.#totals, series);
    if (this.#isSum) this.#addBounds(series);
    else if (this.#isExtreme) this.#countNegativeZeros(series);
  }

  /** The bounds are widened to powers of two, which compress well. */
  toColumns(): StepColumns {
    const { steps } = this;
    const { values, counts, errors } = this.#totals;
    const details = new Float64Array(DETAIL_COLUMNS * steps);
    details.set(counts);
    details.set(errors, steps);
    for (let step = 0; step < steps; step++) {
      const magnitude = this.#magnitudes[step] as number;
      details[2 * steps + step] = Math.max(magnitude, 2 * floorToPowerOfTwo(magnitude));
      details[3 * steps + step] = floorToPowerOfTwo(this.#least[step] as number);
    }
    return { values, details: new Uint8Array(details.buffer) };
  }

  merge(other: StepColumns): void {
    const { steps } = this;
    const { counts, errors } = this.#totals;
    const details = new Float64Array(other.details.buffer, other.details.byteOffset, DETAIL_COLUMNS * steps);
    for (let step = 0; step < steps; step++) {
      if (details[step] === 0) continue;
      if (this.#isSum) this.#mergeSum(step, other.values[step] as number);
      else if (this.#isExtreme) this.#mergeExtreme(step, other.values[step] as number);
      (counts[step] as number) += details[step] as number;
      (errors[step] as number) += details[steps + step] as number;
      (this.#magnitudes[step] as number) += details[2 * steps + step] as number;
      this.#least[step] = Math.min(this.#least[step] as number, details[3 * steps + step] as number);
    }
  }

  /** True if every order of the series gives the same result, bit for bit. */
  isUnique(): boolean {
    const { values, counts, errors } = this.#totals;
    for (let step = 0; step < this.steps; step++) {
      const value = values[step] as number;
      const magnitude = this.#magnitudes[step] as number;
      // 0 and -0 compare as equal, so the first of them wins.
      if (this.#isExtreme && value === 0 && magnitude > 0) return false;
      if (!this.#isSum) continue;
      const least = this.#least[step] as number;
      if (!isSumUnique(value, errors[step] as number, counts[step] as number, magnitude, least)) return false;
    }
    return true;
  }

  finish({ values, present }: StepSeries): void {
    const { finish } = REDUCERS[this.operator];
    for (let step = 0; step < this.steps; step++) {
      values[step] = finish(this.#totals, step);
      present[step] = this.#totals.counts[step] === 0 ? 0 : 1;
    }
  }

  #addBounds({ values, present }: StepSeries): void {
    const magnitudes = this.#magnitudes;
    const least = this.#least;
    for (let step = 0; step < values.length; step++) {
      const magnitude = Math.abs(values[step] as number);
      if (present[step] === 0 || !(magnitude > 0 && magnitude < Infinity)) continue;
      (magnitudes[step] as number) += magnitude;
      if (magnitude < (least[step] as number)) least[step] = magnitude;
    }
  }

  #countNegativeZeros({ values, present }: StepSeries): void {
    for (let step = 0; step < values.length; step++)
      if (present[step] === 1 && Object.is(values[step], -0)) (this.#magnitudes[step] as number)++;
  }

  #mergeSum(step: number, value: number): void {
    const { values, errors } = this.#totals;
    const sum = values[step] as number;
    values[step] = sum + value;
    (errors[step] as number) += roundingError(sum, value, sum + value);
  }

  #mergeExtreme(step: number, value: number): void {
    const { values, counts } = this.#totals;
    const known = values[step] as number;
    const isBetter = this.operator === 'max' ? value > known : value < known;
    if (counts[step] === 0 || isBetter || Number.isNaN(known)) values[step] = value;
  }
}

/**
 * True if a compensated sum of the same values rounds to `sum + error` in every order. The error of each
 * addition is captured exactly, so only the sum of the errors can be inexact. With u = 2^-53, the errors
 * total at most count * u * magnitude. Either condition suffices, and has a factor of 2 to spare:
 *
 * 1. All errors are multiples of a power of two above u * least. If their total is below 2^53 such units,
 *    their sum is exact in every order.
 * 2. The errors take at most 2 * count additions, so two orders differ by at most 4 * (count * u)^2 *
 *    magnitude. Rounding is monotonic, so it is enough that both ends of that interval round alike.
 */
function isSumUnique(sum: number, error: number, count: number, magnitude: number, least: number): boolean {
  if (magnitude >= MAGNITUDE_MAX) return false;
  if (!Number.isFinite(sum) || 2 * count * UNIT_ROUNDOFF * magnitude <= least) return true;
  const margin = 8 * (count * UNIT_ROUNDOFF) ** 2 * magnitude;
  return sum + (error - margin) === sum + (error + margin);
}

/** Infinity stays, and a subnormal value becomes 0. */
function floorToPowerOfTwo(value: number): number {
  scratch.setFloat64(0, value);
  scratch.setUint32(0, scratch.getUint32(0) & EXPONENT_MASK);
  scratch.setUint32(4, 0);
  return scratch.getFloat64(0);
}
