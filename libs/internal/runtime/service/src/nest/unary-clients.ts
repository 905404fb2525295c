/** Calls one unary gRPC method through Nest's `ClientGrpc`, on servers whose addresses may change. */
import {
  Metadata,
  status,
  type ServiceError,
  type CallOptions,
  type ChannelCredentials,
} from '@grpc/grpc-js';
import { ClientGrpcProxy } from '@nestjs/microservices';
import { firstValueFrom, fromEvent, takeUntil, type Observable } from 'rxjs';
import type { PackageDefinition } from './decode-strictly.ts';

export interface UnaryClientsOptions {
  /** The protobuf package, `ringwatch.v1`. */
  readonly package: string;
  readonly packageDefinition: PackageDefinition;
  readonly service: string;
  readonly method: string;
  readonly credentials: ChannelCredentials;
}

type Method = (request: object, metadata: Metadata, options: CallOptions) => Observable<unknown>;

const DEADLINE_MS = 5_000;
/** Beyond this, the least recently used connection is closed. A call to all brokers must fit. */
const CONNECTIONS_MAX = 64;
const CHANNEL_OPTIONS = {
  // A connection that dies while it is idle must not fail the next call.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 3_000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  // A server may return at another address, and by default a name is resolved at most every 30 s.
  'grpc.dns_min_time_between_resolutions_ms': 500,
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_channelz': 0,
  // Variables such as `http_proxy` are meant for the web, not for the processes of a cluster.
  'grpc.enable_http_proxy': 0,
  // Otherwise a new client would share the dead connection of the client that it replaces.
  'grpc.use_local_subchannel_pool': 1,
};

export class UnaryClients {
  readonly #options: UnaryClientsOptions;
  readonly #clients = new Map<string, ClientGrpcProxy>();

  constructor(options: UnaryClientsOptions) {
    this.#options = options;
  }

  /** Rejects with the gRPC error, after 5 s plus the `waitMs` of a long poll, or when the signal aborts. */
  async call(address: string, request: object, signal: AbortSignal, waitMs = 0): Promise<unknown> {
    signal.throwIfAborted();
    const { service, method } = this.#options;
    const client = this.#clientOf(address);
    const call = client.getService<Record<string, Method>>(service)[method] as Method;
    const response = call(request, new Metadata(), { deadline: Date.now() + DEADLINE_MS + waitMs });
    try {
      return await firstValueFrom(response.pipe(takeUntil(fromEvent(signal, 'abort'))));
    } catch (error) {
      // The connection may be dead, or an attempt to connect may hang. The next call opens another.
      const { code } = error as Partial<ServiceError>;
      const isLost = code === status.DEADLINE_EXCEEDED || code === status.UNAVAILABLE;
      if (isLost && this.#clients.get(address) === client) {
        this.#clients.delete(address);
        client.close();
      }
      throw error;
    }
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  #clientOf(url: string): ClientGrpcProxy {
    const { package: name, packageDefinition, credentials } = this.#options;
    const channelOptions = { ...CHANNEL_OPTIONS };
    const client =
      this.#clients.get(url) ??
      new ClientGrpcProxy({ url, package: name, packageDefinition, credentials, channelOptions });
    this.#clients.delete(url);
    this.#clients.set(url, client);
    for (const [address, unused] of [...this.#clients].slice(0, -CONNECTIONS_MAX)) {
      unused.close();
      this.#clients.delete(address);
    }
    return client;
  }
}
