/**
 * grpc-js sends the next message of a stream only when the one before has left, so one in a turn of the event
 * loop: a busy process keeps its acknowledgements back until it runs out of work. With this interceptor the
 * answers to a stream of requests leave together.
 *
 * 1. A client that does not read holds the handler back all the same, after {@link UNSENT_MAX} messages.
 * 2. A message that grpc-js refuses ends the call with that status. For this it is the first interceptor.
 *
 * Tested by answer-together.spec.ts.
 */
import { ServerInterceptingCall, type ServerInterceptor } from '@grpc/grpc-js';

export const UNSENT_MAX = 64;

export const answerTogether: ServerInterceptor = ({ requestStream, responseStream }, call) =>
  requestStream && responseStream ? new PipelinedCall(call) : new ServerInterceptingCall(call);

class PipelinedCall extends ServerInterceptingCall {
  readonly #wire: object;
  #unsent = 0;

  constructor(wire: Parameters<ServerInterceptor>[1]) {
    super(wire);
    this.#wire = wire;
  }

  override sendMessage(message: unknown, sendNext: () => void): void {
    // grpc-js tells no interceptor that it has ended the call, and one more message keeps the status back.
    if ('wantTrailers' in this.#wire && this.#wire.wantTrailers === true) return;
    const isFull = ++this.#unsent >= UNSENT_MAX;
    super.sendMessage(message, () => {
      this.#unsent--;
      if (isFull) sendNext();
    });
    if (!isFull) sendNext();
  }
}
