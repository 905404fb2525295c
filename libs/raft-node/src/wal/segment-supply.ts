/**
 * Preallocates the next segment in bounded steps.
 *
 * 1. A segment is zero-filled and synced to its full size before use, because every sync of a growing or
 *    sparse file costs a journal commit. A recycled file needs no filling.
 * 2. The file is prepared under a spare name, and renamed only when its header is durable; the folder is then
 *    synced. A crash at any point therefore leaves either an empty spare or a valid segment.
 * 3. The header of the prepared segment is periodically updated with the log's frame count, so that replay
 *    can detect a log that has lost its tail.
 *
 * Tested by wal-space.spec.ts and wal.simulation.spec.ts.
 */
import { join } from 'node:path';
import { Fault, type Random } from '@ringwatch/kernel';
import type { LogDisk, LogFile } from './log-disk.ts';
import {
  encodeSegmentHeader,
  newSalt,
  segmentName,
  spareName,
  WalSegment,
  writeFrames,
  type SegmentHeader,
} from './wal-segment.ts';

/** Bytes of zeros written and synced in one step. */
export const FILL_STEP_BYTES = 1024 * 1024;
/** Maximum number of free files kept for recycling. Further files are deleted. */
export const SPARES_MAX = 2;
/** Frames between updates of the frame count in the next segment's header. Each update costs one sync. */
export const FRAME_COUNT_INTERVAL = 64;

export interface SegmentSupplyOptions {
  readonly disk: LogDisk;
  readonly folder: string;
  readonly walId: string;
  readonly capacityOf: (number: number) => number;
  readonly random: Random;
  /** Number of the first segment to create. */
  readonly nextNumber: number;
  /** Returns the number of durable frames in the log. */
  readonly frames: () => number;
  /** Called with the fault of a background step that no caller is waiting for. */
  readonly onFault: (fault: Fault) => void;
}

/** A file that is being prepared as the next segment. */
interface PendingSegment {
  readonly path: string;
  readonly file: LogFile;
  filledBytes: number;
  header: SegmentHeader | undefined;
}

type SegmentCallback = (segment: WalSegment | undefined, fault?: Fault) => void;

export class SegmentSupply {
  readonly #options: SegmentSupplyOptions;
  readonly #zeros: Buffer;
  /** Paths of the files available for recycling. */
  readonly #free: string[] = [];
  #number: number;
  #pending: PendingSegment | undefined;
  #next: WalSegment | undefined;
  /** The frame count in the next segment's header, and the number of times that it was updated. */
  #recorded = { frames: 0, turn: 0 };
  #busy = false;
  #waiting: SegmentCallback | undefined;
  /** True from a step that failed on a full disk until a segment is successfully prepared. */
  isStarved = false;

  constructor(options: SegmentSupplyOptions) {
    this.#options = options;
    this.#number = options.nextNumber;
    this.#zeros = Buffer.alloc(Math.min(FILL_STEP_BYTES, options.capacityOf(Infinity)));
  }

  /** Fraction of the next segment that is prepared, from 0 to 1. */
  get progress(): number {
    if (this.#next !== undefined) return 1;
    // Writing the header counts as one more step.
    return (this.#pending?.filledBytes ?? 0) / (this.#options.capacityOf(this.#number) + this.#zeros.length);
  }

  /** True if the frame count in the next segment's header is due for an update. */
  get isFrameCountDue(): boolean {
    return this.#next !== undefined && this.#options.frames() >= this.#recorded.frames + FRAME_COUNT_INTERVAL;
  }

  /** Adds a closed file that is no longer needed to the recycling pool. */
  offer(path: string): void {
    this.#free.push(path);
  }

  /** Performs one step of preparation or cleanup, unless a step is in progress. */
  prepare(): void {
    if (!this.#busy) this.#step();
  }

  /** Completes any remaining steps and passes the next segment to the callback. */
  take(callback: SegmentCallback): void {
    this.#waiting = callback;
    if (this.#busy) return;
    if (this.#next !== undefined) this.#stepped();
    else this.#step();
  }

  close(): void {
    this.#waiting = undefined;
    this.#pending?.file.close();
    this.#next?.file.close();
    this.#pending = this.#next = undefined;
  }

  #step(): void {
    this.#busy = true;
    let written: LogFile | undefined;
    try {
      written = this.#work();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return this.#failed(error);
    }
    if (written === undefined) return this.#stepped();
    written.sync((fault) => {
      const pending = this.#pending;
      if ((pending ?? this.#next)?.file !== written) return; // The supply was closed during the sync.
      if (fault !== undefined) this.#failed(fault);
      else if (pending === undefined) this.#stepped();
      else this.#synced(pending);
    });
  }

  /** Performs the I/O of one step. Returns the file that must be synced to complete it, if any. */
  #work(): LogFile | undefined {
    const { disk, folder, walId, capacityOf, random, frames } = this.#options;
    const segmentBytes = capacityOf(this.#number);
    if (this.#next !== undefined) {
      if (this.#free.length > SPARES_MAX) disk.remove(this.#free.shift() as string);
      if (!this.isFrameCountDue) return undefined;
      this.#recorded = { frames: frames(), turn: this.#recorded.turn + 1 };
      writeFrames(this.#next, this.#recorded.frames, this.#recorded.turn);
      return this.#next.file;
    }
    const pending = this.#pending;
    if (pending === undefined) {
      this.#pending = this.#begin(join(folder, spareName(this.#number)));
      return undefined;
    }
    if (pending.filledBytes < segmentBytes) {
      const zeros = this.#zeros.subarray(0, segmentBytes - pending.filledBytes);
      pending.file.write(zeros, pending.filledBytes);
      pending.filledBytes += zeros.length;
    } else {
      pending.header = { walId, number: this.#number, salt: newSalt(random), frames: frames() };
      pending.file.write(encodeSegmentHeader(pending.header), 0);
    }
    return pending.file;
  }

  /** Opens a recycled file under a spare name, or creates a new file. */
  #begin(path: string): PendingSegment {
    const { disk, folder, capacityOf } = this.#options;
    const segmentBytes = capacityOf(this.#number);
    const [free] = this.#free.splice(Math.max(this.#free.indexOf(path), 0), 1);
    if (free !== undefined) {
      if (free !== path) disk.rename(free, path);
      // Sync the rename before the header changes, so that a crash cannot leave the new header under the old
      // name. This also covers a rename by an earlier process.
      disk.syncFolder(folder);
    }
    const file = disk.open(path, true);
    if (file.sizeBytes() > segmentBytes) file.truncate(segmentBytes);
    return { path, file, filledBytes: file.sizeBytes(), header: undefined };
  }

  #synced({ path, file, header }: PendingSegment): void {
    if (header === undefined) return this.#stepped();
    const { disk, folder } = this.#options;
    const named = join(folder, segmentName(header.number));
    try {
      disk.rename(path, named);
      disk.syncFolder(folder);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return this.#failed(error);
    }
    this.#pending = undefined;
    this.#next = new WalSegment(header, named, file);
    this.#recorded = { frames: header.frames, turn: 0 };
    this.#number++;
    this.isStarved = false;
    this.#stepped();
  }

  #stepped(): void {
    this.#busy = false;
    if (this.#waiting === undefined) return;
    if (this.#next === undefined) return this.#step();
    const [callback, segment] = [this.#waiting, this.#next];
    this.#waiting = this.#next = undefined;
    callback(segment);
  }

  #failed(fault: Fault): void {
    this.#busy = false;
    this.isStarved = fault.reason === 'disk_full';
    this.#abandon();
    const callback = this.#waiting;
    this.#waiting = undefined;
    if (callback === undefined) this.#options.onFault(fault);
    else callback(undefined, fault);
  }

  /** Deletes a partly prepared file to free its space. */
  #abandon(): void {
    const pending = this.#pending;
    this.#pending = undefined;
    if (pending === undefined) return;
    try {
      pending.file.close();
      this.#options.disk.remove(pending.path);
    } catch (error) {
      // Ignore this fault, because the caller reports the original one.
      if (!(error instanceof Fault)) throw error;
    }
  }
}
