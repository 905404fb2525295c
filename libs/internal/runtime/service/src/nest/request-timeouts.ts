/**
 * Decides whether a request that arrives too slowly gets status 408 or a closed connection. Senders of
 * remote_write and OTLP drop their batch after a 408, and retry it after a connection error.
 */
import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';

/** Enough for the method and the path of a route. */
const PREFIX_BYTES_MAX = 256;
const METHOD_AND_PATH = /^\S+ [^\s?]+(?=[\s?])/;

/** Node's private HTTP parser. It calls the function at index `kOnExecute` after each read. */
interface Parser {
  [callback: number]: (...args: unknown[]) => unknown;
  readonly constructor: { readonly kOnExecute?: number };
  readonly getCurrentBuffer?: () => Buffer;
}

export class RequestTimeouts {
  readonly #closingRoutes = new Set<string>();
  /** The first bytes of each connection. Only its first request can get a 408. */
  readonly #prefixes = new WeakMap<Socket, string>();

  constructor(server: Server) {
    server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket: Socket) => {
      if (this.#closingRoutes.size > 0) this.#recordPrefix(socket);
    });
  }

  /** @param route a method and a path without parameters, such as `POST /api/v1/write`. */
  closeOn(route: string): void {
    this.#closingRoutes.add(route);
  }

  /** A request whose path has not arrived may be for any route, so its connection is closed too. */
  shouldClose({ code }: NodeJS.ErrnoException, socket: Socket): boolean {
    if (code !== 'ERR_HTTP_REQUEST_TIMEOUT' || this.#closingRoutes.size === 0) return false;
    const request = (Reflect.get(socket, '_httpMessage') as ServerResponse | null | undefined)?.req;
    const line = request === undefined ? this.#prefixes.get(socket) : `${request.method} ${request.url} `;
    const route = METHOD_AND_PATH.exec(line ?? '')?.[0];
    return route === undefined || this.#closingRoutes.has(route);
  }

  /**
   * Node reveals a path only after the last header, and a `data` listener would move all reads of the
   * connection from native code to JavaScript.
   */
  #recordPrefix(socket: Socket): void {
    const parser = Reflect.get(socket, 'parser') as Parser | null | undefined;
    const index = parser?.constructor.kOnExecute ?? -1;
    const onExecute = parser?.[index];
    if (!parser || !onExecute) return;
    parser[index] = (...args) => {
      parser[index] = onExecute;
      this.#prefixes.set(socket, parser.getCurrentBuffer?.().toString('latin1', 0, PREFIX_BYTES_MAX) ?? '');
      return onExecute(...args);
    };
  }
}
