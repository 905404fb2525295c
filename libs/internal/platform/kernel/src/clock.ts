/**
 * An injectable clock. Wall time is for display and for user-supplied timestamps. Timers, leases and
 * deadlines use monotonic time, which is unaffected by changes of the system clock.
 */
export interface Clock {
  /** Wall time, milliseconds since the Unix epoch. May jump. */
  nowMs(): number;
  /** Monotonic time in milliseconds from an arbitrary origin. Never goes back. */
  monotonicMs(): number;
  /**
   * Calls `fire` once after `delayMs`, which must not exceed {@link TIMER_MAX_MS}. Returns a function that
   * cancels the timer.
   */
  after(delayMs: number, fire: () => void): () => void;
}

/** Node fires a timer with a longer delay after 1 ms, so both clock implementations reject such a delay. */
export const TIMER_MAX_MS = 2 ** 31 - 1;

/** Resolves after `delayMs`, or as soon as `signal` aborts; never rejects. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(delayMs, done);
    signal?.addEventListener('abort', done, { once: true });
  });
}
