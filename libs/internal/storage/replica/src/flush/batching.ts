/**
 * Schedules the writes to a target that prefers few large ones. See `WritePolicy.gatherMs`.
 *
 * 1. A full batch is written immediately. The remainder keeps batching, to avoid chunks of one or two rows,
 * but its original deadline still applies.
 * 2. At the deadline, everything batched so far is written, however many writes that takes.
 * 3. A trim that passes the target ends the wait, because the target has a gap that must be backfilled.
 * 4. So does a step of a series deletion, because the next step waits for it.
 * 5. So does an entry whose deadline passed while the broker was down: its data may need rollups by now.
 * 6. So does a change of routes, because a move between storage clusters waits for the earlier entries.
 * 7. So does a large backlog of a local store from before the start. The head is empty then, and queries
 * read chunks much faster than the log.
 *
 * Tested by batching.spec.ts.
 */
import type { FlusherOptions } from './flusher-options.ts';

/** Partitions spread their writes at random over this fraction of the batch interval. */
const SPREAD_PART = 0.1;
/** Batching continues for this fraction past the interval, so that its last reports have arrived. */
const LATE_PART = 0.02;
/** An entry that is this much older than the batch interval has missed its deadline. */
const OVERDUE_MS = 3_600_000;
/** See invariant 7. A smaller backlog is cheap to read, and would make small chunks. */
const INHERITED_BYTES = 4 * 1024 * 1024;

export class WriteBatcher {
  /** Reports up to this index have reached their deadline. */
  #dueIndex = 0;
  /** The monotonic deadline of the later reports. Undefined until `leftMs` first sees them. */
  #dueMs: number | undefined;
  /** Unix milliseconds. */
  readonly #startedMs: number;

  constructor(private readonly options: FlusherOptions) {
    this.#startedMs = options.clock.nowMs();
  }

  /** Returns how long the entries after `flushed` may still wait. Zero means that they are due. */
  leftMs(flushed: number): number {
    const { clock, retained, target, random } = this.options;
    const nowMs = this.options.batchTimeMs ?? this.options.nowMs;
    const { gatherMs, writeBytes } = target;
    if (gatherMs === 0 || retained.newestReports <= flushed) this.end();
    if (flushed + 1 < retained.firstIndex) this.end();
    if ((this.options.state.seriesDeletions?.lastStepIndex ?? 0) > Math.max(flushed, this.#dueIndex))
      this.end();
    if ((this.options.reroutedIndex?.() ?? 0) > Math.max(flushed, this.#dueIndex)) this.end();
    if (flushed < this.#dueIndex) return 0;
    if (
      nowMs() - retained.ledger.timeAfter(flushed) > gatherMs + OVERDUE_MS ||
      this.#hasInheritedBacklog(flushed)
    ) {
      this.end();
      return 0;
    }
    this.#dueMs ??=
      clock.monotonicMs() + (1 + LATE_PART + random.next() * SPREAD_PART) * gatherMs - (nowMs() % gatherMs);
    if (retained.ledger.bytesAfter(flushed) >= Math.min(writeBytes, this.options.urgentBytes())) return 0;
    const leftMs = this.#dueMs - clock.monotonicMs();
    if (leftMs > 0) return leftMs;
    this.end();
    return 0;
  }

  /** Makes everything that is waiting due now. */
  end(): void {
    this.#dueIndex = this.options.state.appliedIndex;
    this.#dueMs = undefined;
  }

  #hasInheritedBacklog(flushed: number): boolean {
    const { retained, target, clock } = this.options;
    const { ledger } = retained;
    // After the clock has gone back, new entries are older than the start too.
    if (target.scope !== 'local' || clock.nowMs() < this.#startedMs) return false;
    const firstNew = ledger.since(this.#startedMs);
    const newBytes = firstNew === undefined ? 0 : ledger.bytesAfter(firstNew - 1);
    return ledger.bytesAfter(flushed) - newBytes >= INHERITED_BYTES;
  }
}
