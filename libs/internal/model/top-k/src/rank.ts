import { Kernel } from './kernel.ts';

/**
 * Returns the indices of the `k` highest (`top`) or lowest (`bottom`) values, best first. Of equal values
 * the lower index comes first, and NaN comes last. There are fewer than `k` indices only if there are fewer
 * values.
 */
export function rank(values: Float64Array, k: number, order: 'top' | 'bottom' = 'top'): Uint32Array {
  const count = Math.min(Math.trunc(k), values.length);
  if (!(count > 0)) return new Uint32Array(0);
  const kernel = Kernel.acquire(undefined, values.byteLength + 4 * count);
  const indices = kernel.heap + values.byteLength;
  kernel.doubles.set(values, kernel.heap / 8);
  kernel.call.rank(kernel.heap, values.length, count, order === 'top' ? 1 : -1, indices);
  return new Uint32Array(kernel.integers.subarray(indices / 4, indices / 4 + count));
}
