import { Metadata, type CallOptions, type Client, type ClientUnaryCall } from '@grpc/grpc-js';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { faultOfGrpc } from './grpc-fault.ts';
import { classifyRefusal } from './refusal-kind.ts';

/** The brokers that one call tries. */
const ATTEMPTS_MAX = 3;

type UnaryCall<C, Reply> = (
  client: C,
  metadata: Metadata,
  options: CallOptions,
  done: (error: Error | null, reply: Reply) => void,
) => ClientUnaryCall;

/** Makes idempotent unary calls to the broker that responded last, and fails over to the next brokers. */
export class FailoverCaller<C extends Client> {
  #connection: { readonly broker: string; readonly client: C } | undefined;
  #brokerIndex = 0;

  /** @param brokers returns the current `host:port` addresses. */
  constructor(
    private readonly brokers: () => readonly string[],
    private readonly connect: (broker: string) => C,
    private readonly timeoutMs: number,
  ) {}

  /** @throws {Fault} the error of the last attempt. */
  async call<Reply>(start: UnaryCall<C, Reply>, signal: AbortSignal): Promise<Reply> {
    const brokers = this.brokers();
    let fault = new Fault('unavailable', 'no broker is known; set --brokers', { reason: 'no_brokers' });
    for (let left = Math.min(brokers.length, ATTEMPTS_MAX); left > 0 && !signal.aborted; left--) {
      const broker = brokers[this.#brokerIndex % brokers.length] as string;
      try {
        return await this.#attempt(broker, start, signal);
      } catch (error) {
        fault = faultOfGrpc(error, broker);
        if (classifyRefusal(fault) === 'backpressure') break;
        this.close();
        this.skipBroker();
      }
    }
    throw fault;
  }

  /** Sends the next call to the next broker. */
  skipBroker(): void {
    this.#brokerIndex++;
  }

  /** Closes the connection. A later call opens another. */
  close(): void {
    this.#connection?.client.close();
    this.#connection = undefined;
  }

  #attempt<Reply>(broker: string, start: UnaryCall<C, Reply>, signal: AbortSignal): Promise<Reply> {
    if (this.#connection?.broker !== broker) this.close();
    const { client } = (this.#connection ??= { broker, client: this.connect(broker) });
    return new Promise((resolve, reject) => {
      const deadline = systemClock.nowMs() + this.timeoutMs;
      const cancel = (): void => call.cancel();
      const call = start(client, new Metadata(), { deadline }, (error, reply) => {
        signal.removeEventListener('abort', cancel);
        if (error === null) resolve(reply);
        else reject(error);
      });
      signal.addEventListener('abort', cancel, { once: true });
    });
  }
}
