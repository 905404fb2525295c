/**
 * Decodes Prometheus' histogram chunks, which tsdb/docs/format/chunks.md in its repository specifies.
 * A sampled response cannot replace them: Prometheus 3.5 omits the bounds of custom buckets from it.
 */
import { CUSTOM_SCHEMA, type Histogram } from '@ringwatch/promql/internal/histograms';
import { BitReader, corruptChunk, XorFloat } from './chunk-bits.ts';
import { encodeHistogramField, encodeStaleField, type HistogramSample } from './histogram-field.ts';

/** The codes of the encodings in a chunk's message. */
export const HISTOGRAM_ENCODINGS = { integer: 2, float: 3 } as const;
/** The width of an integer, by the number of set bits before it. */
const INTEGER_WIDTHS = [0, 3, 6, 9, 12, 18, 25, 56, 64];
const GAUGE_FLAGS = 0b11;
/** The byte that announces a threshold of 64 bits, and the byte of the threshold 1. */
const THRESHOLD_BYTES = { float: 255, one: 244 };
/** The finest schema has 2^19 buckets on each side of zero. */
const INDEX_MAX = 2 ** 20;

/** A number of which a chunk has the first value, and then the changes. */
interface Column {
  readonly value: number;
  next(): void;
}

/** Decodes a sample when it is requested. @throws {Fault} `data_loss`. */
export function* decodeHistogramChunk(encoding: number, bytes: Uint8Array): Generator<HistogramSample> {
  const reader = new BitReader(bytes);
  const samples = reader.bits(16);
  if (samples === 0) return;
  const resetHint = reader.bits(8) >> 6 === GAUGE_FLAGS ? 'gauge' : 'unknown';
  const zeroThreshold = readThreshold(reader);
  const schema = checkSize(readInteger(reader, true), INDEX_MAX);
  // A bucket or a bound takes at least one bit.
  const positiveIndexes = readIndexes(reader, 8 * bytes.length);
  const negativeIndexes = readIndexes(reader, 8 * bytes.length);
  const customBounds = schema === CUSTOM_SCHEMA ? readBounds(reader, 8 * bytes.length) : undefined;
  const isFloat = encoding === HISTOGRAM_ENCODINGS.float;
  const open = (isSigned: boolean): Column =>
    isFloat ? new XorFloat(reader) : new DeltaInteger(reader, isSigned);
  const time = new DeltaInteger(reader, true);
  const count = open(false);
  const zeroCount = open(false);
  const sum = new XorFloat(reader);
  const positive = positiveIndexes.map(() => open(true));
  const negative = negativeIndexes.map(() => open(true));
  const buckets = [...positive, ...negative];
  for (let i = 0; i < samples; i++) {
    if (i > 0) for (const column of [time, count, zeroCount, sum]) column.next();
    const timeMs = checkSize(time.value, Number.MAX_SAFE_INTEGER);
    // A staleness marker has no buckets.
    if (sum.isStale) {
      yield { timeMs, field: encodeStaleField(timeMs) };
      continue;
    }
    if (i > 0) for (const bucket of buckets) bucket.next();
    const histogram: Histogram = {
      schema,
      count: count.value,
      sum: sum.value,
      zeroThreshold,
      zeroCount: zeroCount.value,
      positive: { indexes: positiveIndexes, counts: toCounts(positive, isFloat) },
      negative: { indexes: negativeIndexes, counts: toCounts(negative, isFloat) },
      customBounds,
      resetHint,
    };
    yield { timeMs, field: encodeHistogramField(timeMs, histogram) };
  }
}

/** After the first value, a chunk has the change of the step between two values. */
class DeltaInteger implements Column {
  value: number;
  #step = 0;

  constructor(
    private readonly reader: BitReader,
    isSigned: boolean,
  ) {
    this.value = readInteger(reader, isSigned);
  }

  next(): void {
    this.#step += readInteger(this.reader, true);
    this.value += this.#step;
  }
}

/** An integer bucket has its difference from the previous bucket. */
function toCounts(buckets: readonly Column[], isFloat: boolean): number[] {
  let count = 0;
  return buckets.map(({ value }) => {
    count = isFloat ? value : count + value;
    return count;
  });
}

function readInteger(reader: BitReader, isSigned: boolean): number {
  const width = INTEGER_WIDTHS[reader.ones(INTEGER_WIDTHS.length - 1)] as number;
  if (width <= 32) {
    const raw = reader.bits(width);
    return isSigned && raw > 2 ** (width - 1) ? raw - 2 ** width : raw;
  }
  // The sign is applied to the upper word, because a double cannot hold all the bits.
  const high = reader.bits(width - 32) >>> 0;
  const isNegative = isSigned && high >= 2 ** (width - 33);
  return (isNegative ? high - 2 ** (width - 32) : high) * 2 ** 32 + (reader.bits(32) >>> 0);
}

function readThreshold(reader: BitReader): number {
  const byte = reader.bits(8);
  if (byte === THRESHOLD_BYTES.float) return new XorFloat(reader).value;
  return byte === 0 ? 0 : 2 ** (byte - THRESHOLD_BYTES.one);
}

/** Expands the spans of one side. */
function readIndexes(reader: BitReader, countMax: number): number[] {
  const indexes: number[] = [];
  let next = 0;
  for (let spans = readInteger(reader, false); spans > 0; spans--) {
    const length = checkSize(readInteger(reader, false), countMax - indexes.length);
    next = checkSize(next + readInteger(reader, true), INDEX_MAX);
    for (let left = length; left > 0; left--) indexes.push(next++);
  }
  return indexes;
}

/** A bound is 1 more than its thousandths, or 0 and a float. */
function readBounds(reader: BitReader, countMax: number): number[] {
  return Array.from({ length: checkSize(readInteger(reader, false), countMax) }, () => {
    const code = readInteger(reader, false);
    return code === 0 ? new XorFloat(reader).value : (code - 1) / 1_000;
  });
}

function checkSize(number: number, max: number): number {
  if (Math.abs(number) > max) throw corruptChunk(`the number ${number} exceeds ${max}`);
  return number;
}
