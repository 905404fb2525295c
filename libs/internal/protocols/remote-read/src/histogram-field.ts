/** A native histogram in a sampled response: the message `prometheus.Histogram`, with float counts. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Buckets, Histogram } from '@ringwatch/promql/internal/histograms';

/** In the order of their codes. */
const RESET_HINTS = ['unknown', 'reset', 'not_reset', 'gauge'] as const;
const NEGATIVE_FIELDS = { spans: 8, counts: 10 };
const POSITIVE_FIELDS = { spans: 11, counts: 13 };

/** A field of a series' message. The histograms of a series must be in time order. */
export function encodeHistogramField(timeMs: number, histogram: Histogram): Uint8Array {
  const writer = new BinaryWriter().tag(4, WireType.LengthDelimited).fork();
  writer.tag(2, WireType.Bit64).double(histogram.count);
  writer.tag(3, WireType.Bit64).double(histogram.sum);
  writer.tag(4, WireType.Varint).sint32(histogram.schema);
  writer.tag(5, WireType.Bit64).double(histogram.zeroThreshold);
  writer.tag(7, WireType.Bit64).double(histogram.zeroCount);
  writeBuckets(writer, NEGATIVE_FIELDS, histogram.negative);
  writeBuckets(writer, POSITIVE_FIELDS, histogram.positive);
  writer.tag(14, WireType.Varint).uint32(RESET_HINTS.indexOf(histogram.resetHint));
  writer.tag(15, WireType.Varint).int64(timeMs);
  writeDoubles(writer, 16, histogram.customBounds ?? []);
  return writer.join().finish();
}

/** A span is a run of consecutive indexes. Its offset is the distance from the end of the previous span. */
function writeBuckets(
  writer: BinaryWriter,
  fields: typeof POSITIVE_FIELDS,
  { indexes, counts }: Buckets,
): void {
  let end = 0;
  for (let from = 0; from < indexes.length;) {
    const first = indexes[from] as number;
    let length = 1;
    while (indexes[from + length] === first + length) length++;
    writer.tag(fields.spans, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).sint32(first - end);
    writer.tag(2, WireType.Varint).uint32(length);
    writer.join();
    end = first + length;
    from += length;
  }
  writeDoubles(writer, fields.counts, counts);
}

function writeDoubles(writer: BinaryWriter, field: number, values: ArrayLike<number>): void {
  if (values.length === 0) return;
  const view = new DataView(new ArrayBuffer(values.length * Float64Array.BYTES_PER_ELEMENT));
  for (let i = 0; i < values.length; i++)
    view.setFloat64(i * Float64Array.BYTES_PER_ELEMENT, values[i] as number, true);
  writer.tag(field, WireType.LengthDelimited).bytes(new Uint8Array(view.buffer));
}
