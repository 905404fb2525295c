import type { TLSSocket } from 'node:tls';

const PENDING_MAX = 256;
const AUTHENTICATION_TIMEOUT_MS = 10_000;
/** Maximum refused calls per connection. Each holds memory until the client ends it. */
const REFUSED_MAX = 16;

/**
 * Tracks connections without a certificate until one of their calls is authorized. Each has ten seconds, and
 * the oldest is closed when there are too many, so that they cannot crowd out other clients.
 */
export class PendingConnections {
  /** Keyed by address and port, oldest first. */
  readonly #waiting = new Map<string, { readonly socket: TLSSocket; refused: number }>();

  enter(socket: TLSSocket): void {
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    this.#waiting.set(peer, { socket, refused: 0 });
    const timer = setTimeout(() => this.#end(peer), AUTHENTICATION_TIMEOUT_MS).unref();
    socket.once('close', () => {
      clearTimeout(timer);
      this.#waiting.delete(peer);
    });
    const [oldest] = this.#waiting.keys();
    if (this.#waiting.size > PENDING_MAX && oldest !== undefined) this.#end(oldest);
  }

  /** Marks a connection as authenticated. @param peer `address:port`, as gRPC reports it. */
  accept(peer: string): void {
    this.#waiting.delete(peer);
  }

  refuse(peer: string): void {
    const connection = this.#waiting.get(peer);
    // The close is deferred so that the last status is sent first.
    if (connection !== undefined && ++connection.refused === REFUSED_MAX) setImmediate(() => this.#end(peer));
  }

  #end(peer: string): void {
    this.#waiting.get(peer)?.socket.destroy();
    this.#waiting.delete(peer);
  }
}
