/** The Nest client of the framed transport. A pattern is a gRPC method, and errors are those of grpc-js. */
import type { Socket } from 'node:net';
import { status, type CallOptions, type MethodDefinition } from '@grpc/grpc-js';
import { ClientProxy, type ReadPacket, type WritePacket } from '@nestjs/microservices';
import { TIMER_MAX_MS, type Clock } from '@ringwatch/kernel';
import { Observable } from 'rxjs';
import { ClientConnection } from './client-connection.ts';
import { encodeRequest, serviceError, tooLargeStatus } from './frame-bodies.ts';
import { BODY_BYTES_MAX } from './frame-socket.ts';

/** The time between attempts to connect. A server that is too old for this transport refuses them all. */
const RECONNECT_MS = 5_000;

export class FramedClient extends ClientProxy {
  #connection: ClientConnection | undefined;
  #reconnectAtMs = -Infinity;

  /** @param dial opens a TCP or TLS socket to the server's gRPC port. */
  constructor(
    private readonly dial: () => Socket,
    private readonly clock: Clock,
  ) {
    super();
  }

  /** A call fails unless this is true. The caller can use gRPC meanwhile. */
  get isReady(): boolean {
    return this.#connection?.acceptsCalls === true;
  }

  /** Connects, unless the previous attempt is in progress or too recent. @returns {@link isReady}. */
  async connect(): Promise<boolean> {
    const state = this.#connection?.state;
    const nowMs = this.clock.monotonicMs();
    if (state !== 'connecting' && state !== 'ready' && nowMs >= this.#reconnectAtMs) {
      this.#reconnectAtMs = nowMs + RECONNECT_MS;
      this.#connection = new ClientConnection(this.dial(), this.clock);
    }
    await this.#connection?.settled;
    return this.isReady;
  }

  /** Unlike the inherited method, it starts the call synchronously, while {@link isReady} still holds. */
  override send<Response>(
    method: unknown,
    request: unknown,
    { deadline }: Pick<CallOptions, 'deadline'> = {},
  ): Observable<Response> {
    return new Observable((observer) => {
      const expire = (): void => observer.error(serviceError(status.DEADLINE_EXCEEDED, 'Deadline exceeded'));
      const leftMs = Number(deadline ?? Infinity) - this.clock.nowMs();
      if (leftMs <= TIMER_MAX_MS) observer.add(this.clock.after(Math.max(0, leftMs), expire));
      return this.publish({ pattern: method, data: request }, this.createObserver(observer));
    });
  }

  /** Open calls finish, as they do on a closed gRPC channel. */
  close(): void {
    this.#reconnectAtMs = Infinity;
    this.#connection?.retire();
  }

  unwrap(): never {
    throw new Error('the framed transport does not expose its socket');
  }

  protected publish(
    { pattern, data }: ReadPacket<unknown>,
    deliver: (packet: WritePacket) => void,
  ): () => void {
    const method = pattern as MethodDefinition<unknown, unknown>;
    const request = encodeRequest(method.path, method.requestSerialize(data));
    if (request.length > BODY_BYTES_MAX) throw tooLargeStatus(request);
    if (this.#connection?.acceptsCalls !== true)
      throw serviceError(status.UNAVAILABLE, 'the connection is not ready');
    return this.#connection.call(request, { decode: method.responseDeserialize, deliver });
  }

  protected dispatchEvent(): Promise<never> {
    return Promise.reject(new Error('the framed transport carries no events'));
  }
}
