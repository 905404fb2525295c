/** Time constant of the moving average that {@link TokenBucket.rate} returns. */
const RATE_SECONDS = 10;

/**
 * A rate limiter that allows short bursts. A request larger than the balance can leave the bucket in debt.
 * The caller supplies the time.
 */
export class TokenBucket {
  readonly perSecond: number;
  readonly #capacity: number;
  #balance: number;
  #refilledAtMs: number;
  #rate = 0;

  /** The bucket starts full. Its default capacity is one second of refill. */
  constructor(perSecond: number, nowMs: number, capacity = perSecond) {
    this.perSecond = perSecond;
    this.#capacity = capacity;
    this.#balance = capacity;
    this.#refilledAtMs = nowMs;
  }

  /** Refills the bucket and returns the milliseconds until it has no debt and holds `amount` tokens. */
  waitMs(nowMs: number, amount = 0): number {
    this.#rate = this.rate(nowMs);
    const refill = ((nowMs - this.#refilledAtMs) / 1_000) * this.perSecond;
    this.#balance = Math.min(this.#balance + refill, this.#capacity);
    this.#refilledAtMs = nowMs;
    return this.#balance >= amount ? 0 : ((amount - this.#balance) / this.perSecond) * 1_000;
  }

  /** Consumes `amount` tokens, even if that makes the balance negative. */
  take(amount: number, nowMs: number): void {
    this.waitMs(nowMs);
    this.#balance -= amount;
    this.#rate += amount / RATE_SECONDS;
  }

  /** Consumes `amount` tokens if they are available, and returns whether it did. */
  tryTake(amount: number, nowMs: number): boolean {
    if (this.waitMs(nowMs, amount) > 0) return false;
    this.take(amount, nowMs);
    return true;
  }

  /** The recent consumption per second, as an exponential moving average. */
  rate(nowMs: number): number {
    return this.#rate * Math.exp((this.#refilledAtMs - nowMs) / (RATE_SECONDS * 1_000));
  }
}
