/**
 * Adaptive Rice coding of signed integers. A code is the quotient in unary (ones, then a zero) followed by as
 * many remainder bits as the parameter specifies. The parameter is derived from a moving average of the
 * preceding numbers, so only its initial value is stored.
 *
 * 1. A quotient of {@link ESCAPE} ones is an escape: the number follows with an explicit length.
 * 2. The low bits of large numbers are stored verbatim, so that the coded part fits 32-bit arithmetic.
 *
 * Hot path: one load and a few shifts per number.
 */
import { BitReader, BitWriter, STEP_BITS } from './bits.ts';
import { unzigzag, zigzag, type ByteWriter } from './byte-writer.ts';

const ESCAPE = 20;
/** Width of the length field after an escape. */
const LENGTH_BITS = 5;
/** The coded part of a number is below 2^27. */
const CODED_BITS = 27;
/** The moving average is in fixed point, scaled by 16. */
const AVERAGE_SHIFT = 4;
/** Maximum encoded size of one number. */
export const RICE_BYTES_MAX = 16;
/** The first byte holds the initial parameter and a 3-bit tag for the caller. */
const PARAMETER_MASK = 0x1f;
const TAG_SHIFT = 5;
/** A reserved parameter value: the number of verbatim low bits follows, then the actual parameter. */
const HAS_LOW_BITS = 0x1f;

/** Returns the Rice parameter for a moving average: floor(log2(11/16 × average)). */
function parameterOf(average: number): number {
  return 31 - Math.clz32(((average - (average >> 2) - (average >> 4)) >> AVERAGE_SHIFT) | 1);
}

/**
 * Encodes integers of magnitude up to 2^52, with a `tag` below 8. The writer must have capacity for {@link
 * RICE_BYTES_MAX} bytes per number, plus 3.
 */
export function writeRice(to: ByteWriter, numbers: Float64Array, count: number, tag: number): void {
  let sum = 0;
  for (let i = 0; i < count; i++) sum += Math.abs(numbers[i] as number);
  // Zigzag encoding doubles the magnitudes.
  const lowBits = 2 * sum < 2 ** CODED_BITS ? 0 : lowBitsOf(numbers, count);
  const mean = (2 * sum) / count / (1 << lowBits);
  // The initial parameter is log2 of the mean, rounded.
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

/** Returns the number of low bits to store verbatim (invariant 2). */
function lowBitsOf(numbers: Float64Array, count: number): number {
  let greatest = 0;
  for (let i = 0; i < count; i++) greatest = Math.max(greatest, Math.abs(numbers[i] as number));
  return 2 * greatest < 2 ** CODED_BITS ? 0 : Math.floor(Math.log2(greatest)) + 2 - CODED_BITS;
}

/** The fast path for almost all columns. It inlines the bit writer to keep its state in registers. */
function writeCodes(to: ByteWriter, numbers: Float64Array, count: number, first: number): void {
  const { view } = to;
  let at = to.at | 0;
  let begun = 0;
  let begunBits = 0;
  let average = 1 << (AVERAGE_SHIFT + first);
  let next = parameterOf(average);
  for (let i = 0; i < count; i++) {
    const number = (numbers[i] as number) | 0;
    // Branch-free zigzag encoding: a branch on the sign would be unpredictable.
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
      // Without `| 0`, V8 boxes these variables throughout the loop.
      at = out.at | 0;
      begun = out.begun | 0;
      begunBits = out.begunBits | 0;
    }
  }
  to.at = begunBits > 0 ? at + 1 : at;
}

/** Encodes numbers whose low bits are stored verbatim. */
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

/** Returns the tag that was passed to `writeRice`. */
export function riceTag(view: DataView, from: number): number {
  return view.getUint8(from) >>> TAG_SHIFT;
}

/**
 * Decodes the output of `writeRice` at byte offset `from` into `numbers`, from index 1 up to `end`. At least
 * 3 bytes must follow the encoded data.
 * @returns the offset after the data.
 * @throws {RangeError} if `view` ends early.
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

/** Decodes numbers whose low bits are stored verbatim. */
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
