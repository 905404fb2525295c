/**
 * Keeps one link to one of the gateways open.
 *
 * 1. A lost WebSocket is replaced by one to the next gateway, after exponential backoff with full jitter.
 * 2. A permanent error stops all attempts until the next `connect()`.
 * 3. Every connection starts as a WebSocket. Subscriptions move to QUIC once it has received `welcome` and
 *    all of them have a position, so the move is an ordinary resume. Only one link delivers at a time.
 * 4. A lost QUIC link is replaced by a WebSocket to the same gateway, without backoff.
 * 5. A link that is silent, or whose gateway lacks data, is left for a better link: see GatewaySearch.
 */
import { backoffMs, type Fault } from '@ringwatch/kernel';
import type { ServerFrame } from '@ringwatch/live';
import { RECONNECT_BASE_MS, RECONNECT_MAX_MS } from '@ringwatch/live/client';
import type { StateTracker } from './connection-state.ts';
import { GatewaySearch, type Welcome } from './gateway-search.ts';
import type { Link, LinkEvents } from './link.ts';
import type { Settings, TransportChoice } from './options.ts';
import { QuicUpgrade } from './quic-upgrade.ts';
import { SocketLink } from './socket-link.ts';
import type { SubscriptionTable } from './subscription-table.ts';

/**
 * Silence that recurs within this time indicates a slow network, on which a new link would be no faster. A
 * link whose frames take longer is given up anyway.
 */
const SILENCE_RECURS_MS = 10_500;
const DISCONNECTED = { transport: undefined, retryAtMs: undefined, quietSinceMs: undefined };

export interface ConnectorEvents {
  /** Receives every frame of the link in use except `welcome`. */
  frame(frame: ServerFrame): void;
  refused(fault: Fault): void;
}

export class Connector {
  #link: Link | undefined;
  #gatewayIndex = 0;
  #failures = 0;
  #heardAtMs = 0;
  #running = false;
  #cancelRetry = (): void => undefined;
  #lastQuietMs = -Infinity;
  #choice: TransportChoice = 'auto';
  readonly #upgrade: QuicUpgrade;
  readonly #search: GatewaySearch;
  readonly #linkEvents: LinkEvents = {
    frame: (link, frame) => this.#onFrame(link, frame),
    quiet: (link) => {
      if (link === this.#link) this.#onQuiet(link);
    },
    lost: (link, fault) => {
      if (this.#upgrade.owns(link)) this.#onUpgradeFailed(fault);
      else if (this.#search.owns(link)) this.#search.probeNext();
      else this.#onLost(link, fault);
    },
  };

  constructor(
    private readonly settings: Settings,
    private readonly table: SubscriptionTable,
    private readonly tracker: StateTracker,
    private readonly events: ConnectorEvents,
  ) {
    this.#upgrade = new QuicUpgrade(settings, this.#linkEvents);
    this.#search = new GatewaySearch(settings, this.#linkEvents, (link, welcome) =>
      this.#moveTo(link, welcome),
    );
  }

  /** True while connected or trying to connect. */
  get running(): boolean {
    return this.#running;
  }

  get heardAtMs(): number {
    return this.#link?.heardAtMs ?? this.#heardAtMs;
  }

  connect(): void {
    const gateway = this.#openSocket();
    this.tracker.step('opening', { ...DISCONNECTED, gateway, fault: undefined });
  }

  stop(): void {
    this.#release();
    this.#running = false;
    this.tracker.set(DISCONNECTED);
  }

  choose(choice: TransportChoice): void {
    this.#choice = choice;
    this.#upgrade.skipBackoff();
    if (this.#link?.transport !== 'webtransport') this.#startUpgrade();
    else if (choice === 'websocket') this.#openSocket();
  }

  #openSocket(): string {
    this.#release();
    this.#running = true;
    const { gateways } = this.settings;
    const gateway = gateways[this.#gatewayIndex % gateways.length] as string;
    this.#link = new SocketLink(gateway, this.settings, this.#linkEvents);
    return gateway;
  }

  #startUpgrade(): void {
    const { gateway, transport, features, quicUnavailable } = this.tracker.state;
    if (this.#choice === 'websocket') {
      this.#upgrade.stop();
      this.tracker.set({ quicUnavailable: undefined });
    } else if (gateway !== undefined && transport === 'websocket') {
      this.tracker.set({ quicUnavailable: this.#upgrade.start(gateway, features) ?? quicUnavailable });
    }
  }

  #onUpgradeFailed(fault: Fault): void {
    this.tracker.set({ quicUnavailable: this.#upgrade.noteFailure(fault) });
    this.#startUpgrade();
  }

  get #canResume(): boolean {
    return this.table.all.every(({ decoder }) => decoder.position !== undefined);
  }

  #moveToQuic(): void {
    if (!this.#canResume) return;
    const ready = this.#upgrade.take();
    if (ready === undefined) return;
    this.#link?.close();
    this.#link = ready;
    this.table.attach(ready);
    this.tracker.set({ transport: 'webtransport', quicUnavailable: undefined, quietSinceMs: undefined });
  }

  #moveTo(link: Link, welcome: Welcome): void {
    this.#release();
    this.#link = link;
    this.#gatewayIndex = this.settings.gateways.indexOf(link.gateway);
    this.#onFrame(link, welcome);
  }

  #onQuiet(link: Link): void {
    const { clock, gateways } = this.settings;
    const nowMs = clock.monotonicMs();
    const isRecurring = nowMs - this.#lastQuietMs < SILENCE_RECURS_MS;
    this.#lastQuietMs = nowMs;
    // A new link would restart a slow snapshot, or queue behind a slow handshake with the same gateway.
    const mayHelp = link.isWelcomed ? this.#canResume : gateways.length > 1;
    if (mayHelp && !isRecurring) this.#search.noteSilence(link);
    if (link.isWelcomed) this.tracker.set({ quietSinceMs: link.heardAtMs });
  }

  #onFrame(link: Link, frame: ServerFrame): void {
    if (this.#search.owns(link)) return this.#search.noteProbeFrame(frame);
    if (this.#upgrade.owns(link)) this.#upgrade.noteFrame(link, frame);
    else {
      this.#search.noteProgress();
      if (frame.type === 'welcome' || frame.type === 'status') this.#search.noteSource(link, frame.status);
      if (frame.type === 'welcome') this.#onWelcome(link, frame);
      else this.events.frame(frame);
      if (this.tracker.state.quietSinceMs !== undefined) this.tracker.set({ quietSinceMs: undefined });
    }
    this.#moveToQuic();
  }

  #onWelcome(link: Link, frame: Welcome): void {
    const { intervalMs, backends, status: source, features } = frame;
    this.#failures = 0;
    this.table.attach(link);
    const { gateway, transport } = link;
    this.tracker.step('welcomed', {
      gateway,
      intervalMs,
      backends,
      source,
      features,
      transport,
      disconnect: undefined,
    });
    this.tracker.expectData();
    this.#startUpgrade();
  }

  #onLost(link: Link, fault: Fault): void {
    this.#release();
    if (!fault.retryable) {
      this.#running = false;
      this.tracker.step('refused', { ...DISCONNECTED, fault, disconnect: undefined });
      return this.events.refused(fault);
    }
    if (link.transport === 'websocket') return this.#retryNextGateway(fault);
    // The jitter spreads the clients of a QUIC listener that has failed.
    const { clock, random } = this.settings;
    this.#cancelRetry = clock.after(random.next() * RECONNECT_BASE_MS, () => this.connect());
    const quicUnavailable = this.#upgrade.noteFailure(fault);
    this.tracker.step('lost', { ...DISCONNECTED, disconnect: fault, quicUnavailable });
  }

  #retryNextGateway(fault: Fault): void {
    this.#release();
    const { clock, random, gateways } = this.settings;
    const round = Math.floor(this.#failures++ / gateways.length);
    const delayMs = RECONNECT_BASE_MS + backoffMs(random, round, RECONNECT_BASE_MS, RECONNECT_MAX_MS);
    this.#gatewayIndex++;
    this.#cancelRetry = clock.after(delayMs, () => this.connect());
    this.tracker.step('lost', { ...DISCONNECTED, retryAtMs: clock.nowMs() + delayMs, disconnect: fault });
  }

  #release(): void {
    this.#heardAtMs = this.heardAtMs;
    this.#cancelRetry();
    this.#search.stop();
    this.#upgrade.stop();
    this.tracker.stopTimer();
    this.table.detach();
    this.#link?.close();
    this.#link = undefined;
  }
}
