/** Writes samples as JSON. Converting numbers to text is the main cost of a large response. */
import { Kernel } from './kernel.ts';

/** A pair has two numbers of at most 25 bytes, a comma before it, and five more characters. */
const POINT_BYTES_MAX = 56;
/** The kernel may overwrite this many bytes after the text. */
const SLACK_BYTES = 32;

const encoder = new TextEncoder();

/**
 * Returns the pairs `,[seconds,"value"]` as UTF-8. The bytes are valid until the next call of any kernel.
 * @param format formats the numbers below 1e-6 and from 2^53 on, in at most 25 ASCII characters.
 */
export function pointText(
  timesMs: Float64Array,
  values: Float64Array,
  format: (value: number) => string,
): Uint8Array {
  const rows = values.length;
  const size = 8 + rows * (16 + POINT_BYTES_MAX) + SLACK_BYTES;
  const { call, heap, bytes, doubles, integers } = Kernel.acquire(undefined, size);
  const endCell = heap / 4;
  const timesAt = heap + 8;
  const valuesAt = timesAt + 8 * rows;
  const textAt = valuesAt + 8 * rows;
  doubles.set(timesMs, timesAt / 8);
  doubles.set(values, valuesAt / 8);
  integers[endCell] = textAt;
  let row = call.writePoints(timesAt, valuesAt, 0, rows, heap);
  while (row < rows) {
    const text = `,[${(timesMs[row] as number) / 1_000},"${format(values[row] as number)}"]`;
    const end: number = integers[endCell];
    integers[endCell] = end + encoder.encodeInto(text, bytes.subarray(end)).written;
    row = call.writePoints(timesAt, valuesAt, row + 1, rows, heap);
  }
  return bytes.subarray(textAt, integers[endCell]);
}
