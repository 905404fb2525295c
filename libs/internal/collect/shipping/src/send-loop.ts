/** Takes batches from a disk buffer, limits the batches in flight, and schedules their retries. */
import type { Clock } from '@ringwatch/kernel';

export interface SendLoopOptions<Batch> {
  readonly clock: Clock;
  readonly inFlightMax: number;
  /** If true, no batch is sent while another batch waits for its retry. */
  readonly pausesForRetry: boolean;
  /** Returns the oldest batch that has not been taken, if there is one. */
  readonly take: () => Batch | undefined;
  /** Receives the errors of `take`. */
  readonly onUnreadable: (error: unknown) => void;
  /** Makes one attempt, and must not reject. The signal aborts when the loop closes. */
  readonly send: (batch: Batch, signal: AbortSignal) => Promise<void>;
}

export class SendLoop<Batch extends object> {
  readonly #stop = new AbortController();
  /** The function that cancels the timer of each parked batch. */
  readonly #timers = new Map<Batch, () => void>();
  /** Batches whose retry delay has passed. They are sent before new batches. */
  readonly #due: Batch[] = [];
  readonly #onSettled: (() => void)[] = [];
  #inFlight = 0;

  constructor(private readonly options: SendLoopOptions<Batch>) {}

  /** The batches whose retry delay has not passed. */
  get parked(): Batch[] {
    return [...this.#timers.keys()];
  }

  /** Sends waiting batches, up to the limit. */
  pump(): void {
    while (this.#maySend()) {
      const batch = this.#due.shift() ?? this.#take();
      if (batch === undefined) break;
      this.#inFlight++;
      void this.options.send(batch, this.#stop.signal).finally(() => {
        this.#inFlight--;
        this.pump();
      });
    }
    if (this.#inFlight > 0) return;
    for (const resolve of this.#onSettled.splice(0)) resolve();
  }

  /** Sends `batch` after the delay, unless the loop has closed by then. */
  retry(batch: Batch, delayMs: number): void {
    if (this.#stop.signal.aborted) return;
    const cancel = this.options.clock.after(delayMs, () => {
      this.#timers.delete(batch);
      this.#due.push(batch);
      this.pump();
    });
    this.#timers.set(batch, cancel);
  }

  /** Resolves when no batch is in flight. Parked batches do not count. */
  settled(): Promise<void> {
    return this.#inFlight === 0 ? Promise.resolve() : new Promise((resolve) => this.#onSettled.push(resolve));
  }

  /** Stops taking batches, and cancels the retries. */
  close(): void {
    this.#stop.abort();
    for (const cancel of this.#timers.values()) cancel();
  }

  #maySend(): boolean {
    const { inFlightMax, pausesForRetry } = this.options;
    const isPaused = pausesForRetry && this.#timers.size > 0;
    return !this.#stop.signal.aborted && !isPaused && this.#inFlight < inFlightMax;
  }

  #take(): Batch | undefined {
    try {
      return this.options.take();
    } catch (error) {
      this.options.onUnreadable(error);
      return undefined;
    }
  }
}
