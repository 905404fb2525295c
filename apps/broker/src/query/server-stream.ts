import { once } from 'node:events';
import type { ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js';
import { Observable } from 'rxjs';

/** grpc-js also emits `cancelled` after a successful call. An abort without a reason builds a stack trace. */
const CALL_ENDED = new DOMException('the call has ended', 'AbortError');

/**
 * Serves a server-streaming rpc with backpressure. Messages are written straight to the call, because Nest
 * buffers the values of an observable without a limit. The signal aborts when the caller leaves.
 */
export function serverStream<T>(
  call: ServerWritableStream<unknown, T>,
  messages: (signal: AbortSignal) => AsyncIterable<T>,
): Observable<never> {
  return new Observable((subscriber) => {
    const signal = cancellationOf(call);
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

/** A signal that aborts when the caller of an rpc leaves, or when its deadline passes. */
export function cancellationOf(
  call: Pick<ServerUnaryCall<unknown, unknown>, 'cancelled'> & NodeJS.EventEmitter,
): AbortSignal {
  const controller = new AbortController();
  if (call.cancelled) controller.abort();
  call.once('cancelled', () => controller.abort(CALL_ENDED));
  return controller.signal;
}
