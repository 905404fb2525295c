/**
 * One Raft group's log and hard state, as a view of the shared write-ahead log.
 *
 * 1. A staged change is visible to reads immediately, and is durable once a flush that started after it has
 *    completed.
 * 2. Flushed entries stay on disk until their truncation or compaction is durable: freed runs are passed to
 *    the flush that records their removal.
 * 3. `firstIndex - 1` is the start of the log. Its term is known, although its entry is gone.
 *
 * The log owns appended entries, so the caller must not modify them afterwards.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { EMPTY_HARD_STATE, ENTRY_OVERHEAD_BYTES, type Entry, type HardState } from '@ringwatch/raft';
import { EntryWindow, type Cached, type EntryCache } from './entry-cache.ts';
import { RunList, type OnFreed } from './run-list.ts';
import { readRuns } from './run-reader.ts';
import type { FrameWriter } from './wal-frame.ts';
import {
  ENTRY_HEADER_BYTES,
  SECTION,
  writeEntries,
  writeSnapshot,
  writeState,
  type LogStart,
  type SnapshotMeta,
} from './wal-section.ts';
import type { WalSegment } from './wal-segment.ts';

/** The parts of the shared log that a group uses. */
export interface GroupHost {
  readonly cache: EntryCache;
  /** Returns true if the group must not append now, because of a space limit. */
  /** @param beyond the fraction of its limit by which the log may exceed that limit; default 0. */
  refuses(group: number, beyond?: number): boolean;
  /** Returns true if more than half of the log's limit is in use. */
  isTight(): boolean;
  /** Maximum size of an entry. */
  readonly entryBytesMax: number;
  /** Records that the group has staged changes, which change its staged entries by `bytes`. */
  staged(group: GroupLog, bytes: number): void;
  segment(number: number): WalSegment;
}

/** A group's state after replay. */
export interface GroupImage {
  hardState: HardState;
  snapshotMeta: SnapshotMeta | undefined;
  start: LogStart;
  lastIndex: number;
  readonly runs: RunList;
}

/** Bytes of a segment that are no longer needed. */
export interface FreedBytes {
  readonly segment: number;
  sizeBytes: number;
}

/** The fraction by which a follower's log may exceed its limit. It is below the hard limit for all groups. */
const FOLLOWER_MARGIN = 0.75;
/** The same for large space-freeing entries on a leader. The rest of the margin is for small entries. */
const RELIEF_MARGIN = 0.5;

export class GroupLog implements Cached {
  readonly id: number;
  readonly #host: GroupHost;
  readonly #runs: RunList;
  readonly #window: EntryWindow;
  #start: LogStart;
  #lastIndex: number;
  #hardState: HardState;
  #snapshotMeta: SnapshotMeta | undefined;
  /** First index that has not been written to a frame. */
  #stagedFrom: number;
  #isStateDirty = false;
  #isSnapshotDirty = false;
  #mustSync = false;
  #flushedBytes = 0;
  #stagedBytes = 0;
  #freed: FreedBytes[] = [];
  /** Runs of the frame under construction. */
  #written: { first: number; last: number; term: number; at: number; sizeBytes: number }[] = [];
  #exists: boolean;
  #isRemoved = false;

  /** Called by the Wal. Other code must use `Wal.group(id)`. */
  constructor(id: number, host: GroupHost, replayed?: GroupImage) {
    const image = replayed ?? emptyImage();
    this.id = id;
    this.#host = host;
    this.#exists = replayed !== undefined;
    this.#runs = image.runs;
    this.#start = image.start;
    this.#lastIndex = image.lastIndex;
    this.#hardState = image.hardState;
    this.#snapshotMeta = image.snapshotMeta;
    this.#stagedFrom = image.lastIndex + 1;
    this.#window = new EntryWindow(host.cache, image.lastIndex + 1);
    for (let i = 0; i < image.runs.length; i++) this.#flushedBytes += image.runs.run(i).sizeBytes;
  }

  /** First readable index, staged or durable, or `lastIndex + 1` if the log is empty. */
  get firstIndex(): number {
    return this.#start.index + 1;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** Metadata of the latest snapshot, taken or received. The snapshot's data is not in the log. */
  get snapshotMeta(): SnapshotMeta | undefined {
    return this.#snapshotMeta;
  }

  /** True if a staged change must become durable before dependent messages are sent. */
  get needsFlush(): boolean {
    return this.#mustSync;
  }

  /** Bytes that the group occupies in the log, including framing: an upper bound on the cost of a rewrite. */
  get liveBytes(): number {
    return this.#flushedBytes + this.#stagedBytes;
  }

  /**
   * True if {@link append} would throw: the log is over its limit and this group pins one of the oldest
   * segments, or there is no capacity for any group.
   */
  get pinsOldest(): boolean {
    return this.#host.refuses(this.id);
  }

  /** Like {@link pinsOldest}, at the higher threshold for large entries that free log space. */
  get refusesRelief(): boolean {
    return this.#host.refuses(this.id, RELIEF_MARGIN);
  }

  /** Like {@link pinsOldest}, at the higher threshold for a leader's entries, which may free log space. */
  get refusesLeader(): boolean {
    return this.#host.refuses(this.id, FOLLOWER_MARGIN);
  }

  /** True if the log is more than half full, so that entries are no longer retained for followers. */
  get isTight(): boolean {
    return this.#host.isTight();
  }

  /** Maximum size of an entry that should be appended. */
  get entryBytesMax(): number {
    return this.#host.entryBytesMax;
  }

  /** Used by the Wal. False until the group has staged or replayed any state. */
  get exists(): boolean {
    return this.#exists;
  }

  /** Used by the Wal. True if there are freed runs that the next flush will record. */
  get hasDeaths(): boolean {
    return this.#freed.length > 0;
  }

  /** Used by the cache. The first cached index. */
  get cachedFrom(): number {
    return this.#isRemoved ? Infinity : this.#window.first;
  }

  /** Returns the term at `index`, including `firstIndex - 1`, or undefined if it is compacted or missing. */
  term(index: number): number | undefined {
    if (index === this.#start.index) return this.#start.term;
    if (index < this.#start.index || index > this.#lastIndex) return undefined;
    return index >= this.#window.first ? this.#window.at(index).term : this.#runs.term(index);
  }

  /**
   * Returns the entries in [from, to), limited to `bytesMax` but at least one, or undefined if `from` is
   * compacted. Sizes are counted as in the core.
   * @throws {Fault} `data_loss` if the data on disk is corrupt.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    if (from <= this.#start.index) return undefined;
    assert(to <= this.#lastIndex + 1, 'the requested range extends beyond the last index');
    const entries: Entry[] = [];
    let bytes = 0;
    let index = from;
    const collect = (entry: Entry): boolean => {
      bytes += entry.data.length + ENTRY_OVERHEAD_BYTES;
      if (entries.length > 0 && bytes > bytesMax) return false;
      entries.push(entry);
      index++;
      return true;
    };
    while (index < Math.min(to, this.#window.first)) {
      const end = Math.min(to, this.#window.first);
      const segment = (number: number): WalSegment => this.#host.segment(number);
      const read = readRuns(this.#runs, segment, this.id, index, end, Math.max(bytesMax - bytes, 0));
      for (const entry of read) if (!collect(entry)) return entries;
    }
    for (let cached = index; cached < to; cached++) if (!collect(this.#window.at(cached))) break;
    return entries;
  }

  /**
   * Appends consecutive entries, replacing all existing entries from their first index onward.
   * @param isAccepted the core has already accepted the entries, so even a full log must store them. Check
   * {@link pinsOldest} before passing entries to the core.
   * @throws {Fault} `unavailable`, reason `log_full`, in which case nothing was appended.
   */
  append(entries: readonly Entry[], isAccepted = false): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(!this.#isRemoved, 'cannot write to a removed group');
    assert(
      first.index > this.#start.index && first.index <= this.#lastIndex + 1,
      'the append would leave a gap',
    );
    let bytes = 0;
    for (const { data } of entries) bytes += data.length + ENTRY_HEADER_BYTES;
    if (!isAccepted && this.#host.refuses(this.id))
      throw new Fault('unavailable', `the log is full for group ${this.id}`, { reason: 'log_full' });
    this.#truncate(first.index - 1);
    for (const entry of entries) {
      assert(entry.index === ++this.#lastIndex, 'appended entries must have consecutive indexes');
      this.#window.push(entry);
    }
    this.#stage(true, bytes);
  }

  /** With `mustSync` false, as when only `commit` advances, the state is written with the next flush. */
  setHardState(hardState: HardState, mustSync: boolean): void {
    this.#hardState = hardState;
    this.#isStateDirty = true;
    this.#stage(mustSync);
  }

  /** Replaces the whole log with a received snapshot. The log continues after `meta.index`. */
  applySnapshot(meta: SnapshotMeta): void {
    this.#truncate(0);
    this.#start = { index: meta.index, term: meta.term };
    this.#lastIndex = meta.index;
    this.#stagedFrom = meta.index + 1;
    this.#window.clear(meta.index + 1);
    this.#snapshotMeta = meta;
    this.#isSnapshotDirty = this.#isStateDirty = true;
    this.#stage(true);
  }

  /** Records a locally created snapshot and keeps the log. It is written with the next flush. */
  saveSnapshotMeta(meta: SnapshotMeta): void {
    this.#snapshotMeta = meta;
    this.#isSnapshotDirty = true;
    this.#stage(false);
  }

  /** Discards the entries up to `index`, with the next flush. The caller decides what to retain. */
  compact(index: number): void {
    if (index <= this.#start.index) return;
    const term = this.term(index);
    assert(term !== undefined, `cannot compact to index ${index}, beyond the end of the log`);
    let bytes = 0;
    for (let staged = this.#stagedFrom; staged <= index; staged++)
      bytes -= this.#window.at(staged).data.length + ENTRY_HEADER_BYTES;
    this.#window.drop(index);
    this.#stagedFrom = Math.max(this.#stagedFrom, index + 1);
    this.#start = { index, term };
    this.#runs.compact(index, this.#onFreed);
    this.#isStateDirty = true;
    this.#stage(false, bytes);
  }

  /** Used by the cache. Evicts the flushed entries up to `index`. */
  evict(index: number): void {
    this.#window.drop(Math.min(index, this.#stagedFrom - 1));
  }

  /** Used by the Wal. Removes the group, whose space is freed once the removal is durable. */
  remove(): void {
    this.#truncate(0);
    this.#isRemoved = true;
  }

  /** Used by the Wal. The runs that hold the group's entries, oldest first. */
  get runs(): RunList {
    return this.#runs;
  }

  /** Used by the Wal. Writes the snapshot and state sections if they changed, or always with `whole`. */
  writeState(frame: FrameWriter, whole: boolean): void {
    if (this.#snapshotMeta !== undefined && (this.#isSnapshotDirty || whole))
      writeSnapshot(frame, this.id, this.#snapshotMeta);
    if (!this.#isStateDirty && !whole) return;
    const [hardState, start, lastIndex] = [this.#hardState, this.#start, this.#lastIndex];
    writeState(frame, this.id, { hardState, start, lastIndex });
  }

  /** Used by the Wal. Rewrites those entries of older runs that are still part of the log. */
  writeMoved(frame: FrameWriter, entries: readonly Entry[]): void {
    const end = Math.min(this.#stagedFrom - 1, this.#runs.length > 0 ? this.#runs.last : 0);
    const live = entries.filter(({ index }) => index > this.#start.index && index <= end);
    this.#writeEntries(frame, SECTION.moved, live);
  }

  /** Used by the Wal. Writes the staged entries. */
  writeStaged(frame: FrameWriter): void {
    this.#writeEntries(frame, SECTION.entries, this.#window.from(this.#stagedFrom));
  }

  /** Used by the Wal before a frame is built or rebuilt. */
  beginFrame(): void {
    this.#written = [];
  }

  /**
   * Used by the Wal. Records that the group's sections of the last frame are now in `segment`. Returns the
   * bytes of entries that are no longer staged.
   */
  placeWritten(segment: WalSegment, frameAt: number): number {
    for (const { at, ...written } of this.#written) {
      this.#runs.place({ ...written, segment: segment.number, at: frameAt + at }, this.#onFreed);
      segment.hold(this.id, written.sizeBytes);
      this.#flushedBytes += written.sizeBytes;
    }
    // A moved run replaces the live part of an older run, which may have started with compacted entries.
    this.#runs.compact(this.#start.index, this.#onFreed);
    this.#written = [];
    if (this.#stagedFrom <= this.#lastIndex) this.#host.cache.flushed(this, this.#lastIndex);
    this.#stagedFrom = this.#lastIndex + 1;
    this.#isStateDirty = this.#isSnapshotDirty = this.#mustSync = false;
    const bytes = this.#stagedBytes;
    this.#stagedBytes = 0;
    return bytes;
  }

  /** Used by the Wal. Returns the bytes freed since the last call. The calling flush makes that durable. */
  takeFreed(): FreedBytes[] {
    const freed = this.#freed;
    this.#freed = [];
    return freed;
  }

  #writeEntries(frame: FrameWriter, kind: number, entries: readonly Entry[]): void {
    for (let from = 0; from < entries.length;) {
      const at = frame.at;
      const to = writeEntries(frame, this.id, kind, entries, from);
      const [first, last] = [entries[from] as Entry, entries[to - 1] as Entry];
      const sizeBytes = frame.endSection();
      this.#written.push({ first: first.index, last: last.index, term: first.term, at, sizeBytes });
      from = to;
    }
  }

  #truncate(last: number): void {
    let bytes = 0;
    for (let index = Math.max(this.#stagedFrom, last + 1); index <= this.#lastIndex; index++)
      bytes -= this.#window.at(index).data.length + ENTRY_HEADER_BYTES;
    this.#window.truncate(last);
    this.#runs.truncate(last, this.#onFreed);
    this.#lastIndex = last;
    this.#stagedFrom = Math.min(this.#stagedFrom, last + 1);
    this.#count(bytes);
  }

  #stage(mustSync: boolean, bytes = 0): void {
    assert(!this.#isRemoved, 'cannot write to a removed group');
    this.#exists = true;
    this.#mustSync ||= mustSync;
    this.#count(bytes);
  }

  #count(bytes: number): void {
    this.#stagedBytes += bytes;
    this.#host.staged(this, bytes);
  }

  readonly #onFreed: OnFreed = (segment, sizeBytes) => {
    this.#flushedBytes -= sizeBytes;
    const last = this.#freed.at(-1);
    if (last?.segment === segment) last.sizeBytes += sizeBytes;
    else this.#freed.push({ segment, sizeBytes });
  };
}

function emptyImage(): GroupImage {
  return {
    hardState: EMPTY_HARD_STATE,
    snapshotMeta: undefined,
    start: { index: 0, term: 0 },
    lastIndex: 0,
    runs: new RunList(),
  };
}
