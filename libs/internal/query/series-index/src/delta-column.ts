/**
 * The column encoding of the head. Every replica encodes every sample, so it trades some size for speed:
 * decimal values become bit-packed deltas of one width. Other values use the encoding of stored chunks.
 *
 *     u8 exponent | z first | z smallest delta | u8 width | if the width is not 0: u8 shift | residuals
 *
 * A residual is a delta minus the smallest delta, divided by 2^shift. Hot path.
 */
import { readColumn, writeColumn, type ByteReader, type ByteWriter } from '@ringwatch/metrics';

export const COLUMN_VALUES_MAX = 128;

const SCALES = Float64Array.of(1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9);
/** 2^shift as a double, which multiplies without an overflow check. */
const FACTORS = Float64Array.from({ length: 31 }, (_, shift) => 2 ** shift);
/** In place of an exponent: the encoding of stored chunks follows. */
const GENERAL = 0xff;
/** Differences of deltas stay exact below this magnitude. */
const INTEGER_MAX = 2 ** 50;
/** A residual at any bit offset fits in one 32-bit word. */
const WIDTH_MAX = 25;

/** Keeps the arithmetic on deviations within 32 bits. */
const DEVIATION_MAX = 2 ** 30 - 1;

const integers = new Float64Array(COLUMN_VALUES_MAX);
/** Each delta minus the first delta. */
const deviations = new Int32Array(COLUMN_VALUES_MAX);

/** Writes `count` values, at least one, from `values[from]` on and `stride` apart. */
export function writeDeltaColumn(
  to: ByteWriter,
  values: Float64Array,
  count: number,
  from: number,
  stride = 1,
): void {
  to.reserve(32 + 4 * count);
  // A constant has the encoding of its first value alone.
  const length = isConstant(values, count, from, stride) ? 1 : count;
  let exponent = 0;
  while (exponent < SCALES.length && !scaleToIntegers(values, length, from, stride, exponent)) exponent++;
  const isWritten = exponent < SCALES.length && writeIntegers(to, length, exponent);
  if (isWritten) return;
  to.u8(GENERAL);
  writeColumn(to, values, count, from, stride);
}

/** Decodes to `into[first]` and on. It may read up to 8 bytes past the end of the column. */
export function readDeltaColumn(from: ByteReader, into: Float64Array, count: number, first = 0): void {
  const exponent = from.u8();
  if (exponent === GENERAL) return void readColumn(from, into.subarray(first), count);
  const scale = SCALES[exponent] as number;
  let integer = from.signed();
  const smallest = from.signed();
  const width = from.u8();
  if (width === 0 && smallest === 0) return void into.fill(integer / scale, first, first + count);
  const factor = width === 0 ? 0 : (FACTORS[from.u8()] as number);
  const mask = (1 << width) - 1;
  const { view, at } = from;
  into[first] = integer / scale;
  // `| 0` spares the loop its overflow checks.
  const end = (first + count) | 0;
  for (let i = (first + 1) | 0, bit = at << 3; i < end; i = (i + 1) | 0, bit = (bit + width) | 0) {
    const residual = (view.getInt32(bit >> 3, true) >> (bit & 7)) & mask;
    integer += smallest + residual * factor;
    into[i] = integer / scale;
  }
}

function isConstant(values: Float64Array, count: number, from: number, stride: number): boolean {
  const first = values[from] as number;
  for (let i = 1, at = from + stride; i < count; i++, at += stride) {
    const value = values[at] as number;
    if (value !== first || Object.is(value, -0)) return false;
  }
  return true;
}

/** Fills `integers`. @returns false if a value would not be restored bit for bit. */
function scaleToIntegers(
  values: Float64Array,
  count: number,
  from: number,
  stride: number,
  exponent: number,
): boolean {
  const scale = SCALES[exponent] as number;
  for (let i = 0; i < count; i++) {
    const value = values[from + i * stride] as number;
    const integer = Math.floor(value * scale + 0.5);
    if (integer / scale !== value || Math.abs(integer) > INTEGER_MAX || Object.is(value, -0)) return false;
    integers[i] = integer;
  }
  return true;
}

/** @returns false, and writes nothing, if the residuals are too wide. */
function writeIntegers(to: ByteWriter, count: number, exponent: number): boolean {
  const slope = count === 1 ? 0 : (integers[1] as number) - (integers[0] as number);
  let lowest = 0;
  let highest = 0;
  // Sizes in bytes are often multiples of a page, so their deltas end in zero bits.
  let usedBits = 1 << 30;
  for (let i = 1; i < count; i++) {
    const exact = (integers[i] as number) - (integers[i - 1] as number) - slope;
    if (Math.abs(exact) > DEVIATION_MAX) return false;
    const deviation = exact | 0;
    deviations[i] = deviation;
    lowest += negativePart(deviation - lowest);
    highest -= negativePart(highest - deviation);
    usedBits |= deviation;
  }
  const shift = 31 - Math.clz32(usedBits & -usedBits);
  const span = (highest - lowest) >> shift;
  if (span >= 1 << WIDTH_MAX) return false;
  const width = 32 - Math.clz32(span);
  to.u8(exponent);
  to.signed(integers[0] as number);
  to.signed(slope + lowest);
  to.u8(width);
  if (width === 0) return true;
  to.u8(shift);
  const { view } = to;
  let { at } = to;
  let word = 0;
  let bits = 0;
  for (let i = 1; i < count; i++) {
    word |= (((deviations[i] as number) - lowest) >> shift) << bits;
    view.setInt32(at, word, true);
    bits += width;
    at += bits >> 3;
    word = bits === 32 ? 0 : word >>> (bits & 24);
    bits &= 7;
  }
  to.at = at + Math.sign(bits);
  return true;
}

/** `Math.min(value, 0)` without a branch, which noisy values would mispredict. */
function negativePart(value: number): number {
  return value & (value >> 31);
}
