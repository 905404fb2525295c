/**
 * Sends reports to the brokers in batches, and reconnects until the outcome of each report is known.
 *
 * 1. At most `inFlightMax` batches are in flight. {@link IngestStream.send} waits for capacity, and at most
 *    {@link WAITING_MAX} callers may wait.
 * 2. Batches that are unacknowledged when a connection ends are resent on the next connection, oldest first.
 * 3. If a broker acknowledges nothing for `ackTimeoutMs`, the stream moves to the next broker.
 * 4. If brokers end the stream {@link POISON_ENDINGS_MAX} times while the same batch is the oldest, that
 *    batch is rejected. Otherwise it would block all later batches.
 * 5. Reconnection uses backoff with full jitter, and obeys the broker's retry hint.
 */
import { ChannelCredentials } from '@grpc/grpc-js';
import type { BatchAck } from '@ringwatch/contracts';
import {
  assert,
  checkIntegers,
  Fault,
  silentLogger,
  type Clock,
  type Logger,
  type Random,
} from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { Report } from '@ringwatch/metrics';
import { brokersIn, orderBrokers, retryDelayMs, type BrokerList } from './channel.ts';
import {
  acknowledge,
  batchesOf,
  joinResults,
  newBatch,
  type BatchResult,
  type BatchState,
} from './ingest-batch.ts';
import { PushConnection } from './push-connection.ts';

export interface IngestStreamOptions {
  /** `host:port` of every broker; at least one. */
  readonly brokers: BrokerList;
  /** Channel credentials, such as those of `@ringwatch/tls/grpc`. Default: unencrypted. */
  readonly credentials?: ChannelCredentials | undefined;
  /** Identifies the sender, usually by its host id. Its hash selects the preferred broker. */
  readonly key: string;
  /** The maximum number of batches in flight. Default: 8. */
  readonly inFlightMax?: number;
  /** How long to wait for an acknowledgement before trying another broker. Default: 10 s. */
  readonly ackTimeoutMs?: number;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** For readiness and metrics. `connected` means that a batch was acknowledged on this connection. */
export type IngestState =
  | { readonly kind: 'connecting' | 'connected'; readonly broker: string }
  | { readonly kind: 'waiting'; readonly broker: string; readonly fault: Fault }
  | { readonly kind: 'closed' };

/** The maximum number of {@link IngestStream.send} calls that wait for capacity. */
export const WAITING_MAX = 64;

/** The number of streams that one batch may end before it is rejected. */
export const POISON_ENDINGS_MAX = 5;

const IN_FLIGHT_MAX = 8;
const ACK_TIMEOUT_MS = 10_000;
const CLOSED = new Fault('cancelled', 'the ingest stream was closed', { reason: 'closed' });

interface Pending {
  state: BatchState;
  /** True if the batch was written to the current connection and is not yet acknowledged. */
  written: boolean;
  /** The number of streams that ended with a client error while this was their oldest batch. */
  endings: number;
  /** True while the batch waits for its retry delay. */
  held: boolean;
  readonly resolve: (result: BatchResult) => void;
  readonly reject: (fault: Fault) => void;
}

export class IngestStream {
  readonly #options: IngestStreamOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #logger: Logger;
  /** By sequence, oldest first. */
  readonly #pending = new Map<number, Pending>();
  readonly #waiting: (() => void)[] = [];
  readonly #timers = new Set<() => void>();
  #connection: PushConnection | undefined;
  #cancelAckTimer: () => void = () => undefined;
  #state: IngestState;
  #sequence = 0;
  #brokerIndex = 0;
  #failures = 0;
  #disconnects = 0;

  constructor(options: IngestStreamOptions) {
    checkIntegers(options, { inFlightMax: { min: 1 }, ackTimeoutMs: { min: 1 } });
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? systemRandom;
    this.#logger = options.logger ?? silentLogger;
    this.#state = { kind: 'connecting', broker: this.#nextBroker };
    this.#connect();
  }

  get state(): IngestState {
    return this.#state;
  }

  /** The number of lost connections and failed connection attempts. */
  get disconnects(): number {
    return this.#disconnects;
  }

  /** The number of batches in flight. */
  get inFlight(): number {
    return this.#pending.size;
  }

  /**
   * Sends `reports` in as many batches as needed, and resolves when every outcome is known. The caller must
   * keep the reports until then.
   * @throws {Fault} `cancelled` if the stream is closed first, `resource_exhausted` if too many calls wait.
   */
  async send(reports: readonly Report[]): Promise<BatchResult> {
    const results: Promise<BatchResult>[] = [];
    for (const batch of batchesOf(reports)) {
      while (!this.#hasCapacity()) await this.#waitForCapacity();
      if (this.#state.kind === 'closed') throw CLOSED;
      const result = this.#enqueue(batch);
      result.catch(() => undefined); // Awaited below, unless this loop throws first.
      results.push(result);
    }
    return joinResults(await Promise.all(results));
  }

  #hasCapacity(): boolean {
    return this.#pending.size < (this.#options.inFlightMax ?? IN_FLIGHT_MAX) || this.#state.kind === 'closed';
  }

  #waitForCapacity(): Promise<void> {
    if (this.#waiting.length >= WAITING_MAX) {
      throw new Fault(
        'resource_exhausted',
        `the limit of ${WAITING_MAX} waiting sends is reached; await an earlier send`,
      );
    }
    return new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #enqueue(reports: readonly Report[]): Promise<BatchResult> {
    return new Promise((resolve, reject) => {
      const pending = { state: newBatch(reports), written: false, endings: 0, held: false, resolve, reject };
      this.#sequence = (this.#sequence + 1) >>> 0;
      this.#pending.set(this.#sequence, pending);
      this.#pump();
    });
  }

  /**
   * Abandons the batches in flight. Their `send` calls reject with `cancelled`, and may be repeated later.
   */
  close(): void {
    this.#state = { kind: 'closed' };
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
    this.#cancelAckTimer();
    this.#connection?.end(CLOSED);
    this.#connection = undefined;
    for (const pending of this.#pending.values()) pending.reject(CLOSED);
    this.#pending.clear();
    for (const wake of this.#waiting.splice(0)) wake();
  }

  get #nextBroker(): string {
    const brokers = orderBrokers(brokersIn(this.#options.brokers), this.#options.key);
    return brokers[this.#brokerIndex % brokers.length] as string;
  }

  #connect(): void {
    const broker = this.#nextBroker;
    this.#state = { kind: 'connecting', broker };
    const { credentials = ChannelCredentials.createInsecure() } = this.#options;
    const connection: PushConnection = new PushConnection(broker, credentials, {
      onAck: (ack) => this.#onAck(ack),
      onWritable: () => this.#pump(),
      onEnd: (fault) => this.#onEnd(connection, fault),
    });
    this.#connection = connection;
    this.#pump();
  }

  /** Writes the pending batches, oldest first, until the transport applies backpressure. */
  #pump(): void {
    for (const [sequence, pending] of this.#pending) {
      if (this.#connection?.writable !== true) return;
      if (pending.written || pending.held) continue;
      pending.written = true;
      this.#connection.write(sequence, pending.state.reports);
      if (this.#writtenCount() === 1) this.#armAckTimer();
    }
  }

  #onAck(ack: BatchAck): void {
    const pending = this.#pending.get(ack.sequence);
    if (pending === undefined || !pending.written) return; // A stale acknowledgement.
    const broker = this.#connection?.broker ?? '';
    this.#state = { kind: 'connected', broker };
    this.#failures = 0;
    const { state, retryAfterMs, forgotten } = acknowledge(pending.state, ack);
    for (const hash of forgotten) this.#connection?.forgetSchema(hash);
    pending.state = state;
    pending.written = false;
    this.#armAckTimer();
    if (state.reports.length > 0) {
      this.#holdBack(pending, retryAfterMs);
    } else {
      this.#pending.delete(ack.sequence);
      const { accepted, late, duplicates, refusals } = state;
      pending.resolve({ accepted, late, duplicates, refusals });
      this.#waiting.shift()?.();
    }
    this.#pump();
  }

  /**
   * Delays temporarily rejected reports by the broker's hint, or by a backoff that grows with each attempt.
   */
  #holdBack(pending: Pending, retryAfterMs: number): void {
    const delayMs = retryDelayMs(this.#random, pending.state.attempts, retryAfterMs);
    pending.held = true;
    this.#after(delayMs, () => {
      pending.held = false;
      this.#pump();
    });
  }

  #onEnd(connection: PushConnection, fault: Fault): void {
    if (connection !== this.#connection || this.#state.kind === 'closed') return;
    this.#connection = undefined;
    this.#disconnects++;
    this.#cancelAckTimer();
    this.#blameOldest(fault);
    for (const pending of this.#pending.values()) pending.written = false;
    const delayMs = retryDelayMs(this.#random, this.#failures++, fault.retryAfterMs);
    const { broker } = connection;
    this.#state = { kind: 'waiting', broker, fault };
    this.#logger.warn(
      { broker, code: fault.code, detail: fault.detail, unanswered: this.inFlight },
      'broker lost',
    );
    this.#brokerIndex++;
    this.#after(delayMs, () => this.#connect());
  }

  #blameOldest(fault: Fault): void {
    if (
      fault.code !== 'invalid_argument' &&
      fault.code !== 'out_of_range' &&
      fault.code !== 'resource_exhausted'
    )
      return;
    const oldest = [...this.#pending].find(([, pending]) => pending.written);
    if (oldest === undefined || ++oldest[1].endings < POISON_ENDINGS_MAX) return;
    const [sequence, { state, resolve }] = oldest;
    const { accepted, late, duplicates } = state;
    this.#pending.delete(sequence);
    const refusals = [...state.refusals, ...state.reports.map((report) => ({ report, fault }))];
    resolve({ accepted, late, duplicates, refusals });
    this.#waiting.shift()?.();
  }

  /** Restarts the timeout, which runs while any batch is unacknowledged. */
  #armAckTimer(): void {
    this.#cancelAckTimer();
    if (this.#writtenCount() === 0) return;
    const ackTimeoutMs = this.#options.ackTimeoutMs ?? ACK_TIMEOUT_MS;
    this.#cancelAckTimer = this.#clock.after(ackTimeoutMs, () => {
      this.#connection?.end(
        new Fault('deadline_exceeded', `no acknowledgement for ${ackTimeoutMs} ms`, {
          reason: 'ack_timeout',
        }),
      );
    });
  }

  #writtenCount(): number {
    let count = 0;
    for (const pending of this.#pending.values()) if (pending.written) count++;
    return count;
  }

  #after(delayMs: number, run: () => void): void {
    assert(this.#state.kind !== 'closed', 'a closed stream sets no timer');
    const cancel = this.#clock.after(delayMs, () => {
      this.#timers.delete(cancel);
      run();
    });
    this.#timers.add(cancel);
  }
}
