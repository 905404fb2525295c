/**
 * A native histogram in a sampled response: the message `prometheus.Histogram`. It has integer counts where
 * possible, because Prometheus 3.5 fails a range selector over float counts from a sampled response.
 */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Histogram } from '@ringwatch/promql/internal/histograms';
import { STALE_HIGH, STALE_LOW } from './samples.ts';

export interface HistogramSample {
  readonly timeMs: number;
  /** A field of a series' message, which is the same in remote_write 1.0. */
  readonly field: Uint8Array;
}

/** In the order of their codes. */
const RESET_HINTS = ['unknown', 'reset', 'not_reset', 'gauge'] as const;
const FIELDS = {
  negative: { spans: 8, deltas: 9, counts: 10 },
  positive: { spans: 11, deltas: 12, counts: 13 },
};

/** A field of a series' message. The histograms of a series must be in time order. */
export function encodeHistogramField(timeMs: number, histogram: Histogram): Uint8Array {
  const writer = new BinaryWriter().tag(4, WireType.LengthDelimited).fork();
  const isInteger = hasIntegerCounts(histogram);
  if (isInteger) writer.tag(1, WireType.Varint).uint64(histogram.count);
  else writer.tag(2, WireType.Bit64).double(histogram.count);
  writer.tag(3, WireType.Bit64).double(histogram.sum);
  writer.tag(4, WireType.Varint).sint32(histogram.schema);
  writer.tag(5, WireType.Bit64).double(histogram.zeroThreshold);
  if (isInteger) writer.tag(6, WireType.Varint).uint64(histogram.zeroCount);
  else writer.tag(7, WireType.Bit64).double(histogram.zeroCount);
  for (const side of ['negative', 'positive'] as const) {
    const { indexes, counts } = histogram[side];
    writeSpans(writer, FIELDS[side].spans, indexes);
    if (isInteger) writeDeltas(writer, FIELDS[side].deltas, counts);
    else writeDoubles(writer, FIELDS[side].counts, counts);
  }
  writer.tag(14, WireType.Varint).uint32(RESET_HINTS.indexOf(histogram.resetHint));
  writer.tag(15, WireType.Varint).int64(timeMs);
  writeDoubles(writer, 16, histogram.customBounds ?? []);
  return writer.join().finish();
}

/** The field of a staleness marker. */
export function encodeStaleField(timeMs: number): Uint8Array {
  const writer = new BinaryWriter().tag(4, WireType.LengthDelimited).fork();
  writer.tag(3, WireType.Bit64).fixed32(STALE_LOW).fixed32(STALE_HIGH);
  return writer.tag(15, WireType.Varint).int64(timeMs).join().finish();
}

/** Prometheus requires the buckets of an integer histogram to add up to its count. */
function hasIntegerCounts({ count, zeroCount, negative, positive }: Histogram): boolean {
  const counts = [zeroCount, ...Array.from(negative.counts), ...Array.from(positive.counts)];
  const areWhole = [count, ...counts].every((value) => Number.isSafeInteger(value) && value >= 0);
  return areWhole && counts.reduce((sum, value) => sum + value) === count;
}

/** A span is a run of consecutive indexes. Its offset is the distance from the end of the previous span. */
function writeSpans(writer: BinaryWriter, field: number, indexes: ArrayLike<number>): void {
  let end = 0;
  for (let from = 0; from < indexes.length;) {
    const first = indexes[from] as number;
    let length = 1;
    while (indexes[from + length] === first + length) length++;
    writer.tag(field, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).sint32(first - end);
    writer.tag(2, WireType.Varint).uint32(length);
    writer.join();
    end = first + length;
    from += length;
  }
}

function writeDeltas(writer: BinaryWriter, field: number, counts: ArrayLike<number>): void {
  if (counts.length === 0) return;
  writer.tag(field, WireType.LengthDelimited).fork();
  for (let i = 0; i < counts.length; i++) writer.sint64((counts[i] as number) - (counts[i - 1] ?? 0));
  writer.join();
}

function writeDoubles(writer: BinaryWriter, field: number, values: ArrayLike<number>): void {
  if (values.length === 0) return;
  const view = new DataView(new ArrayBuffer(values.length * Float64Array.BYTES_PER_ELEMENT));
  for (let i = 0; i < values.length; i++)
    view.setFloat64(i * Float64Array.BYTES_PER_ELEMENT, values[i] as number, true);
  writer.tag(field, WireType.LengthDelimited).bytes(new Uint8Array(view.buffer));
}
