/**
 * grpc-js sends the next message of a stream only when the one before has left, so one in a turn of the event
 * loop: a busy process keeps its acknowledgements back until it runs out of work. With this interceptor the
 * answers to a stream of requests leave together.
 *
 * 1. A client that does not read holds the handler back all the same, after {@link UNSENT_MAX} messages.
 *
 * Tested by answer-together.spec.ts.
 */
import { ServerInterceptingCall, type ServerInterceptor } from '@grpc/grpc-js';

export const UNSENT_MAX = 64;

export const answerTogether: ServerInterceptor = ({ requestStream, responseStream }, call) =>
  requestStream && responseStream ? new PipelinedCall(call) : new ServerInterceptingCall(call);

class PipelinedCall extends ServerInterceptingCall {
  #unsent = 0;

  override sendMessage(message: unknown, sendNext: () => void): void {
    const isFull = ++this.#unsent >= UNSENT_MAX;
    super.sendMessage(message, () => {
      this.#unsent--;
      if (isFull) sendNext();
    });
    if (!isFull) sendNext();
  }
}
