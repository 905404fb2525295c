/**
 * Connections of a TLS server that have not shaken hands. A client needs some milliseconds for it, so there
 * is room for few: one too many takes the place of the oldest, and none that is silent keeps others out.
 *
 * Tested by libs/tls/src/mutual-tls.spec.ts.
 */
import type { Socket } from 'node:net';
import type { Server } from 'node:tls';

const OPEN_MAX = 64;

/** Told of each that has ended before its time: from where it came, and how much it had said. */
type OnFailed = (address: string, bytesRead: number) => void;

export class Handshakes {
  /** By the place that they come from. */
  readonly #open = new Map<string, Socket>();
  #isOver = false;

  /** Watches `server` from now on. */
  static of(server: Server, onFailed: OnFailed = () => undefined): Handshakes {
    return new Handshakes(server, onFailed);
  }

  private constructor(server: Server, onFailed: OnFailed) {
    server.on('connection', (socket: Socket) => this.#enter(socket, onFailed));
    server.prependListener('secureConnection', (socket: Socket) => void this.#open.delete(placeOf(socket)));
  }

  /** Ends them all, and all that come from now on. */
  end(): void {
    this.#isOver = true;
    for (const socket of this.#open.values()) socket.destroy();
  }

  #enter(socket: Socket, onFailed: OnFailed): void {
    const place = placeOf(socket);
    const { remoteAddress = '' } = socket;
    this.#open.set(place, socket);
    socket.once('close', () => {
      if (this.#open.get(place) !== socket) return;
      this.#open.delete(place);
      // What went wrong is told right after.
      setImmediate(() => onFailed(remoteAddress, socket.bytesRead));
    });
    const [oldest] = this.#open.values();
    if (this.#isOver) socket.destroy();
    else if (this.#open.size > OPEN_MAX) oldest?.destroy();
  }
}

function placeOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
