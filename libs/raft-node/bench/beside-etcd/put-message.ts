/**
 * Protobuf codec for a put and its response: the subset of etcd's PutRequest that the benchmark needs, plus
 * an id that matches responses to requests on a stream. Protobuf omits empty and zero fields, so a response
 * contains only the id.
 *
 *     bytes  key   = 1   tag 0x0a
 *     bytes  value = 2   tag 0x12
 *     uint64 id    = 15  tag 0x78; etcd has no such field
 *
 * Source: etcd's api/etcdserverpb/rpc.proto; the encoding page of protobuf.dev.
 */
import { ByteReader, malformed } from '../../src/byte-reader.ts';
import { ByteWriter } from '../../src/byte-writer.ts';

const TAG = { key: 0x0a, value: 0x12, id: 0x78 } as const;
const NO_BYTES = Buffer.alloc(0);

export interface PutMessage {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly id: number;
}

/** Reused for every message, so callers get a copy of its bytes. */
const writer = new ByteWriter();

export function encodePut({ key, value, id }: PutMessage): Buffer {
  writer.reset();
  bytesField(TAG.key, key);
  bytesField(TAG.value, value);
  if (id !== 0) {
    writer.u8(TAG.id);
    writer.varint(id);
  }
  return Buffer.from(writer.bytes);
}

/** Encodes the response to the put with this id. */
export function encodeResponse(id: number): Buffer {
  return encodePut({ key: NO_BYTES, value: NO_BYTES, id });
}

/** Decodes a put. Key and value share memory with `bytes`. @throws {Fault} `data_loss` if it is malformed. */
export function decodePut(bytes: Buffer): PutMessage {
  const reader = new ByteReader(bytes);
  let key: Buffer = NO_BYTES;
  let value: Buffer = NO_BYTES;
  let id = 0;
  while (reader.left > 0) {
    const tag = reader.u8();
    if (tag === TAG.key) key = reader.data(reader.varint());
    else if (tag === TAG.value) value = reader.data(reader.varint());
    else if (tag === TAG.id) id = reader.varint();
    else throw malformed(`unknown field tag ${tag} in a put`);
  }
  return { key, value, id };
}

function bytesField(tag: number, bytes: Buffer): void {
  if (bytes.length === 0) return;
  writer.u8(tag);
  writer.varint(bytes.length);
  writer.data(bytes);
}
