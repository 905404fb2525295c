/**
 * The circuit breaker of one broker. After {@link FAILURES_MAX} consecutive failures, it rejects requests for
 * 1 to 5 s and then admits one trial request. The time is random, so that many gateways do not try at once.
 * If no other broker is available, the wait is 1 s, because during a rolling restart every broker has failed
 * recently.
 */
import type { Clock, Random } from '@ringwatch/kernel';

export const FAILURES_MAX = 5;
const OPEN_MIN_MS = 1_000;
const OPEN_MAX_MS = 5_000;

export type BreakerState = 'closed' | 'open' | 'probing';

export class Breaker {
  readonly #clock: Clock;
  readonly #random: Random;
  #failures = 0;
  #openedMs = 0;
  #openUntilMs = 0;
  #probing = false;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  get state(): BreakerState {
    if (this.#failures < FAILURES_MAX) return 'closed';
    return this.#probing ? 'probing' : 'open';
  }

  /** Milliseconds until the breaker admits a request; 0 if it does now. */
  get waitMs(): number {
    return this.state === 'closed' ? 0 : Math.max(0, this.#openUntilMs - this.#clock.monotonicMs());
  }

  /**
   * True if a request may be sent now. An open breaker admits one at a time. The caller must then call
   * {@link succeed}, {@link fail} or {@link release}.
   */
  admit(): boolean {
    if (this.state === 'closed') return true;
    if (this.#probing || this.waitMs > 0) return false;
    this.#probing = true;
    return true;
  }

  /** Like {@link admit}, for a caller that has no other broker to try. */
  admitLast(): boolean {
    return this.#clock.monotonicMs() >= this.#openedMs + OPEN_MIN_MS;
  }

  /** Ends a request that shows nothing about the broker, such as a cancelled one. */
  release(): void {
    this.#probing = false;
  }

  succeed(): void {
    this.#failures = 0;
    this.#probing = false;
  }

  fail(): void {
    this.#failures++;
    this.#probing = false;
    if (this.#failures < FAILURES_MAX) return;
    this.#openedMs = this.#clock.monotonicMs();
    this.#openUntilMs = this.#openedMs + OPEN_MIN_MS + this.#random.next() * (OPEN_MAX_MS - OPEN_MIN_MS);
  }
}
