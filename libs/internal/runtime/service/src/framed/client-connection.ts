/** One connection of the framed client, and its open calls. */
import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import type { WritePacket } from '@nestjs/microservices';
import { StallDetector, type Clock } from '@ringwatch/kernel';
import { decodeStatus, serviceError } from './frame-bodies.ts';
import { CALLS_MAX, FrameKind, FrameSocket, HELLO } from './frame-socket.ts';

/** Open calls receive a heartbeat every second. A connection that is silent for longer may be dead. */
const SILENT_MS = 1_500;
/** After this much silence the connection is closed. A ping does not prove that requests arrive. */
const STALL_MS = 5_000;

export interface OpenCall {
  readonly decode: (message: Buffer) => unknown;
  readonly deliver: (packet: WritePacket) => void;
}

export class ClientConnection {
  /** A retired connection finishes its calls, and then closes. */
  state: 'connecting' | 'ready' | 'retired' | 'closed' = 'connecting';
  /** Resolves when the state is no longer `connecting`. */
  readonly settled: Promise<void>;
  readonly #frames: FrameSocket;
  readonly #calls = new Map<number, OpenCall>();
  readonly #stall: StallDetector;
  #lastCall = 0;
  #silentSinceMs = 0;
  #settle = (): void => undefined;

  constructor(
    socket: Socket,
    private readonly clock: Clock,
  ) {
    this.settled = new Promise((resolve) => {
      this.#settle = resolve;
    });
    this.#stall = new StallDetector(clock, STALL_MS, () =>
      this.#frames.destroy('the peer has stopped responding'),
    );
    this.#frames = new FrameSocket(socket, clock, {
      onFrame: (kind, call, body) => this.#receive(kind, call, body),
      onProgress: () => this.#stall.progress(),
      onClosed: (cause) => this.#failAll(cause),
    });
    this.#frames.send(FrameKind.hello, 0, HELLO);
  }

  get acceptsCalls(): boolean {
    if (this.#calls.size > 0 && this.clock.monotonicMs() - this.#silentSinceMs > SILENT_MS) return false;
    return this.state === 'ready' && this.#calls.size < CALLS_MAX && !this.#frames.isCongested;
  }

  /** @returns a function that cancels the call, unless it has ended. */
  call(request: Buffer, open: OpenCall): () => void {
    this.#lastCall = (this.#lastCall + 1) >>> 0;
    const call = this.#lastCall;
    if (this.#calls.size === 0) this.#silentSinceMs = this.clock.monotonicMs();
    this.#calls.set(call, open);
    this.#stall.expect();
    this.#frames.send(FrameKind.request, call, request);
    return () => {
      if (!this.#calls.has(call)) return;
      this.#frames.send(FrameKind.cancel, call);
      this.#end(call);
    };
  }

  retire(): void {
    if (this.state !== 'closed') this.state = 'retired';
    if (this.#calls.size === 0) this.#frames.destroy('the connection was retired');
  }

  #receive(kind: number, call: number, body: Buffer): void {
    this.#silentSinceMs = this.clock.monotonicMs();
    switch (kind) {
      case FrameKind.hello:
        if (this.state === 'connecting') this.state = 'ready';
        return this.#settle();
      case FrameKind.ping:
        return;
      case FrameKind.goAway:
        return this.retire();
      case FrameKind.message:
      case FrameKind.lastMessage:
      case FrameKind.status:
        return this.#deliver(kind, call, body);
      default:
        throw new Error(`unexpected frame of kind ${kind}`);
    }
  }

  #deliver(kind: number, call: number, body: Buffer): void {
    const open = this.#calls.get(call);
    if (open === undefined) return; // The call was cancelled.
    const isDisposed = kind !== FrameKind.message;
    const packet =
      kind === FrameKind.status ? { err: decodeStatus(body) } : { response: open.decode(body), isDisposed };
    if (isDisposed) this.#end(call);
    open.deliver(packet);
  }

  #end(call: number): void {
    this.#calls.delete(call);
    if (this.#calls.size === 0) this.#stall.idle();
    if (this.state === 'retired') this.retire();
  }

  #failAll(cause: string): void {
    this.state = 'closed';
    this.#stall.stop();
    this.#settle();
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const { deliver } of calls) deliver({ err: serviceError(status.UNAVAILABLE, cause) });
  }
}
