/** Cuts short-lived arrays from shared slabs, because a buffer of its own costs more than its cells. */

/** Below the size from which the allocator maps each buffer separately. */
const SLAB_CELLS = 28_672;

let slab = new Float64Array(0);
let used = 0;

/** Returns zeros. The array keeps its whole slab in memory, and its buffer must not be transferred. */
export function allocateCells(count: number): Float64Array {
  if (count > SLAB_CELLS / 4) return new Float64Array(count);
  if (used + count > slab.length) {
    slab = new Float64Array(SLAB_CELLS);
    used = 0;
  }
  used += count;
  return slab.subarray(used - count, used);
}
