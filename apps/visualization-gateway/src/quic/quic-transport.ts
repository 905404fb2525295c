/** The gateway's QUIC endpoint: its availability, tickets, advertised address and metrics. */
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { Fault, formatHostPort, isLoopback, type FaultCode } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { HUB_FEATURES, type LiveFeature } from '@ringwatch/live';
import type { FleetViews } from '@ringwatch/query-frontend';
import type { Metrics, ServiceProcess } from '@ringwatch/service';
import { findRuntime, WebTransportServer } from '@ringwatch/webtransport';
import type { z } from 'zod';
import type { GatewayConfig } from '../config.ts';
import { LIVE_PATH, type Admission, type ViewerRequest } from '../live-adapter.ts';
import type { ticketResponse } from './quic-schemas.ts';
import { QuicViewers } from './quic-viewers.ts';

const NOT_ENABLED = 'QUIC is not enabled; start the gateway with --quic-port (RINGWATCH_QUIC_PORT)';
/** The fault code for each HTTP status of a refused admission. */
const REFUSAL_CODES: Readonly<Record<number, FaultCode>> = {
  401: 'unauthenticated',
  403: 'permission_denied',
  429: 'resource_exhausted',
};

export class QuicTransport {
  readonly #admission: Admission;
  readonly #advertised: string | undefined;
  /** Undefined without `--quic-port`. */
  readonly #server: WebTransportServer<ViewerRequest> | undefined;

  constructor(service: ServiceProcess<GatewayConfig>, views: FleetViews, admission: Admission) {
    const { config, logger, lifecycle, metrics } = service;
    this.#admission = admission;
    this.#advertised = config.quicUrl;
    if (config.quicPort === undefined) {
      if (config.quicUrl !== undefined)
        logger.warn(
          {},
          '--quic-url (RINGWATCH_QUIC_URL) has no effect without --quic-port (RINGWATCH_QUIC_PORT)',
        );
      return;
    }
    const viewers = new QuicViewers(views, admission, systemClock);
    const server = new WebTransportServer<ViewerRequest>({
      runtime: findRuntime(),
      script: join(import.meta.dirname, 'quic-child.js'),
      hostname: config.listen,
      port: config.quicPort,
      isOnDemand: config.quicOnDemand,
      clock: systemClock,
      random: systemRandom,
      logger,
      onSession: (session, request) => viewers.admit(session, request),
    });
    this.#server = server;
    lifecycle.on('close', 'quic', () => server.close());
    publishMetrics(metrics, server);
  }

  /** The reason why QUIC is off, or undefined while it is on. */
  get unavailable(): string | undefined {
    return this.#server === undefined ? NOT_ENABLED : this.#server.unavailable;
  }

  /** The features that `welcome` lists. */
  get features(): readonly LiveFeature[] {
    return this.unavailable === undefined ? [...HUB_FEATURES, 'webtransport'] : HUB_FEATURES;
  }

  /** The endpoint as a source of a content security policy. The gateway does not know its host names. */
  get policySource(): string | undefined {
    if (this.#server === undefined) return undefined;
    const port = this.#advertised === undefined ? this.#server.port : new URL(this.#advertised).port || 443;
    return `https://*:${port === 0 ? '*' : port}`;
  }

  async start(): Promise<void> {
    await this.#server?.start();
  }

  /** @throws {Fault} if QUIC is off, or if a WebSocket with the same request would be refused. */
  async issueTicket({ headers, socket }: IncomingMessage): Promise<z.output<typeof ticketResponse>> {
    // A copy, because a socket loses its address when it closes.
    const request = { headers, socket: { remoteAddress: socket.remoteAddress } };
    const refusal = this.#admission.refusal(request);
    if (refusal !== undefined) {
      const retryAfter = refusal.headers?.['Retry-After'];
      throw new Fault(
        REFUSAL_CODES[refusal.status] ?? 'unavailable',
        `cannot issue a ticket: ${refusal.why}`,
        {
          reason: 'viewer_refused',
          ...(retryAfter !== undefined && { retryAfterMs: Number(retryAfter) * 1_000 }),
        },
      );
    }
    if (this.#server === undefined)
      throw new Fault('failed_precondition', `cannot issue a ticket: ${NOT_ENABLED}`, {
        reason: 'quic_not_enabled',
      });
    await this.#server.wake();
    const url = new URL(LIVE_PATH, this.#advertised ?? originAt(headers.host, this.#server)).href;
    return { url, ...this.#server.issueTicket(this.#admission.clientOf(request), request) };
  }
}

function originAt(host: string | undefined, { address, port }: WebTransportServer<ViewerRequest>): string {
  const url = `https://${host ?? ''}`;
  if (URL.canParse(url)) {
    const { hostname } = new URL(url);
    // Chromium's handshake with `localhost` fails if the endpoint is on 127.0.0.1.
    const needsAddress = hostname === 'localhost' && isLoopback(address);
    return `https://${formatHostPort(needsAddress ? address : hostname, port)}`;
  }
  const remedy = "send the gateway's name or address in it";
  throw new Fault(
    'invalid_argument',
    `cannot issue a ticket: the Host header is missing or invalid; ${remedy}`,
    {
      reason: 'bad_host',
    },
  );
}

function publishMetrics(metrics: Metrics, server: WebTransportServer<ViewerRequest>): void {
  const gauge = (name: string, help: string, read: () => number): void =>
    void metrics.gauge(name, help, [], read);
  const counter = (name: string, help: string, total: keyof typeof server.counts): void =>
    void metrics.counter(name, help, [], () => server.counts[total]);
  gauge('ringwatch_quic_up', '1 while the QUIC process listens, or waits for its first viewer', () =>
    Number(server.unavailable === undefined),
  );
  gauge('ringwatch_quic_sessions', 'Open QUIC sessions', () => server.counts.sessions);
  gauge(
    'ringwatch_quic_resident_memory_bytes',
    'Memory of the QUIC process',
    () => server.counts.residentBytes,
  );
  counter('ringwatch_quic_restarts_total', 'Restarts of the QUIC process', 'restarts');
  counter(
    'ringwatch_quic_invalid_tickets_total',
    'Sessions with a missing, used or expired ticket',
    'invalidTickets',
  );
  counter(
    'ringwatch_quic_dropped_connections_total',
    'Connections that ended before a session opened',
    'droppedConnections',
  );
}
