/** The page's global state: its connection, viewing mode and clock. */
import { effect, signal } from '@preact/signals';
import { nextViewing, type Viewing, type ViewingEvent } from '@ringwatch/live';
import { LiveClient, type TransportChoice } from '@ringwatch/live-client';
import { readChoice, storeChoice } from '../stored-choice.ts';
import { withBase } from './base-path.ts';
import { OutageTracker, type BrokerOutage } from './broker-outage.ts';
import { PageFeed } from './page-feed.ts';
import { presentSeconds } from './server-clock.ts';

const TRANSPORT_KEY = 'ringwatch-transport';

/** The viewer's choice, stored in this browser. `auto` prefers QUIC and falls back to WebSocket. */
export const transportChoice = signal<TransportChoice>(
  readChoice(TRANSPORT_KEY) === 'websocket' ? 'websocket' : 'auto',
);

/** Unit tests import this module without a document, and never connect. */
const ORIGIN = typeof location === 'undefined' ? 'http://localhost' : location.origin;

const client = new LiveClient({ gateways: [`${ORIGIN}${withBase('')}`], transport: transportChoice.peek() });

export const live = new PageFeed(client, () => Date.now());

/** Connects immediately, without waiting for the backoff. */
export function reconnect(): void {
  client.connect();
}

export function chooseTransport(choice: TransportChoice): void {
  transportChoice.value = choice;
  storeChoice(TRANSPORT_KEY, choice);
  client.setTransport(choice);
}

/** Following the newest data, or paused with a count of what was missed. */
export const viewing = signal<Viewing>({ mode: 'following' });

export function view(event: ViewingEvent): void {
  viewing.value = nextViewing(viewing.value, event);
}

/** The page's wall time, updated every second, for ages and countdowns. */
export const nowMs = signal(Date.now());

/** As {@link nowMs}, on the gateway's clock, for the age of a time that a server has stated. */
export function serverNowMs(): number {
  // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the read subscribes to the signal
  void nowMs.value; // Read so that the caller renders every second.
  return presentSeconds() * 1_000;
}

/** Whether the brokers are failing over. Undefined while the page asks them, because reports have stopped. */
export const hasFailover = signal<boolean | undefined>(false);

export const brokerOutage = signal<BrokerOutage | undefined>(undefined);

const NOW_EVERY_MS = 1_000;

/** Opens the connection and starts the page's clock. Called once at the start. */
export function startLive(): void {
  live.setHidden(document.hidden);
  document.addEventListener('visibilitychange', () => live.setHidden(document.hidden));
  client.connect();
  const outages = new OutageTracker();
  effect(() => {
    brokerOutage.value = outages.observe(live.state.value.source, hasFailover.value === true, nowMs.value);
  });
  setInterval(() => void (nowMs.value = Date.now()), NOW_EVERY_MS);
}
