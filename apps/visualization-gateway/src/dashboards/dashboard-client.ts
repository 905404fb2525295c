/**
 * Reads and writes dashboards through config-sync's gRPC port, with the gateway's own certificate. The caller
 * checks the viewer's rights.
 *
 * 1. Concurrent reads of a dashboard share a call, so the load on config-sync does not grow with its viewers.
 * 2. Nothing is cached, and no read joins a call in flight. A read therefore sees every completed write.
 * 3. A write is sent to another config-sync only if the previous one cannot have processed it.
 */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { faultOfGrpc } from '@ringwatch/broker-client';
import { isTransportError, NO_CONNECTION } from '@ringwatch/broker-client/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import type * as wire from '@ringwatch/contracts/internal/dashboards';
import { Fault, Semaphore, SingleFlight } from '@ringwatch/kernel';
import { UnaryClients } from '@ringwatch/service/nest';

const IN_FLIGHT_MAX = 16;
/** Enough for a read of every dashboard at once. */
const QUEUED_MAX = 1_000;

interface Replies {
  readonly ListDashboards: wire.ListDashboardsReply;
  readonly GetDashboard: wire.DashboardVersion;
  readonly GetDashboardHistory: wire.GetDashboardHistoryReply;
  readonly WriteDashboard: wire.WriteDashboardReply;
}
type Method = keyof Replies;

export class DashboardClient {
  readonly #clients = new Map<Method, UnaryClients>();
  readonly #reads = new SingleFlight<unknown>();
  readonly #calls = new Semaphore(IN_FLIGHT_MAX);
  readonly #closed = new AbortController();

  constructor(
    private readonly findAddresses: () => Promise<readonly string[]>,
    private readonly credentials: ChannelCredentials,
  ) {}

  read<M extends Exclude<Method, 'WriteDashboard'>>(method: M, key = ''): Promise<Replies[M]> {
    return this.#reads.run(`${method}/${key}`, () => this.#enqueue(method, { key })) as Promise<Replies[M]>;
  }

  /** @throws {Fault} `aborted`, reason `dashboard_conflict`, unless the dashboard has `ifVersion`. */
  async write(request: wire.WriteDashboardRequest): Promise<wire.WriteDashboardReply> {
    try {
      return await this.#enqueue('WriteDashboard', request);
    } catch (cause) {
      if (!(cause instanceof Fault) || cause.reason !== 'version_mismatch') throw cause;
      const detail =
        `cannot write the dashboard "${request.key}": another edit created, changed or deleted it; ` +
        'load the current version, or save under another key';
      throw new Fault('aborted', detail, { reason: 'dashboard_conflict', cause });
    }
  }

  close(): void {
    this.#closed.abort();
    for (const clients of this.#clients.values()) clients.close();
  }

  async #enqueue<M extends Method>(method: M, request: object): Promise<Replies[M]> {
    if (this.#calls.waiting >= QUEUED_MAX) {
      const detail = `the queue of dashboard requests is full (limit ${QUEUED_MAX}); retry`;
      throw new Fault('resource_exhausted', detail, { reason: 'too_many_queries' });
    }
    return (await this.#calls.run(() => this.#call(method, request))) as Replies[M];
  }

  async #call(method: Method, request: object): Promise<unknown> {
    const addresses = await this.findAddresses().catch((cause: unknown) => {
      // Without an external Consul, config-sync is its own registry.
      throw unavailable('config-sync, or the service registry that lists it, is not responding', cause);
    });
    let failure: Fault | undefined;
    for (const address of addresses) {
      try {
        return await this.#clientsOf(method).call(address, request, this.#closed.signal);
      } catch (error) {
        const fault = faultOfGrpc(error, address);
        if (!isTransportError(error)) throw toViewerFault(fault);
        failure = unavailable('config-sync is not responding', fault);
        if (method === 'WriteDashboard' && fault.reason !== NO_CONNECTION)
          throw unavailable('config-sync did not confirm the write; check the history, then retry', fault);
      }
    }
    const detail = 'no config-sync is registered; start it, or start the gateway with --config-sync-grpc';
    throw failure ?? new Fault('failed_precondition', detail, { reason: 'config_sync_unknown' });
  }

  #clientsOf(method: Method): UnaryClients {
    const { credentials } = this;
    const options = { package: PACKAGE, packageDefinition, service: 'DashboardService', method, credentials };
    const clients = this.#clients.getOrInsertComputed(method, () => new UnaryClients(options));
    return clients;
  }
}

/** A refusal concerns the credentials of the gateway or of config-sync, never those of the viewer. */
function toViewerFault(fault: Fault): Fault {
  if (fault.code !== 'unauthenticated' && fault.code !== 'permission_denied') return fault;
  const detail = `config-sync refused the request: ${fault.detail}`;
  return new Fault('failed_precondition', detail, { reason: 'config_sync_refused', cause: fault });
}

function unavailable(problem: string, cause: unknown): Fault {
  return new Fault('unavailable', `cannot reach the dashboard store: ${problem}`, {
    reason: 'config_sync_unavailable',
    cause,
  });
}
