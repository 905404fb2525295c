/**
 * The samples that an origin received while the clock was ahead. The head omits them, because all current
 * samples would otherwise arrive out of order. A query that reaches them scans the origin.
 */
import { SKEW_MS_MAX } from '@ringwatch/kernel';
import type { TimeSpan } from '@ringwatch/series-index';

export class FutureSamples {
  /** The time of the oldest omitted sample. */
  #firstMs = Infinity;

  /** @param span contains all such samples. */
  constructor(private readonly span: TimeSpan) {}

  /** Omits the future samples among the first `count` ascending timestamps. @returns the remaining count. */
  omit(timestamps: Float64Array, count: number, nowMs: number): number {
    if (count === 0 || (timestamps[count - 1] as number) > this.span.endMs) return count;
    const fromMs = Math.max(this.span.startMs, nowMs + SKEW_MS_MAX);
    const first = timestamps.subarray(0, count).findIndex((timeMs) => timeMs >= fromMs);
    if (first < 0) return count;
    this.#firstMs = Math.min(this.#firstMs, timestamps[first] as number);
    return first;
  }

  overlaps({ startMs, endMs }: TimeSpan): boolean {
    return startMs <= this.span.endMs && endMs >= this.#firstMs;
  }
}
