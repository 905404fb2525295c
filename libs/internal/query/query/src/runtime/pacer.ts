/**
 * Shares one thread between cooperative tasks and the event loop.
 *
 * 1. All tasks together get one time slice per event-loop tick, however many tasks there are.
 * 2. The waiting task that has done the least work goes next, so a small query overtakes large queries.
 * 3. Every fourth slice goes to the task that has waited longest instead, so no task starves.
 * 4. After a long tick, a slice may grow to a fifth of the thread's time, so other work starves no task.
 * 5. A task that ends or waits for I/O leaves the rest of its slice to the next one. Otherwise a saturated
 *    thread would serve only a few tasks per second.
 */
import { runAfterConnections, type Clock } from '@ringwatch/kernel';

export interface PacerOptions {
  readonly clock: Clock;
  /** Runs a function in the next event-loop tick: `setImmediate`. */
  readonly defer: (run: () => void) => void;
  readonly sliceMs: number;
  /** Default: `sliceMs`. */
  readonly sliceMsMax?: number;
}

const OLDEST_EVERY_SLICES = 4;
const HAND_OVERS_PER_SLICE_MAX = 32;
const SLICE_PER_OTHER_WORK = 1 / 4;

interface WaitingTask {
  readonly work: number;
  readonly resume: () => void;
}

export class Pacer {
  /** Undefined while no slice has begun in this tick. */
  #sliceEndMs: number | undefined;
  /** Oldest first. */
  readonly #waiting: WaitingTask[] = [];
  #resumed = 0;
  /** The hand-overs that follow the beginning of the next slice. */
  #handOvers = 0;

  constructor(private readonly options: PacerOptions) {}

  /** Returns undefined while the slice lasts, and otherwise a promise of the task's next slice. */
  pause(work: number): Promise<void> | undefined {
    if (this.#sliceEndMs === undefined) this.#beginSlice();
    if (this.options.clock.monotonicMs() < (this.#sliceEndMs as number)) return undefined;
    if (this.#waiting.length > 0) this.#deferHandOver();
    return new Promise((resume) => void this.#waiting.push({ work, resume }));
  }

  /** Functions that are deferred together run in one tick, each after the microtasks of the previous one. */
  #deferHandOver(): void {
    if (this.#handOvers === HAND_OVERS_PER_SLICE_MAX) return;
    this.#handOvers++;
    runAfterConnections(this.options.clock, this.options.defer, () => {
      if (this.options.clock.monotonicMs() < (this.#sliceEndMs ?? -Infinity)) this.#takeNext()?.resume();
    });
  }

  #takeNext(): WaitingTask | undefined {
    const waiting = this.#waiting;
    if (waiting.length === 0) return undefined;
    this.#resumed++;
    if (this.#resumed % OLDEST_EVERY_SLICES === 0) return waiting.shift();
    let least = 0;
    for (const [i, { work }] of waiting.entries()) if (work < (waiting[least] as WaitingTask).work) least = i;
    return waiting.splice(least, 1)[0];
  }

  #beginSlice(otherWorkMs = 0): void {
    const { clock, defer, sliceMs, sliceMsMax = sliceMs } = this.options;
    const endMs =
      clock.monotonicMs() + Math.min(sliceMsMax, Math.max(sliceMs, otherWorkMs * SLICE_PER_OTHER_WORK));
    this.#sliceEndMs = endMs;
    runAfterConnections(clock, defer, () => {
      this.#sliceEndMs = undefined;
      const next = this.#takeNext();
      if (next === undefined) return;
      this.#beginSlice(clock.monotonicMs() - endMs);
      next.resume();
    });
    this.#handOvers = 0;
    const count = Math.min(this.#waiting.length - 1, HAND_OVERS_PER_SLICE_MAX);
    for (let i = 0; i < count; i++) this.#deferHandOver();
  }
}
