/** An HTTP proxy on loopback that delays range requests for history blocks, and counts their round trips. */
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

const QUIET_MS = 4_000;

export class DelayingProxy {
  delayMs = 0;
  requests = 0;
  /** The longest chain of requests in which each began after the previous response. */
  roundTrips = 0;
  readonly #port: number;
  readonly #server = createServer((incoming, outgoing) => this.#accept(incoming, outgoing));

  private constructor(port: number) {
    this.#port = port;
  }

  /** @param port of the S3 server. */
  static async start(port: number): Promise<DelayingProxy> {
    const proxy = new DelayingProxy(port);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  reset(delayMs: number): void {
    this.delayMs = delayMs;
    this.requests = 0;
    this.roundTrips = 0;
  }

  /** Waits for a pause in the requests, such as those of a broker that has just started. */
  async untilQuiet(): Promise<void> {
    do {
      this.reset(0);
      await delay(QUIET_MS);
    } while (this.requests > 0);
  }

  async stop(): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #accept(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { method, url: path = '', headers } = incoming;
    const isCounted = headers.range !== undefined && path.endsWith('.block');
    const trip = isCounted ? this.roundTrips + 1 : 0;
    const dueMs = performance.now() + (isCounted ? this.delayMs : 0);
    if (isCounted) this.requests++;
    const respond = (response: IncomingMessage): void => {
      if (outgoing.destroyed) return void response.destroy();
      this.roundTrips = Math.max(this.roundTrips, trip);
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      pipeline(response, outgoing, () => undefined);
    };
    const forwarded = request({ host: '127.0.0.1', port: this.#port, method, path, headers }, (response) => {
      setTimeout(() => respond(response), Math.max(0, dueMs - performance.now())).unref();
    });
    forwarded.on('error', () => outgoing.destroy());
    incoming.pipe(forwarded);
  }
}
