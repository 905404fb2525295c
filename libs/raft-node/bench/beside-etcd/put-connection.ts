/**
 * A connection to a put server, shared by many concurrent clients. It uses either one unary call per put, as
 * etcd requires, or a single stream with request ids.
 *
 * gRPC is implemented directly on Node's HTTP/2 so that the client is not the bottleneck. A unary call with
 * grpc-js costs three times as much CPU as this client, and more than a put costs etcd's three servers.
 */
import {
  connect,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from 'node:http2';
import { ByteWriter } from '../../src/byte-writer.ts';
import { FrameReader, framed } from './grpc-frame.ts';
import { decodePut, encodePut } from './put-message.ts';
import { LEADER_KEY, PUT_SERVICE } from './put-server.ts';

/** Sends puts over gRPC. A put rejects with a {@link PutError} or a connection error. */
export interface PutConnection {
  put(key: Buffer, value: Buffer): Promise<void>;
  /** Closes the connection and rejects the puts in flight. */
  close(): void;
}

/** Opens a connection to `host:port`. */
export type OpenPuts = (address: string) => PutConnection;

/** The server ended a call or stream with a status other than OK. */
export class PutError extends Error {
  override readonly name = 'PutError';

  /** The leader's `host:port`, if the server reported it. */
  readonly leader: string | undefined;

  constructor(message: string, leader?: string) {
    super(message);
    this.leader = leader;
  }
}

const ETCD_PATH = '/etcdserverpb.KV/Put';
const OK = '0';

/** Calls etcd's `KV/Put` method. */
export const openEtcd: OpenPuts = (address) => new UnaryPuts(address, ETCD_PATH);
export const openUnary: OpenPuts = (address) => new UnaryPuts(address, PUT_SERVICE.put.path);
export const openStream: OpenPuts = (address) => new StreamPuts(address);

class UnaryPuts implements PutConnection {
  readonly #session: ClientHttp2Session;
  readonly #path: string;

  constructor(address: string, path: string) {
    this.#session = sessionTo(address);
    this.#path = path;
  }

  put(key: Buffer, value: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      const call = callOf(this.#session, this.#path, (error) => {
        if (error === undefined) resolve();
        else reject(error);
      });
      call.resume();
      call.end(framed(encodePut({ key, value, id: 0 })));
    });
  }

  close(): void {
    this.#session.destroy();
  }
}

interface Waiting {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

class StreamPuts implements PutConnection {
  readonly #session: ClientHttp2Session;
  readonly #call: ClientHttp2Stream;
  /** Buffers the puts of the current event-loop tick, which are sent in one write. */
  readonly #writer = new ByteWriter();
  /** Puts in flight, by request id. */
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  #failure: Error | undefined;

  constructor(address: string) {
    this.#session = sessionTo(address);
    this.#call = callOf(this.#session, PUT_SERVICE.putStream.path, (error) =>
      this.#fail(error ?? new PutError('the server has ended the stream')),
    );
    const responses = new FrameReader((message) => this.#onResponse(decodePut(message).id));
    this.#call.on('data', (chunk: Buffer) => responses.read(chunk));
  }

  put(key: Buffer, value: Buffer): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#waiting.set(id, { resolve, reject });
      if (this.#writer.length === 0) queueMicrotask(() => this.#flush());
      this.#writer.data(framed(encodePut({ key, value, id })));
    });
  }

  close(): void {
    this.#session.destroy();
  }

  #flush(): void {
    this.#call.write(Buffer.from(this.#writer.bytes));
    this.#writer.reset();
  }

  #onResponse(id: number): void {
    this.#waiting.get(id)?.resolve();
    this.#waiting.delete(id);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#waiting.values()) reject(this.#failure);
    this.#waiting.clear();
  }
}

function sessionTo(address: string): ClientHttp2Session {
  const session = connect(`http://${address}`, { settings: { enablePush: false } });
  // Each call receives its own error event.
  session.on('error', () => undefined);
  return session;
}

/** Starts a call. `ended` is called exactly once. */
function callOf(
  session: ClientHttp2Session,
  path: string,
  ended: (error: Error | undefined) => void,
): ClientHttp2Stream {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  const call = session.request(headers);
  // In a trailers-only response, the status arrives in the headers.
  let last: IncomingHttpHeaders = {};
  call.on('response', (headers) => (last = headers));
  call.on('trailers', (headers) => (last = headers));
  let over = false;
  const end = (errorIs: () => Error | undefined): void => {
    if (!over) ended(errorIs());
    over = true;
  };
  call.on('end', () => end(() => errorOf(last)));
  call.on('error', (error) => end(() => error));
  call.on('close', () => end(() => new PutError('the connection was closed')));
  return call;
}

function errorOf(headers: IncomingHttpHeaders): PutError | undefined {
  const { 'grpc-status': status, 'grpc-message': message, [LEADER_KEY]: leader } = headers;
  if (status === OK) return undefined;
  const text = decodeURIComponent(String(message));
  return new PutError(`status ${String(status)}: ${text}`, leader?.toString());
}
