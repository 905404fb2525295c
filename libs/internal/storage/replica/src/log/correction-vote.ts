/**
 * Decides whether a step of the wall clock is a correction. Each write since the step is a vote for the time
 * that is closer to its timestamp. Earlier writes do not count, because their senders may have stopped.
 */

/** The votes are counted at this interval. */
const ROUND_MS = 10_000;
/** Without a write for this long, nothing contradicts the wall clock. It exceeds a one-minute interval. */
export const UNOPPOSED_MS = 75_000;

export class CorrectionVote {
  #inFavour = 0;
  #against = 0;

  /** @param sinceMs the monotonic time at which the round began. */
  constructor(private sinceMs: number) {}

  add(isInFavour: boolean): void {
    if (isInFavour) this.#inFavour++;
    else this.#against++;
  }

  /** Returns true if the wall clock has won. A lost round starts the next round. */
  count(monotonicMs: number): boolean {
    const elapsedMs = monotonicMs - this.sinceMs;
    if (this.#inFavour + this.#against === 0) return elapsedMs >= UNOPPOSED_MS;
    if (elapsedMs < ROUND_MS) return false;
    if (this.#inFavour > this.#against) return true;
    this.#inFavour = 0;
    this.#against = 0;
    this.sinceMs = monotonicMs;
    return false;
  }
}
