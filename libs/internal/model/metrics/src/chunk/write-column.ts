/**
 * Writes a column in the smallest of the encodings in column-format.ts. Hot path: scratch buffers are shared
 * by all calls.
 */
import { varintBytes, zigzag, type ByteWriter } from './byte-writer.ts';
import {
  FLAG_FACTOR,
  FLAG_GAPS,
  Form,
  INTEGER_MAX,
  Other,
  POWERS_OF_TEN,
  ROWS_MAX,
  SPAN_MAX,
} from './column-format.ts';
import { choosePrediction, computeResiduals, Predictor } from './prediction.ts';
import { RICE_BYTES_MAX, writeRice } from './rice.ts';
import { writeXor } from './xor.ts';

const present = new Float64Array(ROWS_MAX);
const integers = new Float64Array(ROWS_MAX);
const differences = new Float64Array(ROWS_MAX);
/** Maximum size of a column's header, including the presence bitmap. */
const HEAD_BYTES_MAX = 64 + ROWS_MAX / 8;
const INT32_MAX = 2 ** 31 - 1;
/** Minimum encoded size of one step. */
const STEP_BYTES = 2;

/** Writes `count` (at least one) of `values`, starting at `from` and `stride` apart. NaN means absent. */
export function writeColumn(to: ByteWriter, values: Float64Array, count: number, from = 0, stride = 1): void {
  to.reserve(count * RICE_BYTES_MAX + HEAD_BYTES_MAX);
  if (isConstant(values, count, from, stride) && writeConstant(to, values[from] as number)) return;
  let presentCount = 0;
  for (let i = 0, at = from; i < count; i++, at += stride) {
    const value = values[at] as number;
    if (!Number.isNaN(value)) present[presentCount++] = value;
  }
  if (presentCount === 0) {
    to.u8(Form.other | (Other.absent << 2));
    return;
  }
  const start = to.at;
  to.at++;
  if (presentCount < count) writeGaps(to, values.subarray(from), count, stride);
  to.bytes[start] = writePresent(to, presentCount) | (presentCount < count ? FLAG_GAPS : 0);
}

/** About half of a host's series do not change. */
function isConstant(values: Float64Array, count: number, from: number, stride: number): boolean {
  const first = values[from] as number;
  for (let i = 1; i < count; i++) if (!Object.is(values[from + i * stride], first)) return false;
  return true;
}

/** Writes a line without a slope. Returns false, and writes nothing, if the value is no short decimal. */
function writeConstant(to: ByteWriter, value: number): boolean {
  present[0] = value;
  const exponent = toIntegers(1);
  if (exponent < 0) return false;
  to.u8((exponent << 2) | Form.line);
  to.signed(integers[0] as number);
  return true;
}

function writeGaps(to: ByteWriter, values: Float64Array, count: number, stride: number): void {
  for (let from = 0; from < count; from += 8) {
    let bits = 0;
    const end = Math.min(from + 8, count);
    for (let i = from; i < end; i++) if (!Number.isNaN(values[i * stride])) bits |= 1 << (i - from);
    to.u8(bits);
  }
}

/** Writes the first `count` values of `present` and returns the column's first byte. */
function writePresent(to: ByteWriter, count: number): number {
  const exponent = toIntegers(count);
  if (exponent < 0) return writeFloats(to, count);
  const begin = exponent << 2;
  const first = integers[0] as number;
  const slope = count === 1 ? 0 : (integers[1] as number) - first;
  if (isLine(slope, count)) {
    to.signed(first);
    if (slope !== 0) to.signed(slope);
    return begin | Form.line | (slope === 0 ? 0 : FLAG_FACTOR);
  }
  const factor = commonFactor(count);
  if (!rebase(factor, count)) return writeFloats(to, count);
  const head = begin | (factor === 1 ? 0 : FLAG_FACTOR);
  to.signed(first);
  if (factor !== 1) to.varint(factor);
  const start = to.at;
  writeCoded(to, count);
  if (!fitAsSteps(count, to.at - start)) return head | Form.coded;
  to.at = start;
  writeSteps(to, count);
  return head | Form.steps;
}

/**
 * Scales the values into `integers` by a power of ten. Returns the smallest exponent at which every value
 * round-trips bit for bit, or -1 if there is none.
 */
function toIntegers(count: number): number {
  let exponent = 0;
  let scale = 1;
  /** The values before this index were scaled with a smaller exponent and must be scaled again. */
  let from = 0;
  for (let i = 0; i < count; i++) {
    const value = present[i] as number;
    let integer = nearest(value * scale);
    while (integer / scale !== value || Math.abs(integer) > INTEGER_MAX || Object.is(value, -0)) {
      exponent++;
      if (exponent === POWERS_OF_TEN.length || Object.is(value, -0)) return -1;
      scale = POWERS_OF_TEN[exponent] as number;
      integer = nearest(value * scale);
      from = i;
    }
    integers[i] = integer;
  }
  for (let i = 0; i < from; i++) {
    const value = present[i] as number;
    const integer = nearest(value * scale);
    // The larger exponent can push an earlier value beyond the precision of float64.
    if (integer / scale !== value || Math.abs(integer) > INTEGER_MAX) return -1;
    integers[i] = integer;
  }
  return exponent;
}

/** Avoids `Math.round`, whose internal branch is unpredictable for scaled decimals. */
function nearest(value: number): number {
  return Math.floor(value + 0.5);
}

/** Rebases the integers on the first and divides them by `factor`. Returns false if one is out of range. */
function rebase(factor: number, count: number): boolean {
  const first = integers[0] as number;
  for (let i = 0; i < count; i++) {
    const distance = ((integers[i] as number) - first) / factor;
    if (Math.abs(distance) > SPAN_MAX) return false;
    integers[i] = distance;
  }
  return true;
}

function isLine(slope: number, count: number): boolean {
  for (let i = 2; i < count; i++)
    if ((integers[i] as number) - (integers[i - 1] as number) !== slope) return false;
  return Math.abs(slope) <= SPAN_MAX;
}

/** Returns the greatest common divisor of all deltas. */
function commonFactor(count: number): number {
  let factor = 0;
  for (let i = 1; i < count && factor !== 1; i++)
    factor = gcd(Math.abs((integers[i] as number) - (integers[i - 1] as number)), factor);
  return factor;
}

/** Euclid's algorithm. It switches to 32-bit integers when possible, where `%` is much cheaper. */
function gcd(one: number, other: number): number {
  let [a, b] = [one, other];
  while (a > INT32_MAX || b > INT32_MAX) {
    if (b === 0) return a;
    [a, b] = [b, a % b];
  }
  let [c, d] = [a | 0, b | 0];
  while (d !== 0) {
    const rest = c % d;
    c = d;
    d = rest;
  }
  return c;
}

/** Returns true if {@link writeSteps} would write at most `bytesMax` bytes. */
function fitAsSteps(count: number, bytesMax: number): boolean {
  let steps = 0;
  for (let i = 1; i < count; i++) steps += Number(integers[i] !== integers[i - 1]);
  let bytes = steps * STEP_BYTES + 1;
  for (let i = 1, last = 0; i < count && bytes <= bytesMax; i++) {
    const change = (integers[i] as number) - (integers[i - 1] as number);
    if (change === 0) continue;
    bytes += varintBytes(i - last) + varintBytes(zigzag(change)) - STEP_BYTES;
    last = i;
  }
  return bytes <= bytesMax;
}

/** Writes each change as the number of rows since the previous change and the delta, then a final zero. */
function writeSteps(to: ByteWriter, count: number): void {
  let last = 0;
  for (let i = 1; i < count; i++) {
    const change = (integers[i] as number) - (integers[i - 1] as number);
    if (change === 0) continue;
    to.varint(i - last);
    to.signed(change);
    last = i;
  }
  to.u8(0);
}

function writeCoded(to: ByteWriter, count: number): void {
  const prediction = choosePrediction(integers, count);
  computeResiduals(integers, count, prediction, differences);
  writeRice(to, differences, count - 1, prediction.predictor);
  if (prediction.predictor !== Predictor.last) to.signed(prediction.start);
}

function writeFloats(to: ByteWriter, count: number): number {
  const start = to.at;
  writeXor(to, present, count);
  if (to.at - start < count * 8) return Form.other | (Other.xor << 2);
  to.at = start;
  to.bytes.set(new Uint8Array(present.buffer, 0, count * 8), start);
  to.at += count * 8;
  return Form.other | (Other.raw << 2);
}
