/**
 * Lets the reports of a fleet share commits. An agent sends one small batch per interval, and committing each
 * batch on arrival costs more than storing it. So such batches wait for the next tick, and then share one log
 * entry per partition and one sync.
 *
 * 1. A batch waits only if its sender asks for that, and it follows a pause of its stream. A sender with a
 *    backlog keeps its throughput.
 * 2. No batch waits unless enough such batches arrive to share a commit.
 * 3. The batches of a stream keep their order.
 * 4. Agents report at the same instant, so a tick is skipped while their burst lasts, up to WAIT_MS_MAX.
 * 5. Ticks follow the wall clock, so that a follower receives the entries of all leaders together.
 */
import type { Clock } from '@ringwatch/kernel';

export const TICK_MS = 50;
export const WAIT_MS_MAX = 4 * TICK_MS;
/** A burst has ended when no batch has arrived for this long. */
const QUIET_MS = 20;
/** More batches gain little, and storing them at once would delay the thread's other work. */
const BURST_BATCHES_MAX = 128;
/** The shortest pause after which a batch may wait. */
export const PAUSE_MS = 5 * TICK_MS;
/** Batches wait from this rate on, which is two per tick. */
export const PACED_PER_SECOND_MIN = 2_000 / TICK_MS;

interface PacedBatch {
  readonly sharesCommit?: boolean | undefined;
}

export class CommitTick {
  #waiting: (() => void)[] = [];
  #ticks = 0;
  /** The monotonic times at which the first and the last waiting batch arrived. */
  #firstMs = 0;
  #lastMs = 0;
  /** The batches that followed a pause in the current second, and in the one before it. */
  #paced = { second: 0, current: 0, previous: 0 };

  constructor(private readonly clock: Clock) {}

  /** Returns the function that stores the batches of one stream. */
  pace<Batch extends PacedBatch, Ack>(store: (batch: Batch) => Promise<Ack>): (batch: Batch) => Promise<Ack> {
    let lastMs = -Infinity;
    /** A reference to the list would keep all its batches alive until the stream's next one. */
    let waitsForTick = -1;
    return (batch) => {
      const nowMs = this.clock.monotonicMs();
      const isPaced = batch.sharesCommit === true && nowMs - lastMs >= PAUSE_MS;
      lastMs = nowMs;
      const sharesCommit = isPaced && this.#countPaced(nowMs) >= PACED_PER_SECOND_MIN;
      if (!sharesCommit && waitsForTick !== this.#ticks) return store(batch);
      waitsForTick = this.#ticks;
      return new Promise((resolve) => this.#wait(() => resolve(store(batch))));
    };
  }

  /** @returns the recent rate, per second. */
  #countPaced(nowMs: number): number {
    const second = Math.floor(nowMs / 1_000);
    const before = this.#paced;
    if (second !== before.second)
      this.#paced = { second, current: 0, previous: second === before.second + 1 ? before.current : 0 };
    this.#paced.current++;
    return Math.max(this.#paced.current, this.#paced.previous);
  }

  #wait(release: () => void): void {
    this.#lastMs = this.clock.monotonicMs();
    if (this.#waiting.push(release) > 1) return;
    this.#firstMs = this.#lastMs;
    this.#scheduleTick();
  }

  #scheduleTick(): void {
    this.clock.after(TICK_MS - (this.clock.nowMs() % TICK_MS), () => this.#tick());
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs();
    const mayWait =
      nowMs + TICK_MS - this.#firstMs <= WAIT_MS_MAX && this.#waiting.length < BURST_BATCHES_MAX;
    if (mayWait && nowMs - this.#lastMs < QUIET_MS) return this.#scheduleTick();
    const released = this.#waiting;
    this.#waiting = [];
    this.#ticks++;
    for (const release of released) release();
  }
}
