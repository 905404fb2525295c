import { sleep, type Clock } from './clock.ts';

/** How long a task may hold the event loop before it pauses. */
const SLICE_MS = 5;

/**
 * Cooperative time slicing for long tasks on the event loop. The task pauses between steps and leaves half of
 * the time to other work. Awaiting resolved promises is not enough, because that never yields to the event
 * loop.
 */
export class TimeSlices {
  readonly #clock: Clock;
  readonly #isUrgent: () => boolean;
  #begunMs: number;

  /** @param isUrgent returns true while a caller is waiting for the task, which minimizes the pauses. */
  constructor(clock: Clock, isUrgent = (): boolean => false) {
    this.#clock = clock;
    this.#isUrgent = isUrgent;
    this.#begunMs = clock.monotonicMs();
  }

  /** Call this between steps. It resolves immediately until the current slice is used up. */
  async pause(): Promise<void> {
    const tookMs = this.#clock.monotonicMs() - this.#begunMs;
    if (tookMs < SLICE_MS) return;
    await sleep(this.#clock, this.#isUrgent() ? 0 : tookMs);
    this.#begunMs = this.#clock.monotonicMs();
  }
}
