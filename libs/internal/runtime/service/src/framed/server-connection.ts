/** One client of the framed server. Its hello decides whether it makes calls or opens streams. */
import type { Socket } from 'node:net';
import { status, type StatusObject } from '@grpc/grpc-js';
import type { Clock, Random } from '@ringwatch/kernel';
import { decodeRequest, encodeStatus } from './frame-bodies.ts';
import { BODY_BYTES_MAX, CALLS_MAX, FrameKind, FrameSocket, HELLO, STREAMS_HELLO } from './frame-socket.ts';
import { ServedStreams, type FindStreamMethod } from './served-streams.ts';

/** As for gRPC. The new connection presents renewed certificates. */
const AGE_MS_MAX = 30 * 60_000;
/** Spreads the reconnections of a fleet. */
const AGE_JITTER = 0.2;
const AGE_GRACE_MS = 60_000;
/** The largest frame of a client that is not authorized yet. It must fit a JWT. */
export const UNAUTHORIZED_BYTES_MAX = 64 * 1024;
const HEARTBEAT_MS = 1_000;
/** An abort without a reason would build a stack trace. */
const CALLER_LEFT = new DOMException('the caller has left', 'AbortError');

/** A response has at least one message. Each is encoded only when the client is ready for it. */
export type Outcome =
  | StatusObject
  | { readonly messages: readonly unknown[]; readonly encode: (message: unknown) => Buffer };

export type HandleCall = (path: string, message: Buffer, signal: AbortSignal) => Promise<Outcome>;

export interface ServerConnectionOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns undefined to refuse a client that wants to make calls. */
  readonly admitCalls: () => HandleCall | undefined;
  readonly findStreamMethod: FindStreamMethod;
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
  /** The hello sets one of these two. */
  #handle: HandleCall | undefined;
  #streams: ServedStreams | undefined;
  /** One timer serves all calls. Undefined while none is open. */
  #stopHeartbeats: (() => void) | undefined;
  #stopTimer: () => void;

  constructor(
    private readonly socket: Socket,
    private readonly options: ServerConnectionOptions,
  ) {
    this.#frames = new FrameSocket(socket, options.clock, {
      onFrame: (kind, call, body) => this.#receive(kind, call, body),
      onClosed: () => this.#cancelAll(),
    });
    this.#frames.bodyBytesMax = UNAUTHORIZED_BYTES_MAX;
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    const ageMs = AGE_MS_MAX * (1 - AGE_JITTER * options.random.next());
    this.#stopTimer = options.clock.after(ageMs, () => this.retire(AGE_GRACE_MS));
  }

  get use(): 'calls' | 'streams' | 'undecided' {
    if (this.#streams !== undefined) return 'streams';
    return this.#handle === undefined ? 'undecided' : 'calls';
  }

  /** Asks the client to finish its calls and disconnect. Calls that it has already sent are served. */
  retire(graceMs: number): void {
    this.#stopTimer();
    this.#frames.send(FrameKind.goAway);
    this.#stopTimer = this.options.clock.after(this.use === 'undecided' ? 0 : graceMs, () =>
      this.#frames.destroy('the grace period has ended'),
    );
  }

  #receive(kind: number, call: number, body: Buffer): void {
    if (this.use === 'undecided') return this.#greet(kind, body);
    if (kind === FrameKind.ping) return;
    if (this.#streams !== undefined) return this.#streams.receive(kind, call, body);
    if (kind === FrameKind.request) return this.#begin(call, body);
    if (kind === FrameKind.cancel) return this.#cancel(call);
    throw new Error(`unexpected frame of kind ${kind}`);
  }

  #greet(kind: number, body: Buffer): void {
    if (kind !== FrameKind.hello) throw new Error('the first frame is no hello');
    if (body.equals(STREAMS_HELLO))
      this.#streams = new ServedStreams(this.socket, this.#frames, this.options.findStreamMethod);
    else {
      this.#handle = body.equals(HELLO) ? this.options.admitCalls() : undefined;
      if (this.#handle === undefined) throw new Error('the hello is refused');
      this.#frames.bodyBytesMax = BODY_BYTES_MAX;
    }
    this.#frames.send(FrameKind.hello, 0, body);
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
      const outcome = await (this.#handle as HandleCall)(path, message, signal);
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
    this.#streams?.close();
    for (const call of this.#calls.keys()) this.#cancel(call);
  }
}
