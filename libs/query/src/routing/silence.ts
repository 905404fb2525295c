import { Fault, type Clock } from '@ringwatch/kernel';

/** A broker sends a heartbeat every second while it works on a read or waits for a log entry. */
const SILENCE_MAX_MS = 3_000;
const TICK_MS = 500;
const PEER_SILENT = 'peer_silent';

export function isSilence(error: unknown): boolean {
  return error instanceof Fault && error.reason === PEER_SILENT;
}

/**
 * Yields the messages of a call to a broker, and cancels the call when the iteration ends. Only the time
 * spent waiting for a message counts as silence, so a slow consumer causes no timeout.
 * @throws {Fault} `unavailable` with the reason `peer_silent`.
 */
export async function* untilSilent<T>(
  call: (signal: AbortSignal) => AsyncIterable<T>,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const ended = new AbortController();
  const messages = call(AbortSignal.any([signal, ended.signal]))[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await new Promise<IteratorResult<T>>((resolve, reject) => {
        const cancel = afterSilence(clock, () => {
          const detail = `the broker has not responded for ${SILENCE_MAX_MS} ms`;
          reject(new Fault('unavailable', detail, { reason: PEER_SILENT }));
        });
        messages.next().finally(cancel).then(resolve, reject);
      });
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    ended.abort();
    // Not awaited: it settles only after the pending message of a hung call.
    messages.return?.().catch(() => undefined);
  }
}

/**
 * Counts the timeout in ticks, so that a pause of this process counts as one tick. A single timer would fire
 * after the pause, before the messages that arrived during it are read.
 * @returns a function that cancels the timeout.
 */
function afterSilence(clock: Clock, fire: () => void): () => void {
  let remainingMs = SILENCE_MAX_MS;
  const tick = (): void => {
    remainingMs -= TICK_MS;
    if (remainingMs > 0) cancel = clock.after(TICK_MS, tick);
    else fire();
  };
  let cancel = clock.after(TICK_MS, tick);
  return () => cancel();
}
