/**
 * Limits a TLS server's pending handshakes. At the limit, a new connection evicts the oldest, so idle
 * connections cannot lock out other clients. The limit must exceed the connections that arrive within one
 * handshake, or each is evicted before it completes.
 *
 * Tested by libs/internal/platform/tls/src/mutual-tls.spec.ts.
 */
import type { Socket } from 'node:net';
import type { Server } from 'node:tls';

const OPEN_MAX = 64;

/** Called for each connection that closes during its handshake, with its address and the bytes received. */
type OnFailed = (address: string, bytesRead: number) => void;

export class Handshakes {
  /** Pending connections by remote address and port, oldest first. */
  readonly #open = new Map<string, Socket>();
  readonly #openMax: number;
  #isClosed = false;

  /** Starts tracking the connections of `server`. */
  static of(server: Server, onFailed: OnFailed = () => undefined, openMax: number = OPEN_MAX): Handshakes {
    return new Handshakes(server, onFailed, openMax);
  }

  private constructor(server: Server, onFailed: OnFailed, openMax: number) {
    this.#openMax = openMax;
    server.on('connection', (socket: Socket) => this.#track(socket, onFailed));
    server.prependListener(
      'secureConnection',
      (socket: Socket) => void this.#open.delete(remoteEndpointOf(socket)),
    );
  }

  /** Closes all pending connections, and every new connection from now on. */
  end(): void {
    this.#isClosed = true;
    for (const socket of this.#open.values()) socket.destroy();
  }

  #track(socket: Socket, onFailed: OnFailed): void {
    const endpoint = remoteEndpointOf(socket);
    const { remoteAddress = '' } = socket;
    this.#open.set(endpoint, socket);
    socket.once('close', () => {
      if (this.#open.get(endpoint) !== socket) return;
      this.#open.delete(endpoint);
      // Defer the callback, because the server reports the TLS error just after the close event.
      setImmediate(() => onFailed(remoteAddress, socket.bytesRead));
    });
    const [oldest] = this.#open.values();
    if (this.#isClosed) socket.destroy();
    else if (this.#open.size > this.#openMax) oldest?.destroy();
  }
}

function remoteEndpointOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
