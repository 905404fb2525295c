/**
 * The write-ahead log shared by all Raft groups of a process. A flush is one frame, one write and one sync,
 * regardless of the number of groups. docs/internals/formats/wal.md specifies the format.
 *
 * 1. A flush is atomic: the term, vote and entries of all groups become durable together or not at all.
 * 2. One flush is in flight at a time. Changes staged meanwhile wait for the next flush, unless the current
 *    flush is still waiting for a new segment.
 * 3. After a failed sync nothing is acknowledged any more, because the kernel may have dropped the unwritten
 *    pages (Rebello et al., USENIX ATC 2020). A full disk is not fatal: staged changes wait for space.
 * 4. A segment is freed once it has no live data. A durable frame must record that before the file is reused.
 * 5. Replayed data may exist only in the page cache, so the first flush rewrites and syncs the last frame
 *    before it appends or reuses a file. Until then the disk is only read, and no message may be sent to
 *    peers. A sync alone is not enough, because the kernel marks pages as clean after a failed sync.
 */
import { dirname } from 'node:path';
import { assert, Fault, randomBelow, type Random } from '@ringwatch/kernel';
import { EntryCache } from './entry-cache.ts';
import { buildFlushFrame, type FlushFrame } from './flush-frame.ts';
import { GroupLog, type FreedBytes, type GroupHost } from './group-log.ts';
import { SegmentChain } from './segment-chain.ts';
import { SegmentSupply } from './segment-supply.ts';
import { FrameWriter } from './wal-frame.ts';
import { movable, moveBytes, readMoves, type Move } from './wal-moves.ts';
import {
  capacityOf,
  GROUP_MAX,
  LIMIT_FACTOR,
  STAGED_BYTES_MAX,
  withDefaults,
  type WalOptions,
  type WalStats,
} from './wal-options.ts';
import { replayWal, type Replayed, type UnsyncedTail } from './wal-replay.ts';
import type { WalSegment } from './wal-segment.ts';

/** Delay before preallocation is retried on a full disk. */
const FULL_DISK_PAUSE_MS = 1_000;
/** On a full disk, this fraction of the last segment is reserved for terms and votes. */
const RESERVED_SHARE = 1 / 8;
/** An entry is limited to half of a peer frame, and to ENTRY_SHARE of the log so that it cannot fill it. */
const ENTRY_BYTES_MAX = 32 * 1024 * 1024;
const ENTRY_SHARE = 1 / 8;

type Done = (fault?: Fault) => void;

export class Wal {
  /** Random id of 32 hex digits, chosen when the log is created and durable after the first flush. */
  readonly walId: string;
  readonly #options: Required<WalOptions>;
  readonly #host: GroupHost;
  readonly #supply: SegmentSupply;
  readonly #writer = new FrameWriter();
  readonly #groups = new Map<number, GroupLog>();
  /** Groups with staged changes. */
  readonly #dirty = new Set<GroupLog>();
  #removed: GroupLog[] = [];
  #moves: Move[] = [];
  readonly #chain: SegmentChain;
  #frames: number;
  /** Number of frames that are synced. */
  #durableFrames = 0;
  #stagedBytes = 0;
  /** The flush count at the last call of {@link Wal.prepare}. */
  #flushesSeen = 0;
  #isSynced = false;
  /** The replayed tail that the first flush rewrites. */
  #unsyncedTail: UnsyncedTail | undefined;
  #isFlushing = false;
  #isReclaimDue = false;
  #broken: Fault | undefined;
  #isClosed = false;
  #retryAtMs = 0;
  #stats = { flushes: 0, syncLastMs: 0, syncMaxMs: 0, bytesWritten: 0, movedBytes: 0, segmentsFreed: 0 };

  private constructor(options: Required<WalOptions>, replayed: Replayed) {
    const { disk, folder, random } = options;
    const capacityAt = (number: number): number => capacityOf(options, number);
    this.#options = options;
    this.walId = replayed.walId ?? newWalId(random);
    this.#chain = new SegmentChain(replayed.chain, capacityAt);
    this.#frames = replayed.frames;
    this.#unsyncedTail = replayed.tail;
    this.#host = {
      cache: new EntryCache(options.cacheBytes),
      staged: (group, bytes) => this.#staged(group, bytes),
      segment: (number) => this.#chain.segment(number),
      refuses: (group, beyond) => this.#refuses(group, beyond),
      isTight: () => this.sizeBytes > options.limitBytes / 2,
      entryBytesMax: Math.min(ENTRY_BYTES_MAX, options.limitBytes * ENTRY_SHARE),
    };
    for (const [id, image] of replayed.groups) this.#groups.set(id, new GroupLog(id, this.#host, image));
    const [{ walId }, { nextNumber }] = [this, replayed];
    const onFault = (fault: Fault): void => this.#onSupplyFault(fault);
    const frames = (): number => this.#durableFrames;
    this.#supply = new SegmentSupply({
      disk,
      folder,
      walId,
      capacityOf: capacityAt,
      random,
      nextNumber,
      frames,
      onFault,
    });
    // Like everything that replay found, these files are not modified before the first flush.
    for (const path of replayed.free) this.#supply.offer(path);
  }

  /**
   * Opens or creates the log in a folder, and replays all of it.
   * @throws {Fault} `data_loss` if it is corrupt, `unimplemented` for another format version.
   */
  static open(options: WalOptions): Wal {
    const complete = withDefaults(options);
    const { disk, folder } = complete;
    disk.makeFolder(folder);
    disk.syncFolder(dirname(folder));
    return new Wal(complete, replayWal(complete));
  }

  /** Returns the ids of the groups with durable or staged state, in ascending order. */
  groupIds(): number[] {
    const existing = [...this.#groups.values()].filter((group) => group.exists);
    return existing.map(({ id }) => id).toSorted((a, b) => a - b);
  }

  /** Returns the log of a group, which is empty if the group has no state yet. */
  group(id: number): GroupLog {
    assert(Number.isInteger(id) && id > 0 && id <= GROUP_MAX, `invalid group id ${id}`);
    let group = this.#groups.get(id);
    if (group === undefined) this.#groups.set(id, (group = new GroupLog(id, this.#host)));
    return group;
  }

  /** Deletes a group with the next flush. Its {@link GroupLog} must not be used afterwards. */
  removeGroup(id: number): void {
    const group = this.#groups.get(id);
    if (group === undefined) return;
    group.remove();
    this.#groups.delete(id);
    this.#dirty.delete(group);
    if (group.exists) this.#removed.push(group);
  }

  get isFlushing(): boolean {
    return this.#isFlushing;
  }

  /** True if a flush is due, to make changes durable or to free space. */
  get needsFlush(): boolean {
    if (!this.#isSynced || this.#isReclaimDue || this.#removed.length > 0) return true;
    for (const group of this.#dirty) if (group.needsFlush) return true;
    return false;
  }

  /** True while the disk is full and the log's remaining space is reserved for terms and votes. */
  get isDiskFull(): boolean {
    const remainingBytes = this.#chain.remainingBytes - this.#stagedBytes;
    return this.#supply.isStarved && remainingBytes < this.#chain.activeCapacity * RESERVED_SHARE;
  }

  /** Size of the log in bytes, including the staged entries. */
  get sizeBytes(): number {
    return this.#chain.sizeBytes + this.#stagedBytes;
  }

  get stats(): WalStats {
    return {
      ...this.#stats,
      segments: this.#chain.length,
      sizeBytes: this.sizeBytes,
      cachedBytes: this.#host.cache.bytes,
      isBroken: this.#broken !== undefined,
    };
  }

  /**
   * Makes the staged changes of all groups durable with one write and one sync. On failure `done` gets a
   * fault: `data_loss` if the log is broken, or `unavailable`, reason `disk_full`, if the changes are still
   * staged and the flush may be retried.
   */
  flush(done: Done): void {
    assert(!this.#isFlushing && !this.#isClosed, 'the log is closed or already flushing');
    if (this.#broken !== undefined) return done(this.#broken);
    this.#isFlushing = true;
    this.#syncReplayed(done, () => {
      if (!this.#isAnythingStaged()) return this.#end(done);
      this.#buildFrame(done, (frame) => this.#writeFrame(done, frame));
    });
  }

  /**
   * Call on every turn. Preallocates up to 1 MiB of the next segment, unless there was a flush since the last
   * call. Does nothing before the first flush.
   */
  prepare(): void {
    const isIdle = this.#stats.flushes === this.#flushesSeen;
    this.#flushesSeen = this.#stats.flushes;
    if (isIdle) this.#prepareStep();
  }

  /**
   * Call periodically. Stages up to 1 MiB of an old segment's live entries for rewriting, and sets
   * {@link needsFlush} if a flush would free space. Corrupt live entries break the log.
   */
  reclaim(): void {
    if (this.#broken !== undefined || this.#isClosed) return;
    const { segmentBytes, limitBytes } = this.#options;
    const { closed } = this.#chain;
    const fullness = this.sizeBytes / limitBytes;
    const segment = this.#moves.length === 0 ? movable(closed, segmentBytes, fullness) : undefined;
    try {
      if (segment !== undefined) this.#moves = readMoves(segment, this.#groups, moveBytes(segmentBytes));
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return this.#break(error);
    }
    const hasFreedRuns = [...this.#dirty].some((group) => group.hasDeaths);
    this.#isReclaimDue = hasFreedRuns || this.#moves.length > 0 || this.#chain.free.length > 0;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#supply.close();
    this.#chain.close();
  }

  /**
   * Returns true if the group must not append now. It ignores the append's size, so a check holds all turn.
   */
  #refuses(group: number, beyond = 0): boolean {
    const { limitBytes } = this.#options;
    const excessBytes = this.sizeBytes - limitBytes;
    return (
      this.#stagedBytes > STAGED_BYTES_MAX ||
      excessBytes > limitBytes * (LIMIT_FACTOR - 1) ||
      this.#chain.holdsOldest(group, excessBytes - beyond * limitBytes) ||
      this.isDiskFull
    );
  }

  #staged(group: GroupLog, bytes: number): void {
    this.#dirty.add(group);
    this.#stagedBytes += bytes;
  }

  #isAnythingStaged(): boolean {
    const isStaged = this.#dirty.size > 0 || this.#removed.length > 0 || this.#moves.length > 0;
    // A new log always writes a first frame, even an empty one, because that makes its id durable.
    return isStaged || this.#chain.free.length > 0 || this.#chain.active === undefined;
  }

  /** Makes the replayed state durable before the first frame of this run. */
  #syncReplayed(done: Done, then: () => void): void {
    if (this.#isSynced) return then();
    const synced = (fault?: Fault): void => {
      if (this.#isAborted(done, fault)) return;
      this.#isSynced = true;
      this.#durableFrames = this.#frames;
      this.#unsyncedTail = undefined;
      then();
    };
    const [{ active }, tail] = [this.#chain, this.#unsyncedTail];
    if (active === undefined || tail === undefined) return synced();
    if (this.#tryWrite(active, tail.bytes, tail.at, done)) active.file.sync(synced);
  }

  /** Writes to a segment. Returns false if the write failed, after passing the fault to `done`. */
  #tryWrite({ file }: WalSegment, bytes: Uint8Array, at: number, done: Done): boolean {
    try {
      file.write(bytes, at);
      return true;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#failed(error, done);
      return false;
    }
  }

  /** Builds the frame for the active segment, or for the next one when it does not fit. */
  #buildFrame(done: Done, then: (frame: FlushFrame) => void): void {
    const { active } = this.#chain;
    if (active !== undefined) {
      const frame = this.#encode(active);
      if (active.isEmpty || active.usedBytes + frame.bytes.length <= this.#chain.activeCapacity)
        return then(frame);
    }
    this.#supply.take((segment, fault) => {
      if (segment === undefined) return this.#failed(fault as Fault, done);
      if (this.#isAborted(done)) return;
      this.#chain.push(segment);
      then(this.#encode(segment));
    });
  }

  #encode(segment: WalSegment): FlushFrame {
    return buildFlushFrame(this.#writer, segment, this.#frames + 1, {
      chain: this.#chain,
      groups: this.#groups.values(),
      dirty: this.#dirty,
      removed: this.#removed,
      moves: this.#moves,
    });
  }

  #writeFrame(done: Done, { segment, bytes, groups, dropped, movedBytes }: FlushFrame): void {
    if (!this.#tryWrite(segment, bytes, segment.usedBytes, done)) return;
    const freed = this.#place(segment, groups);
    segment.usedBytes += bytes.length;
    this.#frames++;
    this.#stats.bytesWritten += bytes.length;
    this.#stats.movedBytes += movedBytes;
    const startMs = this.#options.clock.monotonicMs();
    segment.file.sync((fault) => {
      if (this.#isAborted(done, fault)) return;
      const tookMs = this.#options.clock.monotonicMs() - startMs;
      this.#durableFrames = this.#frames;
      this.#stats.flushes++;
      this.#stats.syncLastMs = tookMs;
      this.#stats.syncMaxMs = Math.max(this.#stats.syncMaxMs, tookMs);
      this.#release(freed, dropped);
      this.#end(done);
      this.#keepPace();
    });
  }

  /** Records the locations of the written entries. Returns the bytes freed once the frame is durable. */
  #place(segment: WalSegment, groups: ReadonlySet<GroupLog>): [GroupLog, FreedBytes[]][] {
    const freed: [GroupLog, FreedBytes[]][] = [];
    for (const group of groups) {
      this.#stagedBytes -= group.placeWritten(segment, segment.usedBytes);
      freed.push([group, group.takeFreed()]);
    }
    for (const group of this.#removed) freed.push([group, group.takeFreed()]);
    this.#dirty.clear();
    this.#removed = [];
    this.#moves = [];
    this.#isReclaimDue = false;
    return freed;
  }

  #release(freed: readonly [GroupLog, FreedBytes[]][], dropped: readonly WalSegment[]): void {
    for (const [{ id }, runs] of freed)
      for (const { segment, sizeBytes } of runs) this.#chain.segment(segment).release(id, sizeBytes);
    this.#chain.drop(dropped);
    this.#stats.segmentsFreed += dropped.length;
    for (const { path } of dropped) this.#supply.offer(path);
  }

  /** Returns true if the log broke or was closed during this flush. */
  #isAborted(done: Done, fault = this.#broken): boolean {
    if (!this.#isClosed && fault !== undefined) this.#break(fault, done);
    return this.#isClosed || fault !== undefined;
  }

  #end(done: Done, fault?: Fault): void {
    this.#isFlushing = false;
    done(fault);
  }

  /** Keeps preallocation level with the active segment, and the frame count fresh, without idle turns. */
  #keepPace(): void {
    const { active } = this.#chain;
    if (active === undefined || this.#isClosed) return;
    const isBehind = this.#supply.progress < active.usedBytes / this.#chain.activeCapacity;
    if (isBehind || this.#supply.isFrameCountDue) this.#prepareStep();
  }

  #prepareStep(): void {
    if (this.#broken !== undefined || this.#isClosed || !this.#isSynced) return;
    if (this.#supply.isStarved && this.#options.clock.monotonicMs() < this.#retryAtMs) return;
    this.#supply.prepare();
  }

  /** Handles a frame that could not be written. */
  #failed(fault: Fault, done: Done): void {
    if (fault.reason !== 'disk_full') return this.#break(fault, done);
    this.#retryAtMs = this.#options.clock.monotonicMs() + FULL_DISK_PAUSE_MS;
    const options = { cause: fault, reason: 'disk_full', retryAfterMs: FULL_DISK_PAUSE_MS };
    this.#end(done, new Fault('unavailable', 'cannot flush the log: the disk is full; free space', options));
  }

  #onSupplyFault(fault: Fault): void {
    this.#retryAtMs = this.#options.clock.monotonicMs() + FULL_DISK_PAUSE_MS;
    if (fault.reason !== 'disk_full') this.#break(fault);
  }

  #break(cause: Fault, done?: Done): void {
    const isFirst = this.#broken === undefined;
    const detail = 'the log failed on a write or read, so nothing is acknowledged any more; check the disk';
    this.#broken ??= new Fault('data_loss', detail, { cause, reason: 'log_broken' });
    if (done !== undefined) this.#end(done, this.#broken);
    if (isFirst) this.#options.onBroken(this.#broken);
  }
}

function newWalId(random: Random): string {
  return Buffer.from(Array.from({ length: 16 }, () => randomBelow(random, 256))).toString('hex');
}
