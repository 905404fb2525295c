import { sleep, type Clock } from '@ringwatch/kernel';

const HEARTBEAT_MS = 1_000;

/** Yields `events`, and `heartbeat` after each second that is spent waiting for the next event. */
export async function* withHeartbeats<T>(
  events: AsyncIterator<T>,
  heartbeat: T,
  clock: Clock,
): AsyncGenerator<T> {
  try {
    for (;;) {
      const next = events.next();
      const settled = new AbortController();
      const onSettled = (): void => settled.abort(null);
      next.then(onSettled, onSettled);
      for (;;) {
        await sleep(clock, HEARTBEAT_MS, settled.signal);
        if (settled.signal.aborted) break;
        yield heartbeat;
      }
      const { done, value } = (await next) as IteratorResult<T, undefined>;
      if (done === true) return;
      yield value;
    }
  } finally {
    await events.return?.();
  }
}
