/**
 * A request of remote write 1.0 that is encoded once. Only its timestamps and values change for each send.
 */

export type SeriesLabels = Readonly<Record<string, string>>;

/** The size of a current millisecond timestamp as a varint. */
const TIME_BYTES = 6;
/** The tag of a Snappy literal with a three-byte length. */
const LONG_LITERAL = 62 << 2;

/** @param next is called once per send, and returns the value of each series by its index. */
export function patchedRequest(
  labelSets: readonly SeriesLabels[],
  next: () => (series: number) => number,
): { readonly bytes: Buffer; advance(timeMs: number): void } {
  const series = labelSets.map(timeSeries);
  const message = Buffer.concat(series);
  // Snappy's block format without compression, so that timestamps have fixed offsets.
  const literal = Buffer.alloc(4, LONG_LITERAL);
  literal.writeUIntLE(message.length - 1, 1, 3);
  const header = Buffer.concat([varint(message.length), literal]);
  const bytes = Buffer.concat([header, message]);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let end = header.length;
  const offsets = series.map(({ length }) => (end += length) - TIME_BYTES);
  const advance = (timeMs: number): void => {
    const [time, valueOf] = [varint(timeMs), next()];
    for (let n = 0; n < offsets.length; n++) {
      const at = offsets[n] as number;
      for (let i = 0; i < TIME_BYTES; i++) bytes[at + i] = time[i] as number;
      // The timestamp's tag lies between the value and the timestamp.
      view.setFloat64(at - 9, valueOf(n), true);
    }
  };
  return { bytes, advance };
}

/** The field `timeseries` of a WriteRequest with one sample, whose time is last. */
function timeSeries(labels: SeriesLabels): Buffer {
  const sample = Buffer.alloc(1 + 8 + 1 + TIME_BYTES);
  sample[0] = (1 << 3) | 1;
  sample[9] = 2 << 3;
  const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
  const fields = sorted.map(([name, text]) =>
    field(1, field(1, Buffer.from(name)), field(2, Buffer.from(text))),
  );
  return field(1, ...fields, field(2, sample));
}

/** Encodes a length-delimited protobuf field. */
function field(number: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([varint((number << 3) | 2), varint(content.length), content]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  for (; value >= 128; value = Math.floor(value / 128)) bytes.push((value % 128) | 128);
  return Buffer.from([...bytes, value]);
}
