/**
 * `/livez`, `/readyz` and `/metrics`, which every process serves. {@link answerHealth} builds the responses,
 * and {@link HealthServer} serves them for processes that have no other HTTP listener.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { Fault, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { Access } from './access.ts';
import { answerClientError } from './client-error.ts';
import { Connections, SERVER_OPTIONS } from './connections.ts';
import { faultToProblem } from './fault-mapping.ts';
import { hostRefusal } from './host-guard.ts';
import { httpsOptions, type Https } from './https.ts';
import type { Metrics } from './metrics.ts';
import type { Readiness } from './readiness.ts';
import { httpRequestCounter } from './request-metrics.ts';

export const HEALTH_PATHS = ['/livez', '/readyz', '/metrics'] as const;
export type HealthPath = (typeof HEALTH_PATHS)[number];

export interface HealthSources {
  readonly readiness: Readiness;
  readonly metrics: Metrics;
  /** Receives internal errors. */
  readonly logger?: Logger | undefined;
  /** Default: authentication is off. */
  readonly access?: Access | undefined;
  /** Default: HTTP is not encrypted. */
  readonly https?: Https | undefined;
  /** Further names that a loopback listener accepts in the `Host` header. */
  readonly allowedHosts?: readonly string[] | undefined;
}

export interface HealthAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/** The grace period for responses in flight at close. */
const CLOSE_MS = 250;
const WARM_PARAMETER = /[?&]warm(=true|=1)?(&|$)/;
const JSON_TYPE = 'application/json; charset=utf-8';

/**
 * Builds the response for a health path. `/livez` shows only that the event loop runs. It has no
 * dependencies, so a slow Redis cannot cause a restart.
 * @param url of the request. With `warm=true`, `/readyz` also fails while the process is cold.
 */
export async function answerHealth(
  path: HealthPath,
  { readiness, metrics }: HealthSources,
  url = '',
): Promise<HealthAnswer> {
  switch (path) {
    case '/livez':
      return { status: 200, contentType: JSON_TYPE, body: '{"status":"alive"}' };
    case '/readyz': {
      const report = WARM_PARAMETER.test(url) ? readiness.reportWarm() : readiness.report();
      const status = report.status === 'ready' || report.status === 'degraded' ? 200 : 503;
      return { status, contentType: JSON_TYPE, body: JSON.stringify(report) };
    }
    case '/metrics':
      return { status: 200, contentType: metrics.contentType, body: await metrics.text() };
  }
}

/** A plain HTTP server with only the health paths. */
export class HealthServer {
  readonly #server: Server;
  readonly #connections: Connections;

  private constructor(server: Server, connections: Connections) {
    this.#server = server;
    this.#connections = connections;
  }

  /**
   * Binds `host:port`. Port 0 picks a free port.
   * @param elsewhere the fault returned for all other paths.
   * @throws the bind error.
   */
  static async listen(
    sources: HealthSources,
    host: string,
    port: number,
    elsewhere = new Fault('not_found', 'no such path'),
  ): Promise<HealthServer> {
    const count = httpRequestCounter(sources.metrics);
    const answer = (request: IncomingMessage, response: ServerResponse): void => {
      const path = HEALTH_PATHS.find((each) => each === request.url?.split('?', 1)[0]);
      count(path !== undefined && request.method === 'GET' ? `GET ${path}` : undefined, response);
      if (sources.readiness.draining) response.setHeader('connection', 'close');
      const { headers, socket } = request;
      const refusal =
        (path === '/livez' ? undefined : hostRefusal(host, headers.host, sources.allowedHosts)) ??
        (path === '/metrics' ? sources.access?.refusal(headers, 'metrics', socket.remoteAddress) : undefined);
      if (path === undefined) refuse(response, elsewhere);
      else if (refusal !== undefined) refuse(response, refusal);
      else if (request.method !== 'GET')
        refuse(
          response,
          new Fault('unimplemented', 'only GET is supported', { reason: 'method_not_allowed' }),
        );
      else
        void answerHealth(path, sources, request.url).then(
          (answer) => send(response, answer),
          (error: unknown) => {
            sources.logger?.error({ error, path }, 'request failed with an internal error');
            response.destroy(error as Error);
          },
        );
      request.resume();
    };
    const { https, access } = sources;
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      if (access === undefined) answer(request, response);
      else access.prepare(request.headers, () => answer(request, response));
    };
    const server = https
      ? createSecureServer({ ...SERVER_OPTIONS, ...httpsOptions(https) }, handle)
      : createServer(SERVER_OPTIONS, handle);
    if (server instanceof TlsServer) https?.follow(server);
    server.on('clientError', answerClientError);
    const connections = Connections.of(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(port, host, resolve);
    });
    return new HealthServer(server, connections);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Finishes the responses in flight and closes. Idle connections do not delay it. */
  async close(): Promise<void> {
    this.#connections.close();
    const cancel = systemClock.after(CLOSE_MS, () => this.#server.closeAllConnections());
    await new Promise<void>((resolve, reject) =>
      this.#server.close((error) => (error === undefined ? resolve() : reject(error))),
    );
    cancel();
  }
}

function refuse(response: ServerResponse, fault: Fault): void {
  const { status, headers, body } = faultToProblem(fault);
  response.writeHead(status, headers).end(JSON.stringify(body));
}

function send(response: ServerResponse, { status, contentType, body }: HealthAnswer): void {
  response.writeHead(status, { 'content-type': contentType, 'cache-control': 'no-store' }).end(body);
}
