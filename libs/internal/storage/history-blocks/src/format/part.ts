/** A part is the unit in which a block is read. Each part ends with its CRC-32. */
import { crc32, deflateRawSync, inflateRawSync } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader } from '@ringwatch/metrics';

export const CHECKSUM_BYTES = 4;
/** The text of one part of the index. */
const DOCUMENT_BYTES_MAX = 256 * 1024 * 1024;

export interface ByteRange {
  readonly offset: number;
  readonly size: number;
}

export function withChecksum(content: Uint8Array): Buffer {
  const part = Buffer.allocUnsafe(content.length + CHECKSUM_BYTES);
  part.set(content);
  part.writeUInt32LE(crc32(content), content.length);
  return part;
}

export function hasChecksum(part: Uint8Array): boolean {
  const end = part.length - CHECKSUM_BYTES;
  return end > 0 && viewOf(part).getUint32(end, true) === crc32(part.subarray(0, end));
}

/** Verifies a part. The reader's view includes the checksum. @throws {RangeError} */
export function openPart(part: Uint8Array): ByteReader {
  check(hasChecksum(part), 'a checksum does not match');
  return new ByteReader(viewOf(part), 0);
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

export function encodeDocument(document: unknown): Buffer {
  return withChecksum(deflateRawSync(JSON.stringify(document)));
}

/** The caller must check the fields whose misuse would not throw. */
export function decodeDocument(part: Uint8Array): unknown {
  openPart(part);
  const text = inflateRawSync(part.subarray(0, -CHECKSUM_BYTES), { maxOutputLength: DOCUMENT_BYTES_MAX });
  return JSON.parse(text.toString());
}

/** @throws {RangeError} which {@link decoding} turns into a fault. */
export function check(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new RangeError(problem);
}

/** Runs a decoder of untrusted bytes. @throws {Fault} `data_loss` for any failure that is not a fault. */
export function decoding<T>(name: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw error instanceof Fault ? error : corruptBlock(name, (error as Error).message);
  }
}

export function corruptBlock(name: string, problem: string): Fault {
  return new Fault('data_loss', `history block ${name} is corrupt: ${problem}`, { reason: 'chunk_damaged' });
}

/** The fault of a catalogue entry that stands for lost data. */
export function lostBlock({
  name,
  corruption,
}: {
  readonly name: string;
  readonly corruption?: string;
}): Fault {
  return new Fault('data_loss', corruption ?? `history block ${name} is lost`, { reason: 'chunk_damaged' });
}

export function isCorruption(error: unknown): error is Fault {
  return error instanceof Fault && error.code === 'data_loss';
}
