/** Calls the streaming rpcs of other brokers. */
import type { ClientReadableStream } from '@grpc/grpc-js';
import { faultOfGrpc } from './grpc-fault.ts';

/**
 * Yields the messages of a call. Aborting the signal, or leaving the iteration, cancels the call.
 * @throws the signal's reason after an abort, and otherwise a `Fault`.
 */
export async function* peerStream<T>(
  address: string,
  start: () => ClientReadableStream<T>,
  signal: AbortSignal,
): AsyncGenerator<T> {
  signal.throwIfAborted();
  const call = start().on('error', () => undefined);
  const cancel = (): void => call.cancel();
  signal.addEventListener('abort', cancel);
  try {
    yield* call as AsyncIterable<T>;
  } catch (error) {
    signal.throwIfAborted();
    throw faultOfGrpc(error, address);
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
  }
}
