/**
 * When a target that takes few large writes gets its next one: see `StorageTarget.gatherMs`.
 *
 * 1. A full write leaves at once. What it leaves goes on gathering, for it would make chunks of a row or two,
 *    but no longer than it would have without that write.
 * 2. What has gathered when the time is over is written as a whole, however many writes it takes.
 *
 * Tested by batching.spec.ts.
 */
import type { FlusherOptions } from './flusher-options.ts';

/** Of the log, in one write; an entry is never parted. */
export const WRITE_BYTES = 64 * 1024;
/** Of the time for which reports gather: partitions write spread over so much of it. */
const SPREAD_PART = 0.1;
/** Of it, for so much longer reports gather: what hosts tell of its end has come by then. */
const LATE_PART = 0.02;

export class Gathering {
  /** Up to here reports have gathered for long enough. */
  #gathered = 0;
  /** When those after them will have, monotonic; undefined until they are looked at. */
  #dueMs: number | undefined;

  constructor(private readonly options: FlusherOptions) {}

  /** How long what was logged after `flushed` may still wait; 0: it is to be written now. */
  leftMs(flushed: number): number {
    const { clock, retained, target, random, nowMs } = this.options;
    const { gatherMs = 0, writeBytes = WRITE_BYTES } = target;
    if (gatherMs === 0 || retained.newestReports <= flushed) this.end();
    if (flushed < this.#gathered) return 0;
    this.#dueMs ??=
      clock.monotonicMs() + (1 + LATE_PART + random.next() * SPREAD_PART) * gatherMs - (nowMs() % gatherMs);
    if (retained.ledger.bytesAfter(flushed) >= writeBytes) return 0;
    const leftMs = this.#dueMs - clock.monotonicMs();
    if (leftMs > 0) return leftMs;
    this.end();
    return 0;
  }

  /** What waits now waits no longer. */
  end(): void {
    this.#gathered = this.options.state.appliedIndex;
    this.#dueMs = undefined;
  }
}
