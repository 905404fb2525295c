/** Takes batches from a disk buffer, limits the batches in flight, and schedules their retries. */
import { sleep, type Clock } from '@ringwatch/kernel';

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

/** A drain ends when the backlog has not shrunk for this long. */
export const DRAIN_STALL_MS = 2_000;
/** The limit of a drain. Docker kills a container 10 s after SIGTERM. */
export const DRAIN_MS_MAX = 8_000;

export class SendLoop<Batch extends object> {
  readonly #stop = new AbortController();
  /** The function that cancels the timer of each parked batch. */
  readonly #timers = new Map<Batch, () => void>();
  /** Batches whose retry delay has passed. They are sent before new batches. */
  readonly #due: Batch[] = [];
  readonly #onSettled: (() => void)[] = [];
  #inFlight = 0;
  /** The start of the newest attempt. */
  #sentMs = 0;
  #isDraining = false;
  /** Wakes a drain. */
  #attemptEnded: AbortController | undefined;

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
      this.#sentMs = this.options.clock.monotonicMs();
      void this.options.send(batch, this.#stop.signal).finally(() => {
        this.#inFlight--;
        this.pump();
        this.#attemptEnded?.abort();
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

  /**
   * Sends the backlog before a stop, for as long as it shrinks. A parked batch that pauses the loop is
   * retried at once. Other parked batches stay parked. A loop that has already stalled is not waited for.
   * @param countWaiting returns the size of the backlog.
   */
  async drain(countWaiting: () => number): Promise<void> {
    const { clock } = this.options;
    if (this.#inFlight > 0 && clock.monotonicMs() - this.#sentMs >= DRAIN_STALL_MS) return;
    const limitMs = clock.monotonicMs() + DRAIN_MS_MAX;
    let untilMs = clock.monotonicMs() + DRAIN_STALL_MS;
    this.#isDraining = !this.#stop.signal.aborted;
    if (this.#isPaused()) this.#retryParkedNow();
    this.pump();
    while (this.#isDraining && (this.#inFlight > 0 || this.#isPaused())) {
      const leftMs = untilMs - clock.monotonicMs();
      if (leftMs <= 0) break;
      const waiting = countWaiting();
      this.#attemptEnded = new AbortController();
      await sleep(clock, Math.ceil(leftMs), this.#attemptEnded.signal);
      if (countWaiting() < waiting) untilMs = Math.min(clock.monotonicMs() + DRAIN_STALL_MS, limitMs);
    }
  }

  /** Ends the wait of a running drain. */
  abandonDrain(): void {
    this.#isDraining = false;
    this.#attemptEnded?.abort();
  }

  /** Stops taking batches, and cancels the retries. */
  close(): void {
    this.#stop.abort();
    this.abandonDrain();
    for (const cancel of this.#timers.values()) cancel();
  }

  #retryParkedNow(): void {
    for (const [batch, cancel] of this.#timers) {
      cancel();
      this.#due.push(batch);
    }
    this.#timers.clear();
  }

  #isPaused(): boolean {
    return this.options.pausesForRetry && this.#timers.size > 0;
  }

  #maySend(): boolean {
    return !this.#stop.signal.aborted && !this.#isPaused() && this.#inFlight < this.options.inFlightMax;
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
