/** The sampled response: one compressed message with the plain samples of all queries. */
import { BYTES, fieldsOf, FIXED64, ProtoReader, tagOf, uncompress, VARINT } from '@ringwatch/remote-write';
import { checkResponse, readItems, readLabel, readNested } from './fields.ts';
import type { HistogramSample } from './histogram-field.ts';
import { STALE_HIGH, STALE_LOW, writeValue, type Samples } from './samples.ts';

/** The media type of a request and of a sampled response. */
export const PROTOBUF_TYPE = 'application/x-protobuf';

export interface SampledSeries extends Samples {
  readonly labels: Map<string, string>;
  readonly histograms: readonly HistogramSample[];
}

interface Columns {
  readonly timestamps: number[];
  readonly values: number[];
  readonly stale: number[];
}

/** Three tags, the length, the value, and a time of at most 8 bytes. */
const SAMPLE_BYTES_MAX = 20;

/** The fields that follow the labels in a series' message. Consecutive results can be concatenated. */
export function encodeSampleFields(samples: Samples): Uint8Array {
  const bytes = new Uint8Array(samples.values.length * SAMPLE_BYTES_MAX);
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (let row = 0; row < samples.values.length; row++) {
    const start = at;
    bytes[start] = tagOf(2, BYTES);
    bytes[start + 2] = tagOf(1, FIXED64);
    writeValue(view, start + 3, samples, row);
    bytes[start + 11] = tagOf(2, VARINT);
    at = start + 12;
    let rest = samples.timestamps[row] as number;
    for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[at++] = (rest % 128) | 128;
    bytes[at++] = rest;
    bytes[start + 1] = at - start - 2;
  }
  return bytes.subarray(0, at);
}

/** Returns the series of each query. @throws {Fault} if the body is malformed, or expands too far. */
export function decodeSampledResponse(body: Uint8Array, bytesMax: number): SampledSeries[][] {
  const results = readItems(new ProtoReader(uncompress(body, bytesMax)));
  return Array.from(results, (result) => Array.from(readItems(new ProtoReader(result)), decodeSampledSeries));
}

/** @throws {Fault} `data_loss`. */
export function decodeSampledSeries(message: Buffer): SampledSeries {
  const reader = new ProtoReader(message);
  const labels = new Map<string, string>();
  const columns: Columns = { timestamps: [], values: [], stale: [] };
  const histograms: HistogramSample[] = [];
  while (reader.hasField) {
    const { at } = reader;
    const tag = reader.varint();
    if (tag === tagOf(1, BYTES)) readLabel(reader, labels);
    else if (tag === tagOf(2, BYTES)) readSample(reader, columns);
    else if (tag === tagOf(4, BYTES)) histograms.push(readHistogram(reader, at));
    else reader.skip(tag, fieldsOf(1, 2, 4));
  }
  checkResponse(reader);
  return {
    labels,
    histograms,
    timestamps: Float64Array.from(columns.timestamps),
    values: Float64Array.from(columns.values),
    stale: columns.stale.includes(1) ? Uint8Array.from(columns.stale) : undefined,
  };
}

/** The field is copied, so that it does not keep the whole response in memory. @param from its start. */
function readHistogram(reader: ProtoReader, from: number): HistogramSample {
  let timeMs = 0;
  readNested(reader, (tag) => {
    if (tag === tagOf(15, VARINT)) timeMs = reader.varint();
    else reader.skip(tag, fieldsOf(15));
  });
  return { timeMs, field: Buffer.from(reader.bytes.subarray(from, reader.at)) };
}

function readSample(reader: ProtoReader, { timestamps, values, stale }: Columns): void {
  const { view } = reader;
  let timeMs = 0;
  let at = -1;
  readNested(reader, (tag) => {
    if (tag === tagOf(1, FIXED64)) at = reader.fixed(8);
    else if (tag === tagOf(2, VARINT)) timeMs = reader.varint();
    else reader.skip(tag, fieldsOf(1, 2));
  });
  // Protobuf omits a value of 0.
  const value = at < 0 ? 0 : view.getFloat64(at, true);
  const isStale =
    Number.isNaN(value) &&
    view.getInt32(at, true) === STALE_LOW &&
    view.getInt32(at + 4, true) === STALE_HIGH;
  timestamps.push(timeMs);
  values.push(value);
  stale.push(isStale ? 1 : 0);
}
