/**
 * Admission control for `/live` and its frames. Browsers do not apply CORS to WebSockets, so other origins
 * are rejected here. Viewers are limited in total and per address; a QUIC session counts as a socket.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { INestApplicationContext } from '@nestjs/common';
import { WsAdapter } from '@nestjs/platform-ws';
import { RIGHTS, type Need } from '@ringwatch/access';
import { assert, SharedSlots, type Fault } from '@ringwatch/kernel';
import { CLIENT_FRAME_TYPES, type FrameGuard } from '@ringwatch/live';
import { ClientCounts, countIn } from '@ringwatch/query-frontend';
import type { statusResponse } from '@ringwatch/query-frontend/response-schemas';
import {
  hostRefusal,
  httpStatusOf,
  type Access,
  type Readiness,
  type TrustedProxies,
} from '@ringwatch/service';
import { FRAME, GuardedRoutes, UPGRADE, type GuardedRoute, type RouteRights } from '@ringwatch/service/nest';
import type { ServerOptions } from 'ws';
import type { z } from 'zod';

export interface AdmissionOptions {
  /** The address that the gateway listens on. */
  readonly listen: string;
  /** Further names that a loopback listener accepts in the `Host` header. */
  readonly allowedHosts?: readonly string[];
  /** Allowed origins in addition to the gateway's own. */
  readonly allowedOrigins: readonly string[];
  readonly socketsMax: number;
  readonly socketsPerAddressMax: number;
  /** A viewer behind one of these proxies is counted by its forwarded address. */
  readonly trustedProxies: TrustedProxies;
  readonly readiness: Pick<Readiness, 'draining'>;
  /** Must declare the socket and every frame type. */
  readonly rights: RouteRights;
  /** If unset, authentication is off. */
  readonly access?: Access | undefined;
}

/** The HTTP request that opens a WebSocket, or that obtained the ticket of a QUIC session. */
export interface ViewerRequest {
  readonly headers: IncomingHttpHeaders;
  readonly socket: { readonly remoteAddress?: string | undefined };
}

/** The HTTP response to a rejected upgrade. */
interface Refusal {
  readonly status: number;
  readonly why: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Viewers leave often, so a retry after a capacity error is likely to succeed. */
const LATER = { headers: { 'Retry-After': '5' } };

export const LIVE_PATH = '/live';
const ALL_HOSTS = 'read:*' as const;

/** Counts sockets, and decides whether to accept another. */
export class Admission {
  readonly #options: AdmissionOptions;
  readonly #routes: GuardedRoutes;
  /** The right that is needed to open a socket and to keep it open. */
  readonly #need: Need;
  readonly #byAddress = new Map<string, number>();
  readonly viewing = new ClientCounts('viewers');
  readonly #sockets: SharedSlots;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#sockets = new SharedSlots(options.socketsMax);
    this.#routes = new GuardedRoutes(options.rights);
    this.#routes.add(UPGRADE, LIVE_PATH);
    for (const type of CLIENT_FRAME_TYPES) this.#routes.add(FRAME, `${LIVE_PATH}/${type}`);
    this.#need = this.#routes.needOfSocket(UPGRADE, LIVE_PATH);
  }

  /** The socket and its frame types, with the right that each needs. */
  get routes(): readonly GuardedRoute[] {
    return this.#routes.all;
  }

  /** The client's identity and rights. The dashboard offers only the actions that these allow. */
  describe(headers: IncomingHttpHeaders): Pick<z.output<typeof statusResponse>, 'client' | 'rights'> {
    const identity = this.#options.access?.identify(headers);
    if (identity === undefined) return { client: null, rights: [...RIGHTS, ALL_HOSTS] };
    const { name, rights, reads } = identity;
    const client = identity.isAnonymous ? null : { name, hasSession: headers.authorization === undefined };
    return { client, rights: [...rights, ...(reads.isAll ? [ALL_HOSTS] : [])] };
  }

  /** Calls `decide` with the result of {@link refusal}, after the token has been verified. */
  decide(request: ViewerRequest, decide: (refusal: Refusal | undefined) => void): void {
    const { access } = this.#options;
    if (access === undefined) decide(this.refusal(request));
    else access.prepare(request.headers, () => decide(this.refusal(request)));
  }

  refusal(request: ViewerRequest): Refusal | undefined {
    const { listen, socketsPerAddressMax, readiness, access } = this.#options;
    if (readiness.draining) return { status: 503, why: 'the gateway is stopping', ...LATER };
    const foreign = hostRefusal(listen, request.headers.host, this.#options.allowedHosts);
    if (foreign !== undefined) return { status: 403, why: foreign.detail };
    if (!this.#sameSite(request)) return { status: 403, why: 'this origin is not allowed' };
    const denied = access?.refusal(request.headers, this.#need);
    if (denied !== undefined) return { status: httpStatusOf(denied), why: denied.detail };
    const identity = access?.identify(request.headers);
    if (identity !== undefined && this.viewing.isFull(identity))
      return {
        status: 429,
        why: `the client's role allows ${identity.limits.viewers} concurrent viewers`,
        ...LATER,
      };
    if (!this.#sockets.admits(this.shareKeyOf(request)))
      return { status: 503, why: 'too many viewers', ...LATER };
    if ((this.#byAddress.get(this.clientOf(request)) ?? 0) >= socketsPerAddressMax) {
      return { status: 429, why: 'too many viewers from this address', ...LATER };
    }
    return undefined;
  }

  /**
   * Counts an accepted socket until the returned function is called. Calls `onDenied` if the client loses
   * access.
   */
  enter(request: ViewerRequest, onDenied = (_why: Fault): void => undefined): () => void {
    const stopWatching = this.#options.access?.watch(request.headers, this.#need, onDenied);
    const identity = this.#options.access?.identify(request.headers);
    const countOut = [countIn(this.#byAddress, this.clientOf(request))];
    if (identity !== undefined) countOut.push(this.viewing.enter(identity));
    const shareKey = this.shareKeyOf(request);
    this.#sockets.acquire(shareKey);
    return () => {
      stopWatching?.();
      this.#sockets.release(shareKey);
      for (const leave of countOut) leave();
    };
  }

  /** The authorization check for the frames of an accepted socket. */
  guardOf({ headers }: ViewerRequest): FrameGuard {
    return (type) => {
      const need = this.#routes.needOfSocket(FRAME, `${LIVE_PATH}/${type}`);
      // The socket's own right is checked continuously while it is open.
      return need === this.#need ? undefined : this.#options.access?.refusal(headers, need);
    };
  }

  /** The client whose shares an admitted viewer uses: its token id, or else its address. */
  shareKeyOf(request: ViewerRequest): string {
    const identity = this.#options.access?.identify(request.headers);
    return identity === undefined || identity.isAnonymous ? this.clientOf(request) : identity.id;
  }

  /** The address under which a viewer is counted. */
  clientOf(request: ViewerRequest): string {
    return this.#options.trustedProxies.clientOf(request);
  }

  /** Programs send no Origin; browsers always do. */
  #sameSite({ headers }: ViewerRequest): boolean {
    const { origin, host } = headers;
    if (origin === undefined) return true;
    if (this.#options.allowedOrigins.includes(origin)) return true;
    return URL.canParse(origin) && new URL(origin).host === host;
  }
}

/** Nest's adapter for `ws` with the admission in front of the upgrade. */
export class LiveAdapter extends WsAdapter {
  readonly #admission: Admission;

  constructor(app: INestApplicationContext, admission: Admission) {
    super(app, { messageParser: () => undefined }); // The hub parses the messages itself.
    this.#admission = admission;
  }

  override create(port: number, options: Record<string, unknown>): unknown {
    assert(options['path'] === LIVE_PATH, `${UPGRADE} ${String(options['path'])} has no admission`);
    const verifyClient: ServerOptions['verifyClient'] = ({ req }, answer) => {
      this.#admission.decide(req, (refusal) => {
        if (refusal === undefined) answer(true);
        else answer(false, refusal.status, refusal.why, refusal.headers);
      });
    };
    const server: unknown = super.create(port, { ...options, verifyClient } as never);
    // Other upgrade requests, such as those of `curl --http2`, get a normal HTTP response.
    this.httpServer.shouldUpgradeCallback = ({ url, headers }: IncomingMessage): boolean =>
      headers.upgrade?.toLowerCase() === 'websocket' && url?.split('?', 1)[0] === LIVE_PATH;
    return server;
  }
}
