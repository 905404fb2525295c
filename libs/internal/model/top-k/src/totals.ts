/** Small totals share a slab, because each `ArrayBuffer` costs an allocation outside the heap. */
const SLAB_BYTES = 8_192;
let slab = new ArrayBuffer(0);
let usedBytes = 0;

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
    this.cells = allocate(3 * steps + Math.ceil(steps / 8));
    const { buffer, byteOffset } = this.cells;
    this.counts = new Float64Array(buffer, byteOffset, steps);
    this.values = new Float64Array(buffer, byteOffset + 8 * steps, steps);
    this.errors = new Float64Array(buffer, byteOffset + 16 * steps, steps);
    this.isScaled = new Uint8Array(buffer, byteOffset + 24 * steps, steps);
  }
}

function allocate(cells: number): Float64Array {
  const bytes = 8 * cells;
  if (bytes > SLAB_BYTES / 8) return new Float64Array(cells);
  if (usedBytes + bytes > slab.byteLength) {
    slab = new ArrayBuffer(SLAB_BYTES);
    usedBytes = 0;
  }
  usedBytes += bytes;
  return new Float64Array(slab, usedBytes - bytes, cells);
}
