/**
 * Tracks how far a target has stored the log.
 *
 * 1. `flushed` is the last index up to which the target has acknowledged everything.
 * 2. `believed` is the last index that is assumed to survive a failover. It reaches a watermark once the
 * target still has the same identity `WritePolicy.trailMs` after that watermark was written.
 */

/** The usual value of `WritePolicy.trailMs`. */
export const TRAIL_MS = 60_000;
/** Watermarks written within one step are merged, and dated at the end of the step. */
const STEP_MS = 1_000;

interface Watermark {
  readonly index: number;
  readonly atMs: number;
}

export class FlushProgress {
  /** The watermarks that `believed` has not reached yet, oldest first. */
  readonly #pending: Watermark[] = [];
  #flushed: number;
  #believed: number;

  constructor(flushed: number, believed: number) {
    this.#flushed = flushed;
    this.#believed = believed;
  }

  get flushed(): number {
    return this.#flushed;
  }

  get believed(): number {
    return this.#believed;
  }

  /** Records that the target has everything up to `index`. */
  acknowledged(index: number): void {
    this.#flushed = index;
  }

  /** A `believed` of 0 means that an empty target lacks nothing that was carried forward. */
  markAsNonEmpty(): void {
    this.#believed = Math.max(this.#believed, 1);
  }

  /** Records that `flushed` was written to the target as its watermark, at the monotonic time `nowMs`. */
  watermarkWritten(nowMs: number): void {
    const atMs = Math.ceil(nowMs / STEP_MS) * STEP_MS;
    if (this.#pending.at(-1)?.atMs === atMs) this.#pending.pop();
    this.#pending.push({ index: this.#flushed, atMs });
  }

  /** Records that the target's identity is unchanged at the monotonic time `nowMs`. */
  confirmed(nowMs: number, trailMs = TRAIL_MS): void {
    while (this.#pending[0] !== undefined && this.#pending[0].atMs <= nowMs - trailMs) {
      this.#believed = (this.#pending.shift() as Watermark).index;
    }
  }
}
