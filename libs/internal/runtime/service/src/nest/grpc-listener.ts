/**
 * Extends Nest's gRPC server with limits, strict decoding, the bound port, and a drain with a deadline.
 *
 * 1. A stream handler that throws ends its call. With plain Nest it would crash the process.
 * 2. {@link GrpcListener.drain} refuses new calls, waits for running calls, and aborts the rest after the
 *    grace period.
 * 3. Streams of the framed transport pass the same guards and reach the same handlers.
 *
 * Tested by bootstrap.isolated.spec.ts.
 */
import type { Http2Server } from 'node:http2';
import { Server as TlsServer } from 'node:tls';
import { Server, ServerCredentials, type ServerInterceptor, type ServerOptions } from '@grpc/grpc-js';
import { Logger } from '@nestjs/common';
import { checkIntegers, formatHostPort, recordConnection, TIMER_MAX_MS } from '@ringwatch/kernel';
import { ServerGrpc } from '@nestjs/microservices';
import type { Access } from '../access.ts';
import type { StreamMethod as FramedMethod } from '../framed/served-streams.ts';
import { http2ServersOf, widenWindows } from '../widen-windows.ts';
import { countCalls, type CountCall } from './count-calls.ts';
import { logEncodingErrors } from './log-encoding-errors.ts';
import { PlaintextCallers } from './plaintext-callers.ts';
import { tokenInterceptor } from './token-interceptor.ts';
import { pipelineResponses } from './pipeline-responses.ts';
import { applyReceiveLimits } from './receive-limits.ts';
import { CALL, GuardedRoutes, type GuardedRoute, type RouteRights } from './route-rights.ts';
import { findRegisteredMethod } from './registered-method.ts';
import { decodeStrictly, refuseUndecodable, type PackageDefinition } from './decode-strictly.ts';

export interface GrpcListenerOptions {
  readonly host: string;
  /** Port 0 picks a free port. */
  readonly port: number;
  /** The protobuf package, `ringwatch.v1`. A handler names a service of another package in full. */
  readonly package: string;
  readonly packageDefinition: PackageDefinition;
  /** Must cover every method that is served. */
  readonly rights: RouteRights;
  /** Default: plaintext. Credentials for TLS authorize the calls themselves. */
  readonly credentials?: ServerCredentials | undefined;
  /** The rules for plaintext calls. Default: authentication is off. */
  readonly access?: Access | undefined;
  /** See {@link PlaintextCallers}. */
  readonly admitsFormerRelease?: () => boolean;
  /** Called with each underlying TLS server. */
  readonly onSecureServer?: (server: TlsServer) => void;
  /** Maximum size of a sent or received message; default 4 MiB. */
  readonly messageBytesMax?: number;
  /** How long running calls may take to finish when the server drains; default 10 s. */
  readonly drainGraceMs?: number;
  /** Default: calls are not counted. */
  readonly countCall?: CountCall;
}

const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
export const DRAIN_GRACE_MS = 10_000;

/** Keepalive detects a dead peer in 13 s. The maximum age makes long-lived clients resolve and rebalance. */
const CHANNEL_OPTIONS: ServerOptions = {
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 3_000,
  'grpc.max_connection_age_ms': 30 * 60_000,
  'grpc.max_connection_age_grace_ms': 60_000,
  'grpc.max_concurrent_streams': 1_000,
  'grpc.enable_channelz': 0,
  'grpc-node.max_session_memory': 64,
};

const RANGES = {
  port: { max: 65_535 },
  messageBytesMax: { min: 1, max: 2 ** 31 - 1 },
  drainGraceMs: { max: TIMER_MAX_MS },
};

type StreamMethod = ReturnType<ServerGrpc['createStreamCallMethod']>;

export class GrpcListener extends ServerGrpc {
  readonly #options: GrpcListenerOptions;
  readonly #routes: GuardedRoutes;
  #server: Server | undefined;
  /** Unlike `#server`, it remains while draining. */
  #bound: Server | undefined;
  #port = 0;
  /** The interceptors that do not depend on HTTP/2, innermost first. */
  #framedInterceptors: readonly ServerInterceptor[] = [];

  /** @throws {Fault} `invalid_argument` for a numeric option that is invalid or out of range. */
  constructor(options: GrpcListenerOptions) {
    checkIntegers(options, RANGES);
    const { packageDefinition } = options;
    const packages = Object.keys(packageDefinition).map((name) => name.slice(0, name.lastIndexOf('.')));
    super({
      package: [...new Set([options.package, ...packages])],
      packageDefinition: logEncodingErrors(decodeStrictly(packageDefinition), (error) => Logger.error(error)),
    });
    this.#options = options;
    this.#routes = new GuardedRoutes(options.rights);
  }

  /** The served methods, with the right that each requires. */
  get routes(): readonly GuardedRoute[] {
    return this.#routes.all;
  }

  /** The bound port, once listening. */
  get port(): number {
    return this.#port;
  }

  /** The underlying servers, once listening. */
  get http2Servers(): readonly Http2Server[] {
    return this.#server === undefined ? [] : http2ServersOf(this.#server);
  }

  /** Returns an rpc for the framed transport, or undefined if it has no handler. */
  findFramedMethod(path: string): FramedMethod | undefined {
    return this.#bound && findRegisteredMethod(this.#bound, path, this.#framedInterceptors);
  }

  /** Called by Nest when it starts to listen. @throws the bind's own error. */
  override async createClient(): Promise<Server> {
    for (const pattern of this.messageHandlers.keys()) {
      const { service, rpc } = JSON.parse(pattern) as { readonly service: string; readonly rpc: string };
      const isFullName = service in this.#options.packageDefinition;
      this.#routes.add(CALL, `/${isFullName ? service : `${this.#options.package}.${service}`}/${rpc}`);
    }
    const {
      messageBytesMax = MESSAGE_BYTES_MAX,
      host,
      port,
      countCall,
      credentials = ServerCredentials.createInsecure(),
    } = this.#options;
    const authority = formatHostPort(host, port);
    const { access, rights, admitsFormerRelease } = this.#options;
    const callers = new PlaintextCallers(admitsFormerRelease);
    const guard = credentials._isSecure() ? undefined : tokenInterceptor(access, rights, callers);
    const guards = guard === undefined ? [] : [guard];
    const observers = [...(countCall ? [countCalls(countCall)] : []), refuseUndecodable];
    // grpc-js adds the interceptors of the credentials to its own calls.
    this.#framedInterceptors = [...credentials._getInterceptors(), ...guards, ...observers];
    const server = new Server({
      ...CHANNEL_OPTIONS,
      'grpc.max_receive_message_length': messageBytesMax,
      'grpc.max_send_message_length': messageBytesMax,
      interceptors: [
        ...guards,
        pipelineResponses,
        applyReceiveLimits(this.#options.packageDefinition),
        ...observers,
      ],
    });
    this.#port = await new Promise<number>((resolve, reject) => {
      server.bindAsync(authority, credentials, (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    widenWindows(server);
    for (const one of http2ServersOf(server)) one.on('connection', recordConnection);
    if (guard !== undefined)
      for (const one of http2ServersOf(server)) one.on('connection', (socket) => callers.add(socket));
    for (const one of http2ServersOf(server) as readonly unknown[])
      if (one instanceof TlsServer) this.#options.onSecureServer?.(one);
    this.#server = server;
    this.#bound = server;
    return server;
  }

  override createStreamCallMethod(
    handler: (...args: unknown[]) => unknown,
    isResponseStream: boolean,
  ): StreamMethod {
    const unguarded = super.createStreamCallMethod(handler, isResponseStream);
    return async (call, callback) => {
      try {
        await unguarded(call, callback);
      } catch (status) {
        if (isResponseStream) call.emit('error', status);
        else callback(status, null);
      }
    };
  }

  /**
   * Resolves when every call has finished or been aborted. It uses grpc-js's `drain`, because without
   * channelz `forceShutdown` tracks no sessions and closes nothing.
   */
  async drain(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    this.#server = undefined;
    server.drain(
      formatHostPort(this.#options.host, this.#port),
      this.#options.drainGraceMs ?? DRAIN_GRACE_MS,
    );
    await new Promise<void>((resolve) => server.tryShutdown(() => resolve()));
  }

  override async close(): Promise<void> {
    await this.drain();
  }
}
