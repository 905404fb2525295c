/** The streamed response: frames with a length and a checksum, which hold the chunks of a series. */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { BYTES, fieldsOf, ProtoReader, tagOf, VARINT } from '@ringwatch/remote-write';
import { checkResponse, corruptResponse, readBytes, readItems, readLabel, readNested } from './fields.ts';
import type { HistogramSample } from './histogram-field.ts';
import { splitSamples, type Samples } from './samples.ts';
import { XOR_ENCODING } from './xor-chunk.ts';
import { encodeXorChunk } from './xor-encoder.ts';

export const CHUNKED_TYPE = 'application/x-streamed-protobuf; proto=prometheus.ChunkedReadResponse';

interface Chunk {
  encoding: number;
  data: Uint8Array;
}

export interface ChunkedSeries {
  readonly labels: Map<string, string>;
  readonly chunks: Chunk[];
  /** Native histograms that came from a sampled response. */
  histograms?: readonly HistogramSample[];
}

/** The size of Prometheus' own chunks. */
const CHUNK_SAMPLES = 120;
/** Prometheus' default is 1 MiB. */
const FRAME_BYTES_MAX = 16 * 1024 * 1024;
const LENGTH_BYTES_MAX = 4;
const CHECKSUM_BYTES = 4;

const CASTAGNOLI = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ 0x82f6_3b78 : rest >>> 1;
  return rest;
});

/** The fields that follow the labels in a series' message. Consecutive results can be concatenated. */
export function encodeChunkFields(samples: Samples): Uint8Array {
  const writer = new BinaryWriter();
  for (const chunk of splitSamples(samples, CHUNK_SAMPLES)) {
    writer.tag(2, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).int64(chunk.timestamps[0] as number);
    writer.tag(2, WireType.Varint).int64(chunk.timestamps.at(-1) as number);
    writer.tag(3, WireType.Varint).uint32(XOR_ENCODING);
    writer.tag(4, WireType.LengthDelimited).bytes(encodeXorChunk(chunk));
    writer.join();
  }
  return writer.finish();
}

/** A frame has one whole series, because Prometheus reads only its first series and joins no frames. */
export function encodeFrame(series: Uint8Array, queryIndex: number): Uint8Array[] {
  const writer = new BinaryWriter();
  writer.tag(1, WireType.LengthDelimited).bytes(series);
  writer.tag(2, WireType.Varint).uint32(queryIndex);
  const message = writer.finish();
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeInt32BE(crc32c(message));
  return [new BinaryWriter().uint32(message.length).finish(), checksum, message];
}

/** A long series spans consecutive items. @throws {Fault} `data_loss` for a corrupt or truncated stream. */
export async function* readSeries(body: AsyncIterable<Uint8Array>): AsyncGenerator<ChunkedSeries> {
  let pending: Buffer = Buffer.alloc(0);
  for await (const piece of body) {
    pending = Buffer.concat([pending, piece]);
    for (let frame = firstFrame(pending); frame !== undefined; frame = firstFrame(pending)) {
      pending = pending.subarray(frame.end);
      for (const series of readItems(new ProtoReader(frame.message))) yield decodeChunkedSeries(series);
    }
  }
  if (pending.length > 0) throw corruptResponse('it ends within a frame');
}

/** Returns undefined while the frame is incomplete. */
function firstFrame(bytes: Buffer): { message: Buffer; end: number } | undefined {
  if (bytes.length <= CHECKSUM_BYTES) return undefined;
  const reader = new BinaryReader(bytes);
  const length = bytes.subarray(0, LENGTH_BYTES_MAX).some((byte) => byte < 0x80) ? reader.uint32() : Infinity;
  if (length > FRAME_BYTES_MAX) throw corruptResponse(`a frame exceeds ${FRAME_BYTES_MAX} bytes`);
  const end = reader.pos + CHECKSUM_BYTES + length;
  if (end > bytes.length) return undefined;
  const message = bytes.subarray(end - length, end);
  if (crc32c(message) !== bytes.readInt32BE(reader.pos))
    throw corruptResponse('a frame has a wrong checksum');
  return { message, end };
}

/** @throws {Fault} `data_loss`. */
export function decodeChunkedSeries(message: Buffer): ChunkedSeries {
  const series: ChunkedSeries = { labels: new Map(), chunks: [] };
  const reader = new ProtoReader(message);
  while (reader.hasField) {
    const tag = reader.varint();
    if (tag === tagOf(1, BYTES)) readLabel(reader, series.labels);
    else if (tag === tagOf(2, BYTES)) series.chunks.push(readChunk(reader));
    else reader.skip(tag, fieldsOf(1, 2));
  }
  checkResponse(reader);
  return series;
}

function readChunk(reader: ProtoReader): Chunk {
  const chunk: Chunk = { encoding: 0, data: new Uint8Array() };
  readNested(reader, (tag) => {
    if (tag === tagOf(3, VARINT)) chunk.encoding = reader.varint();
    else if (tag === tagOf(4, BYTES)) chunk.data = readBytes(reader);
    else reader.skip(tag, fieldsOf(3, 4));
  });
  return chunk;
}

function crc32c(bytes: Uint8Array): number {
  let rest = -1;
  for (let i = 0; i < bytes.length; i++)
    rest = (CASTAGNOLI[(rest ^ (bytes[i] as number)) & 0xff] as number) ^ (rest >>> 8);
  return ~rest;
}
