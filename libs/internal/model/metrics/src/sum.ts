/**
 * Compensated (Neumaier) summation that survives overflow: when the sum leaves the range of float64, it
 * continues scaled down by a power of two. The mean of finite values is therefore always finite.
 */

/** Leaves capacity for 2^64 terms of any finite size. */
const OVERFLOW_SCALE = 2 ** -64;

/** Returns the part of `a + b` that was lost in `sum`, the rounded result. */
export function roundingError(a: number, b: number, sum: number): number {
  return Math.abs(a) >= Math.abs(b) ? a - sum + b : b - sum + a;
}

export class Sum {
  #high = 0;
  #low = 0;
  #scale = 1;

  /** The sum. It is infinite if the exact sum is outside the range of float64. */
  get value(): number {
    return this.scaledBy(1);
  }

  /** Adds `value / scale`. `scale` is a power of two, at most 1. */
  add(value: number, scale = 1): void {
    const term = value * (this.#scale / scale);
    const high = this.#high + term;
    if (Number.isFinite(high)) this.#low += roundingError(this.#high, term, high);
    else if (this.#scale === 1) {
      this.#scale = OVERFLOW_SCALE;
      this.#high *= OVERFLOW_SCALE;
      this.#low *= OVERFLOW_SCALE;
      this.add(value, scale);
      return;
    }
    this.#high = high;
  }

  /** Hot path. Gives the same bits as {@link add} for each value from `from` to `to - 1`. */
  addAll(values: Float64Array, from: number, to: number): void {
    let high = this.#high;
    let low = this.#low;
    for (let i = from; i < to; i++) {
      const term = values[i] as number;
      const sum = high + term;
      low += roundingError(high, term, sum);
      high = sum;
    }
    if (this.#scale !== 1 || !Number.isFinite(high)) {
      for (let i = from; i < to; i++) this.add(values[i] as number);
      return;
    }
    this.#high = high;
    this.#low = low;
  }

  /** Returns the sum multiplied by `scale`, a power of two. */
  scaledBy(scale: number): number {
    return (this.#high + this.#low) * (scale / this.#scale);
  }

  /** Returns the sum divided by `count`. */
  mean(count: number): number {
    const mean = (this.#high + this.#low) / count / this.#scale;
    if (Number.isFinite(mean) || count === 0 || !Number.isFinite(this.#high)) return mean;
    // Rounding alone can push the mean of values near the maximum out of range.
    return Math.sign(mean) * Math.min(Number.MAX_VALUE, Math.abs(this.#high / count / this.#scale));
  }

  clear(): void {
    this.#high = 0;
    this.#low = 0;
    this.#scale = 1;
  }
}
