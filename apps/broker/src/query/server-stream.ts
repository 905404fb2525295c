import { once } from 'node:events';
import type { ServerWritableStream } from '@grpc/grpc-js';
import { Observable } from 'rxjs';

/**
 * Serves a server-streaming rpc with backpressure. Messages are written straight to the call, because Nest
 * buffers the values of an observable without a limit. The signal aborts when the caller leaves.
 */
export function serverStream<T>(
  call: ServerWritableStream<unknown, T>,
  messages: (signal: AbortSignal) => AsyncIterable<T>,
): Observable<never> {
  return new Observable((subscriber) => {
    const controller = new AbortController();
    const { signal } = controller;
    if (call.cancelled) controller.abort();
    call.once('cancelled', () => controller.abort());
    const write = async (): Promise<void> => {
      for await (const message of messages(signal))
        if (!call.write(message)) await once(call, 'drain', { signal });
    };
    write().then(
      () => subscriber.complete(),
      (error: unknown) => (signal.aborted ? subscriber.complete() : subscriber.error(error)),
    );
  });
}
