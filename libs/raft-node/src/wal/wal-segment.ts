/**
 * A segment is one file of the write-ahead log: a header followed by frames. The file gets its numbered name
 * only after the header is durable, so a segment with an invalid header is corrupt.
 *
 *     header   "RWWL" | u16 version = 1 | u16 0 | 16 B log id | u64 number | u32 salt | u32 crc of all before
 *              | twice: u64 frames | u32 crc of them                                                64 bytes
 */
import { crc32 } from 'node:zlib';
import { assert, Fault, randomBelow, type Random } from '@ringwatch/kernel';
import type { LogFile } from './log-disk.ts';

export const SEGMENT_HEADER_BYTES = 64;
const MAGIC = 0x4c575752; // "RWWL"
const VERSION = 1;
const SUMMED_BYTES = 36;
/** Offsets of two frame count slots. They are written alternately, so a torn write leaves one intact. */
const FRAMES_AT = [40, 52] as const;
const FRAMES_SUM_AT = 8;
const FRAMES_BYTES = 12;
const NAME = /^(\d{12})\.wal$/;
const SPARE_NAME = /^spare-\d{12}\.wal$/;

/** The decoded header of a segment. */
export interface SegmentHeader {
  /** 32 hex digits. */
  readonly walId: string;
  readonly number: number;
  /** Seed of the checksums of its frames. */
  readonly salt: number;
  /** The log's durable frame count when this was written. A log with fewer frames has lost its tail. */
  readonly frames: number;
}

export class WalSegment {
  readonly number: number;
  readonly salt: number;
  readonly path: string;
  readonly file: LogFile;
  /** Offset of the next frame. */
  usedBytes = SEGMENT_HEADER_BYTES;
  /** Offset of the last frame that replay found. */
  lastFrameAt = SEGMENT_HEADER_BYTES;
  /** Live section bytes per group. The segment is free when this map is empty. */
  readonly #live = new Map<number, number>();
  #liveBytes = 0;

  constructor(header: Pick<SegmentHeader, 'number' | 'salt'>, path: string, file: LogFile) {
    this.number = header.number;
    this.salt = header.salt;
    this.path = path;
    this.file = file;
  }

  /** True when no frame was written to it. */
  get isEmpty(): boolean {
    return this.usedBytes === SEGMENT_HEADER_BYTES;
  }

  /** True if no group needs any of its data. */
  get isFree(): boolean {
    return this.#live.size === 0;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** The groups that need some of its data. */
  get groups(): readonly number[] {
    return [...this.#live.keys()];
  }

  isHeldBy(group: number): boolean {
    return this.#live.has(group);
  }

  /** Adds `sizeBytes` to a group's live bytes. */
  hold(group: number, sizeBytes: number): void {
    this.#live.set(group, (this.#live.get(group) ?? 0) + sizeBytes);
    this.#liveBytes += sizeBytes;
  }

  /** Subtracts `sizeBytes` from a group's live bytes. */
  release(group: number, sizeBytes: number): void {
    const left = (this.#live.get(group) ?? 0) - sizeBytes;
    assert(left >= 0, `group ${group} released more of segment ${this.number} than it held`);
    if (left === 0) this.#live.delete(group);
    else this.#live.set(group, left);
    this.#liveBytes -= sizeBytes;
  }

  /** Reads bytes from the file into a new buffer. @throws {Fault} `data_loss` if the file is too short. */
  read(at: number, sizeBytes: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(sizeBytes);
    if (this.file.read(bytes, at) !== sizeBytes) throw this.corrupt(at, 'the file is too short');
    return bytes;
  }

  corrupt(at: number, detail: string): Fault {
    return corruptAt(this.path, at, detail);
  }
}

export function corruptAt(path: string, at: number, detail: string): Fault {
  return new Fault('data_loss', `${path} is corrupt at byte ${at}: ${detail}`, { reason: 'log_corrupt' });
}

export function encodeSegmentHeader({ walId, number, salt, frames }: SegmentHeader): Buffer {
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES);
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt16LE(VERSION, 4);
  header.write(walId, 8, 16, 'hex');
  header.writeBigUInt64LE(BigInt(number), 24);
  header.writeUInt32LE(salt, 32);
  header.writeUInt32LE(crc32(header.subarray(0, SUMMED_BYTES)), SUMMED_BYTES);
  header.set(encodeFrames(frames, salt), FRAMES_AT[0]);
  return header;
}

/**
 * Writes a newer frame count into a segment's header. Each update must be synced before the next. `turn`
 * numbers the updates from 1.
 */
export function writeFrames({ file, salt }: WalSegment, frames: number, turn: number): void {
  file.write(encodeFrames(frames, salt), FRAMES_AT[turn % 2] as number);
}

function encodeFrames(frames: number, salt: number): Buffer {
  const bytes = Buffer.alloc(FRAMES_BYTES);
  bytes.writeBigUInt64LE(BigInt(frames), 0);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, FRAMES_SUM_AT), salt), FRAMES_SUM_AT);
  return bytes;
}

/** Returns the highest intact frame count in a header, or undefined if both slots are corrupt. */
function readFrames(header: Buffer, salt: number): number | undefined {
  const counts = FRAMES_AT.map((at) => header.subarray(at, at + FRAMES_BYTES));
  const intact = counts.filter(
    (bytes) => crc32(bytes.subarray(0, FRAMES_SUM_AT), salt) === bytes.readUInt32LE(FRAMES_SUM_AT),
  );
  return intact.length === 0
    ? undefined
    : Math.max(...intact.map((bytes) => Number(bytes.readBigUInt64LE(0))));
}

/**
 * Reads the header of the file at `path`.
 * @throws {Fault} `data_loss` if it is corrupt, `unimplemented` for another format version.
 */
export function readSegmentHeader(path: string, file: LogFile): SegmentHeader {
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES);
  const read = file.read(header, 0);
  const version = header.readUInt16LE(4);
  if (header.readUInt32LE(0) !== MAGIC || read < SEGMENT_HEADER_BYTES)
    throw corruptAt(path, 0, 'missing segment header');
  if (crc32(header.subarray(0, SUMMED_BYTES)) !== header.readUInt32LE(SUMMED_BYTES))
    throw corruptAt(path, 0, 'header checksum mismatch');
  if (version !== VERSION)
    throw new Fault(
      'unimplemented',
      `${path} has format version ${version}, but this release supports only ${VERSION}`,
    );
  const [walId, number] = [header.toString('hex', 8, 24), Number(header.readBigUInt64LE(24))];
  if (`${number}` !== `${segmentNumber(path)}`)
    throw corruptAt(path, 24, `the header of segment ${number} does not match the file name`);
  const salt = header.readUInt32LE(32);
  const frames = readFrames(header, salt);
  if (frames === undefined) throw corruptAt(path, FRAMES_AT[0], 'frame count checksum mismatch');
  return { walId, number, salt, frames };
}

/** Returns a segment's file name, which is zero-padded so that names sort numerically. */
export function segmentName(number: number): string {
  return `${String(number).padStart(12, '0')}.wal`;
}

/** Returns the temporary name of the file that is being prepared as segment `number`. */
export function spareName(number: number): string {
  return `spare-${segmentName(number)}`;
}

/** Returns the segment number in a path, or undefined if the path is not a segment. */
export function segmentNumber(path: string): number | undefined {
  const name = NAME.exec(path.slice(path.lastIndexOf('/') + 1));
  return name === null ? undefined : Number(name[1]);
}

export function isSpareName(name: string): boolean {
  return SPARE_NAME.test(name);
}

/** Returns a non-zero 32-bit salt. With a zero salt, zero fill would look like the start of a frame. */
export function newSalt(random: Random): number {
  return (randomBelow(random, 2 ** 31) * 2 + 1) >>> 0;
}
