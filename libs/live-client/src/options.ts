import { platform } from '#platform';
import { Fault, type Clock, type Random } from '@ringwatch/kernel';
import type { Credentials, OpenSession, OpenSocket } from './ports.ts';

/** `auto` moves to QUIC when both the platform and the gateway support it. */
export type TransportChoice = 'auto' | 'websocket';

export interface LiveClientOptions extends Credentials {
  /** Base URLs such as `https://gateway.example:7301`, tried in order. `host:port` means plain HTTP. */
  readonly gateways: readonly string[];
  /** Default: `auto`. */
  readonly transport?: TransportChoice;
  /** The remaining options replace the platform's I/O, for tests and simulations. */
  readonly openSocket?: OpenSocket;
  readonly openSession?: OpenSession;
  readonly fetch?: (url: string, init: RequestInit) => Promise<Pick<Response, 'ok' | 'status' | 'json'>>;
  readonly clock?: Clock;
  readonly random?: Random;
}

/** The options after validation, with defaults. Each gateway is an HTTP URL without a trailing slash. */
export interface Settings extends Required<
  Pick<LiveClientOptions, 'gateways' | 'fetch' | 'clock' | 'random'>
> {
  readonly credentials: Credentials;
  readonly openSocket: OpenSocket;
  readonly openSession: OpenSession | undefined;
}

/** The kernel's system clock is in a module that needs Node.js. */
const platformClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, fire) => {
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  },
};

/** @throws {Fault} `invalid_argument` for an invalid address or token. */
export function resolveOptions(options: LiveClientOptions): Settings {
  const { gateways, token, ca, tls } = options;
  if (!Array.isArray(gateways) || gateways.length === 0)
    throw new Fault('invalid_argument', 'gateways must be a list of at least one address');
  if (token !== undefined && !/^[!-~]+$/.test(token))
    throw new Fault('invalid_argument', 'the token must be printable ASCII without spaces or line breaks');
  return {
    gateways: gateways.map(baseUrlOf),
    credentials: { token, ca, tls },
    openSocket: options.openSocket ?? platform.openSocket,
    openSession: options.openSession ?? platform.openSession,
    fetch: options.fetch ?? ((url, init) => fetch(url, init)),
    clock: options.clock ?? platformClock,
    random: options.random ?? { next: () => Math.random() },
  };
}

function baseUrlOf(address: string): string {
  const text = address.includes('://') ? address.replace(/^ws/i, 'http') : `http://${address}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (
    url === undefined ||
    !/^https?:$/.test(url.protocol) ||
    url.username + url.password + url.search !== ''
  ) {
    const shown = address.replace(/[^/]*@|\?.*/g, ''); // Either part may hold a secret.
    const expected = 'expected http://host:port or https://host:port, without a user name or query';
    throw new Fault('invalid_argument', `invalid gateway address "${shown}": ${expected}`);
  }
  // A WebSocket URL may already name the endpoint.
  const path = /^wss?:\/\//i.test(address) ? url.pathname.replace(/\/live$/, '') : url.pathname;
  return url.origin + path.replace(/\/+$/, '');
}
