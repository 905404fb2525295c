/**
 * The clock of a node's groups. One timer can cover several ticks, which is called a rest.
 *
 * 1. The ticks of a rest count as they pass, so input never meets ticks that preceded it.
 * 2. The last tick is left to `onExpired`. A pause of the process therefore adds no ticks to a rest.
 * 3. A rest ends at a multiple of its length, together with the other timers of the thread.
 */
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';

export class TickTimer {
  /** The ticks of the running timer that have not been counted. */
  #left = 0;
  /** The ticks that have been counted, but not taken. */
  #passed = 0;
  #endMs = 0;
  #cancel = (): void => undefined;

  constructor(
    private readonly clock: Clock,
    private readonly tickMs: number,
    private readonly onExpired: () => void,
  ) {}

  get ticksLeft(): number {
    return this.#left;
  }

  get msLeft(): number {
    return Math.max(0, this.#endMs - this.clock.monotonicMs());
  }

  /** Replaces the running timer by one of at most `ticksMax` ticks. */
  start(ticksMax: number): void {
    const { clock, tickMs } = this;
    const delayMs = ticksMax === 1 ? tickMs : alignedDelayMs(clock, ticksMax * tickMs);
    this.#left = Math.max(1, Math.min(ticksMax, Math.round(delayMs / tickMs)));
    this.#endMs = clock.monotonicMs() + delayMs;
    this.#cancel();
    this.#cancel = clock.after(delayMs, () => {
      this.#passed += this.#left - 1;
      this.#left = 1;
      this.onExpired();
    });
  }

  stop(): void {
    this.#cancel();
  }

  /** Returns the ticks that have passed since the previous call, without the last tick of each timer. */
  takePassed(): number {
    const left = Math.min(this.#left, Math.max(1, Math.ceil(this.msLeft / this.tickMs)));
    const passed = this.#passed + this.#left - left;
    this.#left = left;
    this.#passed = 0;
    return passed;
  }
}
