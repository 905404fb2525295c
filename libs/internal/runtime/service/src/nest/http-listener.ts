/**
 * Configures Fastify as a public listener: limits on connections, bodies and parameters, no trusted headers,
 * the health paths, and a graceful drain.
 *
 * 1. A loopback listener accepts only loopback host names ({@link hostRefusal}), except for `/livez`.
 * 2. {@link Connections} limits connections. The total size of bodies in flight is limited by their declared
 *    lengths, whether or not the bytes have arrived.
 * 3. Parser errors are returned as problem documents.
 * 4. Every route requires a right ({@link GuardedRoutes}), which is checked before the body is read.
 *
 * Node's `server.close()` closes idle keep-alive connections at once, which races with a client's next
 * request, and Nest waits for them indefinitely. This listener instead stops accepting, responds to further
 * requests with `Connection: close`, and closes idle connections after a grace period.
 */
import { Server as NetServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import type { Server } from 'node:http';
import { Server as TlsServer } from 'node:tls';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Need } from '@ringwatch/access';
import { checkIntegers, Fault, sleep, TIMER_MAX_MS, type Clock } from '@ringwatch/kernel';
import { TrustedProxies } from '../client-address.ts';
import { answerClientError } from '../client-error.ts';
import { Connections, SERVER_OPTIONS, type ConnectionsOptions } from '../connections.ts';
import { faultToProblem } from '../fault-mapping.ts';
import { answerHealth, HEALTH_PATHS, type HealthSources } from '../health-server.ts';
import { httpsOptions } from '../https.ts';
import { foreignOriginRefusal, hostRefusal, originRefusal, siteRefusal } from '../host-guard.ts';
import { isOwnerRequest } from '../owner-request.ts';
import { httpRequestCounter } from '../request-metrics.ts';
import type { DeclaredRoute } from '../routes/route-declaration.ts';
import { faultOfFastify } from './fault-filter.ts';
import { queryRefusal, type QueryParameters } from './query-parameters.ts';
import { RequestTimeouts } from './request-timeouts.ts';
import { GuardedRoutes, needOfToken, type GuardedRoute, type RouteRights } from './route-rights.ts';

export interface HttpListenerOptions extends HealthSources, ConnectionsOptions {
  readonly clock: Clock;
  readonly rights: RouteRights;
  readonly queryParameters?: QueryParameters;
  /** Origins besides the listener's own whose pages may write, such as a reverse proxy's. */
  readonly allowedOrigins?: readonly string[];
  /** The address to listen on. */
  readonly listen: string;
  /** Largest request body as received; default 1 MiB. */
  readonly bodyBytesMax?: number;
  /** Maximum total declared size of bodies in flight; default 256 MiB. */
  readonly bodiesBytesMax?: number;
  /** How long idle connections are kept for their next request while draining; default 300 ms. */
  readonly idleGraceMs?: number;
  /** How long requests and sockets may take to finish while draining; default 10 s. */
  readonly drainGraceMs?: number;
}

const BODY_BYTES_MAX = 1024 * 1024;
const BODIES_BYTES_MAX = 256 * 1024 * 1024;
const FORBIDDEN = 403;
const IDLE_GRACE_MS = 300;
const IDLE_POLL_MS = 50;
const DRAIN_GRACE_MS = 10_000;
/** The longest host id that settings can allow, 1,024 bytes, fits percent-encoded. */
const PARAM_CHARS_MAX = 3 * 1_024;

const RANGES = {
  bodyBytesMax: { min: 1 },
  bodiesBytesMax: { min: 1 },
  idleGraceMs: { max: TIMER_MAX_MS },
  drainGraceMs: { max: TIMER_MAX_MS },
};

export class HttpListener {
  readonly adapter: FastifyAdapter;
  readonly #options: HttpListenerOptions;
  readonly #connections: Connections;
  readonly #timeouts: RequestTimeouts;
  readonly #routes: GuardedRoutes;
  /** By method and registered path. */
  readonly #declaredRights = new Map<string, GuardedRoute['right']>();
  readonly #queryParameters: Record<string, readonly string[]>;
  #bodiesBytes = 0;

  /** @throws {Fault} `invalid_argument` for a numeric option that is invalid or out of range. */
  constructor(options: HttpListenerOptions) {
    checkIntegers(options, RANGES);
    this.#options = options;
    this.#routes = new GuardedRoutes(options.rights);
    this.#queryParameters = { ...options.queryParameters };
    this.adapter = new FastifyAdapter({
      bodyLimit: options.bodyBytesMax ?? BODY_BYTES_MAX,
      trustProxy: false,
      requestIdHeader: false,
      ...(options.https === undefined
        ? { http: SERVER_OPTIONS }
        : { https: { ...SERVER_OPTIONS, ...httpsOptions(options.https) } }),
      requestTimeout: SERVER_OPTIONS.requestTimeout,
      clientErrorHandler: (error: NodeJS.ErrnoException, socket: Socket) => {
        if (this.#timeouts.shouldClose(error, socket)) socket.destroy();
        else answerClientError(error, socket);
      },
      // By default, Fastify fails a start in which a plugin or a hook takes 10 s, as on a starved machine.
      pluginTimeout: 0,
      return503OnClosing: false,
      forceCloseConnections: 'idle',
      routerOptions: { maxParamLength: PARAM_CHARS_MAX },
      // The router refuses broken URLs before Nest and its filters see them.
      frameworkErrors: (error: FastifyError, _request: FastifyRequest, reply: FastifyReply) => {
        refuse(reply, faultOfFastify(error));
      },
    });
    const server: unknown = this.#server;
    if (server instanceof TlsServer) options.https?.follow(server);
    this.#connections = Connections.of(this.#server, options);
    this.#timeouts = new RequestTimeouts(this.#server);
    this.#addHooks(this.fastify);
  }

  get fastify(): FastifyInstance {
    return this.adapter.getInstance();
  }

  /** The registered routes, with the right that each requires. */
  get routes(): readonly GuardedRoute[] {
    return this.#routes.all;
  }

  /** The bound port, once listening. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Records the rights and query parameters of routes. Must run before Nest registers the routes. */
  declare(routes: readonly DeclaredRoute[]): void {
    for (const { method, path, right, query, closesOnTimeout = false } of routes) {
      const key = `${method.toUpperCase()} ${path}`;
      this.#declaredRights.set(key, right);
      if (closesOnTimeout) this.#timeouts.closeOn(key);
      if (method === 'get') this.#declaredRights.set(`HEAD ${path}`, right);
      if (query !== undefined) this.#queryParameters[key] = Object.keys(query.shape);
    }
  }

  /** Stops accepting connections. Existing connections are still served. */
  stopListening(): void {
    // http.Server.close would cut idle connections; its parent only stops accepting.
    NetServer.prototype.close.call(this.#server);
    this.#connections.close();
  }

  /** Resolves when the last connection, including WebSockets, has closed or been destroyed. */
  async drain(): Promise<void> {
    const { clock, idleGraceMs = IDLE_GRACE_MS, drainGraceMs = DRAIN_GRACE_MS } = this.#options;
    const endMs = clock.monotonicMs() + drainGraceMs;
    if (this.#connections.size > 0) await sleep(clock, Math.min(idleGraceMs, drainGraceMs));
    while (this.#connections.size > 0) {
      this.#server.closeIdleConnections();
      if (clock.monotonicMs() >= endMs) this.#connections.destroy();
      await sleep(clock, IDLE_POLL_MS);
    }
  }

  get #server(): Server {
    return this.fastify.server;
  }

  #addHooks(fastify: FastifyInstance): void {
    const sources = this.#options;
    fastify.addHook('onRoute', ({ method: methods, url }) => {
      for (const method of [methods].flat())
        this.#routes.add(method, url, this.#declaredRights.get(`${method} ${url}`));
    });
    const count = httpRequestCounter(sources.metrics);
    fastify.addHook('onRequest', (request, reply, done) => {
      const { headers, raw } = request;
      const { url } = request.routeOptions;
      count(url === undefined ? undefined : `${request.method} ${url}`, reply.raw);
      if (sources.readiness.draining) void reply.header('connection', 'close');
      const decide = (): void => {
        // Skip a client that disconnected during verification: its body reservation would never be released.
        if (raw.socket.destroyed) return;
        const refusal = this.#admit(request, reply, url);
        if (refusal === undefined) done();
        else refuse(reply, refusal);
      };
      if (sources.access === undefined) decide();
      else sources.access.prepare(headers, decide, () => isOwnerRequest(raw.socket, headers));
    });
    // Fastify closes the connection after an oversized body, so a client that is still sending would miss the
    // response. Keeping it open discards the rest of the body, for at most the request timeout.
    fastify.addHook('onSend', ({ headers }, reply, _payload, done) => {
      const mode = headers['sec-fetch-mode'];
      // The page has its own token prompt. A Basic challenge would make the browser prompt first.
      const isPage = reply.statusCode === 401 && mode !== undefined && mode !== 'navigate';
      if (isPage) void reply.header('www-authenticate', 'Bearer realm="ringwatch"');
      if (reply.statusCode === 413 && !sources.readiness.draining) void reply.removeHeader('connection');
      done();
    });
    for (const path of HEALTH_PATHS) {
      fastify.get(path, async (request, reply) => {
        const { status, contentType, body } = await answerHealth(path, sources, request.url);
        return reply
          .status(status)
          .headers({ 'content-type': contentType, 'cache-control': 'no-store' })
          .send(body);
      });
    }
  }

  /** @param url the registered path. Fastify builds `routeOptions` anew at each access. */
  #admit(request: FastifyRequest, reply: FastifyReply, url: string | undefined): Fault | undefined {
    const refusal = this.#accessRefusal(request, reply, url);
    if (refusal !== undefined || url === '/livez') return refusal;
    const { host } = request.headers;
    const foreign = hostRefusal(this.#options.listen, host, this.#options.allowedHosts);
    // Health probes may omit the Host header; browsers never do.
    if (HEALTH_PATHS.some((path) => path === url)) return foreign;
    if (host === undefined && request.raw.httpVersion !== '1.0') {
      const detail = "the request has no Host header; send the server's name or address in it";
      return new Fault('invalid_argument', detail, { reason: 'host_missing' });
    }
    return (
      foreign ??
      siteRefusal(request.method, request.headers['sec-fetch-site']) ??
      foreignOriginRefusal(request.method, request.headers, this.#options.allowedOrigins) ??
      this.#cookieRefusal(request) ??
      this.#queryRefusal(request, url) ??
      this.#reserveBody(request)
    );
  }

  #cookieRefusal({ method, headers }: FastifyRequest): Fault | undefined {
    const { access, allowedOrigins } = this.#options;
    // Browsers send a loopback server the cookies of all other ports.
    if (access === undefined || (access.isLocal && !access.hasSession(headers))) return undefined;
    return originRefusal(method, headers, allowedOrigins);
  }

  #queryRefusal({ method, url: target, query }: FastifyRequest, url: string | undefined): Fault | undefined {
    if (method === 'GET' || method === 'HEAD' || url === undefined || !target.includes('?')) return undefined;
    const right = this.#routes.rightFor(method, url);
    return queryRefusal(this.#queryParameters, {
      route: `${method} ${url}`,
      names: Object.keys(query as object).filter((name) => name !== ''),
      isAdministrative: right !== 'open' && isChange(method, needOfToken(right), url),
    });
  }

  #accessRefusal(
    request: FastifyRequest,
    { raw: response }: FastifyReply,
    route: string | undefined,
  ): Fault | undefined {
    const { method, url, headers, raw } = request;
    const { access, https, trustedProxies = new TrustedProxies() } = this.#options;
    const right = this.#routes.rightFor(method, route);
    if (access === undefined || right === 'open') return undefined;
    const need = needOfToken(right);
    const isForMembers = need !== right;
    if (isForMembers && https?.memberAt(raw.socket) !== undefined) return undefined;
    const address = trustedProxies.clientOf(raw);
    const refusal = access.refusal(headers, need, address);
    if (refusal !== undefined || !isChange(method, need, route)) return refusal;
    const identity = access.identify(headers);
    response.once('close', () => {
      // The change may have taken effect even if the client disconnected.
      const status = response.writableFinished ? response.statusCode : undefined;
      // Refusals are already in the aggregated log.
      if (status !== FORBIDDEN) access.changed(identity, { method, url, status, address });
    });
    return undefined;
  }

  /** Reserves capacity for the request's body until it has been read or aborted. */
  #reserveBody(request: FastifyRequest): Fault | undefined {
    const { headers, raw } = request;
    const { bodiesBytesMax = BODIES_BYTES_MAX } = this.#options;
    const announced =
      headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : Infinity;
    if (announced === 0) return undefined;
    const bytes = Math.min(announced, request.routeOptions.bodyLimit); // A larger body is refused unread.

    if (this.#bodiesBytes + bytes > bodiesBytesMax) {
      return new Fault(
        'unavailable',
        `request bodies in flight exceed the limit of ${bodiesBytesMax} bytes; retry later`,
        { reason: 'too_many_bodies' },
      );
    }
    this.#bodiesBytes += bytes;
    raw.once('close', () => (this.#bodiesBytes -= bytes));
    return undefined;
  }
}

function refuse(reply: FastifyReply, fault: Fault): void {
  const { status, headers, body } = faultToProblem(fault);
  void reply.status(status).headers(headers).send(JSON.stringify(body));
}

/** Whether a request is an audited change. Reports and writes to the embedded Consul are too frequent. */
function isChange(method: string, need: Need, route = ''): boolean {
  const isWrite = method !== 'GET' && method !== 'HEAD';
  return isWrite && (need === 'configure' || need === 'operate') && route.startsWith('/api/');
}
