import type { Clock } from './clock.ts';

/** A pause of any length counts as at most one step. */
const STEP_MS = 1_000;

/**
 * Calls `fire` once after the process has run for `delayMs`; the returned function cancels it.
 *
 * Use it for deadlines whose expiry is fatal or blames a peer. Monotonic time keeps running while a process
 * is stopped or its VM is suspended, so a plain timer expires on resume, before the awaited work can finish.
 */
export function startWatchdog(clock: Clock, delayMs: number, fire: () => void): () => void {
  let cancel: () => void;
  const wait = (leftMs: number): void => {
    const stepMs = Math.min(leftMs, STEP_MS);
    cancel = clock.after(stepMs, leftMs > stepMs ? () => wait(leftMs - stepMs) : fire);
  };
  wait(delayMs);
  return () => cancel();
}
