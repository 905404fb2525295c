/** The calls of one client of the framed server. */
import type { Socket } from 'node:net';
import { status, type StatusObject } from '@grpc/grpc-js';
import type { Clock } from '@ringwatch/kernel';
import { decodeRequest, encodeStatus } from './frame-bodies.ts';
import { CALLS_MAX, FrameKind, FrameSocket, HELLO } from './frame-socket.ts';

/** As for gRPC. The new connection presents renewed certificates. */
const AGE_MS_MAX = 30 * 60_000;
const AGE_GRACE_MS = 60_000;
const HEARTBEAT_MS = 1_000;
/** An abort without a reason would build a stack trace. */
const CALLER_LEFT = new DOMException('the caller has left', 'AbortError');

/** A response has at least one message. Each is encoded only when the client is ready for it. */
export type Outcome =
  | StatusObject
  | { readonly messages: readonly unknown[]; readonly encode: (message: unknown) => Buffer };

export interface ServerConnectionOptions {
  readonly clock: Clock;
  readonly handle: (path: string, message: Buffer, signal: AbortSignal) => Promise<Outcome>;
  readonly onCallEnded: (path: string, code: status) => void;
  /** Called with a bug, after which the connection is closed. */
  readonly onError: (error: unknown) => void;
}

export class ServerConnection {
  readonly closed: Promise<void>;
  readonly #frames: FrameSocket;
  /** By call number, until the response is written or the call is cancelled. */
  readonly #calls = new Map<number, AbortController>();
  /** The calls that still hold memory, which includes cancelled calls that have yet to stop. */
  #running = 0;
  #isGreeted = false;
  /** One timer serves all calls. Undefined while none is open. */
  #stopHeartbeats: (() => void) | undefined;
  #stopTimer: () => void;

  constructor(
    socket: Socket,
    private readonly options: ServerConnectionOptions,
  ) {
    this.#frames = new FrameSocket(socket, options.clock, {
      onFrame: (kind, call, body) => this.#receive(kind, call, body),
      onClosed: () => this.#cancelAll(),
    });
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    this.#stopTimer = options.clock.after(AGE_MS_MAX, () => this.retire(AGE_GRACE_MS));
  }

  /** Asks the client to finish its calls and disconnect. Calls that it has already sent are served. */
  retire(graceMs: number): void {
    this.#stopTimer();
    this.#frames.send(FrameKind.goAway);
    this.#stopTimer = this.options.clock.after(this.#isGreeted ? graceMs : 0, () =>
      this.#frames.destroy('the grace period has ended'),
    );
  }

  #receive(kind: number, call: number, body: Buffer): void {
    if (!this.#isGreeted) return this.#greet(kind, body);
    if (kind === FrameKind.request) return this.#begin(call, body);
    if (kind === FrameKind.cancel) return this.#cancel(call);
    if (kind !== FrameKind.ping) throw new Error(`unexpected frame of kind ${kind}`);
  }

  #greet(kind: number, body: Buffer): void {
    if (kind !== FrameKind.hello || !body.equals(HELLO)) throw new Error('the first frame is no hello');
    this.#isGreeted = true;
    this.#frames.send(FrameKind.hello, 0, HELLO);
  }

  #begin(call: number, body: Buffer): void {
    if (this.#calls.has(call)) throw new Error(`call ${call} is already open`);
    if (this.#running >= 2 * CALLS_MAX) throw new Error(`the client exceeds the limit of ${CALLS_MAX} calls`);
    const { path, message } = decodeRequest(body);
    const controller = new AbortController();
    this.#calls.set(call, controller);
    this.#running++;
    if (this.#stopHeartbeats === undefined) this.#scheduleHeartbeats();
    void this.#serve(call, path, message, controller.signal);
  }

  async #serve(call: number, path: string, message: Buffer, signal: AbortSignal): Promise<void> {
    const frames = this.#frames;
    try {
      const outcome = await this.options.handle(path, message, signal);
      const count = 'messages' in outcome ? outcome.messages.length : 1;
      for (let i = 0; i < count; i++) {
        while (frames.isCongested && !signal.aborted) await frames.drained();
        if (signal.aborted) return this.options.onCallEnded(path, status.CANCELLED);
        const kind = i === count - 1 ? FrameKind.lastMessage : FrameKind.message;
        if ('messages' in outcome) frames.send(kind, call, outcome.encode(outcome.messages[i]));
        else frames.send(FrameKind.status, call, encodeStatus(outcome));
        // Lets the waiting calls send first, so that a large response delays them by one message at most.
        if (kind === FrameKind.message) await Promise.resolve();
      }
      this.#calls.delete(call);
      this.options.onCallEnded(path, 'messages' in outcome ? status.OK : outcome.code);
    } catch (error) {
      this.options.onError(error);
      frames.destroy('a response could not be sent');
    } finally {
      this.#running--;
    }
  }

  #scheduleHeartbeats(): void {
    this.#stopHeartbeats = this.options.clock.after(HEARTBEAT_MS, () => {
      this.#stopHeartbeats = undefined;
      if (this.#calls.size === 0) return;
      if (!this.#frames.isCongested)
        for (const call of this.#calls.keys()) this.#frames.send(FrameKind.message, call);
      this.#scheduleHeartbeats();
    });
  }

  #cancel(call: number): void {
    this.#calls.get(call)?.abort(CALLER_LEFT);
    this.#calls.delete(call);
  }

  #cancelAll(): void {
    this.#stopHeartbeats?.();
    this.#stopTimer();
    for (const call of this.#calls.keys()) this.#cancel(call);
  }
}
