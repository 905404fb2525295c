/**
 * Replays the log when it is opened.
 *
 * 1. The newest segment with a frame is the active segment. Its first frame lists the earlier segments in use
 *    and their lengths, so a freed segment may be absent but a missing live segment is detected. Segment
 *    headers record a frame count, so finding fewer frames means that the log has lost its tail.
 * 2. In an older segment, every frame up to the listed length must be intact. In the active segment, bad data
 *    after the last intact frame is a torn write that was never acknowledged, unless an intact frame follows
 *    it.
 * 3. Replay writes nothing. Every frame except the last is durable, because each was synced before the next.
 *    The last frame may exist only in the page cache, where it is marked clean after a failed sync.
 *
 * Tested by wal.spec.ts and wal.simulation.spec.ts.
 */
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { FrameReplay } from './frame-replay.ts';
import type { GroupImage } from './group-log.ts';
import type { LogDisk } from './log-disk.ts';
import { FRAME_HEADER_BYTES, frameAt, hasFrameAfter } from './wal-frame.ts';
import type { WalOptions } from './wal-options.ts';
import { readSegments, SECTION, type SegmentUse } from './wal-section.ts';
import {
  corruptAt,
  isSpareName,
  readSegmentHeader,
  SEGMENT_HEADER_BYTES,
  segmentNumber,
  WalSegment,
} from './wal-segment.ts';

/** The possibly non-durable tail: the last frame, plus zeros that overwrite the header of a torn frame. */
export interface UnsyncedTail {
  readonly at: number;
  readonly bytes: Buffer;
}

/** The result of replay. */
export interface Replayed {
  /** Undefined when there is no log yet. */
  readonly walId: string | undefined;
  /** Segments in use, oldest first; the last one is active. */
  readonly chain: WalSegment[];
  readonly groups: ReadonlyMap<number, GroupImage>;
  /**
   * The bytes to rewrite in the active segment before its first sync. Undefined without an active segment.
   */
  readonly tail: UnsyncedTail | undefined;
  /** Files that can be recycled. */
  readonly free: readonly string[];
  /** Number of the next segment to create. */
  readonly nextNumber: number;
  /** Number of the last frame; 0 when there is none. */
  readonly frames: number;
}

type ReplayOptions = Pick<Required<WalOptions>, 'disk' | 'folder' | 'onTorn'>;

/** @throws {Fault} `data_loss` with the file and offset, or `unimplemented` for another format version. */
export function replayWal({ disk, folder, onTorn }: ReplayOptions): Replayed {
  const found = new SegmentFiles(disk, folder);
  try {
    found.open();
    return replay(found, onTorn);
  } catch (error) {
    found.close([]);
    throw error;
  }
}

function replay(files: SegmentFiles, onTorn: ReplayOptions['onTorn']): Replayed {
  const frames = new FrameReplay();
  const active = files.findActive();
  const inUse = active === undefined ? [] : segmentsBefore(active.segment, active.bytes);
  const chain: WalSegment[] = [];
  let number = 0;
  let buffer = Buffer.alloc(0);
  for (const use of inUse) {
    const segment = files.segments.find((candidate) => candidate.number === use.number);
    if (segment === undefined) continue;
    if (buffer.length < use.usedBytes) buffer = Buffer.allocUnsafeSlow(use.usedBytes);
    const read = segment.file.read(buffer.subarray(0, use.usedBytes), 0);
    number = replaySegment(frames, segment, buffer.subarray(0, read), number);
    if (segment.usedBytes !== use.usedBytes) throw segment.corrupt(segment.usedBytes, 'invalid frame');
    chain.push(segment);
  }
  let tail: UnsyncedTail | undefined;
  if (active !== undefined) {
    number = replaySegment(frames, active.segment, active.bytes, number);
    tail = unsyncedTailOf(active.segment, active.bytes, onTorn);
    chain.push(active.segment);
  }
  if (number < files.frames) {
    const detail = `the log ends at frame ${number}, but it had ${files.frames} frames`;
    const { segment } = active ?? {};
    throw segment?.corrupt(segment.usedBytes, detail) ?? lost(detail);
  }
  const { groups, dropped } = frames;
  for (const use of inUse) {
    if (dropped.has(use.number) || chain.some((segment) => segment.number === use.number)) continue;
    throw lost(`segment ${use.number} of the log is missing`);
  }
  frames.check();
  const used = chain.filter((segment) => !dropped.has(segment.number));
  frames.hold(used);
  const nextNumber = 1 + Math.max(0, ...files.segments.map((segment) => segment.number));
  const { walId } = files;
  return { walId, chain: used, groups, tail, free: files.close(used), nextNumber, frames: number };
}

/** Replays frames until the first invalid frame. Returns the number of the last intact frame. */
function replaySegment(replay: FrameReplay, segment: WalSegment, bytes: Buffer, last: number): number {
  let number = last;
  let at = SEGMENT_HEADER_BYTES;
  for (let frame = frameAt(bytes, at, segment.salt); frame; frame = frameAt(bytes, at, segment.salt)) {
    if (at > SEGMENT_HEADER_BYTES && frame.number !== number + 1)
      throw segment.corrupt(at, `found frame ${frame.number}, expected ${number + 1}`);
    number = frame.number;
    replay.apply(segment, bytes, frame);
    segment.lastFrameAt = at;
    at += frame.sizeBytes;
  }
  segment.usedBytes = at;
  return number;
}

/** Returns the earlier segments that the first frame of `segment` lists. */
function segmentsBefore(segment: WalSegment, bytes: Buffer): SegmentUse[] {
  const section = frameAt(bytes, SEGMENT_HEADER_BYTES, segment.salt)?.sections[0];
  if (section?.kind !== SECTION.segments)
    throw segment.corrupt(SEGMENT_HEADER_BYTES, 'the first frame lists no segments');
  return readSegments(bytes, section);
}

/**
 * Returns the last intact frame, plus zeros for the header of a torn frame, which must never become valid.
 */
function unsyncedTailOf(active: WalSegment, bytes: Buffer, onTorn: ReplayOptions['onTorn']): UnsyncedTail {
  const end = active.usedBytes;
  if (hasFrameAfter(bytes, end, active.salt)) throw active.corrupt(end, 'invalid frame');
  const torn = bytes.subarray(end, end + FRAME_HEADER_BYTES);
  const isTorn = torn.length >= 4 && torn.readUInt32LE(0) === active.salt;
  if (isTorn) onTorn(active.path, end);
  const kept = bytes.subarray(active.lastFrameAt, end);
  // Copy the bytes, so that the whole segment's buffer is not retained.
  return { at: active.lastFrameAt, bytes: Buffer.concat([kept, Buffer.alloc(isTorn ? torn.length : 0)]) };
}

function lost(detail: string): Fault {
  return new Fault('data_loss', detail, { reason: 'log_corrupt' });
}

/** The files in a log's folder. */
class SegmentFiles {
  /** The open segments, in ascending order of number. */
  readonly segments: WalSegment[] = [];
  walId: string | undefined;
  /** A lower bound on the log's frame count, from the segment headers. */
  frames = 0;
  readonly #disk: LogDisk;
  readonly #folder: string;
  readonly #names: readonly string[];

  constructor(disk: LogDisk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.#names = disk.list(folder).toSorted();
  }

  open(): void {
    for (const name of this.#names)
      if (segmentNumber(name) !== undefined) this.#open(join(this.#folder, name));
  }

  /**
   * Finds the newest segment with a frame. Any newer segment is preallocated, or has only a torn first frame.
   */
  findActive(): { segment: WalSegment; bytes: Buffer } | undefined {
    for (const segment of this.segments.toReversed()) {
      const bytes = segment.read(0, segment.file.sizeBytes());
      if (frameAt(bytes, SEGMENT_HEADER_BYTES, segment.salt) !== undefined) return { segment, bytes };
      if (hasFrameAfter(bytes, SEGMENT_HEADER_BYTES, segment.salt))
        throw segment.corrupt(SEGMENT_HEADER_BYTES, 'invalid frame');
    }
    return undefined;
  }

  /** Closes all segments except `used`. Returns the paths of the closed segments and of the spare files. */
  close(used: readonly WalSegment[]): string[] {
    const unused = this.segments.filter((segment) => !used.includes(segment));
    for (const { file } of unused) file.close();
    const spares = this.#names.filter(isSpareName).map((name) => join(this.#folder, name));
    return [...unused.map(({ path }) => path), ...spares];
  }

  #open(path: string): void {
    const file = this.#disk.open(path, false);
    try {
      const header = readSegmentHeader(path, file);
      this.walId ??= header.walId;
      if (this.walId !== header.walId)
        throw corruptAt(path, 8, `the segment has log id ${header.walId}, expected ${this.walId}`);
      this.frames = Math.max(this.frames, header.frames);
      this.segments.push(new WalSegment(header, path, file));
    } catch (error) {
      file.close();
      throw error;
    }
  }
}
