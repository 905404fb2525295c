/**
 * The streams of one connection of the framed server. Each is a call of grpc-js with frames in place of
 * HTTP/2, so the interceptors and handlers of the gRPC listener serve it.
 *
 * 1. A client gets credit for its messages only when the handler reads, which is after authorization.
 * 2. A client that ignores its credit or a limit is disconnected.
 *
 * Tested by framed-streams.spec.ts.
 */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import {
  Metadata,
  status,
  type ServerInterceptingCallInterface as ServerCall,
  type StatusObject,
} from '@grpc/grpc-js';
import { decodeOpen, encodeCredit, encodeStatus, tooLargeStatus, type OpenedStream } from './frame-bodies.ts';
import { BODY_BYTES_MAX, creditFor, FrameKind, WINDOW_BYTES, type FrameSocket } from './frame-socket.ts';

/** The open streams of one connection. */
export const STREAMS_MAX = 16;

type Listener = Parameters<ServerCall['start']>[0];
type AuthContext = ReturnType<ServerCall['getAuthContext']>;

/** An rpc of the gRPC listener. */
export interface StreamMethod {
  readonly deserialize: (bytes: Buffer) => unknown;
  readonly serialize: (message: unknown) => Buffer;
  /** Runs the interceptors and the handler. */
  readonly serve: (call: ServerCall) => void;
}

/** Returns undefined for an rpc that is not served over frames. */
export type FindStreamMethod = (path: string) => StreamMethod | undefined;

export class ServedStreams {
  readonly streams = new Map<number, ServedStream>();
  /** Read once, because a closed socket has no certificate, and so would have no host limit. */
  readonly authContext: AuthContext;

  constructor(
    readonly socket: Socket,
    readonly frames: FrameSocket,
    private readonly findMethod: FindStreamMethod,
  ) {
    this.authContext = readAuthContext(socket);
  }

  /** @throws if the frame violates the protocol. Frames for a stream that has ended are ignored. */
  receive(kind: number, call: number, body: Buffer): void {
    switch (kind) {
      case FrameKind.message:
        return this.streams.get(call)?.receive(body);
      case FrameKind.open:
        return this.#open(call, decodeOpen(body));
      case FrameKind.end:
        return this.streams.get(call)?.receiveEnd();
      case FrameKind.cancel:
        return this.streams.get(call)?.close();
      default:
        throw new Error(`unexpected frame of kind ${kind}`);
    }
  }

  close(): void {
    for (const stream of this.streams.values()) stream.close();
  }

  #open(call: number, opened: OpenedStream): void {
    if (this.streams.has(call)) throw new Error(`stream ${call} is already open`);
    if (this.streams.size >= STREAMS_MAX) throw new Error(`the client exceeds ${STREAMS_MAX} streams`);
    // A status is sent without waiting for the client.
    if (this.socket.writableLength > 2 * BODY_BYTES_MAX) throw new Error('the client reads no responses');
    const method = this.findMethod(opened.path);
    if (method === undefined) {
      const details = `the framed transport does not serve ${opened.path}; use gRPC`;
      const refusal = { code: status.UNIMPLEMENTED, details, metadata: new Metadata() };
      return this.frames.send(FrameKind.status, call, encodeStatus(refusal));
    }
    const stream = new ServedStream(this, call, opened, method);
    this.streams.set(call, stream);
    method.serve(stream);
  }
}

class ServedStream implements ServerCall {
  #listener: Listener | undefined;
  /** The received messages that the handler has yet to read. */
  readonly #unread: Buffer[] = [];
  /** The bytes that the client may still send. Its last message may overdraw them. */
  #credit = 0;
  /** The bytes that have been read since the last grant. The first read grants a whole window. */
  #freed = WINDOW_BYTES;
  #isReading = false;
  #input: 'open' | 'ending' | 'ended' = 'open';
  #isClosed = false;

  constructor(
    private readonly connection: ServedStreams,
    private readonly call: number,
    private readonly opened: OpenedStream,
    private readonly method: StreamMethod,
  ) {}

  receive(message: Buffer): void {
    if (this.#input !== 'open') throw new Error(`stream ${this.call} has a message after its end`);
    if (this.#credit <= 0) throw new Error(`stream ${this.call} has a message without credit`);
    this.#credit -= creditFor(message);
    this.#unread.push(message);
    this.#deliver();
  }

  receiveEnd(): void {
    if (this.#input === 'open') this.#input = 'ending';
    this.#deliver();
  }

  /** As in grpc-js, the listener is notified later, and also after a status. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.connection.streams.delete(this.call);
    process.nextTick(() => this.#listener?.onCancel());
  }

  start(listener: Listener): void {
    this.#listener = listener;
    listener.onReceiveMetadata(this.opened.metadata);
  }

  startRead(): void {
    if (this.#isClosed) return;
    this.#isReading = true;
    if (this.#freed >= WINDOW_BYTES / 2) this.#grantCredit();
    this.#deliver();
  }

  /** Frames have no response metadata. */
  sendMetadata(): void {}

  sendMessage(message: unknown, sendNext: () => void): void {
    if (this.#isClosed) return;
    const { frames } = this.connection;
    let body: Buffer;
    try {
      body = this.method.serialize(message);
    } catch {
      return this.sendStatus({ code: status.INTERNAL, details: 'the response cannot be encoded' });
    }
    if (body.length > BODY_BYTES_MAX) return this.sendStatus(tooLargeStatus(body));
    frames.send(FrameKind.message, this.call, body);
    if (frames.isCongested) void frames.drained().then(sendNext);
    else sendNext();
  }

  sendStatus({ code, details, metadata }: Parameters<ServerCall['sendStatus']>[0]): void {
    if (this.#isClosed) return;
    const sent: StatusObject = { code, details, metadata: metadata ?? new Metadata() };
    this.connection.frames.send(FrameKind.status, this.call, encodeStatus(sent));
    this.close();
  }

  getPeer(): string {
    const { remoteAddress, remotePort } = this.connection.socket;
    return remoteAddress === undefined ? 'unknown' : `${remoteAddress}:${remotePort}`;
  }

  /** A client enforces its deadline by cancelling. */
  getDeadline(): number {
    return Infinity;
  }

  getHost(): string {
    return this.opened.host;
  }

  getAuthContext(): AuthContext {
    return this.connection.authContext;
  }

  getConnectionInfo(): ReturnType<ServerCall['getConnectionInfo']> {
    const { localAddress, localPort, remoteAddress, remotePort } = this.connection.socket;
    return { localAddress, localPort, remoteAddress, remotePort };
  }

  getMetricsRecorder(): never {
    throw new Error('the framed transport has no call metrics');
  }

  #grantCredit(): void {
    const { frames } = this.connection;
    frames.bodyBytesMax = BODY_BYTES_MAX;
    frames.send(FrameKind.credit, this.call, encodeCredit(this.#freed));
    this.#credit += this.#freed;
    this.#freed = 0;
  }

  #deliver(): void {
    if (!this.#isReading) return;
    const message = this.#unread.shift();
    if (message !== undefined) {
      this.#isReading = false;
      this.#freed += creditFor(message);
      this.#listener?.onReceiveMessage(this.method.deserialize(message));
    } else if (this.#input === 'ending') {
      this.#input = 'ended';
      this.#listener?.onReceiveHalfClose();
    }
  }
}

/** As in grpc-js, a certificate counts only if TLS has verified it. */
function readAuthContext(socket: Socket): AuthContext {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return {};
  const certificate = socket.getPeerCertificate();
  return { transportSecurityType: 'ssl', ...('raw' in certificate && { sslPeerCertificate: certificate }) };
}
