/** One call of a framed channel. It waits for the channel's choice between frames and gRPC. */
import { Metadata, type experimental, type status, type StatusObject } from '@grpc/grpc-js';
import { decodeCredit, decodeStatus, encodeOpen, tooLargeStatus } from './frame-bodies.ts';
import { BODY_BYTES_MAX, creditFor, FrameKind, type FrameSocket } from './frame-socket.ts';

type Call = experimental.CallStream;
type Listener = Parameters<Call['start']>[1];
type MessageContext = Parameters<Call['sendMessageWithContext']>[0];

export interface ClientStreamOptions {
  readonly call: number;
  readonly path: string;
  readonly host: string;
  /** The channel must then call `openOn`, `moveTo` or `cancelWithStatus`. */
  readonly onStarted: () => void;
  /** Called once, when the call has ended or has moved to gRPC. */
  readonly onLeft: () => void;
}

export class ClientStream implements Call {
  #metadata = new Metadata();
  #listener: Listener | undefined;
  #frames: FrameSocket | undefined;
  /** Set once the call has moved to gRPC. */
  #grpc: Call | undefined;
  /** The messages that wait for credit. A stream of grpc-js writes the next one only after the callback. */
  readonly #unsent: { readonly context: MessageContext; readonly message: Buffer }[] = [];
  #credit = 0;
  #isEndDue = false;
  #isEnded = false;

  constructor(private readonly options: ClientStreamOptions) {}

  openOn(frames: FrameSocket, credentials: Metadata): void {
    if (this.#isEnded) return;
    const { call, path, host } = this.options;
    credentials.merge(this.#metadata);
    this.#frames = frames;
    frames.send(FrameKind.open, call, encodeOpen({ path, host, metadata: credentials }));
    this.#sendUnsent();
  }

  /** Repeats on a call of gRPC what the caller has done so far. */
  moveTo(createCall: () => Call): void {
    if (this.#isEnded || this.#listener === undefined) return;
    const grpc = createCall();
    this.#grpc = grpc;
    this.options.onLeft();
    grpc.start(this.#metadata, this.#listener);
    grpc.startRead();
    for (const { context, message } of this.#unsent.splice(0)) grpc.sendMessageWithContext(context, message);
    if (this.#isEndDue) grpc.halfClose();
  }

  /** @throws if the frame violates the protocol. */
  receive(kind: number, body: Buffer): void {
    switch (kind) {
      case FrameKind.message:
        return this.#listener?.onReceiveMessage(body);
      case FrameKind.credit:
        this.#credit += decodeCredit(body);
        return this.#sendUnsent();
      case FrameKind.status: {
        const { code, details, metadata } = decodeStatus(body);
        return this.#end({ code, details, metadata });
      }
      default:
        throw new Error(`unexpected frame of kind ${kind}`);
    }
  }

  start(metadata: Metadata, listener: Listener): void {
    this.#metadata = metadata;
    this.#listener = listener;
    this.options.onStarted();
  }

  sendMessageWithContext(context: MessageContext, message: Buffer): void {
    if (this.#grpc !== undefined) return this.#grpc.sendMessageWithContext(context, message);
    if (message.length > BODY_BYTES_MAX) {
      const { code, details } = tooLargeStatus(message);
      return this.cancelWithStatus(code, details);
    }
    this.#unsent.push({ context, message });
    this.#sendUnsent();
  }

  halfClose(): void {
    if (this.#grpc !== undefined) return this.#grpc.halfClose();
    this.#isEndDue = true;
    this.#sendUnsent();
  }

  /** Frames deliver responses at once, which suits rpcs with one response per request. */
  startRead(): void {
    this.#grpc?.startRead();
  }

  cancelWithStatus(code: status, details: string): void {
    if (this.#grpc !== undefined) return this.#grpc.cancelWithStatus(code, details);
    if (!this.#isEnded) this.#frames?.send(FrameKind.cancel, this.options.call);
    this.#end({ code, details, metadata: new Metadata() });
  }

  getPeer(): string {
    return this.options.host;
  }

  getCallNumber(): number {
    return this.options.call;
  }

  getAuthContext(): null {
    return null;
  }

  setCredentials(): never {
    throw new Error('a framed call uses the credentials of its channel');
  }

  #sendUnsent(): void {
    const frames = this.#frames;
    if (frames === undefined || this.#isEnded) return;
    while (this.#credit > 0) {
      const next = this.#unsent.shift();
      if (next === undefined) break;
      this.#credit -= creditFor(next.message);
      frames.send(FrameKind.message, this.options.call, next.message);
      next.context.callback?.();
    }
    if (!this.#isEndDue || this.#unsent.length > 0) return;
    this.#isEndDue = false;
    frames.send(FrameKind.end, this.options.call);
  }

  #end(outcome: StatusObject): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.options.onLeft();
    process.nextTick(() => this.#listener?.onReceiveStatus(outcome));
  }
}
