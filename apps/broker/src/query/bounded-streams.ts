/**
 * Serves the server streams whose length the client chooses, with bounded memory.
 *
 * 1. A stream has one message in flight. The next message is produced after HTTP/2 has sent it.
 * 2. A stream whose client accepts no message for the stall timeout is reset.
 * 3. The number of streams is limited, with a share per client.
 */
import { constants, type Http2Stream } from 'node:http2';
import type { ServerWritableStream } from '@grpc/grpc-js';
import { assert, Fault, SharedSlots, startWatchdog, type Clock } from '@ringwatch/kernel';
import { Observable } from 'rxjs';
import { cancellationOf } from './server-stream.ts';

export interface BoundedStreamsOptions {
  /** The name of the streams in an error, such as `batches`. */
  readonly name: string;
  readonly streamsMax: number;
  readonly stallMs: number;
  readonly clock: Clock;
  /** Aborts when the broker stops serving queries. */
  readonly stopping: AbortSignal;
}

type Call<T> = ServerWritableStream<unknown, T>;

export class BoundedStreams {
  readonly #slots: SharedSlots;

  constructor(private readonly options: BoundedStreamsOptions) {
    this.#slots = new SharedSlots(options.streamsMax);
  }

  /** Writes directly to the call, because Nest buffers the values of an observable without a limit. */
  serve<T>(
    call: Call<T>,
    client: string,
    messages: (signal: AbortSignal) => AsyncIterable<T>,
  ): Observable<never> {
    const { name, streamsMax, stopping } = this.options;
    return new Observable((subscriber) => {
      if (!this.#slots.admits(client)) {
        const detail = `this broker has reached its limit of ${streamsMax} concurrent ${name}; retry later`;
        return subscriber.error(new Fault('resource_exhausted', detail, { reason: 'too_many_streams' }));
      }
      const cancelled = cancellationOf(call);
      const signal = AbortSignal.any([cancelled, stopping]);
      const write = async (): Promise<void> => {
        this.#slots.acquire(client);
        try {
          for await (const message of messages(signal)) await this.#send(call, message, signal);
        } finally {
          this.#slots.release(client);
        }
      };
      write().then(
        () => subscriber.complete(),
        (error: unknown) => {
          if (cancelled.aborted) subscriber.complete();
          else subscriber.error(stopping.aborted ? stoppingFault() : error);
        },
      );
    });
  }

  /** Resolves when the message has left this process. */
  async #send<T>(call: Call<T>, message: T, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await new Promise<void>((resolve, reject) => {
      const stopWaiting = (): void => {
        stopWatchdog();
        signal.removeEventListener('abort', abandon);
      };
      const abandon = (): void => {
        stopWaiting();
        resetStream(call);
        reject(new Fault('cancelled', 'the stream was closed before the client had read it'));
      };
      const stopWatchdog = startWatchdog(this.options.clock, this.options.stallMs, abandon);
      signal.addEventListener('abort', abandon);
      call.write(message, () => {
        stopWaiting();
        resolve();
      });
    });
  }
}

function stoppingFault(): Fault {
  return new Fault('unavailable', 'this broker is stopping', { reason: 'draining', retryAfterMs: 100 });
}

interface InterceptedCall {
  readonly nextCall?: InterceptedCall;
  readonly stream?: Http2Stream;
}

/**
 * Resets the call's HTTP/2 stream, which frees its unsent message. A status would wait behind that message,
 * and grpc-js has no public method for a reset, so this uses its private fields.
 */
function resetStream(call: object): void {
  let inner = (call as { readonly call: InterceptedCall }).call;
  while (inner.nextCall !== undefined) inner = inner.nextCall;
  assert(inner.stream !== undefined, 'the innermost grpc-js call has an HTTP/2 stream');
  inner.stream.close(constants.NGHTTP2_CANCEL);
  inner.stream.destroy();
}
