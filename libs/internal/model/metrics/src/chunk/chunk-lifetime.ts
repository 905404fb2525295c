/** Reads and changes the retention in a chunk's header, without decoding its columns. */
import { crc32 } from 'node:zlib';
import { openChunk } from './unpack-chunk.ts';

const LIFETIME_AT = 8;
const CHECKSUM_BYTES = 4;
/** The bytes that {@link declaredLifetime} needs. */
export const LIFETIME_HEADER_BYTES = LIFETIME_AT + 4;

/** Returns the unverified retention in seconds, or 0 if the header is incomplete. */
export function declaredLifetime(header: Buffer): number {
  return header.length < LIFETIME_HEADER_BYTES ? 0 : header.readUInt32LE(LIFETIME_AT);
}

/** Returns a copy. @throws {Fault} if the chunk is corrupt, which a new checksum would hide. */
export function withChunkLifetime(bytes: Uint8Array, lifetimeSeconds: number): Buffer {
  openChunk(bytes);
  const copy = Buffer.from(bytes);
  const end = copy.length - CHECKSUM_BYTES;
  copy.writeUInt32LE(lifetimeSeconds, LIFETIME_AT);
  copy.writeUInt32LE(crc32(copy.subarray(0, end)), end);
  return copy;
}
