/**
 * Spreads the retries of the batches that a full queue has rejected. Agents that share a token also share a
 * queue. If all of them sent their buffers again each second, the rejections would use the whole thread.
 */
import type { Clock } from '@ringwatch/kernel';

/** About the rate at which a slow core stores reports. */
export const RETRIED_BYTES_PER_SECOND = 16 * 1024 * 1024;
const DELAY_MS = { min: 1_000, max: 20_000 };

export class RetrySchedule {
  /** The monotonic time of the last scheduled retry. */
  #lastMs = -Infinity;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  /** @returns the delay of a batch's retry, in milliseconds. */
  reserve(bytes: number): number {
    const nowMs = this.clock.monotonicMs();
    const dueMs = Math.max(nowMs, this.#lastMs) + (1_000 * bytes) / RETRIED_BYTES_PER_SECOND;
    this.#lastMs = Math.min(dueMs, nowMs + DELAY_MS.max);
    return Math.max(DELAY_MS.min, Math.round(this.#lastMs - nowMs));
  }
}
