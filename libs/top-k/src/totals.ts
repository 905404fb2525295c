/** The running aggregate of a group at every step. Its columns share one buffer, which is copied at once. */
export class Totals {
  static readonly BYTES_PER_STEP = 25;

  readonly cells: Float64Array;
  /** The number of values so far. */
  readonly counts: Float64Array;
  /** The sum, the extreme, or for a variance the mean. */
  readonly values: Float64Array;
  /** The rounding error of the sum, or the sum of the squared distances to the mean. */
  readonly errors: Float64Array;
  /** For `avg`: 1 where the sum has overflowed, and is scaled down since. */
  readonly isScaled: Uint8Array;

  constructor(steps: number) {
    this.cells = new Float64Array(3 * steps + Math.ceil(steps / 8));
    this.counts = this.cells.subarray(0, steps);
    this.values = this.cells.subarray(steps, 2 * steps);
    this.errors = this.cells.subarray(2 * steps, 3 * steps);
    this.isScaled = new Uint8Array(this.cells.buffer, 24 * steps, steps);
  }
}
