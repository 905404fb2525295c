/**
 * Pipelines the responses of a bidirectional stream. grpc-js sends a message only after the previous one has
 * been written, which is one per event-loop tick, so a busy process would delay acknowledgements until idle.
 *
 * 1. A client that does not read still applies backpressure, after {@link UNSENT_MAX} messages.
 * 2. A message that grpc-js refuses ends the call with that status. This must be the first interceptor.
 *
 * Tested by pipeline-responses.spec.ts.
 */
import { ServerInterceptingCall, type ServerInterceptor } from '@grpc/grpc-js';

export const UNSENT_MAX = 64;

export const pipelineResponses: ServerInterceptor = ({ requestStream, responseStream }, call) =>
  requestStream && responseStream ? new PipelinedCall(call) : new ServerInterceptingCall(call);

class PipelinedCall extends ServerInterceptingCall {
  readonly #wire: object;
  #unsent = 0;

  constructor(wire: Parameters<ServerInterceptor>[1]) {
    super(wire);
    this.#wire = wire;
  }

  override sendMessage(message: unknown, sendNext: () => void): void {
    // grpc-js does not notify interceptors that it ended the call, and another message would delay the
    // status.
    if ('wantTrailers' in this.#wire && this.#wire.wantTrailers === true) return;
    const isFull = ++this.#unsent >= UNSENT_MAX;
    super.sendMessage(message, () => {
      this.#unsent--;
      if (isFull) sendNext();
    });
    if (!isFull) sendNext();
  }
}
