import { Fault } from '@ringwatch/kernel';

const UNKNOWN_VERSION = 2;
/** By `ChunkStatus` of cpp/chunk.h. */
const CHUNK_PROBLEMS: Readonly<Record<number, string>> = {
  1: 'it is truncated or has trailing bytes',
  3: 'checksum mismatch',
  4: 'its header has an invalid number of rows or columns',
  5: 'its directory cannot be read',
  6: 'a column cannot be read',
};

/** @param version the chunk's first byte. */
export function chunkFault(status: number, version: number | undefined): Fault {
  return status === UNKNOWN_VERSION
    ? new Fault('unimplemented', `unsupported chunk version ${version} (expected 1)`)
    : new Fault('data_loss', `a chunk is corrupt: ${CHUNK_PROBLEMS[status]}`, { reason: 'chunk_damaged' });
}
