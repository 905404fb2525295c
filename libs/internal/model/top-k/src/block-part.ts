/** Decodes the chunks of one part of a history block. Hot path. */
import { Kernel } from './kernel.ts';

/** The rows `from` to `to - 1` of one chunk, which has at most 480 `rows`. */
export interface ChunkSlice {
  readonly chunk: number;
  readonly rows: number;
  readonly from: number;
  readonly to: number;
}

/** Some rows of a part. The slices are ascending. */
export interface PartRows {
  /** From the first chunk to the end of the checksum, which the caller has verified. */
  readonly bytes: Uint8Array;
  readonly slices: readonly ChunkSlice[];
}

const SLICE_BYTES = 16;

/**
 * Decodes the first `wanted` of at most eight columns, and passes each that is not all zeros to `take`. Its
 * array is valid only during that call.
 * @throws {RangeError} if the part is corrupt.
 */
export function readPart(
  part: PartRows,
  { width, wanted }: { readonly width: number; readonly wanted: number },
  take: (column: number, values: Float64Array) => void,
): void {
  const rows = part.slices.reduce((sum, { from, to }) => sum + to - from, 0);
  const { kernel, bytes, slices } = loadPart(part, 8 * wanted * rows);
  const { call, heap, doubles } = kernel;
  const mask = call.readPart(bytes, part.bytes.length, slices, part.slices.length, width, wanted, heap, rows);
  if (mask < 0) throw new RangeError('a chunk has an invalid column');
  for (let column = 0; mask >> column !== 0; column++) {
    const at = heap / 8 + column * rows;
    if ((mask & (1 << column)) !== 0) take(column, doubles.subarray(at, at + rows));
  }
}

/** Copies a part to the kernel, after `freeBytes` at the start of its heap. @returns its addresses. */
export function loadPart(
  part: PartRows,
  freeBytes: number,
): { readonly kernel: Kernel; readonly bytes: number; readonly slices: number } {
  const sliceBytes = SLICE_BYTES * part.slices.length;
  const kernel = Kernel.borrow(freeBytes + sliceBytes + part.bytes.length);
  const slices = kernel.heap + freeBytes;
  const { integers } = kernel;
  let at = slices / 4;
  for (const { chunk, rows, from, to } of part.slices) {
    integers[at++] = chunk;
    integers[at++] = rows;
    integers[at++] = from;
    integers[at++] = to;
  }
  kernel.bytes.set(part.bytes, slices + sliceBytes);
  return { kernel, slices, bytes: slices + sliceBytes };
}
