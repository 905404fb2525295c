/** A proxy for Consul that rejects, delays, truncates or never answers requests. */
import {
  createServer,
  request as send,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { randomBelow, type Random } from '@ringwatch/kernel';

const DELAY_MS_MAX = 300;
/** Error responses of a real Consul. */
const REFUSALS: readonly (readonly [status: number, text: string])[] = [
  [500, 'No cluster leader'],
  [500, 'rpc error making call: EOF'],
  [429, 'Your IP is issuing too many concurrent connections'],
  [403, 'Permission denied'],
];

export class FaultyProxy {
  readonly url: string;
  /** Fraction of requests that get a fault. */
  faults = 0;
  /** While true, in-flight requests are cut off and new ones are rejected. */
  #isDown = false;
  /** Monotonic arrival times of the requests rejected during an outage. */
  refusedMs: number[] = [];
  /** Total number of requests. */
  requests = 0;
  readonly #server: Server;

  private constructor(
    server: Server,
    private readonly targetOf: () => string,
    private readonly random: Random,
  ) {
    this.#server = server;
    this.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    server.on('request', (request: IncomingMessage, response: ServerResponse) =>
      this.#take(request, response),
    );
  }

  /** @param targetOf returns the upstream URL for a request. */
  static async open(targetOf: () => string, random: Random): Promise<FaultyProxy> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new FaultyProxy(server, targetOf, random);
  }

  set isDown(isDown: boolean) {
    this.#isDown = isDown;
    if (isDown) this.refusedMs = [];
    if (isDown) this.#server.closeAllConnections();
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    this.requests++;
    if (this.#isDown) {
      this.refusedMs.push(performance.now());
      response.writeHead(500).end('rpc error making call: EOF');
      return;
    }
    if (this.random.next() >= this.faults) return this.#pass(request, response);
    switch (randomBelow(this.random, 5)) {
      case 0:
        return; // Never answered.
      case 1:
        response.destroy();
        return;
      case 2:
        this.#pass(request, response, true);
        return;
      case 3:
        setTimeout(() => this.#pass(request, response), randomBelow(this.random, DELAY_MS_MAX));
        return;
    }
    const [status, text] = REFUSALS[randomBelow(this.random, REFUSALS.length)] as (typeof REFUSALS)[number];
    response.writeHead(status, { 'content-type': 'text/plain' }).end(text);
  }

  /** @param isCut truncates the response. */
  #pass(request: IncomingMessage, response: ServerResponse, isCut = false): void {
    const { method, headers, url = '/' } = request;
    const onward = send(`${this.targetOf()}${url}`, { method, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      if (!isCut) {
        answer.pipe(response);
        answer.on('error', () => response.destroy());
        return;
      }
      answer.once('data', (chunk: Buffer) => {
        response.write(chunk.subarray(0, chunk.length / 2));
        setImmediate(() => response.destroy());
      });
      answer.once('end', () => response.destroy());
    });
    onward.on('error', () => response.destroy());
    response.on('close', () => onward.destroy());
    request.pipe(onward);
  }
}
