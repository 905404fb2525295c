/**
 * Gorilla XOR compression of float64 values (Pelkonen et al., VLDB 2015). Each value is XORed with the
 * previous value. A zero bit means that they are equal. Otherwise a one bit is followed by the meaningful
 * bits, whose position and length are stored only if they do not fit the previous window.
 */
import { BitReader, BitWriter } from './bits.ts';
import type { ByteWriter } from './byte-writer.ts';

const LEADING_BITS = 5;
const LENGTH_BITS = 6;

export function writeXor(to: ByteWriter, values: Float64Array, count: number): void {
  const halves = new Uint32Array(values.buffer, values.byteOffset, count * 2);
  const out = new BitWriter(to.view, to.at);
  let [low, high] = [0, 0];
  let [leading, length] = [64, 0];
  for (let i = 0; i < count; i++) {
    const lowBits = ((halves[2 * i] as number) ^ low) >>> 0;
    const highBits = ((halves[2 * i + 1] as number) ^ high) >>> 0;
    low = halves[2 * i] as number;
    high = halves[2 * i + 1] as number;
    if (lowBits === 0 && highBits === 0) {
      out.put(0, 1);
      continue;
    }
    const zeros = Math.min(highBits === 0 ? 32 + Math.clz32(lowBits) : Math.clz32(highBits), 31);
    const trailing = lowBits === 0 ? 32 + trailingZeros(highBits) : trailingZeros(lowBits);
    if (zeros >= leading && 64 - trailing <= leading + length) out.put(0b10, 2);
    else {
      leading = zeros;
      length = 64 - zeros - trailing;
      out.put(0b11, 2);
      out.put(leading, LEADING_BITS);
      out.put(length - 1, LENGTH_BITS);
    }
    putMiddle(out, highBits, lowBits, leading, length);
  }
  to.at = out.end;
}

/** Writes the `length` bits that follow the first `leading` bits of a 64-bit value. */
function putMiddle(out: BitWriter, high: number, low: number, leading: number, length: number): void {
  const end = leading + length;
  if (end <= 32) {
    out.putLong((high >>> (32 - end)) % 2 ** length, length);
    return;
  }
  const fromHigh = Math.max(32 - leading, 0);
  out.putLong(high % 2 ** fromHigh, fromHigh);
  out.putLong(low >>> (64 - end), end - 32);
}

function trailingZeros(bits: number): number {
  return 31 - Math.clz32(bits & -bits);
}

/** @returns the offset after the values. @throws {RangeError} if `view` ends early. */
export function readXor(view: DataView, from: number, values: Float64Array, count: number): number {
  const halves = new Uint32Array(values.buffer, values.byteOffset, count * 2);
  const bits = new BitReader(view, from * 8);
  let [low, high] = [0, 0];
  let [leading, length] = [0, 1];
  for (let i = 0; i < count; i++) {
    if (bits.take(1) === 1) {
      if (bits.take(1) === 1) {
        leading = bits.take(LEADING_BITS);
        length = Math.min(bits.take(LENGTH_BITS) + 1, 64 - leading);
      }
      const end = leading + length;
      if (end <= 32) high ^= bits.takeLong(length) << (32 - end);
      else {
        high ^= bits.takeLong(32 - leading);
        low ^= bits.takeLong(end - 32) << (64 - end);
      }
    }
    halves[2 * i] = low;
    halves[2 * i + 1] = high;
  }
  return (bits.at + 7) >>> 3;
}
