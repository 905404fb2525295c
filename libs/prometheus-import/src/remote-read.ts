/** The messages of Prometheus' streamed remote read, as its prompb/remote.proto defines them. */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault } from '@ringwatch/kernel';
import type { Matcher } from '@ringwatch/promql';

/** Unix milliseconds. The end is exclusive. */
export interface TimeRange {
  readonly startMs: number;
  readonly endMs: number;
}

export interface ChunkedSeries {
  readonly labels: Map<string, string>;
  readonly chunks: { encoding: number; data: Uint8Array }[];
}

/** In the order of their codes. */
const MATCH_TYPES = ['=', '!=', '=~', '!~'] as const;
const STREAMED_XOR_CHUNKS = 1;
/** Snappy's tag of a literal with a length of four bytes. */
const LONG_LITERAL = 0xfc;
/** Prometheus' default is 1 MiB. */
const FRAME_BYTES_MAX = 16 * 1024 * 1024;
const LENGTH_BYTES_MAX = 4;
const CHECKSUM_BYTES = 4;

const CASTAGNOLI = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ 0x82f6_3b78 : rest >>> 1;
  return rest;
});

export function encodeReadRequest(matchers: readonly Matcher[], { startMs, endMs }: TimeRange): Uint8Array {
  const writer = new BinaryWriter();
  writer.tag(1, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.Varint).int64(startMs);
  writer.tag(2, WireType.Varint).int64(endMs - 1);
  for (const { name, type, value } of matchers) {
    writer.tag(3, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).uint32(MATCH_TYPES.indexOf(type));
    writer.tag(2, WireType.LengthDelimited).string(name);
    writer.tag(3, WireType.LengthDelimited).string(value);
    writer.join();
  }
  writer.join();
  writer.tag(2, WireType.Varint).uint32(STREAMED_XOR_CHUNKS);
  return snappyLiteral(writer.finish());
}

/** A request is small, so its snappy block needs no compression. */
export function snappyLiteral(message: Uint8Array): Uint8Array {
  return new BinaryWriter()
    .uint32(message.length)
    .raw(Uint8Array.of(LONG_LITERAL))
    .fixed32(message.length - 1)
    .raw(message)
    .finish();
}

/** A long series spans consecutive items. @throws {Fault} `data_loss` for a corrupt or truncated stream. */
export async function* readSeries(body: AsyncIterable<Uint8Array>): AsyncGenerator<ChunkedSeries> {
  let pending: Buffer = Buffer.alloc(0);
  for await (const piece of body) {
    pending = Buffer.concat([pending, piece]);
    for (let frame = firstFrame(pending); frame !== undefined; frame = firstFrame(pending)) {
      pending = pending.subarray(frame.end);
      for (const [field, value] of fieldsOf(frame.message))
        if (field === 1) yield decodeSeries(value as Buffer);
    }
  }
  if (pending.length > 0) throw corrupt('it ends within a frame');
}

/** Returns undefined while the frame is incomplete. */
function firstFrame(bytes: Buffer): { message: Buffer; end: number } | undefined {
  if (bytes.length <= CHECKSUM_BYTES) return undefined;
  const reader = new BinaryReader(bytes);
  const length = bytes.subarray(0, LENGTH_BYTES_MAX).some((byte) => byte < 0x80) ? reader.uint32() : Infinity;
  if (length > FRAME_BYTES_MAX) throw corrupt(`a frame exceeds ${FRAME_BYTES_MAX} bytes`);
  const end = reader.pos + CHECKSUM_BYTES + length;
  if (end > bytes.length) return undefined;
  const message = bytes.subarray(end - length, end);
  if (crc32c(message) !== bytes.readInt32BE(reader.pos)) throw corrupt('a frame has a wrong checksum');
  return { message, end };
}

function decodeSeries(message: Buffer): ChunkedSeries {
  const series: ChunkedSeries = { labels: new Map(), chunks: [] };
  for (const [field, value] of fieldsOf(message)) {
    if (field > 2) continue;
    const parts = new Map(fieldsOf(value as Buffer));
    if (field === 1) series.labels.set(parts.get(1)?.toString() ?? '', parts.get(2)?.toString() ?? '');
    else series.chunks.push({ encoding: Number(parts.get(3) ?? 0), data: parts.get(4) as Buffer });
  }
  return series;
}

/** Returns the bytes of each length-delimited field, and the low 32 bits of each varint. */
function fieldsOf(message: Buffer): [field: number, value: Buffer | number][] {
  const reader = new BinaryReader(message);
  const fields: [number, Buffer | number][] = [];
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (type === WireType.LengthDelimited) fields.push([field, reader.bytes() as Buffer]);
    else if (type === WireType.Varint) fields.push([field, reader.uint32()]);
    else reader.skip(type);
  }
  return fields;
}

function crc32c(bytes: Uint8Array): number {
  let rest = -1;
  for (let i = 0; i < bytes.length; i++)
    rest = (CASTAGNOLI[(rest ^ (bytes[i] as number)) & 0xff] as number) ^ (rest >>> 8);
  return ~rest;
}

function corrupt(problem: string): Fault {
  return new Fault('data_loss', `cannot decode the remote read response: ${problem}; see Prometheus' log`);
}
