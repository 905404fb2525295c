/**
 * Manages the page's single WebSocket and exposes its connection state.
 *
 * 1. `nextPhase` defines the state transitions. This class adds the timing: data is stale after three
 *    intervals, and reconnects use exponential backoff with full jitter.
 * 2. All subscriptions share the socket and are renewed after each reconnect, where a new snapshot resets
 *    their state. A rate-limited subscription is retried after the delay that the gateway gives.
 * 3. An undecodable frame closes the socket, because the page could no longer tell what it has missed. A
 *    frame of an unknown type is ignored.
 * 4. An idle gateway is pinged, so QUIET_AFTER_MS without any frame indicates a connection problem rather
 *    than silent hosts. `quietSinceMs` records that in any phase. After GIVE_UP_AFTER_MS, the socket is
 *    replaced.
 */
import { signal, type ReadonlySignal } from '@preact/signals';
import { backoffMs, toFault, type Fault, type Clock, type Random } from '@ringwatch/kernel';
import {
  CLOSE_POLICY,
  encodeFrame,
  nextPhase,
  parseServerFrame,
  RECONNECT_BASE_MS,
  RECONNECT_MAX_MS,
  STALE_AFTER_INTERVALS,
  type ConnectionEvent,
  type Phase,
  type ServerFrame,
  type SourceStatus,
  type SubscribeFrame,
} from '@ringwatch/live';
import { Subscription, type SubscriptionSink } from './subscription.ts';

/** A connection error to display. */
export interface ConnectionFault {
  readonly title: string;
  readonly detail: string;
}

/** The connection state that the page displays. */
export interface ConnectionState {
  readonly phase: Phase;
  /** When the next attempt starts, in the page's wall time. Set only while waiting to reconnect. */
  readonly retryAtMs: number | undefined;
  /** The state of the gateway's connection to the brokers. Undefined before the first frame. */
  readonly source: SourceStatus | undefined;
  readonly intervalMs: number;
  readonly backends: Readonly<Record<string, string>>;
  /** When the newest report arrived, in the page's wall time. */
  readonly dataAtMs: number | undefined;
  /** Number of reports that the server skipped because this page read too slowly. */
  readonly skipped: number;
  /** When the server last skipped reports, in the page's wall time. */
  readonly skippedAtMs: number | undefined;
  readonly fault: ConnectionFault | undefined;
  /** When the last frame arrived, in the page's wall time. Set only while the open socket is unresponsive. */
  readonly quietSinceMs: number | undefined;
}

/** Returns true if reports cannot reach the page: the socket is closed or quiet, or the brokers are down. */
export function isCutOff({ phase, source, quietSinceMs }: ConnectionState): boolean {
  const cut = phase === 'reconnecting' || phase === 'error' || quietSinceMs !== undefined;
  return cut || (source !== undefined && source.state !== 'live');
}

/** The part of a browser's WebSocket that is used. */
export interface Socket {
  send(text: string): void;
  close(): void;
  onopen: (() => void) | null;
  onmessage: ((event: { readonly data: unknown }) => void) | null;
  onclose: ((event: { readonly code: number; readonly reason: string }) => void) | null;
}

/** An idle socket is pinged at this interval. */
const PING_AFTER_MS = 1_500;
/** The socket counts as quiet after this long without a frame. */
const QUIET_AFTER_MS = 2 * PING_AFTER_MS;
/** The socket is replaced after this long without a frame. */
const GIVE_UP_AFTER_MS = 7 * PING_AFTER_MS;
const DEFAULT_INTERVAL_MS = 1_000;

const INITIAL: ConnectionState = {
  phase: 'connecting',
  retryAtMs: undefined,
  source: undefined,
  intervalMs: DEFAULT_INTERVAL_MS,
  backends: {},
  dataAtMs: undefined,
  skipped: 0,
  skippedAtMs: undefined,
  fault: undefined,
  quietSinceMs: undefined,
};

export interface LiveConnectionOptions {
  readonly openSocket: () => Socket;
  readonly clock: Clock;
  readonly random: Random;
}

export class LiveConnection {
  readonly #state = signal<ConnectionState>(INITIAL);
  readonly #subscriptions = new Map<string, Subscription>();
  /** Cancels the pending retry of each rate-limited subscription, by id. */
  readonly #postponed = new Map<string, () => void>();
  #socket: Socket | undefined;
  #open = false;
  #attempt = 0;
  #heardAtMs = 0;
  #heardAtWallMs = 0;
  #cancelRetry = (): void => undefined;
  #cancelSilence = (): void => undefined;
  #cancelWatch = (): void => undefined;

  constructor(private readonly options: LiveConnectionOptions) {}

  get state(): ReadonlySignal<ConnectionState> {
    return this.#state;
  }

  /** When the last frame came, in the page's wall time. */
  get heardAtMs(): number {
    return this.#heardAtWallMs;
  }

  /** Connects immediately: at startup, and when the user skips the backoff. */
  connect(): void {
    this.#cancelRetry();
    this.#dispose();
    this.#step('opening', { retryAtMs: undefined, fault: undefined });
    const socket = this.options.openSocket();
    this.#socket = socket;
    this.#noteHeard();
    socket.onopen = () => this.#opened();
    socket.onmessage = ({ data }) => this.#onMessage(String(data));
    socket.onclose = ({ code, reason }) => this.#lost(code, reason);
    this.#watch();
  }

  /** Closes the socket and cancels all timers. The state is unchanged. */
  stop(): void {
    this.#cancelRetry();
    this.#cancelSilence();
    this.#dispose();
  }

  /** Subscribes, now and on every later socket, until the returned function is called. */
  subscribe(frame: SubscribeFrame, sink: SubscriptionSink): () => void {
    const subscription = new Subscription(frame, sink);
    this.#subscriptions.set(frame.id, subscription);
    this.#send(encodeFrame(frame));
    this.#expectData();
    return () => {
      if (this.#subscriptions.get(frame.id) !== subscription) return;
      this.#subscriptions.delete(frame.id);
      this.#send(encodeFrame({ type: 'unsubscribe', id: frame.id }));
    };
  }

  #opened(): void {
    this.#open = true;
    for (const subscription of this.#subscriptions.values()) this.#send(encodeFrame(subscription.frame));
    this.#expectData();
  }

  #onMessage(text: string): void {
    this.#noteHeard();
    if (this.#state.value.quietSinceMs !== undefined) this.#set({ quietSinceMs: undefined });
    try {
      this.#handleFrame(parseServerFrame(text));
    } catch (error) {
      const fault = toFault(error);
      if (fault.reason !== 'frame_unknown_type') this.#refuseOrRetry(fault);
    }
  }

  #handleFrame(frame: ServerFrame): void {
    switch (frame.type) {
      case 'welcome': {
        this.#attempt = 0;
        const { intervalMs, backends, status } = frame;
        return this.#step('welcomed', { intervalMs, backends, source: status });
      }
      case 'settings':
        return this.#set({ intervalMs: frame.intervalMs });
      case 'status':
        if (frame.status.state === 'live') return this.#set({ source: frame.status });
        return this.#step('silence', { source: frame.status });
      case 'snapshot':
      case 'update':
        return this.#handleReports(frame);
      case 'error':
        if (frame.code === 'resource_exhausted') return this.#postpone(frame);
        return this.#set({ fault: { title: frame.reason, detail: frame.detail } });
      case 'resumed':
      case 'reset':
      case 'closing':
      case 'pong':
        return;
    }
  }

  #handleReports(frame: Extract<ServerFrame, { type: 'snapshot' | 'update' }>): void {
    const subscription = this.#subscriptions.get(frame.id);
    if (subscription === undefined) return; // Sent before the server saw the unsubscribe.
    const newestMs = subscription.take(frame, this.options.clock.nowMs());
    if (frame.type === 'update' && frame.skipped !== undefined) this.#noteSkipped(frame.skipped);
    if (newestMs === undefined) {
      if (frame.type === 'snapshot' && frame.complete && subscription.empty) this.#step('nothing', {});
      if (frame.forgotten !== undefined && this.#knowsNoHost()) this.#step('nothing', {});
      return;
    }
    const ageMs = frame.serverTimeMs - newestMs;
    const fresh = frame.type === 'update' || ageMs < this.#silenceMs();
    const dataAtMs = this.options.clock.nowMs() - (frame.type === 'snapshot' ? Math.max(0, ageMs) : 0);
    this.#step(fresh ? 'data' : 'silence', { dataAtMs });
    if (fresh) this.#expectData();
  }

  /** Returns true if no subscription has any hosts left. */
  #knowsNoHost(): boolean {
    return [...this.#subscriptions.values()].every(({ empty }) => empty);
  }

  /** Retries a rate-limited subscription, which happens when the user switches views quickly. */
  #postpone({ id, retryAfterMs }: Extract<ServerFrame, { type: 'error' }>): void {
    if (id === undefined || retryAfterMs === undefined) return;
    this.#postponed.get(id)?.();
    const resubscribe = (): void => {
      this.#postponed.delete(id);
      const subscription = this.#subscriptions.get(id);
      if (subscription !== undefined) this.#send(encodeFrame(subscription.frame));
    };
    this.#postponed.set(id, this.options.clock.after(retryAfterMs, resubscribe));
  }

  #noteSkipped(count: number): void {
    const skipped = this.#state.value.skipped + count;
    this.#set({ skipped, skippedAtMs: this.options.clock.nowMs() });
  }

  /** Restarts the timer after which the page is stale. */
  #expectData(): void {
    this.#cancelSilence();
    if (!this.#open) return;
    this.#cancelSilence = this.options.clock.after(this.#silenceMs(), () => this.#step('silence', {}));
  }

  #silenceMs(): number {
    const announced = [...this.#subscriptions.values()].map((subscription) => subscription.intervalMs);
    return STALE_AFTER_INTERVALS * Math.max(this.#state.value.intervalMs, ...announced);
  }

  #lost(code: number, reason: string): void {
    this.#dispose();
    if (code === CLOSE_POLICY) {
      return this.#step('refused', {
        fault: { title: 'The gateway rejected the connection', detail: reason },
      });
    }
    const { clock, random } = this.options;
    const delayMs =
      RECONNECT_BASE_MS + backoffMs(random, this.#attempt++, RECONNECT_BASE_MS, RECONNECT_MAX_MS);
    this.#step('lost', { retryAtMs: clock.nowMs() + delayMs });
    this.#cancelRetry = clock.after(delayMs, () => this.connect());
  }

  #refuseOrRetry(fault: Fault): void {
    this.#dispose();
    if (fault.reason !== 'frame_version') return this.#lost(0, fault.detail);
    const title = 'The gateway uses a different protocol version: reload the page';
    this.#step('refused', { fault: { title, detail: fault.detail } });
  }

  /** Schedules the next liveness check of the socket. */
  #watch(): void {
    this.#cancelWatch();
    const untilNextMs = PING_AFTER_MS - (this.#idleMs() % PING_AFTER_MS);
    this.#cancelWatch = this.options.clock.after(untilNextMs, () => {
      const idleMs = this.#idleMs();
      if (idleMs >= GIVE_UP_AFTER_MS) return this.#lost(0, 'silent');
      if (idleMs >= QUIET_AFTER_MS) this.#noteQuiet();
      if (idleMs >= PING_AFTER_MS) this.#send(encodeFrame({ type: 'ping' }));
      this.#watch();
    });
  }

  #noteHeard(): void {
    const { clock } = this.options;
    this.#heardAtMs = clock.monotonicMs();
    this.#heardAtWallMs = clock.nowMs();
  }

  #noteQuiet(): void {
    if (this.#open && this.#state.value.quietSinceMs === undefined) {
      this.#set({ quietSinceMs: this.#heardAtWallMs });
    }
  }

  #idleMs(): number {
    return this.options.clock.monotonicMs() - this.#heardAtMs;
  }

  #send(text: string): void {
    if (this.#open) this.#socket?.send(text);
  }

  #dispose(): void {
    this.#cancelWatch();
    this.#cancelSilence();
    for (const cancel of this.#postponed.values()) cancel();
    this.#postponed.clear();
    this.#open = false;
    if (this.#state.value.quietSinceMs !== undefined) this.#set({ quietSinceMs: undefined });
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket === undefined) return;
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }

  #step(event: ConnectionEvent, change: Partial<ConnectionState>): void {
    this.#set({ ...change, phase: nextPhase(this.#state.value.phase, event) });
  }

  #set(change: Partial<ConnectionState>): void {
    this.#state.value = { ...this.#state.value, ...change };
  }
}
