/**
 * How far a target has the log.
 *
 * 1. `flushed` is the last index up to which it has acknowledged everything.
 * 2. `believed` follows when the target was heard of {@link TRAIL_MS} after it was told how far it has the
 *    log, as the same one: what it was told last it may still lose in a failover.
 */

/** What a target was told is believed when it is still the same one so long after it, milliseconds. */
export const TRAIL_MS = 60_000;
/** What it was told within so many milliseconds counts as one, at their end. */
const STEP_MS = 1_000;

interface Told {
  readonly index: number;
  readonly atMs: number;
}

export class FlushProgress {
  /** Not believed yet, oldest first. */
  readonly #told: Told[] = [];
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

  /** The target has everything up to `index`. */
  acknowledged(index: number): void {
    this.#flushed = index;
  }

  /** It was told so. `nowMs` is monotonic. */
  told(nowMs: number): void {
    const atMs = Math.ceil(nowMs / STEP_MS) * STEP_MS;
    if (this.#told.at(-1)?.atMs === atMs) this.#told.pop();
    this.#told.push({ index: this.#flushed, atMs });
  }

  /** The target is the same one at `nowMs`, monotonic. */
  confirmed(nowMs: number): void {
    while (this.#told[0] !== undefined && this.#told[0].atMs <= nowMs - TRAIL_MS) {
      this.#believed = (this.#told.shift() as Told).index;
    }
  }
}
