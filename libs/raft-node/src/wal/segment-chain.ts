/** The segments in use, oldest first. The last segment is active, and the others are closed to writes. */
import { assert } from '@ringwatch/kernel';
import type { SegmentUse } from './wal-section.ts';
import type { WalSegment } from './wal-segment.ts';

export class SegmentChain {
  readonly #capacityOf: (number: number) => number;
  #segments: readonly WalSegment[];

  constructor(segments: readonly WalSegment[], capacityOf: (number: number) => number) {
    this.#segments = segments;
    this.#capacityOf = capacityOf;
  }

  get length(): number {
    return this.#segments.length;
  }

  /** The segment that receives new frames. Undefined before the first flush of a new log. */
  get active(): WalSegment | undefined {
    return this.#segments.at(-1);
  }

  get closed(): readonly WalSegment[] {
    return this.#segments.slice(0, -1);
  }

  /** Closed segments that no group needs. */
  get free(): readonly WalSegment[] {
    return this.closed.filter(({ isFree }) => isFree);
  }

  /** Total size. Closed segments count in full, and the active segment up to its write offset. */
  get sizeBytes(): number {
    let bytes = this.active?.usedBytes ?? 0;
    for (const segment of this.#segments) if (segment !== this.active) bytes += this.#sizeOf(segment);
    return bytes;
  }

  /** The capacity of the active segment, or of the first segment of a new log. */
  get activeCapacity(): number {
    return this.#capacityOf(this.active?.number ?? 1);
  }

  /** Remaining capacity of the active segment, in bytes. */
  get remainingBytes(): number {
    return this.active === undefined ? 0 : this.activeCapacity - this.active.usedBytes;
  }

  /** Returns the segments to list in the first frame of `segment`: all except itself and `dropped`. */
  usesExcept(segment: WalSegment, dropped: readonly WalSegment[]): readonly SegmentUse[] {
    return this.#segments.filter((other) => other !== segment && !dropped.includes(other));
  }

  segment(number: number): WalSegment {
    const segment = this.#segments.find((candidate) => candidate.number === number);
    assert(segment !== undefined, `segment ${number} is needed and was dropped`);
    return segment;
  }

  /** Returns true if the group needs one of the oldest segments that together make up `excessBytes`. */
  holdsOldest(group: number, excessBytes: number): boolean {
    let left = excessBytes;
    for (const segment of this.#segments) {
      if (left <= 0 || segment === this.active) return false;
      if (segment.isHeldBy(group)) return true;
      left -= this.#sizeOf(segment);
    }
    return false;
  }

  /** Adds a new active segment. */
  push(segment: WalSegment): void {
    this.#segments = [...this.#segments, segment];
  }

  /** Removes free segments from the chain and closes their files. */
  drop(dropped: readonly WalSegment[]): void {
    if (dropped.length === 0) return;
    this.#segments = this.#segments.filter((segment) => !dropped.includes(segment));
    for (const { file } of dropped) file.close();
  }

  close(): void {
    for (const { file } of this.#segments) file.close();
  }

  #sizeOf(segment: WalSegment): number {
    return Math.max(segment.usedBytes, this.#capacityOf(segment.number));
  }
}
