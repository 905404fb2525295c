/**
 * Decompresses snappy's block format (google/snappy, format_description.txt). Tested by snappy.spec.ts.
 *
 * The declared length is checked before any memory is allocated: against the limit, and against what the body
 * can expand to.
 */
import { Fault } from '@ringwatch/kernel';

/** The densest element, a copy of 64 bytes, has 3 bytes. */
const EXPANSION_MAX = 22;
/** Bytes are copied four at a time, which may write past the end of an element. */
const SLACK = 4;
/** Above this length, a native copy is faster than a loop. */
const LOOP_BYTES_MAX = 64;

/**
 * @param scratch receives the output if it is large enough.
 * @throws {Fault} `invalid_argument`: `body_too_large`, `malformed_snappy`.
 */
export function uncompress(input: Uint8Array, bytesMax: number, scratch?: Buffer): Buffer {
  let [length, at] = [0, 0];
  for (let byte = 0x80; byte >= 0x80; at++) {
    if (at === input.length || at === 5) throw malformed('it does not start with a length');
    byte = input[at] as number;
    length += (byte & 0x7f) * 2 ** (7 * at);
  }
  if (length > bytesMax) {
    const detail = `the body declares ${length} bytes after decompression (limit ${bytesMax})`;
    throw new Fault('invalid_argument', `${detail}; send smaller requests`, { reason: 'body_too_large' });
  }
  if (length > input.length * EXPANSION_MAX)
    throw malformed(`${input.length} bytes cannot expand to the declared ${length}`);
  const output = scratch && scratch.length >= length + SLACK ? scratch : Buffer.allocUnsafe(length + SLACK);
  expand(input, at, output, length);
  return output.subarray(0, length);
}

function expand(input: Uint8Array, start: number, output: Buffer, length: number): void {
  const source = new DataView(input.buffer, input.byteOffset, input.length);
  const target = new DataView(output.buffer, output.byteOffset, output.length);
  const end = input.length;
  let at = start;
  let to = 0;
  while (at < end) {
    const tag = input[at++] as number;
    const kind = tag & 3;
    let size = (tag >>> 2) + 1;
    if (kind === 0) {
      if (size > 60) {
        const width = size - 60;
        size = littleEndian(input, at, width) + 1;
        at += width;
      }
      if (size > end - at || size > length - to) throw malformed(`the literal at byte ${at} is too long`);
      if (size > LOOP_BYTES_MAX || at + size + SLACK > end) output.set(input.subarray(at, at + size), to);
      else for (let i = 0; i < size; i += 4) target.setInt32(to + i, source.getInt32(at + i, true), true);
      at += size;
    } else {
      const width = kind === 3 ? 4 : kind;
      if (width > end - at) throw malformed('it is truncated');
      let offset: number;
      if (kind === 1) {
        size = ((tag >>> 2) & 7) + 4;
        offset = ((tag >>> 5) << 8) | (input[at] as number);
      } else offset = kind === 2 ? source.getUint16(at, true) : source.getUint32(at, true);
      if (offset === 0 || offset > to || size > length - to)
        throw malformed(`the copy at byte ${at} is out of range`);
      at += width;
      const from = to - offset;
      if (offset < 4) for (let i = 0; i < size; i++) output[to + i] = output[from + i] as number;
      else for (let i = 0; i < size; i += 4) target.setInt32(to + i, target.getInt32(from + i, true), true);
    }
    to += size;
  }
  if (to !== length) throw malformed(`it expands to ${to} bytes, not the declared ${length}`);
}

function littleEndian(input: Uint8Array, at: number, width: number): number {
  let value = 0;
  for (let i = width - 1; i >= 0; i--) value = value * 256 + (input[at + i] ?? 0);
  return value;
}

function malformed(problem: string): Fault {
  return new Fault('invalid_argument', `the body is not in snappy's block format: ${problem}`, {
    reason: 'malformed_snappy',
  });
}
