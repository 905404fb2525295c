import type { Clock } from './clock.ts';
import { runAfterConnections } from './connection-bursts.ts';

/** How long a task may hold the event loop before it pauses. */
const SLICE_MS = 5;
/** A longer slice was spent waiting, for example in a frozen process, and earns no longer pause. */
const PAUSE_MS_MAX = 1_000;

/**
 * Cooperative time slicing for long tasks on the event loop. The task pauses between steps and leaves half of
 * the time to other work. Awaiting resolved promises is not enough, because that never yields to the event
 * loop.
 */
export class TimeSlices {
  readonly #clock: Clock;
  readonly #isUrgent: () => boolean;
  readonly #urgentMsMax: number;
  #sliceMs = SLICE_MS;
  #begunMs: number;

  /**
   * @param isUrgent returns true while a caller is waiting for the task, which minimizes the pauses.
   * @param urgentMsMax an urgent slice lasts as long as the other work before it, up to this limit. With the
   * default, a task gets only a few percent of a saturated event loop.
   */
  constructor(clock: Clock, isUrgent = (): boolean => false, urgentMsMax: number = SLICE_MS) {
    this.#urgentMsMax = urgentMsMax;
    this.#clock = clock;
    this.#isUrgent = isUrgent;
    this.#begunMs = clock.monotonicMs();
  }

  /** Call this between steps. It resolves immediately until the current slice is used up. */
  async pause(): Promise<void> {
    const pausedMs = this.#clock.monotonicMs();
    const tookMs = pausedMs - this.#begunMs;
    if (tookMs < this.#sliceMs) return;
    const isUrgent = this.#isUrgent();
    const pauseMs = isUrgent ? 0 : Math.min(tookMs, PAUSE_MS_MAX);
    await new Promise<void>((resolve) => {
      runAfterConnections(this.#clock, (resume) => void this.#clock.after(pauseMs, resume), resolve);
    });
    this.#begunMs = this.#clock.monotonicMs();
    const earnedMs = isUrgent ? Math.min(this.#urgentMsMax, this.#begunMs - pausedMs) : 0;
    this.#sliceMs = Math.max(SLICE_MS, earnedMs);
  }
}
