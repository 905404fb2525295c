/** The rpc `MonitorService.Query`, with codecs that copy a result at most once. The bytes are the same. */
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { MonitorServiceService, QueryEvent, QueryRequest } from './gen/ringwatch/v1/monitor.ts';

/** The tag of `QueryEvent.data`. */
const DATA_TAG = 10;
/** Smaller data is copied, so that a cached result does not keep a whole read of the socket alive. */
const SHARED_BYTES_MIN = 16 * 1024;
const NO_DATA = Buffer.alloc(0);

/** A new writer allocates its buffer outside the heap, which costs more than encoding a small message. */
let spareWriter: BinaryWriter | undefined;

export const QUERY_METHOD: typeof MonitorServiceService.query = {
  ...MonitorServiceService.query,
  requestSerialize: (request) => Buffer.from(encode((writer) => QueryRequest.encode(request, writer))),
  responseSerialize: serializeEvent,
  responseDeserialize: deserializeEvent,
};

function serializeEvent({ data, end }: QueryEvent): Buffer {
  const before =
    data.length === 0 ? NO_DATA : encode((writer) => writer.uint32(DATA_TAG).uint32(data.length));
  const after = encode((writer) => QueryEvent.encode({ data: NO_DATA, end }, writer));
  return Buffer.concat([before, data, after]);
}

function deserializeEvent(bytes: Buffer): QueryEvent {
  if (bytes.length < SHARED_BYTES_MIN || bytes[0] !== DATA_TAG) return QueryEvent.decode(bytes);
  const reader = new BinaryReader(bytes.subarray(1));
  const { buffer, byteOffset, length } = reader.bytes();
  const rest = QueryEvent.decode(reader);
  // The last occurrence of a field wins.
  return rest.data.length > 0 ? rest : { ...rest, data: Buffer.from(buffer, byteOffset, length) };
}

/** A writer whose message failed is not used again. */
function encode(write: (writer: BinaryWriter) => BinaryWriter): Uint8Array {
  const writer = spareWriter ?? new BinaryWriter();
  spareWriter = undefined;
  const bytes = write(writer).finish();
  if (bytes.length < SHARED_BYTES_MIN) spareWriter = writer;
  return bytes;
}
