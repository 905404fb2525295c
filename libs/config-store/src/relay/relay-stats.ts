/** The figures by which an operator judges whether the Redis copy can serve as the main source. */
import type { Clock } from '@ringwatch/kernel';

export interface RelayFigures {
  /** The number of full comparisons since startup. */
  readonly comparisons: number;
  /** The number of documents that differed between the stores. A change in transit is not a mismatch. */
  readonly mismatches: number;
  /** The document of the last mismatch, or `.meta` for a rollback, and the time since it was last seen. */
  readonly lastMismatch: { readonly id: string; readonly ageMs: number } | undefined;
  /** The age of the oldest change that the relay knows of and has not copied, or 0. */
  readonly lagMs: number;
}

export class RelayStats {
  comparisons = 0;
  repaired = 0;
  #mismatches = 0;
  #lastMismatch: { readonly id: string; readonly atMs: number } | undefined;
  /** The monotonic times of the oldest change that is not copied, and of the oldest since the pass began. */
  #oldestAtMs: number | undefined;
  #nextAtMs: number | undefined;

  constructor(private readonly clock: Clock) {}

  get figures(): RelayFigures {
    const nowMs = this.clock.monotonicMs();
    const last = this.#lastMismatch;
    return {
      comparisons: this.comparisons,
      mismatches: this.#mismatches,
      lastMismatch: last && { id: last.id, ageMs: Math.round(nowMs - last.atMs) },
      lagMs: Math.round(nowMs - (this.#oldestAtMs ?? nowMs)),
    };
  }

  /** A mismatch that persists is counted once, but stays recent. */
  recordMismatch(id: string, isNew = true): void {
    if (isNew) this.#mismatches += 1;
    this.#lastMismatch = { id, atMs: this.clock.monotonicMs() };
  }

  recordChange(): void {
    this.#oldestAtMs ??= this.clock.monotonicMs();
    this.#nextAtMs ??= this.clock.monotonicMs();
  }

  beginPass(): void {
    this.#nextAtMs = undefined;
  }

  /** Records that every change from before {@link beginPass} was copied. */
  endPass(): void {
    this.#oldestAtMs = this.#nextAtMs;
  }
}
