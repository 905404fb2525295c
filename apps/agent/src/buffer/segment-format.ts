/**
 * The binary format of a buffer segment. This module does no I/O.
 *
 * ```
 * file    magic "RWBUF" 0 0, version u8 = 2 (8 bytes), then records
 * record  length u32 | crc32 u32 | time f64 | reports u32 | payload (length bytes)
 * ```
 * All little-endian. `crc32` covers time, reports and payload; `time` is when the record was written, in
 * milliseconds. The payload is a block (docs/internals/formats/block.md), with the keys of a schema in the
 * first record of the segment that uses it. In version 1, which release 529322a wrote, the payload is
 * a protobuf `Batch`.
 *
 * 1. A record is atomic: the first bad length or checksum ends the segment (a torn write).
 * 2. Version 1 is read but never written. A segment of any other version is refused.
 *
 * Tested by disk-buffer.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';

export const SEGMENT_VERSION = 2;
/** The version whose payload is a protobuf `Batch`. */
export const BATCH_VERSION = 1;
const MAGIC = Buffer.from('RWBUF\0\0');
export const SEGMENT_HEADER = Buffer.from([...MAGIC, SEGMENT_VERSION]);
const RECORD_HEADER_BYTES = 20;
const CHECKED_FROM = 8;
/** Maximum size of a record. A record holds one measurement, so a larger length means corruption. */
export const RECORD_BYTES_MAX = 16 * 1024 * 1024;

export interface SegmentRecord {
  readonly timeMs: number;
  /** Number of reports in the payload. */
  readonly reports: number;
  /** The payload's offset in the file. */
  readonly offset: number;
  readonly length: number;
}

export function encodeRecord(timeMs: number, reports: number, payload: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(RECORD_HEADER_BYTES + payload.length);
  record.writeUInt32LE(payload.length, 0);
  record.writeDoubleLE(timeMs, 8);
  record.writeUInt32LE(reports, 16);
  record.set(payload, RECORD_HEADER_BYTES);
  record.writeUInt32LE(crc32(record.subarray(CHECKED_FROM)), 4);
  return record;
}

/** Parses the header of a record from {@link encodeRecord} that starts at file offset `at`. */
export function placeRecord(record: Buffer, at: number): SegmentRecord {
  return {
    timeMs: record.readDoubleLE(8),
    reports: record.readUInt32LE(16),
    offset: at + RECORD_HEADER_BYTES,
    length: record.readUInt32LE(0),
  };
}

/**
 * Returns the complete records of a segment and their end offset. Bytes after `end` are a torn write.
 * @throws {Fault} `failed_precondition` / `buffer_version` for another format.
 */
export function scanSegment(
  bytes: Buffer,
  path: string,
): {
  readonly version: number;
  readonly records: readonly SegmentRecord[];
  readonly end: number;
} {
  if (bytes.length < SEGMENT_HEADER.length) return { version: SEGMENT_VERSION, records: [], end: 0 };
  const version = bytes[MAGIC.length] as number;
  if (
    !bytes.subarray(0, MAGIC.length).equals(MAGIC) ||
    version < BATCH_VERSION ||
    version > SEGMENT_VERSION
  ) {
    const problem = `it is not a buffer segment of version ${BATCH_VERSION} to ${SEGMENT_VERSION}`;
    const remedy = 'run the agent that wrote it, or move the file away to start without its reports';
    throw new Fault('failed_precondition', `cannot read ${path}: ${problem}; ${remedy}`, {
      reason: 'buffer_version',
    });
  }
  const records: SegmentRecord[] = [];
  let at = SEGMENT_HEADER.length;
  while (bytes.length - at >= RECORD_HEADER_BYTES) {
    const record = placeRecord(bytes.subarray(at), at);
    const end = record.offset + record.length;
    if (record.length > RECORD_BYTES_MAX || end > bytes.length) break;
    if (crc32(bytes.subarray(at + CHECKED_FROM, end)) !== bytes.readUInt32LE(at + 4)) break;
    records.push(record);
    at = end;
  }
  return { version, records, end: at };
}
