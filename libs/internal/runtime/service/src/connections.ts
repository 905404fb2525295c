/**
 * Limits the connections of an HTTP server so that no client can lock out the others.
 *
 * 1. At the limit, a new connection evicts one that is waiting for its client. The order is: connections
 *    without a complete request, idle connections, then connections with a body in flight or an unread
 *    response; oldest first within each class. If all are being served, the new connection is closed.
 * 2. Each address has its own limit. Loopback and trusted proxies are exempt, because they carry many
 *    clients.
 * 3. Headers must arrive within 5 s, and the whole request within 15 s.
 * 4. A connection serves one request at a time. A pipelined request waits until the previous response has
 *    been read, and too many close the connection, so a client cannot cause work without reading the results.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { checkIntegers } from '@ringwatch/kernel';
import { Handshakes } from '@ringwatch/kernel/system';
import { isLocalPeer, peerOf, TrustedProxies } from './client-address.ts';

/** Maximum concurrent connections per listener. */
export const CONNECTIONS_MAX = 512;
/** Maximum concurrent connections per client address. */
export const CONNECTIONS_PER_ADDRESS_MAX = 128;
/** Maximum pipelined requests waiting on one connection. */
export const REQUESTS_AHEAD_MAX = 16;
/** The URL and the headers together. Grafana puts all values of a variable into the URL. */
export const HEADER_BYTES_MAX = 128 * 1024;
const HEADERS_TIMEOUT_MS = 5_000;
const REQUEST_TIMEOUT_MS = 15_000;

/**
 * Options for `http.createServer`. Node's own `Host` check is off because its response gives no reason; the
 * listener refuses such a request itself, or serves it where the host does not matter.
 */
export const SERVER_OPTIONS = {
  connectionsCheckingInterval: 500,
  headersTimeout: HEADERS_TIMEOUT_MS,
  maxHeaderSize: HEADER_BYTES_MAX,
  requestTimeout: REQUEST_TIMEOUT_MS,
  requireHostHeader: false,
};

export interface ConnectionsOptions {
  /** Maximum concurrent connections. Default: {@link CONNECTIONS_MAX}. */
  readonly connectionsMax?: number;
  /** Maximum concurrent connections per address. Default: {@link CONNECTIONS_PER_ADDRESS_MAX}. */
  readonly connectionsPerAddressMax?: number;
  readonly trustedProxies?: TrustedProxies;
}

interface Connection {
  readonly address: string;
  /** The response in progress, until the client has read it. */
  answer: ServerResponse | undefined;
  /** Callbacks that start the pipelined requests. */
  readonly pipelined: (() => void)[];
  /** True after the first response. */
  served: boolean;
  /** True for a WebSocket, which is never evicted. */
  upgraded: boolean;
}

export class Connections {
  readonly #options: Required<ConnectionsOptions>;
  readonly #open = new Map<Socket, Connection>();
  readonly #byAddress = new Map<string, number>();
  #handshakes: Handshakes | undefined;

  /**
   * Starts to limit the connections of `server`.
   * @throws {Fault} `invalid_argument` unless each limit is a positive integer.
   */
  static of(server: Server, options: ConnectionsOptions = {}): Connections {
    return new Connections(server, options);
  }

  private constructor(server: Server, options: ConnectionsOptions) {
    checkIntegers(options, { connectionsMax: { min: 1 }, connectionsPerAddressMax: { min: 1 } });
    this.#options = {
      connectionsMax: options.connectionsMax ?? CONNECTIONS_MAX,
      connectionsPerAddressMax: options.connectionsPerAddressMax ?? CONNECTIONS_PER_ADDRESS_MAX,
      trustedProxies: options.trustedProxies ?? new TrustedProxies(),
    };
    server.headersTimeout = HEADERS_TIMEOUT_MS;
    server.requestTimeout = REQUEST_TIMEOUT_MS;
    // On a TLS server, requests arrive on the socket that the handshake creates.
    const isSecure = server instanceof TlsServer;
    if (isSecure) this.#handshakes = Handshakes.of(server);
    server.on(isSecure ? 'secureConnection' : 'connection', (socket: Socket) => this.#enter(socket));
    const listeners = server.listeners('request');
    server.removeAllListeners('request');
    server.on('request', (request, response) =>
      this.#admit(request, response, () => {
        for (const listener of listeners) listener.call(server, request, response);
      }),
    );
    // Any `upgrade` listener makes Node accept upgrades, so ours is added only when the app adds its own.
    let follows = false;
    server.on('newListener', (event) => {
      if (event !== 'upgrade' || follows) return;
      follows = true;
      server.prependListener('upgrade', ({ socket }: IncomingMessage) => this.#upgrade(socket));
    });
  }

  get size(): number {
    return this.#open.size;
  }

  /** Aborts pending TLS handshakes. */
  close(): void {
    this.#handshakes?.end();
  }

  /** Closes every connection immediately. */
  destroy(): void {
    this.close();
    for (const socket of this.#open.keys()) socket.destroy();
  }

  #enter(socket: Socket): void {
    const address = peerOf(socket);
    const { connectionsMax, connectionsPerAddressMax } = this.#options;
    const isLimited = !isLocalPeer(address) && !this.#options.trustedProxies.has(address);
    const own = this.#byAddress.get(address) ?? 0;
    const hasCapacity =
      (!isLimited || own < connectionsPerAddressMax || this.#evict((one) => one.address === address)) &&
      (this.#open.size < connectionsMax || this.#evict(() => true));
    if (!hasCapacity) {
      socket.destroy();
      return;
    }
    this.#open.set(socket, { address, answer: undefined, pipelined: [], served: false, upgraded: false });
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? 0) + 1);
    socket.once('close', () => this.#leave(socket));
  }

  #leave(socket: Socket): void {
    const connection = this.#open.get(socket);
    if (connection === undefined || !this.#open.delete(socket)) return;
    const left = (this.#byAddress.get(connection.address) ?? 1) - 1;
    if (left > 0) this.#byAddress.set(connection.address, left);
    else this.#byAddress.delete(connection.address);
  }

  /** Calls `begin` once the connection's earlier requests have finished. */
  #admit({ socket }: IncomingMessage, response: ServerResponse, begin: () => void): void {
    const connection = this.#open.get(socket);
    if (connection === undefined || socket.destroyed) return;
    const answer = (): void => {
      connection.answer = response;
      response.once('close', () => {
        connection.answer = undefined;
        connection.served = true;
        if (!socket.destroyed) connection.pipelined.shift()?.();
      });
      begin();
    };
    if (connection.answer === undefined) answer();
    else if (connection.pipelined.push(answer) > REQUESTS_AHEAD_MAX) socket.destroy();
  }

  #upgrade(socket: Socket): void {
    const connection = this.#open.get(socket);
    if (connection !== undefined) connection.upgraded = true;
  }

  /** Evicts the first connection in the order of invariant 1. Returns false if none can be evicted. */
  #evict(among: (connection: Connection) => boolean): boolean {
    let first: Socket | undefined;
    let least = Infinity;
    for (const [socket, connection] of this.#open) {
      const rank = among(connection) ? evictionRank(connection) : Infinity;
      if (rank < least) [first, least] = [socket, rank];
      if (least === 0) break; // The map is ordered by age, so this is the oldest of the lowest rank.
    }
    if (first === undefined) return false;
    this.#leave(first); // Frees the slot without waiting for the `close` event.
    first.destroy();
    return true;
  }
}

/** Returns the eviction rank. Lower ranks are evicted first, and Infinity never. */
function evictionRank({ answer, served, upgraded }: Connection): number {
  if (upgraded) return Infinity;
  if (answer === undefined) return served ? 1 : 0;
  return answer.req.complete && !answer.writableEnded ? Infinity : 2;
}
