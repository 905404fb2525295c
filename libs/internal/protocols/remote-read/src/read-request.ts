/** The request of remote read: a snappy block with the queries and the accepted types of response. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import type { Matcher, MatchType } from '@ringwatch/promql';
import { BYTES, fieldsOf, ProtoReader, tagOf, uncompress, VARINT } from '@ringwatch/remote-write';
import { readNested } from './fields.ts';
import { compressPieces } from './snappy-pieces.ts';

/** Both lists are in the order of their codes. */
const MATCH_TYPES = ['=', '!=', '=~', '!~'] as const;
const RESPONSE_TYPES = ['samples', 'chunks'] as const;

/** Applies before and after decompression. */
export const READ_REQUEST_BYTES_MAX = 1024 * 1024;
const QUERIES_MAX = 1_000;
const MATCHERS_MAX = 1_000;

export type ResponseType = (typeof RESPONSE_TYPES)[number];

export interface ReadQuery {
  readonly matchers: readonly Matcher[];
  /** Unix milliseconds, both inclusive. */
  readonly startMs: number;
  readonly endMs: number;
  /** True if the client lists series, and needs no samples. */
  readonly isListing?: boolean;
}

export interface ReadRequest {
  readonly queries: readonly ReadQuery[];
  /** The client's preference. */
  readonly responseType: ResponseType;
  /** True if the client prefers chunks, and also accepts samples. */
  readonly hasSampledFallback?: boolean;
}

interface Hints {
  function: string;
  startMs: number;
  endMs: number;
}

export function encodeReadRequest({
  queries,
  responseType,
  hasSampledFallback = false,
}: ReadRequest): Buffer<ArrayBuffer> {
  const writer = new BinaryWriter();
  for (const { matchers, startMs, endMs } of queries) {
    writer.tag(1, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).int64(startMs);
    writer.tag(2, WireType.Varint).int64(endMs);
    for (const { name, type, value } of matchers) {
      writer.tag(3, WireType.LengthDelimited).fork();
      writer.tag(1, WireType.Varint).uint32(MATCH_TYPES.indexOf(type));
      writer.tag(2, WireType.LengthDelimited).string(name);
      writer.tag(3, WireType.LengthDelimited).string(value);
      writer.join();
    }
    writer.join();
  }
  writer.tag(2, WireType.Varint).uint32(RESPONSE_TYPES.indexOf(responseType));
  if (hasSampledFallback) writer.tag(2, WireType.Varint).uint32(RESPONSE_TYPES.indexOf('samples'));
  return Buffer.concat([...compressPieces([writer.finish()])]);
}

/** Regular expressions are not validated. @throws {Fault} `invalid_argument`. */
export function decodeReadRequest(body: Uint8Array): ReadRequest {
  const reader = new ProtoReader(uncompress(body, READ_REQUEST_BYTES_MAX));
  const queries: ReadQuery[] = [];
  const accepted: number[] = [];
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === tagOf(1, BYTES)) queries.push(readQuery(reader));
    else if (tag === tagOf(2, VARINT)) accepted.push(reader.varint());
    else if (tag === tagOf(2, BYTES)) readNested(reader, (packed) => accepted.push(packed));
    else reader.skip(tag, fieldsOf(1, 2));
    if (queries.length > QUERIES_MAX) throw invalid(`it has more than ${QUERIES_MAX} queries; split it`);
  }
  if (reader.problem !== undefined) throw invalid(`${reader.problem}; send a prometheus.ReadRequest`);
  const responseType = chooseResponseType(accepted);
  const hasSampledFallback =
    responseType === 'chunks' && accepted.includes(RESPONSE_TYPES.indexOf('samples'));
  return { queries, responseType, ...(hasSampledFallback && { hasSampledFallback }) };
}

function chooseResponseType(accepted: readonly number[]): ResponseType {
  if (accepted.length === 0) return 'samples';
  for (const code of accepted) {
    const type = RESPONSE_TYPES[code];
    if (type !== undefined) return type;
  }
  throw invalid(`the response type ${accepted[0]} is unknown; accept SAMPLES or STREAMED_XOR_CHUNKS`);
}

function readQuery(reader: ProtoReader): ReadQuery {
  const matchers: Matcher[] = [];
  const hints: Hints = { function: '', startMs: 0, endMs: 0 };
  let startMs = 0;
  let endMs = 0;
  readNested(reader, (tag) => {
    if (tag === tagOf(1, VARINT)) startMs = reader.varint();
    else if (tag === tagOf(2, VARINT)) endMs = reader.varint();
    else if (tag === tagOf(3, BYTES)) matchers.push(readMatcher(reader));
    else if (tag === tagOf(4, BYTES)) readHints(reader, hints);
    else reader.skip(tag, fieldsOf(1, 2, 3, 4));
    if (matchers.length > MATCHERS_MAX)
      throw invalid(`a query has more than ${MATCHERS_MAX} matchers; use fewer`);
  });
  // Prometheus sends the range of the whole expression, and the range of this selector as a hint.
  if (hints.endMs !== 0) {
    startMs = Math.max(startMs, hints.startMs);
    endMs = Math.min(endMs, hints.endMs);
  }
  return { matchers, startMs, endMs, ...(hints.function === 'series' && { isListing: true }) };
}

function readHints(reader: ProtoReader, hints: Hints): void {
  readNested(reader, (tag) => {
    if (tag === tagOf(2, BYTES)) hints.function = reader.text();
    else if (tag === tagOf(3, VARINT)) hints.startMs = reader.varint();
    else if (tag === tagOf(4, VARINT)) hints.endMs = reader.varint();
    else reader.skip(tag, fieldsOf(2, 3, 4));
  });
}

function readMatcher(reader: ProtoReader): Matcher {
  let code = 0;
  let name = '';
  let value = '';
  readNested(reader, (tag) => {
    if (tag === tagOf(1, VARINT)) code = reader.varint();
    else if (tag === tagOf(2, BYTES)) name = reader.text();
    else if (tag === tagOf(3, BYTES)) value = reader.text();
    else reader.skip(tag, fieldsOf(1, 2, 3));
  });
  const type: MatchType | undefined = MATCH_TYPES[code];
  if (type === undefined) throw invalid(`the matcher type ${code} is unknown; use EQ, NEQ, RE or NRE`);
  return { name, type, value };
}

function invalid(problem: string): Fault {
  return new Fault('invalid_argument', `cannot decode the remote read request: ${problem}`, {
    reason: 'invalid_query',
  });
}
