/**
 * Reads the log back at open.
 *
 * 1. The newest segment that has a frame is the active one. Its first frame lists the segments in use before
 *    it and how far each is written: segments in the middle may be gone, and one that must be there is
 *    missed. A header tells how many frames there were when it was written: fewer are a lost end.
 * 2. In an older segment every frame up to that length must be intact. In the active one what follows the
 *    last intact frame is a torn write that was never acknowledged, unless an intact frame comes after it.
 * 3. Nothing is written. All frames but the last are durable, for each was synced before the next; the last
 *    may be in the kernel's memory only, and be called clean there after a sync that failed.
 *
 * Tested by wal.spec.ts and libs/raft-node/src/wal/wal.simulation.spec.ts.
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

/** The last frame, and zeros in place of a torn one's header: what is here need not be on the disk. */
export interface Unsure {
  readonly at: number;
  readonly bytes: Buffer;
}

/** What was found on disk. */
export interface Replayed {
  /** Undefined when there is no log yet. */
  readonly walId: string | undefined;
  /** Segments in use, oldest first; the last one is active. */
  readonly chain: WalSegment[];
  readonly groups: ReadonlyMap<number, GroupImage>;
  /** What has to be written to the active segment before it is synced; undefined when there is none. */
  readonly unsure: Unsure | undefined;
  /** Files that may be used again. */
  readonly free: readonly string[];
  /** Number of the segment to be made next. */
  readonly nextNumber: number;
  /** Number of the last frame; 0 when there is none. */
  readonly frames: number;
}

type ReplayOptions = Pick<Required<WalOptions>, 'disk' | 'folder' | 'onTorn'>;

/** @throws {Fault} `data_loss` with file and byte, `unimplemented` for another version. */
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
    if (segment.usedBytes !== use.usedBytes) throw segment.corrupt(segment.usedBytes, 'a damaged frame');
    chain.push(segment);
  }
  let unsure: Unsure | undefined;
  if (active !== undefined) {
    number = replaySegment(frames, active.segment, active.bytes, number);
    unsure = unsureOf(active.segment, active.bytes, onTorn);
    chain.push(active.segment);
  }
  if (number < files.frames) {
    const detail = `the log ends at frame ${number} and had ${files.frames}`;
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
  return { walId, chain: used, groups, unsure, free: files.close(used), nextNumber, frames: number };
}

/** Replays intact frames up to the first that is not; returns the number of the last one. */
function replaySegment(replay: FrameReplay, segment: WalSegment, bytes: Buffer, last: number): number {
  let number = last;
  let at = SEGMENT_HEADER_BYTES;
  for (let frame = frameAt(bytes, at, segment.salt); frame; frame = frameAt(bytes, at, segment.salt)) {
    if (at > SEGMENT_HEADER_BYTES && frame.number !== number + 1)
      throw segment.corrupt(at, `frame ${frame.number} where ${number + 1} should be`);
    number = frame.number;
    replay.apply(segment, bytes, frame);
    segment.lastFrameAt = at;
    at += frame.sizeBytes;
  }
  segment.usedBytes = at;
  return number;
}

/** What the first frame of a segment says of those before it. */
function segmentsBefore(segment: WalSegment, bytes: Buffer): SegmentUse[] {
  const section = frameAt(bytes, SEGMENT_HEADER_BYTES, segment.salt)?.sections[0];
  if (section?.kind !== SECTION.segments)
    throw segment.corrupt(SEGMENT_HEADER_BYTES, 'the first frame lists no segments');
  return readSegments(bytes, section);
}

/** The last intact frame, and zeros for the header of a torn one behind it, which must not count later. */
function unsureOf(active: WalSegment, bytes: Buffer, onTorn: ReplayOptions['onTorn']): Unsure {
  const end = active.usedBytes;
  if (hasFrameAfter(bytes, end, active.salt)) throw active.corrupt(end, 'a damaged frame');
  const torn = bytes.subarray(end, end + FRAME_HEADER_BYTES);
  const isTorn = torn.length >= 4 && torn.readUInt32LE(0) === active.salt;
  if (isTorn) onTorn(active.path, end);
  const kept = bytes.subarray(active.lastFrameAt, end);
  // A copy, so that the segment's other bytes need not be kept.
  return { at: active.lastFrameAt, bytes: Buffer.concat([kept, Buffer.alloc(isTorn ? torn.length : 0)]) };
}

function lost(detail: string): Fault {
  return new Fault('data_loss', detail, { reason: 'log_corrupt' });
}

/** The files in the folder of a log. */
class SegmentFiles {
  /** By number, ascending; their files are open. */
  readonly segments: WalSegment[] = [];
  walId: string | undefined;
  /** Frames that the log had at least, as the headers say. */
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
   * The newest segment with a frame. Newer ones were made ahead of need, or are lost with their torn first
   * frame.
   */
  findActive(): { segment: WalSegment; bytes: Buffer } | undefined {
    for (const segment of this.segments.toReversed()) {
      const bytes = segment.read(0, segment.file.sizeBytes());
      if (frameAt(bytes, SEGMENT_HEADER_BYTES, segment.salt) !== undefined) return { segment, bytes };
      if (hasFrameAfter(bytes, SEGMENT_HEADER_BYTES, segment.salt))
        throw segment.corrupt(SEGMENT_HEADER_BYTES, 'a damaged frame');
    }
    return undefined;
  }

  /** Closes all segments but those in `used`; returns the paths of the others and of spare files. */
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
      if (this.walId !== header.walId) throw corruptAt(path, 8, `of log ${header.walId}, not ${this.walId}`);
      this.frames = Math.max(this.frames, header.frames);
      this.segments.push(new WalSegment(header, path, file));
    } catch (error) {
      file.close();
      throw error;
    }
  }
}
