/**
 * A Nest transport that serves gRPC methods over plain frames, at a fraction of the cost of HTTP/2. It shares
 * the port, the certificates, the messages and the statuses of the gRPC listener.
 *
 * A handler declares `@MessagePattern(path, FRAMED)`. Its context is the call's `AbortSignal`, and it returns
 * the messages of its response. Its rpc must be a stream in which an empty message is a heartbeat.
 *
 * A client may open streams instead of making such calls. The gRPC listener authorizes and serves them.
 */
import type { Server as NetServer, Socket } from 'node:net';
import type { MethodDefinition, status, StatusObject } from '@grpc/grpc-js';
import { Server, type CustomTransportStrategy } from '@nestjs/microservices';
import { assert, Fault, type Clock, type Random } from '@ringwatch/kernel';
import { isObservable, lastValueFrom } from 'rxjs';
import { faultToGrpc } from '../fault-mapping.ts';
import { decodeStrictly, Undecodable, type PackageDefinition } from '../nest/decode-strictly.ts';
import { serviceError } from './frame-bodies.ts';
import type { FindStreamMethod } from './served-streams.ts';
import { ServerConnection, type HandleCall, type Outcome } from './server-connection.ts';
import { sharePort } from './shared-port.ts';

export const FRAMED = Symbol('framed');

/** Returns the status with which a call of the method is refused, or undefined. */
type AuthorizeCall = (path: string) => Pick<StatusObject, 'code' | 'details'> | undefined;

export interface FramedServerOptions {
  readonly packageDefinition: PackageDefinition;
  /** Returns the bound servers of the gRPC listener. */
  readonly http2Servers: () => readonly NetServer[];
  /** Returns undefined to refuse a connection for calls. */
  readonly authorizeSocket: (socket: Socket) => AuthorizeCall | undefined;
  readonly findStreamMethod: FindStreamMethod;
  readonly onCallEnded: (path: string, code: status) => void;
  readonly drainGraceMs: number;
  readonly clock: Clock;
  readonly random: Random;
}

export class FramedServer extends Server implements CustomTransportStrategy {
  override transportId = FRAMED;
  /** By path. */
  readonly #methods = new Map<string, MethodDefinition<unknown, unknown>>();
  readonly #connections = new Set<ServerConnection>();
  #closeSilent: readonly (() => void)[] = [];
  #isClosed = false;

  constructor(private readonly options: FramedServerOptions) {
    super();
    for (const service of Object.values(decodeStrictly(options.packageDefinition)))
      for (const method of Object.values(service)) this.#methods.set(method.path, method);
  }

  countConnections(use: ServerConnection['use']): number {
    return this.#connections.values().reduce((sum, one) => (one.use === use ? sum + 1 : sum), 0);
  }

  /** The gRPC listener must be bound first. */
  listen(onListening: () => void): void {
    const servers = this.options.http2Servers();
    this.#closeSilent = servers.map((server) => sharePort(server, (socket) => this.#accept(socket)));
    onListening();
  }

  /** Resolves when every call has finished, or has been aborted after the grace period. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const close of this.#closeSilent) close();
    for (const connection of this.#connections) connection.retire(this.options.drainGraceMs);
    await Promise.all(Array.from(this.#connections, ({ closed }) => closed));
  }

  on(): never {
    throw new Error('the framed transport has no events');
  }

  unwrap(): never {
    throw new Error('the framed transport has no server of its own');
  }

  #accept(socket: Socket): void {
    const { clock, random, findStreamMethod, onCallEnded } = this.options;
    if (this.#isClosed || socket.destroyed) return void socket.destroy();
    const connection = new ServerConnection(socket, {
      clock,
      random,
      admitCalls: () => this.#admitCalls(socket),
      findStreamMethod,
      // A client must not create series.
      onCallEnded: (path, code) => onCallEnded(this.#methods.has(path) ? path : 'unmatched', code),
      onError: (error) => void this.logger.error(error),
    });
    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
  }

  #admitCalls(socket: Socket): HandleCall | undefined {
    const authorize = this.options.authorizeSocket(socket);
    return authorize && ((path, message, signal) => this.#handle(path, message, signal, authorize));
  }

  async #handle(
    path: string,
    message: Buffer,
    signal: AbortSignal,
    authorize: AuthorizeCall,
  ): Promise<Outcome> {
    const method = this.#methods.get(path);
    const handler = this.messageHandlers.get(path);
    if (method === undefined || handler === undefined)
      return faultToGrpc(new Fault('unimplemented', `the framed transport does not serve ${path}; use gRPC`));
    // As in gRPC, an unknown method is reported first, so that a newer client can fall back.
    const refusal = authorize(path);
    if (refusal !== undefined) return serviceError(refusal.code, refusal.details);
    const request = method.requestDeserialize(message);
    if (request instanceof Undecodable) return faultToGrpc(request.fault);
    let messages: unknown;
    try {
      messages = await handler(request, signal);
      if (isObservable(messages)) messages = await lastValueFrom(messages);
    } catch (failure) {
      return failure as StatusObject; // The global exception filter has made it.
    }
    assert(Array.isArray(messages) && messages.length > 0, `the handler of ${path} returned no messages`);
    return { messages, encode: method.responseSerialize };
  }
}
