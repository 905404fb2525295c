/**
 * A disk queue of unacknowledged items, which survives a restart of the agent or the brokers. An item is a
 * report or a sample, and a record holds several.
 *
 * 1. Size and age are limited. The oldest segment is deleted first, and its items count as dropped. Age is
 *    running time, so a wrong clock drops nothing.
 * 2. Records are read oldest first, and a segment is deleted once all its records are acknowledged. A restart
 *    therefore resends at most one segment, and brokers discard the duplicates.
 * 3. Writes are not fsynced, so a power failure can lose the last few seconds.
 * 4. A torn tail is ignored at startup. Segments of an earlier process are never appended to.
 * 5. A held record blocks no later record. It is read once more after a release or a restart.
 * 6. A sender and its brokers may share a clock that is ahead. So a record that is too old by the wall clock
 *    can be held again, and is then released only after that clock has gone back.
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
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import {
  encodeRecord,
  HEADER_BYTES,
  placeRecord,
  scanSegment,
  segmentHeader,
  type SegmentKind,
  type SegmentRecord,
} from './segment-format.ts';

export interface SegmentQueueOptions {
  readonly folder: string;
  readonly bytesMax: number;
  readonly ageMaxMs: number;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Default 256 KiB. */
  readonly segmentBytes?: number;
}

/** Converts the payloads of one segment. It may keep state between the segment's records. */
export interface PayloadCodec<T> {
  encode(content: T): Uint8Array;
  decode(payload: Buffer): T;
  /** The bytes of the segment that the next segment may have to repeat, such as keys. */
  readonly definitionBytes?: number;
}

export interface SegmentFormat<T> extends SegmentKind {
  codecOf(version: number): PayloadCodec<T>;
}

/** Records handed out for sending. Call `done` when their outcome is known, so that they can be deleted. */
export interface TakenRecords<T> {
  readonly contents: readonly T[];
  /** The number of items in the records. */
  readonly items: number;
  /** True once the size or age limit has deleted the records. */
  isDropped(): boolean;
  /** True if the records must not be held again. */
  readonly isLastAttempt: boolean;
  /** Replaces `done`: keeps the records until {@link SegmentQueue.release}. */
  hold(): void;
  done(): void;
}

interface Entry {
  readonly record: SegmentRecord;
  state: 'waiting' | 'taken' | 'held' | 'released' | 'deferred' | 'done';
}

interface Segment<T> {
  readonly path: string;
  readonly fd: number;
  bytes: number;
  /** The monotonic time of the last append. Undefined for a segment of an earlier process. */
  writtenMs?: number;
  readonly entries: Entry[];
  readonly codec: PayloadCodec<T>;
}

const SEGMENT_BYTES = 256 * 1024;
/** A segment grows to this multiple of its definitions, within a share of the size limit. */
const DEFINITION_FACTOR = 4;
const SEGMENTS_MIN = 8;
const GROWN_BYTES_MAX = 16 * 1024 * 1024;
/** A backlog that exceeds a lowered size limit has this long to be sent. */
export const EXCESS_KEPT_MS = 600_000;
const LOG_INTERVAL_MS = 60_000;
const SUFFIX = '.segment';

export class SegmentQueue<T> {
  readonly #format: SegmentFormat<T>;
  readonly #options: SegmentQueueOptions;
  /** Oldest first. The last segment is the active one, if this process created it. */
  readonly #segments: Segment<T>[] = [];
  #active: Segment<T> | undefined;
  #nextId = 1;
  #dropped = 0;
  #hasHeld = false;
  #loggedMs = Number.NEGATIVE_INFINITY;
  readonly #openedMs: number;
  /** The size of the recovered backlog, if it exceeds the limit. */
  readonly #excessBytes: number;

  /** Recovers existing segments. @throws {Fault} `failed_precondition` for an unsupported format version. */
  constructor(format: SegmentFormat<T>, options: SegmentQueueOptions) {
    this.#format = format;
    this.#options = options;
    mkdirSync(options.folder, { recursive: true });
    for (const name of readdirSync(options.folder)
      .filter((each) => each.endsWith(SUFFIX))
      .sort()) {
      this.#nextId = Number.parseInt(name, 10) + 1;
      this.#recover(join(options.folder, name));
    }
    const { bytesMax, clock, logger } = options;
    this.#openedMs = clock.monotonicMs();
    this.#excessBytes = this.bytes > bytesMax ? this.bytes : 0;
    if (this.#excessBytes === 0) return;
    logger?.warn(
      { bytes: this.bytes, bytesMax, keptMs: EXCESS_KEPT_MS },
      `the buffered ${format.noun} exceed --buffer-bytes-max (RINGWATCH_BUFFER_BYTES_MAX); ` +
        'the oldest are dropped unless they are sent in time, or the limit is raised',
    );
  }

  /** Bytes on disk. */
  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  /** The number of unacknowledged items. */
  get waiting(): number {
    return this.#segments.reduce((sum, segment) => sum + itemsLeft(segment.entries), 0);
  }

  /** The number of items dropped since startup by the size or age limit, or because they were unreadable. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Appends one record. @throws the disk error; a partial record is never read back. */
  appendRecord(content: T, items: number): void {
    const { clock } = this.#options;
    if (this.#active === undefined || this.#isFull(this.#active)) this.#active = this.#openSegment();
    const segment = this.#active;
    const record = encodeRecord(clock.nowMs(), items, segment.codec.encode(content));
    try {
      writeAll(segment.fd, record, segment.bytes);
    } catch (error) {
      this.#active = undefined; // The next write starts a new segment; recovery ignores the torn tail.
      throw error;
    }
    segment.entries.push({ record: placeRecord(record, segment.bytes), state: 'waiting' });
    segment.bytes += record.length;
    segment.writtenMs = clock.monotonicMs();
    this.#enforceBounds();
  }

  /**
   * Returns the oldest waiting records up to the limits, but at least one, or undefined if none is waiting.
   */
  takeRecords(itemsMax: number, bytesMax: number): TakenRecords<T> | undefined {
    this.#enforceBounds();
    for (const segment of this.#segments) {
      const entries: Entry[] = [];
      let count = 0;
      let bytes = 0;
      for (const entry of segment.entries) {
        if (entry.state !== 'waiting' && entry.state !== 'released') continue;
        if (entry.state !== (entries[0] ?? entry).state) break;
        count += entry.record.items;
        bytes += entry.record.length;
        if (entries.length > 0 && (count > itemsMax || bytes > bytesMax)) break;
        entries.push(entry);
      }
      if (entries.length === 0) continue;
      const wasHeld = entries[0]?.state === 'released';
      const isLastAttempt = wasHeld && !entries.some((entry) => this.#isOldByWallClock(entry));
      for (const entry of entries) entry.state = 'taken';
      return {
        contents: this.#readOrDrop(segment, entries),
        items: itemsLeft(entries),
        isDropped: () => !this.#segments.includes(segment),
        isLastAttempt,
        hold: () => this.#hold(entries, wasHeld ? 'deferred' : 'held'),
        done: () => this.#done(segment, entries),
      };
    }
    return undefined;
  }

  /** Lets the held records be taken again. */
  release(): void {
    if (!this.#hasHeld) return;
    this.#hasHeld = false;
    const nowMs = this.#options.clock.nowMs();
    for (const { entries } of this.#segments) {
      for (const entry of entries) {
        if (entry.state === 'deferred' && this.#isOldByWallClock(entry, nowMs)) this.#hasHeld = true;
        else if (entry.state === 'held' || entry.state === 'deferred') entry.state = 'released';
      }
    }
  }

  /** Closes the files, and deletes segments that are fully acknowledged. */
  close(): void {
    const { folder, logger } = this.#options;
    const { waiting } = this;
    if (waiting > 0)
      logger?.warn({ waiting, folder }, `unsent ${this.#format.noun} stay on disk for the next start`);
    this.#active = undefined;
    for (const segment of this.#segments.slice()) {
      if (isAcknowledged(segment)) this.#remove(segment);
      else closeSync(segment.fd);
    }
    this.#segments.length = 0;
  }

  #isFull({ bytes, codec: { definitionBytes = 0 } }: Segment<T>): boolean {
    const { bytesMax, segmentBytes = SEGMENT_BYTES } = this.#options;
    const grownBytes = Math.min(
      definitionBytes * DEFINITION_FACTOR,
      bytesMax / SEGMENTS_MIN,
      GROWN_BYTES_MAX,
    );
    return bytes >= Math.max(segmentBytes, grownBytes);
  }

  #readOrDrop(segment: Segment<T>, entries: readonly Entry[]): T[] {
    try {
      return entries.map((entry) => read(segment, entry.record));
    } catch (error) {
      this.#dropped += itemsLeft(entries);
      this.#done(segment, entries);
      throw error;
    }
  }

  #isOldByWallClock({ record }: Entry, nowMs = this.#options.clock.nowMs()): boolean {
    return nowMs - record.timeMs > this.#options.ageMaxMs;
  }

  #hold(entries: readonly Entry[], state: 'held' | 'deferred'): void {
    for (const entry of entries) entry.state = state;
    this.#hasHeld = true;
  }

  #done(segment: Segment<T>, entries: readonly Entry[]): void {
    for (const entry of entries) entry.state = 'done';
    if (segment !== this.#active && isAcknowledged(segment)) this.#remove(segment);
  }

  #recover(path: string): void {
    const bytes = readFileSync(path);
    const { version, records, end } = scanSegment(bytes, path, this.#format);
    // The number of items in a torn or corrupt tail is unknown.
    if (end < bytes.length) this.#dropped++;
    const segment = newSegment(path, openSync(path, 'r'), end, this.#format.codecOf(version));
    for (const record of records) segment.entries.push({ record, state: 'waiting' });
    this.#segments.push(segment);
    if (records.length === 0) this.#remove(segment);
  }

  #openSegment(): Segment<T> {
    const previous = this.#active;
    const path = join(this.#options.folder, `${String(this.#nextId++).padStart(12, '0')}${SUFFIX}`);
    const codec = this.#format.codecOf(this.#format.version);
    const segment = newSegment(path, openSync(path, 'wx+'), HEADER_BYTES, codec);
    try {
      writeAll(segment.fd, segmentHeader(this.#format), 0);
    } catch (error) {
      // A full disk would otherwise cost a file descriptor per attempt.
      closeSync(segment.fd);
      unlinkSync(path);
      throw error;
    }
    this.#segments.push(segment);
    if (previous !== undefined && isAcknowledged(previous)) this.#remove(previous);
    return segment;
  }

  /** Drops the oldest segments while the size or age limit is exceeded, and counts their items. */
  #enforceBounds(): void {
    const { bytesMax, ageMaxMs, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const allowedBytes = bytesMax + (nowMs - this.#openedMs < EXCESS_KEPT_MS ? this.#excessBytes : 0);
    for (let oldest = this.#segments[0]; oldest !== undefined; oldest = this.#segments[0]) {
      const tooOld = nowMs - (oldest.writtenMs ?? this.#openedMs) > ageMaxMs;
      if (!tooOld && (this.bytes <= allowedBytes || oldest === this.#active)) return;
      this.#countDropped(itemsLeft(oldest.entries), tooOld ? { ageMaxMs } : { bytesMax });
      this.#remove(oldest);
    }
  }

  #countDropped(items: number, limit: object): void {
    const { clock, logger } = this.#options;
    this.#dropped += items;
    if (items === 0 || clock.monotonicMs() - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = clock.monotonicMs();
    const message = `the disk buffer has reached a limit; dropping the oldest ${this.#format.noun}`;
    logger?.warn({ ...limit, dropped: this.#dropped }, message);
  }

  #remove(segment: Segment<T>): void {
    if (segment === this.#active) this.#active = undefined;
    const at = this.#segments.indexOf(segment);
    if (at < 0) return; // The segment was dropped while its records were in flight.
    this.#segments.splice(at, 1);
    closeSync(segment.fd);
    unlinkSync(segment.path);
  }
}

function newSegment<T>(path: string, fd: number, bytes: number, codec: PayloadCodec<T>): Segment<T> {
  return { path, fd, bytes, entries: [], codec };
}

function isAcknowledged({ entries }: Segment<unknown>): boolean {
  return entries.every(({ state }) => state === 'done');
}

function itemsLeft(entries: readonly Entry[]): number {
  return entries.reduce((sum, { record, state }) => sum + (state === 'done' ? 0 : record.items), 0);
}

function read<T>(segment: Segment<T>, record: SegmentRecord): T {
  const payload = Buffer.allocUnsafe(record.length);
  const length = readSync(segment.fd, payload, 0, record.length, record.offset);
  if (length !== record.length)
    throw new Fault('data_loss', `the buffer segment ${segment.path} was truncated`);
  return segment.codec.decode(payload);
}

function writeAll(fd: number, bytes: Buffer, position: number): void {
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, position + at);
}
