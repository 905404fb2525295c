/**
 * Shares one thread between cooperative tasks and the event loop.
 *
 * 1. All tasks together get one time slice per event-loop tick, however many tasks there are.
 * 2. The waiting task that has done the least work goes next, so a small query overtakes large queries.
 */
import type { Clock } from '@ringwatch/kernel';

export interface PacerOptions {
  readonly clock: Clock;
  /** Runs a function in the next event-loop tick: `setImmediate`. */
  readonly defer: (run: () => void) => void;
  readonly sliceMs: number;
}

export class Pacer {
  /** Undefined while no slice has begun in this tick. */
  #sliceEndMs: number | undefined;
  /** Ordered by descending work, so the next task is the last. */
  readonly #waiting: { readonly work: number; readonly resume: () => void }[] = [];

  constructor(private readonly options: PacerOptions) {}

  /** Returns undefined while the slice lasts, and otherwise a promise of the task's next slice. */
  pause(work: number): Promise<void> | undefined {
    if (this.#sliceEndMs === undefined) this.#beginSlice();
    if (this.options.clock.monotonicMs() < (this.#sliceEndMs as number)) return undefined;
    return new Promise((resume) => {
      const at = this.#waiting.findLastIndex((task) => task.work > work) + 1;
      this.#waiting.splice(at, 0, { work, resume });
    });
  }

  #beginSlice(): void {
    const { clock, defer, sliceMs } = this.options;
    this.#sliceEndMs = clock.monotonicMs() + sliceMs;
    defer(() => {
      this.#sliceEndMs = undefined;
      const next = this.#waiting.pop();
      if (next === undefined) return;
      this.#beginSlice();
      next.resume();
    });
  }
}
