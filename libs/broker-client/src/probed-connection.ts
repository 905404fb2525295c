/** One query connection to a broker, with the evidence that it works. */
import { StallDetector, type Clock } from '@ringwatch/kernel';
import { isTransportError } from './grpc-fault.ts';
import type { CallObserver, MonitorConnection, MonitorMethod } from './monitor-connection.ts';
import { PROBE_TIMEOUT_MS } from './silence-probe.ts';

const PROBE_DEADLINE_MS = 5_000;
/** A connection's first response also waits for DNS, where a dead name server alone costs 5 s. */
const CONNECT_TIMEOUT_MS = 10_000;

export class ProbedConnection {
  /** The number of messages and errors that the broker has sent on this connection. */
  received = 0;
  #stall: StallDetector;
  #openCalls = 0;
  #isProbing = false;
  #state: 'open' | 'retired' | 'closed' = 'open';

  /** @param onSilent is called when nothing follows a probe in time. grpc-js has no connect timeout. */
  constructor(
    private readonly connection: MonitorConnection,
    private readonly clock: Clock,
    private readonly onSilent: () => void,
  ) {
    this.#stall = new StallDetector(clock, CONNECT_TIMEOUT_MS, onSilent);
  }

  /** Starts a call. @returns a function that cancels it. @throws if the channel is closed. */
  call(method: MonitorMethod, request: object, timeoutMs: number, observer: CallObserver): () => void {
    const deadline = new Date(this.clock.nowMs() + timeoutMs);
    return this.connection.call(
      method,
      request,
      { deadline },
      {
        next: (message) => {
          this.#recordResponse();
          observer.next(message);
        },
        error: (error) => {
          if (!isTransportError(error)) this.#recordResponse();
          observer.error(error);
        },
        complete: observer.complete,
      },
    );
  }

  /** Requests a sign of life. Any response will do, also an error such as `permission_denied`. */
  probe(): void {
    if (this.#isProbing || this.#state === 'closed') return;
    this.#isProbing = true;
    if (this.#state === 'open') this.#stall.expect();
    const end = (): void => {
      this.#isProbing = false;
    };
    const observer = { next: () => undefined, error: end, complete: end };
    this.call('getCluster', { consistent: false }, PROBE_DEADLINE_MS, observer);
  }

  /** Keeps a retired connection open until `call` ends, because its broker may only have paused. */
  async keepOpenDuring<T>(call: Promise<T>): Promise<T> {
    this.#openCalls++;
    try {
      return await call;
    } finally {
      this.#openCalls--;
      if (this.#state === 'retired') this.retire();
    }
  }

  /** Closes the connection after its last call. */
  retire(): void {
    this.#state = 'retired';
    if (this.#openCalls === 0) this.close();
  }

  close(): void {
    this.#state = 'closed';
    this.#stall.stop();
    this.connection.close();
  }

  #recordResponse(): void {
    this.received++;
    this.#stall.stop();
    if (this.received === 1) this.#stall = new StallDetector(this.clock, PROBE_TIMEOUT_MS, this.onSilent);
  }
}
