/**
 * Whole numbers of either sign as bits, by Rice codes whose parameter follows the numbers: a quotient as so
 * many ones and a zero, then as many low bits as the parameter says. It comes from a moving average of the
 * numbers before, so nothing tells it but the first one.
 *
 * 1. A quotient of {@link ESCAPE} ones says that the number follows in its full length.
 * 2. Of great numbers the low bits stand apart, as they are: what is coded fits 32-bit arithmetic.
 *
 * Hot path: one load and a few shifts for each number.
 */
import { BitReader, BitWriter, STEP_BITS } from './bits.ts';
import { unzigzag, zigzag, type ByteWriter } from './byte-writer.ts';

const ESCAPE = 20;
/** Bits that say how long a number is after an escape. */
const LENGTH_BITS = 5;
/** What is coded is below 2^27. */
const CODED_BITS = 27;
/** The average is kept 16 times as large. */
const AVERAGE_SHIFT = 4;
/** A number is written in so many bytes at most. */
export const RICE_BYTES_MAX = 16;
/** The first byte has the first parameter, and three bits that are the caller's. */
const PARAMETER_MASK = 0x1f;
const TAG_SHIFT = 5;
/** In place of a parameter: how many low bits stand apart follows, then the parameter. */
const HAS_LOW_BITS = 0x1f;

/** The parameter for numbers of an average: the logarithm of 11/16 of it. */
function parameterOf(average: number): number {
  return 31 - Math.clz32(((average - (average >> 2) - (average >> 4)) >> AVERAGE_SHIFT) | 1);
}

/**
 * Writes whole numbers of up to 2^52, with a `tag` below 8. There must be room for {@link RICE_BYTES_MAX}
 * bytes each, and 3 more.
 */
export function writeRice(to: ByteWriter, numbers: Float64Array, count: number, tag: number): void {
  let sum = 0;
  for (let i = 0; i < count; i++) sum += Math.abs(numbers[i] as number);
  // Twice as large once they are positive.
  const lowBits = 2 * sum < 2 ** CODED_BITS ? 0 : lowBitsOf(numbers, count);
  const mean = (2 * sum) / count / (1 << lowBits);
  // Its logarithm, rounded.
  const first = Math.min(31 - Math.clz32((mean * Math.SQRT2) | 1), CODED_BITS - 1);
  if (lowBits === 0) {
    to.u8((tag << TAG_SHIFT) | first);
    writeCodes(to, numbers, count, first);
  } else {
    to.u8((tag << TAG_SHIFT) | HAS_LOW_BITS);
    to.u8(lowBits);
    to.u8(first);
    writeLongCodes(to, numbers, count, first, lowBits);
  }
}

/** Invariant 2: how many stand apart. */
function lowBitsOf(numbers: Float64Array, count: number): number {
  let greatest = 0;
  for (let i = 0; i < count; i++) greatest = Math.max(greatest, Math.abs(numbers[i] as number));
  return 2 * greatest < 2 ** CODED_BITS ? 0 : Math.floor(Math.log2(greatest)) + 2 - CODED_BITS;
}

/** Nearly all numbers: the bits that are begun stay in registers. */
function writeCodes(to: ByteWriter, numbers: Float64Array, count: number, first: number): void {
  const { view } = to;
  let at = to.at | 0;
  let begun = 0;
  let begunBits = 0;
  let average = 1 << (AVERAGE_SHIFT + first);
  let next = parameterOf(average);
  for (let i = 0; i < count; i++) {
    const number = (numbers[i] as number) | 0;
    // Without a branch, which would be taken half of the time.
    const coded = (number << 1) ^ (number >> 31);
    const parameter = next;
    next = parameterOf(average);
    average = (average + coded - (average >> AVERAGE_SHIFT)) | 0;
    const quotient = coded >> parameter;
    const length = (quotient + 1 + parameter) | 0;
    if (quotient < ESCAPE && length <= STEP_BITS) {
      const code = (((2 << quotient) - 2) << parameter) | (coded & ((1 << parameter) - 1));
      const word = begun | ((code << (32 - length)) >>> begunBits);
      view.setInt32(at, word);
      const bits = begunBits + length;
      at += bits >> 3;
      begun = word << (bits & 24);
      begunBits = bits & 7;
    } else {
      const out = new BitWriter(view, at, begun, begunBits);
      putCoded(out, coded, parameter);
      // Without `| 0` the engine keeps them as objects all through the loop.
      at = out.at | 0;
      begun = out.begun | 0;
      begunBits = out.begunBits | 0;
    }
  }
  to.at = begunBits > 0 ? at + 1 : at;
}

/** Numbers of which the low bits stand apart. */
function writeLongCodes(
  to: ByteWriter,
  numbers: Float64Array,
  count: number,
  first: number,
  lowBits: number,
): void {
  const unit = 2 ** lowBits;
  const out = new BitWriter(to.view, to.at);
  let average = 1 << (AVERAGE_SHIFT + first);
  let next = parameterOf(average);
  for (let i = 0; i < count; i++) {
    const number = zigzag(numbers[i] as number);
    const coded = Math.floor(number / unit);
    const parameter = next;
    next = parameterOf(average);
    average += coded - (average >> AVERAGE_SHIFT);
    putCoded(out, coded, parameter);
    out.putLong(number % unit, lowBits);
  }
  to.at = out.end;
}

function putCoded(out: BitWriter, coded: number, parameter: number): void {
  const quotient = coded >>> parameter;
  const low = coded & ((1 << parameter) - 1);
  const bits = quotient + 1 + parameter;
  if (quotient >= ESCAPE) {
    const length = 32 - Math.clz32(coded);
    out.put((1 << ESCAPE) - 1, ESCAPE);
    out.put(length, LENGTH_BITS);
    out.putLong(coded, length);
  } else if (bits <= STEP_BITS) out.put((((2 << quotient) - 2) << parameter) | low, bits);
  else {
    out.put((2 << quotient) - 2, quotient + 1);
    out.putLong(low, parameter);
  }
}

/** The tag that `writeRice` was given. */
export function riceTag(view: DataView, from: number): number {
  return view.getUint8(from) >>> TAG_SHIFT;
}

/**
 * Reads what `writeRice` wrote at the byte `from` into the numbers before `end`, but for the first; 3 bytes
 * at least have to follow. @returns the place after it.
 * @throws {RangeError} when `view` ends before.
 */
export function readRice(view: DataView, from: number, numbers: Float64Array, end: number): number {
  const parameter = view.getUint8(from) & PARAMETER_MASK;
  if (parameter === HAS_LOW_BITS) return readLong(view, from, numbers, end);
  let slow: BitReader | undefined;
  let average = 1 << (AVERAGE_SHIFT + Math.min(parameter, CODED_BITS - 1));
  let at = (from + 1) * 8;
  let next = parameterOf(average);
  for (let i = 1; i < end; i++) {
    const parameter = next;
    next = parameterOf(average);
    const word = view.getInt32(at >>> 3) << (at & 7);
    const quotient = Math.clz32(~word);
    let coded = 0;
    if (quotient < ESCAPE && quotient + 1 + parameter <= STEP_BITS) {
      coded = (quotient << parameter) | (((word << (quotient + 1)) >>> 1) >>> (31 - parameter));
      at += quotient + 1 + parameter;
    } else {
      slow ??= new BitReader(view, 0);
      slow.at = at;
      coded = takeCoded(slow, parameter) | 0;
      at = slow.at | 0;
    }
    numbers[i] = (coded >>> 1) ^ -(coded & 1);
    average = (average + coded - (average >> AVERAGE_SHIFT)) | 0;
  }
  return (at + 7) >>> 3;
}

function takeCoded(from: BitReader, parameter: number): number {
  let quotient = 0;
  while (quotient < ESCAPE && from.take(1) === 1) quotient++;
  if (quotient === ESCAPE) return from.takeLong(Math.min(from.take(LENGTH_BITS), CODED_BITS));
  return ((quotient << parameter) | from.takeLong(parameter)) & (2 ** CODED_BITS - 1);
}

/** Numbers of which the low bits stand apart. */
function readLong(view: DataView, from: number, numbers: Float64Array, end: number): number {
  const lowBits = Math.min(view.getUint8(from + 1), 53 - CODED_BITS);
  const bits = new BitReader(view, (from + 3) * 8);
  let average = 1 << (AVERAGE_SHIFT + Math.min(view.getUint8(from + 2), CODED_BITS - 1));
  let next = parameterOf(average);
  for (let i = 1; i < end; i++) {
    const parameter = next;
    next = parameterOf(average);
    const coded = takeCoded(bits, parameter);
    numbers[i] = unzigzag(coded * 2 ** lowBits + bits.takeLong(lowBits));
    average += coded - (average >> AVERAGE_SHIFT);
  }
  return (bits.at + 7) >>> 3;
}
