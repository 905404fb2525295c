/**
 * A gRPC put service, unary and streaming, in front of a durable store.
 *
 * 1. A put is acknowledged when the promise of `put` resolves. Responses on a stream may be out of order, and
 *    carry the request's id.
 * 2. Only the leader accepts puts. Other members end the call or stream with UNAVAILABLE and, if they know
 *    it, the leader's address in the trailing metadata `leader`.
 * 3. A failed put ends the call in the same way, and the client retries.
 */
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type MethodDefinition,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type StatusObject,
} from '@grpc/grpc-js';
import { decodePut, encodeResponse } from './put-message.ts';

/** The trailing metadata that names the leader. */
export const LEADER_KEY = 'leader';
/** Backpressure limit: a stream is paused while it has this many puts in flight. */
const IN_FLIGHT_MAX = 4_096;

export interface PutServerOptions {
  /** Resolves when the put is committed. */
  readonly put: (key: Buffer, value: Buffer) => Promise<void>;
  /** Address of the leader's {@link PutServer}, which may be this one; undefined without a leader. */
  readonly leader: () => string | undefined;
}

const OPTIONS = { 'grpc.enable_channelz': 0, 'grpc-node.flow_control_window': 1024 * 1024 };

const identity = (bytes: Buffer): Buffer => bytes;

function method(path: string, stream: boolean): MethodDefinition<Buffer, Buffer> {
  return {
    path,
    requestStream: stream,
    responseStream: stream,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  };
}

/** The service definition. Clients only need its paths. */
export const PUT_SERVICE = {
  put: method('/ringwatch.bench.KV/Put', false),
  putStream: method('/ringwatch.bench.KV/PutStream', true),
};

export class PutServer {
  readonly #server = new Server(OPTIONS);
  readonly #options: PutServerOptions;
  #address = '';

  private constructor(options: PutServerOptions) {
    this.#options = options;
  }

  /** Serves on a free port of the loopback interface. */
  static async listen(options: PutServerOptions): Promise<PutServer> {
    const server = new PutServer(options);
    server.#server.addService(PUT_SERVICE, {
      put: (call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>) =>
        void server.#put(call, respond),
      putStream: (call: ServerDuplexStream<Buffer, Buffer>) => server.#stream(call),
    });
    const port = await new Promise<number>((resolve, reject) => {
      const bound = (error: Error | null, port: number): void =>
        error === null ? resolve(port) : reject(error);
      server.#server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), bound);
    });
    server.#address = `127.0.0.1:${port}`;
    return server;
  }

  /** The listening address as `host:port`. */
  get address(): string {
    return this.#address;
  }

  close(): void {
    this.#server.forceShutdown();
  }

  async #put(call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>): Promise<void> {
    if (!this.#isLeader) {
      respond(this.#refusal('not the leader'));
      return;
    }
    const { key, value, id } = decodePut(call.request);
    try {
      await this.#options.put(key, value);
      respond(null, encodeResponse(id));
    } catch (error) {
      respond(this.#refusal(String(error)));
    }
  }

  #stream(call: ServerDuplexStream<Buffer, Buffer>): void {
    let inFlight = 0;
    const refuse = (reason: string): void => {
      if (!call.writableEnded) call.emit('error', this.#refusal(reason));
    };
    const respond = (id: number): void => {
      if (call.writableEnded) return;
      call.write(encodeResponse(id));
      if (inFlight-- === IN_FLIGHT_MAX) call.resume();
    };
    call.on('data', (bytes: Buffer) => {
      if (!this.#isLeader) {
        refuse('not the leader');
        return;
      }
      if (++inFlight === IN_FLIGHT_MAX) call.pause();
      const { key, value, id } = decodePut(bytes);
      this.#options.put(key, value).then(
        () => respond(id),
        (error: unknown) => refuse(String(error)),
      );
    });
    call.on('end', () => call.end());
  }

  get #isLeader(): boolean {
    return this.#options.leader() === this.#address;
  }

  #refusal(details: string): Partial<StatusObject> {
    const metadata = new Metadata();
    const leader = this.#options.leader();
    if (leader !== undefined) metadata.set(LEADER_KEY, leader);
    return { code: status.UNAVAILABLE, details, metadata };
  }
}
