import type { Clock } from './clock.ts';

/** The limit is counted in this many timer steps. A pause of the process counts as at most one step. */
const STEPS = 8;

/**
 * Detects a connection that makes no progress while a response is due.
 *
 * The detector counts timer steps instead of elapsed time. A starved or suspended process therefore reads its
 * sockets several times before it blames a peer. An idle detector has no timer after one step, and
 * {@link progress} is cheap enough to call for every message.
 */
export class StallDetector {
  readonly #clock: Clock;
  readonly #stepMs: number;
  readonly #onStall: () => void;
  #isWaiting = false;
  #stepsLeft = 0;
  #cancelStep: (() => void) | undefined;

  /** @param onStall is called once per wait, after 1 to 1.125 times `limitMs` without progress. */
  constructor(clock: Clock, limitMs: number, onStall: () => void) {
    this.#clock = clock;
    this.#stepMs = limitMs / STEPS;
    this.#onStall = onStall;
  }

  /** Starts a wait. A wait that is already running keeps its deadline, because sending is not progress. */
  expect(): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    this.progress();
    if (this.#cancelStep === undefined) this.#step();
  }

  /** Renews the deadline of the running wait. */
  progress(): void {
    // The current step is partly over, so it does not count.
    this.#stepsLeft = STEPS + 1;
  }

  /** Ends the wait, because no response is due. */
  idle(): void {
    this.#isWaiting = false;
  }

  /** Ends the wait and cancels the timer. The detector can be used again. */
  stop(): void {
    this.#isWaiting = false;
    this.#cancelStep?.();
    this.#cancelStep = undefined;
  }

  #step(): void {
    this.#cancelStep = undefined;
    if (!this.#isWaiting) return;
    this.#stepsLeft--;
    if (this.#stepsLeft > 0) {
      this.#cancelStep = this.#clock.after(this.#stepMs, () => this.#step());
      return;
    }
    this.#isWaiting = false;
    this.#onStall();
  }
}
