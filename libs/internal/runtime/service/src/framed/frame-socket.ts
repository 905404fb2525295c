/**
 * One end of a connection of the framed transport: frames, keepalive and backpressure. The frames are
 * specified in docs/internals/formats/call-frames.md.
 */
import type { Socket } from 'node:net';
import { FrameSplitter, type Clock } from '@ringwatch/kernel';

export const FrameKind = {
  hello: 1,
  ping: 2,
  goAway: 3,
  request: 4,
  cancel: 5,
  message: 6,
  lastMessage: 7,
  status: 8,
  open: 9,
  end: 10,
  credit: 11,
} as const;

/** The first byte of every frame, and so the protocol's version. HTTP and TLS never start with it. */
export const MARK = 0xf1;
/** The open calls of one connection. */
export const CALLS_MAX = 1_000;
export const BODY_BYTES_MAX = 4 * 1024 * 1024;
/** A hello's body. It is longer than the preface of HTTP/2, so that a gRPC server rejects it at once. */
export const HELLO = Buffer.from('ringwatch framed calls');
/** The hello of a connection for streams. A server of 0.5.0 refuses it. */
export const STREAMS_HELLO = Buffer.from('ringwatch framed streams');
/** The credit of a stream, as for gRPC. */
export const WINDOW_BYTES = 1024 * 1024;
/** The credit that a message uses besides its bytes, which also limits the number of tiny messages. */
const MESSAGE_CREDIT = 1024;

const HEADER = { mark: 0, kind: 1, call: 2, bodyBytes: 6, bytes: 10 } as const;
/** Copying a smaller body into its frame costs less than writing two buffers. */
const COPIED_BYTES_MAX = 8 * 1024;
const NO_BODY = Buffer.alloc(0);
/** A dead peer is detected in 12 to 16 s. Ticks are counted, so a pause of this process is no silence. */
const TICK_MS = 4_000;
const SILENT_TICKS_MAX = 4;

export interface FrameEvents {
  /** An exception closes the connection. */
  readonly onFrame: (kind: number, call: number, body: Buffer) => void;
  /** Called when bytes other than a lone ping arrive, even if they do not complete a frame. */
  readonly onProgress?: () => void;
  readonly onClosed: (cause: string) => void;
}

export function creditFor(message: Uint8Array): number {
  return message.length + MESSAGE_CREDIT;
}

export class FrameSocket {
  /** A larger received frame closes the connection. */
  bodyBytesMax = BODY_BYTES_MAX;
  #silentTicks = 0;
  /** Whether a frame was sent since the last tick, which saves the ping. */
  #hasSent = false;
  #cause = 'the peer closed the connection';
  #stopTicks = (): void => undefined;
  #waitingWriters: (() => void)[] = [];

  constructor(
    private readonly socket: Socket,
    private readonly clock: Clock,
    { onFrame, onProgress, onClosed }: FrameEvents,
  ) {
    const splitter = new FrameSplitter({
      headerBytes: HEADER.bytes,
      bodyBytesAt: (bytes, at) => bodyBytesAt(bytes, at, this.bodyBytesMax),
      onFrame: (bytes, at, end) =>
        onFrame(
          bytes[at + HEADER.kind] as number,
          bytes.readUInt32LE(at + HEADER.call),
          bytes.subarray(at + HEADER.bytes, end),
        ),
    });
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      // A heartbeat has no body either.
      const isPing = chunk.length === HEADER.bytes && chunk[HEADER.kind] === FrameKind.ping;
      if (!isPing) onProgress?.();
      this.#receive(splitter, chunk);
    });
    socket.on('drain', () => this.#wakeWriters());
    socket.on('error', ({ message }) => this.destroy(message));
    socket.on('end', () => socket.destroy());
    socket.once('close', () => {
      this.#stopTicks();
      onClosed(this.#cause);
      this.#wakeWriters();
    });
    // The connections of a process tick together, so that it wakes once for all of them.
    this.#scheduleTick(TICK_MS - (clock.monotonicMs() % TICK_MS));
  }

  /** True while the peer has yet to accept earlier frames. */
  get isCongested(): boolean {
    return this.socket.writableNeedDrain;
  }

  /** Resolves when the congestion has ended. Another writer may congest the connection again first. */
  drained(): Promise<void> {
    return new Promise((resolve) => this.#waitingWriters.push(resolve));
  }

  send(kind: number, call = 0, body: Uint8Array = NO_BODY): void {
    if (!this.socket.writable) return;
    this.#hasSent = true;
    const isCopied = body.length <= COPIED_BYTES_MAX;
    const frame = Buffer.allocUnsafe(HEADER.bytes + (isCopied ? body.length : 0));
    frame[HEADER.mark] = MARK;
    frame[HEADER.kind] = kind;
    frame.writeUInt32LE(call, HEADER.call);
    frame.writeUInt32LE(body.length, HEADER.bodyBytes);
    if (isCopied) {
      frame.set(body, HEADER.bytes);
      this.socket.write(frame);
      return;
    }
    this.socket.cork();
    this.socket.write(frame);
    this.socket.write(body);
    this.socket.uncork();
  }

  destroy(cause: string): void {
    this.#cause = cause;
    this.socket.destroy();
  }

  #receive(splitter: FrameSplitter, chunk: Buffer): void {
    this.#silentTicks = 0;
    try {
      splitter.push(chunk);
    } catch (error) {
      this.destroy(`protocol error: ${(error as Error).message}`);
    }
  }

  #wakeWriters(): void {
    const writers = this.#waitingWriters;
    this.#waitingWriters = [];
    for (const wake of writers) wake();
  }

  #scheduleTick(delayMs: number): void {
    this.#stopTicks = this.clock.after(delayMs, () => {
      this.#silentTicks++;
      if (this.#silentTicks === SILENT_TICKS_MAX) return this.destroy('the peer has stopped responding');
      if (!this.#hasSent && !this.isCongested) this.send(FrameKind.ping);
      this.#hasSent = false;
      this.#scheduleTick(TICK_MS);
    });
  }
}

function bodyBytesAt(bytes: Buffer, at: number, bytesMax: number): number {
  if (bytes[at + HEADER.mark] !== MARK) throw new Error('the peer does not use the framed transport');
  const size = bytes.readUInt32LE(at + HEADER.bodyBytes);
  if (size > bytesMax) throw new Error(`a frame has ${size} bytes, and the limit is ${bytesMax}`);
  return size;
}
