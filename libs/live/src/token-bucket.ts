/** A token bucket with capacity `burst` that refills at `perSecond`. The caller supplies the time. */
export class TokenBucket {
  #tokens: number;
  #atMs = 0;

  constructor(
    readonly burst: number,
    readonly perSecond: number,
  ) {
    this.#tokens = burst;
  }

  /** Consumes one token. Returns false if none is available. */
  take(nowMs: number): boolean {
    const earned = ((nowMs - this.#atMs) / 1_000) * this.perSecond;
    this.#tokens = Math.min(this.burst, this.#tokens + earned);
    this.#atMs = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Milliseconds from the last {@link take} until the next token is available. */
  get waitMs(): number {
    return Math.ceil(((1 - Math.min(1, this.#tokens)) / this.perSecond) * 1_000);
  }
}
