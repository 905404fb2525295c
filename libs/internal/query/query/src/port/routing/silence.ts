import { Fault, startWatchdog, type Clock } from '@ringwatch/kernel';

/** A broker sends a heartbeat every second while it works on a read or waits for a log entry. */
const SILENCE_MAX_MS = 3_000;
const PEER_SILENT = 'peer_silent';

export function isSilence(error: unknown): boolean {
  return error instanceof Fault && error.reason === PEER_SILENT;
}

/**
 * Yields the messages of a call to a broker, and cancels the call when the iteration ends. Only the time
 * spent waiting for a message counts as silence, so neither a slow consumer nor a pause of this process
 * causes a timeout.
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
        const cancel = startWatchdog(clock, SILENCE_MAX_MS, () => {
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
