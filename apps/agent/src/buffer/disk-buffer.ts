/**
 * A disk queue of unacknowledged reports, which survives a restart of the agent or the brokers.
 *
 * 1. Size and age are limited. The oldest segment is deleted first, and its reports count as dropped.
 * 2. Records are read oldest first, and a segment is deleted once all its records are acknowledged. A restart
 *    therefore resends at most one segment, and brokers discard the duplicates.
 * 3. Writes are not fsynced, so a power failure can lose the last few seconds.
 * 4. A torn tail is ignored at startup. Segments of an earlier process are never appended to.
 *
 * I/O is deliberately synchronous: it is a few kilobytes per second, and no state can change between a check
 * and a write.
 */
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { Fault, type Clock } from '@ringwatch/kernel';
import { decodeBlock, encodeBlock, LIMITS_CEILING, SchemaTable, type Report } from '@ringwatch/metrics';
import { decodeBatchPayload } from './batch-payload.ts';
import {
  BATCH_VERSION,
  encodeRecord,
  placeRecord,
  scanSegment,
  SEGMENT_HEADER,
  SEGMENT_VERSION,
  type SegmentRecord,
} from './segment-format.ts';

export interface DiskBufferOptions {
  readonly folder: string;
  readonly bytesMax: number;
  readonly ageMaxMs: number;
  readonly clock: Clock;
  /** Default 256 KiB. */
  readonly segmentBytes?: number;
}

/** Reports handed out for sending. Call `done` when their outcome is known, so that they can be deleted. */
export interface BufferedBatch {
  readonly reports: readonly Report[];
  done(): void;
}

interface Entry {
  readonly record: SegmentRecord;
  state: 'waiting' | 'taken' | 'done';
}

interface Segment {
  readonly path: string;
  readonly fd: number;
  readonly version: number;
  bytes: number;
  readonly entries: Entry[];
  /** The schemas read so far. A record may refer to the schemas of earlier records. */
  readonly schemas: SchemaTable;
  /** The hashes of the schemas whose keys this segment contains. */
  readonly written: Set<string>;
}

const SEGMENT_BYTES = 256 * 1024;
/** Keeps a batch, including its schema keys, well below the 4 MiB message limit. */
const TAKE_BYTES_MAX = 1024 * 1024;
const SUFFIX = '.segment';

export class DiskBuffer {
  readonly #options: DiskBufferOptions;
  /** Oldest first. The last segment is the active one, if this process created it. */
  readonly #segments: Segment[] = [];
  #active: Segment | undefined;
  #nextId = 1;
  #dropped = 0;

  /** Recovers existing segments. @throws {Fault} `failed_precondition` for an unsupported format version. */
  constructor(options: DiskBufferOptions) {
    this.#options = options;
    mkdirSync(options.folder, { recursive: true });
    for (const name of readdirSync(options.folder)
      .filter((each) => each.endsWith(SUFFIX))
      .sort()) {
      this.#nextId = Number.parseInt(name, 10) + 1;
      this.#recover(join(options.folder, name));
    }
    this.#enforceBounds();
  }

  /** Bytes on disk. */
  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  /** The number of unacknowledged reports. */
  get waiting(): number {
    return this.#segments.reduce((sum, segment) => sum + reportsLeft(segment), 0);
  }

  /** The number of reports dropped since startup because of the size or age limit. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Appends the reports of one measurement. @throws the disk error; a partial record is never read back. */
  append(reports: readonly Report[]): void {
    const { clock, segmentBytes = SEGMENT_BYTES } = this.#options;
    if (this.#active === undefined || this.#active.bytes >= segmentBytes) this.#active = this.#openSegment();
    const segment = this.#active;
    const block = encodeBlock(reports, (hash) => segment.written.has(hash));
    const record = encodeRecord(clock.nowMs(), reports.length, block);
    try {
      writeAll(segment.fd, record, segment.bytes);
    } catch (error) {
      this.#active = undefined; // The next write starts a new segment; recovery ignores the torn tail.
      throw error;
    }
    for (const { schema } of reports) segment.written.add(schema.hash);
    segment.entries.push({ record: placeRecord(record, segment.bytes), state: 'waiting' });
    segment.bytes += record.length;
    this.#enforceBounds();
  }

  /**
   * Returns the oldest waiting records up to the limits, but at least one, or undefined if none is waiting.
   */
  take(reportsMax: number, bytesMax = TAKE_BYTES_MAX): BufferedBatch | undefined {
    this.#enforceBounds();
    for (const segment of this.#segments) {
      const entries: Entry[] = [];
      let count = 0;
      let bytes = 0;
      for (const entry of segment.entries) {
        if (entry.state !== 'waiting') continue;
        count += entry.record.reports;
        bytes += entry.record.length;
        if (entries.length > 0 && (count > reportsMax || bytes > bytesMax)) break;
        entries.push(entry);
      }
      if (entries.length === 0) continue;
      // Mark the records first, so that an unreadable record is not retried forever.
      for (const entry of entries) entry.state = 'taken';
      const reports = entries.flatMap((entry) => read(segment, entry.record));
      return { reports, done: () => this.#done(segment, entries) };
    }
    return undefined;
  }

  /** Closes the files, and deletes segments that are fully acknowledged. */
  close(): void {
    this.#active = undefined;
    for (const segment of this.#segments.slice()) {
      if (reportsLeft(segment) === 0) this.#remove(segment);
      else closeSync(segment.fd);
    }
    this.#segments.length = 0;
  }

  #done(segment: Segment, entries: readonly Entry[]): void {
    for (const entry of entries) entry.state = 'done';
    if (segment !== this.#active && reportsLeft(segment) === 0) this.#remove(segment);
  }

  #recover(path: string): void {
    const { version, records, end } = scanSegment(readFileSync(path), path);
    const segment = newSegment(path, openSync(path, 'r'), end, version);
    for (const record of records) segment.entries.push({ record, state: 'waiting' });
    this.#segments.push(segment);
    if (records.length === 0) this.#remove(segment);
  }

  #openSegment(): Segment {
    const previous = this.#active;
    const path = join(this.#options.folder, `${String(this.#nextId++).padStart(12, '0')}${SUFFIX}`);
    const segment = newSegment(path, openSync(path, 'wx+'), SEGMENT_HEADER.length);
    writeAll(segment.fd, SEGMENT_HEADER, 0);
    this.#segments.push(segment);
    if (previous !== undefined && reportsLeft(previous) === 0) this.#remove(previous);
    return segment;
  }

  /** Drops the oldest segments while the size or age limit is exceeded, and counts their reports. */
  #enforceBounds(): void {
    const { bytesMax, ageMaxMs, clock } = this.#options;
    for (let oldest = this.#segments[0]; oldest !== undefined; oldest = this.#segments[0]) {
      const newestMs = oldest.entries.at(-1)?.record.timeMs ?? Number.POSITIVE_INFINITY;
      const tooOld = newestMs < clock.nowMs() - ageMaxMs;
      if (!tooOld && (this.bytes <= bytesMax || oldest === this.#active)) return;
      this.#dropped += reportsLeft(oldest);
      this.#remove(oldest);
    }
  }

  #remove(segment: Segment): void {
    if (segment === this.#active) this.#active = undefined;
    const at = this.#segments.indexOf(segment);
    if (at < 0) return; // The segment was dropped while its records were in flight.
    this.#segments.splice(at, 1);
    closeSync(segment.fd);
    unlinkSync(segment.path);
  }
}

function newSegment(path: string, fd: number, bytes: number, version = SEGMENT_VERSION): Segment {
  return { path, fd, version, bytes, entries: [], schemas: new SchemaTable(), written: new Set() };
}

function reportsLeft(segment: Segment): number {
  return segment.entries.reduce((sum, { record, state }) => sum + (state === 'done' ? 0 : record.reports), 0);
}

function read(segment: Segment, record: SegmentRecord): Report[] {
  const payload = Buffer.allocUnsafe(record.length);
  const length = readSync(segment.fd, payload, 0, record.length, record.offset);
  if (length !== record.length)
    throw new Fault('data_loss', `the buffer segment ${segment.path} was truncated`);
  if (segment.version === BATCH_VERSION) return decodeBatchPayload(payload, segment.schemas);
  return decodeBlock(payload, segment.schemas, LIMITS_CEILING);
}

function writeAll(fd: number, bytes: Buffer, position: number): void {
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, position + at);
}
