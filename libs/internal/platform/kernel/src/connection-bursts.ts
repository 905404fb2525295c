/**
 * Lets long tasks yield to a burst of connections. Node accepts one connection per event-loop tick. If each
 * tick also runs their slices, a fleet waits in the listen queue for longer than its timeout, and the thread
 * accepts only connections that their clients have abandoned.
 *
 * The count belongs to the thread, like its event loop.
 */
import type { Clock } from './clock.ts';

/** An endless burst leaves each task one slice in this time. */
export const YIELD_MS_MAX = 150;

let accepted = 0;

export function recordConnection(): void {
  accepted++;
}

/**
 * Runs a task after the first pause in which the thread has accepted no connection.
 * @param pause calls its argument in a later event-loop tick.
 */
export function runAfterConnections(
  clock: Pick<Clock, 'monotonicMs'>,
  pause: (resume: () => void) => void,
  run: () => void,
): void {
  let seen = accepted;
  let untilMs: number | undefined;
  const resume = (): void => {
    if (seen === accepted) return run();
    untilMs ??= clock.monotonicMs() + YIELD_MS_MAX;
    if (clock.monotonicMs() >= untilMs) return run();
    seen = accepted;
    pause(resume);
  };
  pause(resume);
}
