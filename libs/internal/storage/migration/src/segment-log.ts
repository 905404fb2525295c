/**
 * Reads the log of the legacy broker without changing it (docs/internals/formats/legacy-folder.md).
 *
 * Only the last frame of the newest segment may be torn. It was never acknowledged and is ignored.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';

export interface LogEntry {
  readonly index: number;
  readonly bytes: Buffer;
}

interface Segment {
  readonly logId: string;
  readonly firstIndex: number;
  readonly entries: readonly Buffer[];
}

const SEGMENT_NAME = /^\d{20}\.log$/;
const SEGMENT_MAGIC = 0x474c5752; // "RWLG"
const FRAME_MAGIC = 0x52465752; // "RWFR"
const VERSION = 1;
const SEGMENT_HEADER_BYTES = 40;
const FRAME_HEADER_BYTES = 24;
const ALIGNMENT = 8;

/** Paths of the segment files in `folder`, oldest first. A missing folder has none. */
export async function segmentPaths(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  return names
    .filter((name) => SEGMENT_NAME.test(name))
    .sort()
    .map((name) => join(folder, name));
}

/**
 * Every entry of the log, in order. One segment is in memory at a time.
 * @throws {Fault} `data_loss` if the log is corrupt, `unimplemented` for an unknown segment version.
 */
export async function* readLog(folder: string): AsyncGenerator<LogEntry, void, undefined> {
  const paths = await segmentPaths(folder);
  let previous: { readonly logId: string; readonly nextIndex: number } | undefined;
  for (const path of paths) {
    const bytes = await readFile(path);
    const isNewest = path === paths.at(-1);
    if (isNewest && lacksHeader(bytes)) return;
    const { logId, firstIndex, entries } = decodeSegment(path, bytes, isNewest);
    if (previous !== undefined && (previous.logId !== logId || previous.nextIndex !== firstIndex))
      throw corrupt(path, 0, 'the segment does not follow the previous one');
    previous = { logId, nextIndex: firstIndex + entries.length };
    for (const [i, entry] of entries.entries()) yield { index: firstIndex + i, bytes: entry };
  }
}

/** A crash between creating a segment and syncing its header leaves a file without entries. */
function lacksHeader(bytes: Buffer): boolean {
  if (bytes.length < SEGMENT_HEADER_BYTES) return true;
  return bytes.length === SEGMENT_HEADER_BYTES && bytes.readUInt32LE(0) === 0;
}

function decodeSegment(path: string, bytes: Buffer, isNewest: boolean): Segment {
  if (bytes.length < SEGMENT_HEADER_BYTES || bytes.readUInt32LE(0) !== SEGMENT_MAGIC)
    throw corrupt(path, 0, 'invalid segment header');
  const version = bytes.readUInt16LE(4);
  if (version !== VERSION)
    throw new Fault('unimplemented', `${path} has segment version ${version}, expected ${VERSION}`);
  const firstIndex = Number(bytes.readBigUInt64LE(24));
  const salt = bytes.readUInt32LE(32);
  const entries: Buffer[] = [];
  let at = SEGMENT_HEADER_BYTES;
  for (let frame = frameAt(bytes, at, salt); frame !== undefined; frame = frameAt(bytes, at, salt)) {
    if (Number(frame.readBigUInt64LE(16)) !== firstIndex + entries.length)
      throw corrupt(path, at, `expected log index ${firstIndex + entries.length}`);
    for (let left = frame.readUInt32LE(12), offset = FRAME_HEADER_BYTES; left > 0; left--) {
      const end = offset + 4 + frame.readUInt32LE(offset);
      entries.push(frame.subarray(offset + 4, end));
      offset = end;
    }
    at += frame.length;
  }
  // The header has no checksum: a corrupt salt makes every frame look torn.
  if (at < bytes.length && (!isNewest || hasFrameAfter(bytes, at, salt) || isFollowedByFrame(bytes, at)))
    throw corrupt(path, at, 'invalid frame');
  return { logId: bytes.toString('hex', 8, 24), firstIndex, entries };
}

/** The frame that starts at `at`, if it is complete and its checksum matches. */
function frameAt(segment: Buffer, at: number, salt: number): Buffer | undefined {
  const end = frameEnd(segment, at);
  if (end === undefined || end > segment.length) return undefined;
  const frame = segment.subarray(at, end);
  return crc32(frame.subarray(8), salt) === frame.readUInt32LE(4) ? frame : undefined;
}

/** The end of the frame at `at` according to its header, if a frame header is there. */
function frameEnd(segment: Buffer, at: number): number | undefined {
  if (at + FRAME_HEADER_BYTES > segment.length || segment.readUInt32LE(at) !== FRAME_MAGIC) return undefined;
  return at + Math.ceil((FRAME_HEADER_BYTES + segment.readUInt32LE(at + 8)) / ALIGNMENT) * ALIGNMENT;
}

function isFollowedByFrame(segment: Buffer, at: number): boolean {
  const end = frameEnd(segment, at);
  return end !== undefined && frameEnd(segment, end) !== undefined;
}

function hasFrameAfter(segment: Buffer, at: number, salt: number): boolean {
  for (let next = at + ALIGNMENT; next < segment.length; next += ALIGNMENT)
    if (frameAt(segment, next, salt) !== undefined) return true;
  return false;
}

function corrupt(path: string, at: number, problem: string): Fault {
  return new Fault('data_loss', `${path} is corrupt at byte ${at}: ${problem}`, { reason: 'log_corrupt' });
}
