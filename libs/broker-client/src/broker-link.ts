/**
 * The calls to one broker, and the detection of a broker that has stopped responding.
 *
 * The duration of a call says nothing about the broker, because a query may be slow. So each call counts the
 * time since the last message from the broker on any call: a reply, an error or a heartbeat. While the broker
 * is silent, a cheap rpc probes it. Only a broker that does not even respond to the probe counts as frozen.
 *
 * Silence is counted in timer ticks, so that a pause of this process is not blamed on the broker.
 *
 * A connection on which a probe gets no response is replaced. Its calls are abandoned once the new connection
 * responds, which shows that the fault was in the network.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Breaker } from './breaker.ts';
import { faultOfGrpc, isTransportError, NO_CONNECTION } from './grpc-fault.ts';
import type { MonitorConnection, MonitorMethod } from './monitor-connection.ts';
import { ProbedConnection } from './probed-connection.ts';

export interface Rpc<R> {
  readonly method: MonitorMethod;
  readonly request: object;
  /** Set if the request has the field `mayDecline`: a trivial request that a broker would decline too. */
  readonly scout?: object;
  /** Builds the result from the messages of a complete call. */
  readonly result: (messages: readonly unknown[]) => R | Fault;
  /** Whether a result may come from a broker that is cut off from its cluster. */
  readonly mayBeCutOff?: (result: R) => boolean;
}

export interface AttemptLimits {
  readonly timeoutMs: number;
  /** A broker that is silent for this long counts as frozen. */
  readonly silenceMs: number;
  /** The call is cancelled after this much silence. At least `silenceMs`. */
  readonly abandonMs: () => number;
  readonly signal: AbortSignal | undefined;
}

/** The fault reason for a call that was abandoned because the broker had stopped responding. */
export const BROKER_SILENT = 'broker_silent';
/** The fault reason of a broker that leaves a query to others, because another broker serves them better. */
const DECLINED = 'declined';
const TICKS_PER_SILENCE = 6;
/** A broker that could not serve a call is the last choice for this long. */
const AVOID_MS = 10_000;
/** The time between two scouts, unless the broker names another. */
const SCOUT_EVERY_MS = 500;
const SCOUT_LIMITS = { timeoutMs: 5_000, silenceMs: 1_500, abandonMs: () => 1_500, signal: undefined };

export class BrokerLink {
  /** The attempts in flight. */
  calls = 0;
  #connection: ProbedConnection;
  #avoidedUntilMs = -Infinity;
  /** Set while the broker declines queries, or may return cold. */
  #scout: { readonly rpc: Rpc<unknown>; readonly backOffMs: number; dueMs: number } | undefined;

  constructor(
    readonly address: string,
    readonly breaker: Breaker,
    private readonly connect: () => MonitorConnection,
    private readonly clock: Clock,
  ) {
    this.#connection = this.#open();
  }

  get isAvoided(): boolean {
    return this.clock.monotonicMs() < this.#avoidedUntilMs;
  }

  /** The time after which a declining broker expects to serve queries. 0 if it serves them now. */
  get backOffMs(): number {
    return this.#scout?.backOffMs ?? 0;
  }

  /** Finds out in the background whether the broker still declines, so that no caller waits for it. */
  scout(): void {
    const scout = this.#scout;
    if (scout === undefined || this.clock.monotonicMs() < scout.dueMs || !this.breaker.admit()) return;
    scout.dueMs = Infinity;
    void this.attempt(scout.rpc, SCOUT_LIMITS).then((outcome) => {
      if (this.#scout !== scout) return;
      if (outcome instanceof Fault && isBrokerFailure(outcome, true)) this.#planScout(scout.rpc, outcome);
      else this.#scout = undefined;
    });
  }

  avoid(): void {
    this.#avoidedUntilMs = this.clock.monotonicMs() + AVOID_MS;
  }

  /** Checks the current connection, and replaces it if the broker does not respond. */
  probe(): void {
    this.#connection.probe();
  }

  /** Makes one call, and records its outcome in the breaker. Never rejects. */
  async attempt<R>(rpc: Rpc<R>, limits: AttemptLimits): Promise<R | Fault> {
    this.calls++;
    const { outcome, silentMs } = await this.#connection.keepOpenDuring(this.#call(rpc, limits));
    this.calls--;
    const isGone = outcome instanceof Fault && outcome.reason === NO_CONNECTION;
    if (rpc.scout !== undefined && (isGone || isDeclined(outcome))) this.#planScout(rpc, outcome);
    if (limits.signal?.aborted === true) this.breaker.release();
    else if (outcome instanceof Fault && isBrokerFailure(outcome, silentMs >= limits.silenceMs))
      this.breaker.fail();
    else this.breaker.succeed();
    return outcome;
  }

  close(): void {
    this.#connection.close();
  }

  #planScout<R>(rpc: Rpc<R>, fault: Fault): void {
    const { retryAfterMs = SCOUT_EVERY_MS } = fault;
    const backOffMs = isDeclined(fault) ? retryAfterMs : AVOID_MS;
    const request = { ...rpc.scout, mayDecline: true };
    const dueMs = this.clock.monotonicMs() + Math.min(AVOID_MS, retryAfterMs);
    this.#scout = { rpc: { ...unary(rpc.method, request), scout: request }, backOffMs, dueMs };
  }

  #open(): ProbedConnection {
    return new ProbedConnection(this.connect(), this.clock, () => {
      this.#connection.retire();
      this.#connection = this.#open();
    });
  }

  #call<R>(rpc: Rpc<R>, limits: AttemptLimits): Promise<{ outcome: R | Fault; silentMs: number }> {
    const { timeoutMs, silenceMs, abandonMs, signal } = limits;
    const connection = this.#connection;
    const tickMs = Math.ceil(silenceMs / TICKS_PER_SILENCE);
    return new Promise((resolve) => {
      const messages: unknown[] = [];
      let [received, silentMs] = [connection.received, 0];
      let [stopTimer, cancel] = [(): void => undefined, (): void => undefined];
      const settle = (outcome: R | Fault): void => {
        stopTimer();
        signal?.removeEventListener('abort', onAbort);
        resolve({ outcome, silentMs });
      };
      const abandon = (fault: Fault): void => {
        settle(fault);
        cancel();
      };
      const onAbort = (): void => abandon(cancelledFault(signal));
      const tick = (): void => {
        silentMs = received === connection.received ? silentMs + tickMs : 0;
        received = connection.received;
        const isSuperseded = connection !== this.#connection && this.#connection.received > 0;
        if (silentMs >= (isSuperseded ? silenceMs : abandonMs())) return abandon(this.#silentFault(silentMs));
        if (silentMs > 0) {
          connection.probe();
          this.probe();
        }
        stopTimer = this.clock.after(tickMs, tick);
      };
      stopTimer = this.clock.after(tickMs, tick);
      signal?.addEventListener('abort', onAbort);
      try {
        cancel = connection.call(rpc.method, rpc.request, timeoutMs, {
          next: (message) => void messages.push(message),
          error: (error) => {
            const fault = this.#faultOf(error);
            // Keepalive may close the connection to a frozen broker before this call gives up on it.
            const isFrozen = fault.code === 'unavailable' && isTransportError(error) && silentMs >= silenceMs;
            settle(isFrozen ? this.#silentFault(silentMs) : fault);
          },
          complete: () => settle(rpc.result(messages)),
        });
      } catch (error) {
        // The channel is closed.
        settle(this.#faultOf(error));
      }
    });
  }

  #faultOf(error: unknown): Fault {
    const fault = faultOfGrpc(error, this.address);
    // grpc-js reports a connection that breaks during a call with any of these codes.
    if (isTransportError(error) && (fault.code === 'cancelled' || fault.code === 'internal'))
      return new Fault('unavailable', fault.detail, { cause: error });
    return fault;
  }

  #silentFault(silentMs: number): Fault {
    const detail = `broker ${this.address} has not responded for ${silentMs} ms; check that it is running`;
    return new Fault('unavailable', detail, { reason: BROKER_SILENT });
  }
}

export function isDeclined(outcome: unknown): outcome is Fault {
  return outcome instanceof Fault && outcome.reason === DECLINED;
}

export function cancelledFault(signal: AbortSignal | undefined): Fault {
  return new Fault('cancelled', 'the caller cancelled the query', { cause: signal?.reason });
}

/** False for an invalid query, a slow query on a broker that responds, and the outage of one partition. */
function isBrokerFailure({ code, reason }: Fault, wasSilent: boolean): boolean {
  if (reason === 'partition_unreachable' || reason === DECLINED) return false;
  if (code === 'deadline_exceeded') return wasSilent;
  return code === 'unavailable' || code === 'internal' || code === 'unknown';
}

export function unary<R>(method: MonitorMethod, request: object): Rpc<R> {
  return { method, request, result: ([reply]) => reply as R };
}
