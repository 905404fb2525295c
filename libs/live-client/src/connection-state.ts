/** The observable state of a client. `nextPhase` defines the transitions, and this file adds the timing. */
import type { Clock, Fault } from '@ringwatch/kernel';
import type { ConnectionEvent, Phase, SamplesFrame, ServerFrame, SourceStatus } from '@ringwatch/live';
import { nextPhase, STALE_AFTER_INTERVALS } from '@ringwatch/live/client';
import type { Subscription } from './subscription.ts';

export type Transport = 'websocket' | 'webtransport';

/** Fields that end in `AtMs` or `SinceMs` are on the client's wall clock. */
export interface ConnectionState {
  readonly phase: Phase;
  /** The base URL of the gateway in use, or of the last attempt. */
  readonly gateway: string | undefined;
  /** The transport in use. Undefined while disconnected. */
  readonly transport: Transport | undefined;
  /** The optional protocol features of the gateway. */
  readonly features: readonly string[];
  /** Why QUIC is not in use although `transport: 'auto'` was chosen. */
  readonly quicUnavailable: string | undefined;
  /** When the next attempt starts. Set only while waiting to reconnect. */
  readonly retryAtMs: number | undefined;
  /** The state of the gateway's connection to the brokers. Undefined before the first frame. */
  readonly source: SourceStatus | undefined;
  readonly intervalMs: number;
  readonly backends: Readonly<Record<string, string>>;
  /** When the newest report arrived. */
  readonly dataAtMs: number | undefined;
  /** Number of reports that the gateway skipped because this client read too slowly. */
  readonly skipped: number;
  readonly skippedAtMs: number | undefined;
  /** The permanent error of the connection (in phase `error`) or of a subscription. */
  readonly fault: Fault | undefined;
  /** Why the last connection ended or failed to open. Set only while reconnecting. */
  readonly disconnect: Fault | undefined;
  /** When the last frame arrived. Set only while the open connection is unresponsive. */
  readonly quietSinceMs: number | undefined;
}

/** Returns true if reports cannot arrive: the connection is closed or quiet, or the brokers are down. */
export function isCutOff({ phase, source, quietSinceMs }: ConnectionState): boolean {
  const cut = phase === 'reconnecting' || phase === 'error' || quietSinceMs !== undefined;
  return cut || (source !== undefined && source.state !== 'live');
}

const INITIAL: ConnectionState = {
  phase: 'connecting',
  gateway: undefined,
  transport: undefined,
  features: [],
  quicUnavailable: undefined,
  retryAtMs: undefined,
  source: undefined,
  intervalMs: 1_000,
  backends: {},
  dataAtMs: undefined,
  skipped: 0,
  skippedAtMs: undefined,
  fault: undefined,
  disconnect: undefined,
  quietSinceMs: undefined,
};

/** A longer delay would overflow the timer. */
const SILENCE_MAX_MS = 2 ** 31 - 1;

export class StateTracker {
  #state = INITIAL;
  readonly #listeners = new Set<(state: ConnectionState) => void>();
  #cancelSilence = (): void => undefined;

  constructor(
    private readonly clock: Clock,
    private readonly subscriptions: () => readonly Subscription[],
  ) {}

  get state(): ConnectionState {
    return this.#state;
  }

  listen(listener: (state: ConnectionState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  set(change: Partial<ConnectionState>): void {
    this.#state = { ...this.#state, ...change };
    for (const listener of this.#listeners) listener(this.#state);
  }

  step(event: ConnectionEvent, change: Partial<ConnectionState> = {}): void {
    this.set({ ...change, phase: nextPhase(this.#state.phase, event) });
  }

  /** Updates the phase after `subscription` has decoded `frame`. */
  noteData(frame: Extract<ServerFrame, { type: 'snapshot' | 'update' }>, subscription: Subscription): void {
    const nowMs = this.clock.nowMs();
    if (frame.type === 'update' && frame.skipped !== undefined && !subscription.isRateLimited)
      this.set({ skipped: this.#state.skipped + frame.skipped, skippedAtMs: nowMs });
    if (frame.reports.length === 0) {
      const noHosts = frame.type === 'snapshot' && frame.complete && subscription.decoder.empty;
      const allDeleted = frame.forgotten && this.subscriptions().every(({ decoder }) => decoder.empty);
      if (noHosts || allDeleted === true) this.step('nothing');
      return;
    }
    const newest = frame.reports.reduce((latest, { timestamp }) => Math.max(latest, timestamp), 0);
    const ageMs = frame.type === 'snapshot' ? Math.max(0, frame.serverTimeMs - newest * 1000) : 0;
    const fresh = ageMs < this.#silenceMs();
    if (fresh) this.expectData();
    this.step(fresh ? 'data' : 'silence', { dataAtMs: nowMs - ageMs });
  }

  /** Updates the phase after a `samples` frame. In a client with reports, the reports determine the phase. */
  noteSamples({ series }: SamplesFrame): void {
    const decoders = this.subscriptions().map(({ decoder }) => decoder);
    if (decoders.some(({ content }) => content === 'reports')) return;
    if (series.length > 0) {
      this.expectData();
      this.step('data', { dataAtMs: this.clock.nowMs() });
    } else if (decoders.every(({ empty }) => empty)) this.step('nothing');
  }

  /** Restarts the timer after which the data is stale. It runs only while connected. */
  expectData(): void {
    this.#cancelSilence();
    if (this.#state.transport === undefined) return;
    this.#cancelSilence = this.clock.after(this.#silenceMs(), () => this.step('silence'));
  }

  stopTimer(): void {
    this.#cancelSilence();
  }

  #silenceMs(): number {
    const intervals = this.subscriptions().map(({ decoder, everyMs }) =>
      Math.max(decoder.intervalMs, everyMs),
    );
    return Math.min(STALE_AFTER_INTERVALS * Math.max(this.#state.intervalMs, ...intervals), SILENCE_MAX_MS);
  }
}
