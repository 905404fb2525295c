/**
 * Limits retries to a tenth of requests, so that clients do not overload a failing cluster. A reserve lets a
 * quiet client retry at all, and lets a busy client ride out an election.
 */
const RETRIES_PER_REQUEST = 0.1;
const RESERVE_MAX = 50;

export class RetryBudget {
  #tokens = RESERVE_MAX;

  /** Counts a request, not its retries. */
  request(): void {
    this.#tokens = Math.min(RESERVE_MAX, this.#tokens + RETRIES_PER_REQUEST);
  }

  /** Spends a token and returns true if a retry is allowed. An optional retry leaves half of the reserve. */
  spend(isNeeded = true): boolean {
    if (this.#tokens < 1 + (isNeeded ? 0 : RESERVE_MAX / 2)) return false;
    this.#tokens--;
    return true;
  }
}
