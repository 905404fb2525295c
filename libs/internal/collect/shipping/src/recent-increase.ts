import type { Clock } from '@ringwatch/kernel';

/** A loss stays visible for this long. */
export const RECENT_MS = 300_000;

/**
 * Turns a count of losses into a condition. `increase()` over the count would miss a loss at startup, and a
 * loss of the reports that carry the count.
 */
export class RecentIncrease {
  #count = 0;
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly clock: Clock) {}

  /** Returns whether the count has risen within {@link RECENT_MS}. */
  observe(count: number): boolean {
    const nowMs = this.clock.monotonicMs();
    if (count > this.#count) this.#untilMs = nowMs + RECENT_MS;
    this.#count = count;
    return nowMs < this.#untilMs;
  }
}
