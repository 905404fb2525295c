/**
 * The binary format of a buffer segment, which docs/internals/formats/agent-buffer.md specifies. This module
 * does no I/O.
 *
 * 1. A record is atomic: the first bad length or checksum ends the segment (a torn write).
 * 2. Earlier versions are read but never written. A segment of a later version is refused.
 *
 * Tested by disk-buffer.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';

export interface SegmentKind {
  /** Seven ASCII characters. */
  readonly magic: string;
  /** The version that is written. */
  readonly version: number;
  /** The plural noun for the items, for messages. */
  readonly noun: string;
}

export const HEADER_BYTES = 8;
const RECORD_HEADER_BYTES = 20;
const CHECKED_FROM = 8;
/** Maximum size of a record. A record holds one measurement, so a larger length means corruption. */
export const RECORD_BYTES_MAX = 16 * 1024 * 1024;

export interface SegmentRecord {
  readonly timeMs: number;
  /** Number of reports or samples in the payload. */
  readonly items: number;
  /** The payload's offset in the file. */
  readonly offset: number;
  readonly length: number;
}

export function segmentHeader({ magic, version }: SegmentKind): Buffer {
  return Buffer.from([...Buffer.from(magic), version]);
}

export function encodeRecord(timeMs: number, items: number, payload: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(RECORD_HEADER_BYTES + payload.length);
  record.writeUInt32LE(payload.length, 0);
  record.writeDoubleLE(timeMs, 8);
  record.writeUInt32LE(items, 16);
  record.set(payload, RECORD_HEADER_BYTES);
  record.writeUInt32LE(crc32(record.subarray(CHECKED_FROM)), 4);
  return record;
}

/** Parses the header of a record from {@link encodeRecord} that starts at file offset `at`. */
export function placeRecord(record: Buffer, at: number): SegmentRecord {
  return {
    timeMs: record.readDoubleLE(8),
    items: record.readUInt32LE(16),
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
  kind: SegmentKind,
): {
  readonly version: number;
  readonly records: readonly SegmentRecord[];
  readonly end: number;
} {
  if (bytes.length < HEADER_BYTES) return { version: kind.version, records: [], end: 0 };
  const version = bytes[HEADER_BYTES - 1] as number;
  if (bytes.toString('latin1', 0, HEADER_BYTES - 1) !== kind.magic || version < 1 || version > kind.version) {
    const problem = `it is not a buffer segment of version ${kind.version > 1 ? '1 to ' : ''}${kind.version}`;
    const remedy = `run the agent that wrote it, or move the file away to start without its ${kind.noun}`;
    throw new Fault('failed_precondition', `cannot read ${path}: ${problem}; ${remedy}`, {
      reason: 'buffer_version',
    });
  }
  const records: SegmentRecord[] = [];
  let at = HEADER_BYTES;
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
