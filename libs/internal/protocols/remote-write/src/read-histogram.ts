/** Reads a `Histogram` message, whose fields are the same in both protocol versions. */
import { BYTES, fieldsOf, FIXED64, tagOf, VARINT, type ProtoReader } from './proto-reader.ts';
import { isStaleAt } from './stale-marker.ts';

/** The buckets on one side of zero. An integer histogram uses `deltas`, and a float histogram `counts`. */
export interface SentBuckets {
  readonly spans: { readonly offset: number; readonly length: number }[];
  readonly deltas: number[];
  readonly counts: number[];
}

/** The fields of a message, which are not validated. */
export class SentHistogram {
  timeMs = 0;
  isStale = false;
  isFloat = false;
  isGauge = false;
  schema = 0;
  count = 0;
  sum = 0;
  zeroThreshold = 0;
  zeroCount = 0;
  readonly negative: SentBuckets = { spans: [], deltas: [], counts: [] };
  readonly positive: SentBuckets = { spans: [], deltas: [], counts: [] };
  readonly customBounds: number[] = [];
}

const [COUNT_INT, SCHEMA, ZERO_COUNT_INT, RESET_HINT, TIMESTAMP] = [1, 4, 6, 14, 15].map((field) =>
  tagOf(field, VARINT),
);
const [COUNT_FLOAT, SUM, ZERO_THRESHOLD, ZERO_COUNT_FLOAT] = [2, 3, 5, 7].map((field) =>
  tagOf(field, FIXED64),
);
const [NEGATIVE_SPAN, POSITIVE_SPAN] = [8, 11].map((field) => tagOf(field, BYTES));
const [OFFSET, LENGTH] = [1, 2].map((field) => tagOf(field, VARINT));
/** The numbers of the repeated fields, which may be packed or not. */
const [NEGATIVE_DELTAS, NEGATIVE_COUNTS, POSITIVE_DELTAS, POSITIVE_COUNTS, BOUNDS] = [9, 10, 12, 13, 16];
const HISTOGRAM_FIELDS = fieldsOf(...Array.from({ length: 16 }, (_, i) => i + 1));
const SPAN_FIELDS = fieldsOf(1, 2);
const GAUGE_HINT = 3;

/** Reads to the end of the current message. The result is incomplete if the reader has a problem. */
export function readHistogram(reader: ProtoReader): SentHistogram {
  const sent = new SentHistogram();
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === COUNT_INT || tag === COUNT_FLOAT) {
      sent.isFloat = tag === COUNT_FLOAT;
      sent.count = sent.isFloat ? readDouble(reader) : readUnsigned(reader);
    } else if (tag === SUM) {
      const { at } = reader;
      sent.sum = readDouble(reader);
      sent.isStale = Number.isNaN(sent.sum) && isStaleAt(reader.view, at);
    } else if (tag === SCHEMA) sent.schema = readZigzag(reader);
    else if (tag === ZERO_THRESHOLD) sent.zeroThreshold = readDouble(reader);
    else if (tag === ZERO_COUNT_INT) sent.zeroCount = readUnsigned(reader);
    else if (tag === ZERO_COUNT_FLOAT) sent.zeroCount = readDouble(reader);
    else if (tag === NEGATIVE_SPAN) readSpan(reader, sent.negative);
    else if (tag === POSITIVE_SPAN) readSpan(reader, sent.positive);
    else if (tag === RESET_HINT) sent.isGauge = reader.varint() === GAUGE_HINT;
    else if (tag === TIMESTAMP) sent.timeMs = reader.varint();
    else readList(reader, tag, sent);
  }
  return sent;
}

function readSpan(reader: ProtoReader, { spans }: SentBuckets): void {
  const outerEnd = reader.enter();
  const span = { offset: 0, length: 0 };
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === OFFSET) span.offset = readZigzag(reader);
    else if (tag === LENGTH) span.length = readUnsigned(reader);
    else reader.skip(tag, SPAN_FIELDS);
  }
  reader.leave(outerEnd);
  spans.push(span);
}

function readList(reader: ProtoReader, tag: number, sent: SentHistogram): void {
  const field = Math.floor(tag / 8);
  if (field === NEGATIVE_DELTAS) readNumbers(reader, tag, VARINT, sent.negative.deltas);
  else if (field === POSITIVE_DELTAS) readNumbers(reader, tag, VARINT, sent.positive.deltas);
  else if (field === NEGATIVE_COUNTS) readNumbers(reader, tag, FIXED64, sent.negative.counts);
  else if (field === POSITIVE_COUNTS) readNumbers(reader, tag, FIXED64, sent.positive.counts);
  else if (field === BOUNDS) readNumbers(reader, tag, FIXED64, sent.customBounds);
  else reader.skip(tag, HISTOGRAM_FIELDS);
}

function readNumbers(reader: ProtoReader, tag: number, itemType: number, into: number[]): void {
  const read = itemType === VARINT ? readZigzag : readDouble;
  const wireType = tag & 7;
  if (wireType === itemType) into.push(read(reader));
  else if (wireType === BYTES) {
    const outerEnd = reader.enter();
    while (reader.hasField) into.push(read(reader));
    reader.leave(outerEnd);
  } else reader.skip(tag, HISTOGRAM_FIELDS);
}

function readDouble(reader: ProtoReader): number {
  const at = reader.fixed(8);
  return at < 0 ? 0 : reader.view.getFloat64(at, true);
}

function readUnsigned(reader: ProtoReader): number {
  const value = reader.varint();
  return value < 0 ? value + 2 ** 64 : value;
}

/** The sign comes from the first byte, because a value beyond 2^53 loses its lowest bit. */
function readZigzag(reader: ProtoReader): number {
  const isNegative = ((reader.bytes[reader.at] ?? 0) & 1) === 1;
  const value = readUnsigned(reader);
  return isNegative ? -(value + 1) / 2 : value / 2;
}
