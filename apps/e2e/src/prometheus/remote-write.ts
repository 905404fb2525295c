/** A minimal client of Prometheus' remote write protocol 1.0, which loads data into the reference servers. */
import { parseSeriesKey, type Labels } from '@ringwatch/metrics';

export interface WrittenSeries {
  readonly labels: Labels;
  /** Unix milliseconds, ascending. */
  readonly timesMs: readonly number[];
  readonly values: readonly number[];
  /** Adds a native histogram whose count differs from the total of its buckets. */
  readonly hasInvalidHistogram?: boolean;
}

interface MarkedSeries extends Omit<WrittenSeries, 'values'> {
  /** `null` is a staleness marker. */
  readonly values: readonly (number | null)[];
}

/** The two tags, the length, the value, and a time of at most 7 bytes. */
const SAMPLE_BYTES_MAX = 19;
const STALE_BITS = 0x7ff0_0000_0000_0002n;
/** The field `count_int` of a histogram. */
const COUNT_OF_ONE = Buffer.from([8, 1]);
/** The tag of a Snappy literal whose length follows in four bytes. */
const LONG_LITERAL = 63 << 2;

/** The labels that ringwatch documents for the series `key` of a host. */
export function expectedLabels(hostId: string, hostLabels: Labels, key: string): Labels {
  const { name, labels: own } = parseSeriesKey(key);
  const labels: Record<string, string> = {
    __name__: name,
    instance: hostId,
    job: 'ringwatch',
    ...hostLabels,
  };
  for (const [label, value] of own)
    labels[Object.hasOwn(labels, label) ? `exported_${label}` : label] = value;
  return labels;
}

/** Encodes a `WriteRequest` as one uncompressed Snappy block. */
export function encodeWriteRequest(series: readonly MarkedSeries[]): Buffer<ArrayBuffer> {
  return toSnappyBlock(Buffer.concat(series.map((one) => seriesField(labelFields(one.labels), one))));
}

export function toSnappyBlock(message: Buffer): Buffer<ArrayBuffer> {
  const literal = Buffer.alloc(5, LONG_LITERAL);
  literal.writeUInt32LE(message.length - 1, 1);
  return Buffer.concat([varint(message.length), literal, message]);
}

/** @throws unless the server at `url` accepts every sample. */
export async function remoteWrite(url: string, body: Buffer<ArrayBuffer>): Promise<void> {
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
  const text = await response.text();
  if (!response.ok) throw new Error(`remote write to ${url} failed with status ${response.status}: ${text}`);
}

/** Encodes one series of a request. @param labels the result of {@link labelFields}. */
export function seriesField(labels: Buffer, series: Omit<MarkedSeries, 'labels'>): Buffer {
  const histograms = series.hasInvalidHistogram === true ? [field(4, COUNT_OF_ONE)] : [];
  return field(1, labels, sampleFields(series), ...histograms);
}

export function labelFields(labels: Labels): Buffer {
  const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
  return Buffer.concat(
    sorted.map(([name, value]) => field(1, field(1, Buffer.from(name)), field(2, Buffer.from(value)))),
  );
}

function sampleFields({ timesMs, values }: Omit<MarkedSeries, 'labels'>): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * SAMPLE_BYTES_MAX);
  let at = 0;
  for (let i = 0; i < values.length; i++) {
    const start = at;
    bytes[start] = (2 << 3) | 2;
    bytes[start + 2] = (1 << 3) | 1;
    if (values[i] === null) bytes.writeBigUInt64LE(STALE_BITS, start + 3);
    else bytes.writeDoubleLE(values[i] as number, start + 3);
    bytes[start + 11] = 2 << 3;
    at = writeVarint(bytes, start + 12, timesMs[i] as number);
    bytes[start + 1] = at - start - 2;
  }
  return bytes.subarray(0, at);
}

export function field(number: number, ...parts: readonly Buffer[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return Buffer.concat([varint((number << 3) | 2), varint(length), ...parts]);
}

export function varint(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  return bytes.subarray(0, writeVarint(bytes, 0, value));
}

/** @returns the offset after the varint. */
function writeVarint(bytes: Buffer, offset: number, value: number): number {
  let [at, rest] = [offset, value];
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[at++] = (rest % 128) | 128;
  bytes[at] = rest;
  return at + 1;
}
