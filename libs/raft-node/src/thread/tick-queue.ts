/** Runs one queued task per event-loop tick, which keeps each tick short. */
export class TickQueue {
  readonly #waiting: (() => void)[] = [];

  /** Runs `work` in a later tick, after all previously added tasks. */
  add(work: () => void): void {
    if (this.#waiting.push(work) === 1) setImmediate(() => this.#next());
  }

  #next(): void {
    this.#waiting[0]?.();
    this.#waiting.shift();
    if (this.#waiting.length > 0) setImmediate(() => this.#next());
  }
}
