/**
 * A queue of batches and the connection that carries them. It reconnects until each outcome is known.
 *
 * 1. Batches that are unacknowledged when a connection ends are resent on the next connection, oldest first.
 * 2. If a broker acknowledges nothing for `ackTimeoutMs`, the lane moves to the next broker. So it does if
 *    the broker keeps refusing a batch because it reaches no leader (leave-policy.ts).
 * 3. If brokers end the stream {@link POISON_ENDINGS_MAX} times while the same batch is the oldest, that
 *    batch is rejected. Otherwise it would block all later batches.
 * 4. Reconnection uses backoff with full jitter, and obeys the broker's retry hint.
 */
import type { BatchAck, GetLeadersReply } from '@ringwatch/contracts';
import { assert, Fault, type Logger, type Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { brokersIn, orderBrokers, retryDelayMs, type BrokerList } from './channel.ts';
import { ConnectionLog } from './connection-log.ts';
import { acknowledge, LEADERLESS, newBatch, type BatchResult, type BatchState } from './ingest-batch.ts';
import { findUnserved, LeavePolicy } from './leave-policy.ts';
import { PushConnection, type PushSettings } from './push-connection.ts';

export interface LaneSettings extends PushSettings {
  readonly brokers: BrokerList;
  readonly key: string;
  readonly ackTimeoutMs: number;
  readonly random: Random;
  readonly logger: Logger;
  /** Whether another lane takes over when this one leaves its brokers. Default: false. */
  readonly hasFallback?: boolean;
}

export interface LaneListener {
  onAck(ack: BatchAck): void;
  /** The connection has ended. The listener may close the lane, which prevents the reconnection. */
  onLost(fault: Fault): void;
}

/**
 * For readiness and metrics. `connected` means that a batch was acknowledged on this connection. `waiting`
 * means that the connection is lost, or that the broker stored nothing because it reaches no leader.
 */
export type IngestState =
  | { readonly kind: 'connecting' | 'connected'; readonly broker: string }
  | { readonly kind: 'waiting'; readonly broker: string; readonly fault: Fault }
  | { readonly kind: 'closed' };

/** The number of streams that one batch may end before it is rejected. */
export const POISON_ENDINGS_MAX = 5;

export const CLOSED = new Fault('cancelled', 'the ingest stream was closed', { reason: 'closed' });

interface Pending {
  state: BatchState;
  /** True if the batch was written to the current connection and is not yet acknowledged. */
  written: boolean;
  /** The number of streams that ended with a client error while this was their oldest batch. */
  endings: number;
  /** True while the batch waits for its retry delay. */
  held: boolean;
  /** The monotonic time since which the current connection has not brought the batch to its leaders. */
  unservedSinceMs?: number | undefined;
  /** True if the last acknowledgement, on any connection, reported an unreachable leader. */
  isUnserved?: boolean;
  /** Called for each acknowledgement that reports a partition without a leader. */
  readonly onLeaderless: () => void;
  readonly resolve: (result: BatchResult) => void;
  readonly reject: (fault: Fault) => void;
}

export class PushLane {
  readonly #options: LaneSettings;
  readonly #listener: LaneListener;
  readonly #log: ConnectionLog;
  readonly #leavePolicy: LeavePolicy;
  /** By sequence, oldest first. */
  readonly #pending = new Map<number, Pending>();
  readonly #timers = new Set<() => void>();
  #connection: PushConnection | undefined;
  #cancelAckTimer: () => void = () => undefined;
  #state: IngestState;
  #isPaused = false;
  #sequence = 0;
  #brokerIndex = 0;
  #failures = 0;
  #disconnects = 0;

  constructor(options: LaneSettings, listener: LaneListener) {
    this.#options = options;
    this.#listener = listener;
    this.#log = new ConnectionLog(options.logger, options.clock);
    this.#leavePolicy = new LeavePolicy(options.random);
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

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  /** Whether a batch still awaits its first acknowledgement. */
  get hasUnacknowledged(): boolean {
    for (const { state } of this.#pending.values()) if (state.attempts === 0) return true;
    return false;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Resolves when the outcome of every report is known. @throws {Fault} `cancelled` after {@link close}. */
  enqueue(reports: readonly Report[], onLeaderless: () => void): Promise<BatchResult> {
    return new Promise((resolve, reject) => {
      const state = newBatch(reports);
      this.#add({ state, written: false, endings: 0, held: false, onLeaderless, resolve, reject });
    });
  }

  /** Requests the map of leaders on the current connection. */
  async getLeaders(): Promise<GetLeadersReply> {
    if (this.#connection === undefined) throw new Fault('unavailable', 'the lane has no connection');
    return this.#connection.getLeaders();
  }

  /** Closes the connection of an empty lane. The next batch opens a new connection. */
  pause(): void {
    assert(this.isEmpty, 'only an empty lane pauses');
    this.#isPaused = true;
    this.#disconnect();
  }

  /** Closes this lane, and appends its batches to `other`, oldest first. */
  closeInto(other: PushLane): void {
    const moved = [...this.#pending.values()];
    // The configured brokers may include the broker that this lane has just lost.
    if (other.#isPaused && other.#nextBroker === this.#nextBroker) other.#brokerIndex++;
    this.#pending.clear();
    this.close();
    other.resume();
    for (const pending of moved)
      other.#add({ ...pending, written: false, held: false, unservedSinceMs: undefined });
  }

  /** Reconnects a paused lane. */
  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#connect();
  }

  /** Rejects the pending batches with `cancelled`. */
  close(): void {
    this.#state = { kind: 'closed' };
    this.#isPaused = false;
    this.#disconnect();
    for (const pending of this.#pending.values()) pending.reject(CLOSED);
    this.#pending.clear();
  }

  #add(pending: Pending): void {
    this.#sequence = (this.#sequence + 1) >>> 0;
    this.#pending.set(this.#sequence, pending);
    this.resume();
    this.#pump();
  }

  #disconnect(): void {
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
    this.#cancelAckTimer();
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.end(CLOSED);
  }

  get #nextBroker(): string {
    const brokers = orderBrokers(brokersIn(this.#options.brokers), this.#options.key);
    return brokers[this.#brokerIndex % brokers.length] as string;
  }

  #connect(): void {
    const broker = this.#nextBroker;
    this.#state = { kind: 'connecting', broker };
    const connection: PushConnection = new PushConnection(broker, this.#options, {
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
      pending.unservedSinceMs ??= this.#options.clock.monotonicMs();
      this.#connection.write(sequence, pending.state.reports);
      if (this.#writtenCount() === 1) this.#armAckTimer();
    }
  }

  #onAck(ack: BatchAck): void {
    const pending = this.#pending.get(ack.sequence);
    if (pending === undefined || !pending.written) return; // A stale acknowledgement.
    const unserved = findUnserved(ack);
    this.#recordResponse(ack, unserved);
    const { state, retryAfterMs, forgotten } = acknowledge(pending.state, ack);
    for (const hash of forgotten) this.#connection?.forgetSchema(hash);
    pending.state = state;
    pending.written = false;
    this.#armAckTimer();
    if (state.reports.length > 0) {
      this.#holdBack(pending, retryAfterMs);
      if (ack.faults.some(({ reason }) => LEADERLESS.has(reason))) pending.onLeaderless();
    } else {
      this.#pending.delete(ack.sequence);
      const { accepted, late, duplicates, refusals } = state;
      pending.resolve({ accepted, late, duplicates, refusals });
    }
    this.#pump();
    this.#listener.onAck(ack);
    this.#leaveIfUnserved(pending, unserved);
  }

  #recordResponse({ accepted, late, duplicates }: BatchAck, unserved: Fault | undefined): void {
    const broker = this.#connection?.broker ?? '';
    this.#failures = 0;
    if (unserved !== undefined && accepted + late + duplicates === 0) {
      this.#state = { kind: 'waiting', broker, fault: unserved };
      return;
    }
    this.#state = { kind: 'connected', broker };
    this.#log.recordResponse(broker, 'broker connected');
  }

  #leaveIfUnserved(pending: Pending, unserved: Fault | undefined): void {
    const wasUnserved = pending.isUnserved ?? false;
    pending.isUnserved = unserved !== undefined;
    if (unserved === undefined) {
      pending.unservedSinceMs = undefined;
      if (wasUnserved) this.#leavePolicy.recordRecovery();
      return;
    }
    const { clock, brokers, hasFallback = false } = this.#options;
    const choices = brokersIn(brokers).length + Number(hasFallback);
    const waitedMs = clock.monotonicMs() - (pending.unservedSinceMs ?? Infinity);
    if (!this.#leavePolicy.shouldLeave(unserved, waitedMs, choices)) return;
    this.#leavePolicy.recordMove();
    // The retry delays applied to the broker that the lane leaves.
    for (const batch of this.#pending.values()) if (batch.isUnserved === true) batch.held = false;
    this.#connection?.end(unserved);
  }

  /**
   * Delays temporarily rejected reports by the broker's hint, or by a backoff that grows with each attempt.
   */
  #holdBack(pending: Pending, retryAfterMs: number): void {
    const delayMs = retryDelayMs(this.#options.random, pending.state.attempts, retryAfterMs);
    pending.held = true;
    this.#after(delayMs, () => {
      pending.held = false;
      this.#pump();
    });
  }

  #onEnd(connection: PushConnection, fault: Fault): void {
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    this.#disconnects++;
    this.#cancelAckTimer();
    this.#blameOldest(fault);
    for (const pending of this.#pending.values()) {
      pending.written = false;
      pending.unservedSinceMs = undefined;
    }
    const delayMs = retryDelayMs(this.#options.random, this.#failures++, fault.retryAfterMs);
    const { broker } = connection;
    this.#state = { kind: 'waiting', broker, fault };
    this.#log.logFailure(fault, { broker, unanswered: this.#pending.size }, 'broker lost');
    this.#brokerIndex++;
    this.#after(delayMs, () => this.#connect());
    this.#listener.onLost(fault);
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
  }

  /** Restarts the timeout, which runs while any batch is unacknowledged. */
  #armAckTimer(): void {
    this.#cancelAckTimer();
    if (this.#writtenCount() === 0) return;
    const { ackTimeoutMs } = this.#options;
    this.#cancelAckTimer = this.#options.clock.after(ackTimeoutMs, () => {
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
    const cancel = this.#options.clock.after(delayMs, () => {
      this.#timers.delete(cancel);
      run();
    });
    this.#timers.add(cancel);
  }
}
