/**
 * An outbound connection to a peer for one lane, which reconnects whenever it is lost. The peer sends only
 * the handshake response, receipts and snapshot outcomes on it.
 *
 *     idle ── dial ──► dialling ── welcome ──► up
 *                        │  ▲                  │
 *               timeout, │  │ backoff, wake    │ gone
 *                refused ▼  │                  │
 *                       waiting ◄──────────────┘
 *
 * 1. Only the hello and its request for receipts are written until the peer responds with `welcome`.
 * 2. Attempts use exponential backoff with jitter, which resets only after a stable connection. An attempt
 *    that timed out is retried after the minimum delay.
 * 3. Exactly one event ends each state. Events from an abandoned socket are ignored.
 *
 * Tested by tcp-transport.isolated.spec.ts and tcp-hello.spec.ts.
 */
import type { Socket } from 'node:net';
import { backoffMs, Fault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { Certificates } from '@ringwatch/tls';
import { ByteWriter } from '../byte-writer.ts';
import {
  FrameReader,
  HELLO_BYTES_MAX,
  readAnswer,
  writeHello,
  writeKeepAlive,
  type FrameKind,
  type Lane,
} from './peer-frame.ts';
import { dialPeer, formatAddress, type PeerAddress } from './peer-socket.ts';
import { REJECTION_CAUSES, type Rejection, type RejectionLog } from './rejection-log.ts';

/** Timeout for connect and handshake. It is short because the kernel's SYN retries back off quickly. */
export const WELCOME_TIMEOUT_MS = 1_500;
export const BACKOFF_BASE_MS = 20;
export const BACKOFF_MAX_MS = 1_000;
/** A connection that stayed up this long counts as stable, and resets the backoff. */
const STABLE_AFTER_MS = 1_000;

const TIMED_OUT = 'handshake timeout';

/** The identity and services of this process, shared by all of its connections. */
export interface PeerContext {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** The id of this process's log, if it is sent to peers. */
  logId: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly counters: PeerCounters;
  readonly rejections: RejectionLog;
  /** The monotonic time at which `TcpTransportOptions.startGraceMs` ends. */
  readonly graceEndMs: number;
  /** If undefined, connections are not encrypted. */
  readonly certificates: Certificates | undefined;
}

/** Traffic counters of all peer connections since startup. */
export interface PeerCounters {
  sentBytes: number;
  receivedBytes: number;
  droppedMessages: number;
}

/** Why a connection is down: the peer closed it, nothing listens at the address, or any other failure. */
export type DownReason = 'gone' | 'refused' | 'failed';

/** The callbacks from a connection to its lane. */
export interface DialerEvents {
  onUp(): void;
  /** Called when an attempt fails or a connection ends. The dialer reconnects automatically. */
  onDown(reason: DownReason): void;
  /** Called when the kernel has accepted all written data. */
  onWritten(): void;
  onFrame(kind: FrameKind, body: Buffer): void;
}

export class PeerDialer {
  readonly #context: PeerContext;
  readonly #to: NodeId;
  readonly #address: PeerAddress;
  readonly #lane: Lane;
  readonly #events: DialerEvents;
  #state: 'idle' | 'dialling' | 'up' | 'waiting' | 'closed' = 'idle';
  #socket: Socket | undefined;
  #cancelTimer: () => void = () => undefined;
  #attempt = 0;
  #upSinceMs = 0;
  #hasBeenUp = false;
  /** The last logged failure, used to suppress repeats. */
  #logged: string | undefined;

  constructor(context: PeerContext, to: NodeId, address: PeerAddress, lane: Lane, events: DialerEvents) {
    this.#context = context;
    this.#to = to;
    this.#address = address;
    this.#lane = lane;
    this.#events = events;
  }

  get isUp(): boolean {
    return this.#state === 'up';
  }

  /** True during the backoff between two attempts. */
  get isWaiting(): boolean {
    return this.#state === 'waiting';
  }

  /** Starts a connection attempt, unless the dialer is already connecting or connected. */
  dial(): void {
    if (this.#state !== 'idle' && this.#state !== 'waiting') return;
    this.#state = 'dialling';
    this.#cancelTimer();
    const socket = dialPeer(this.#address, this.#context.certificates, () => this.#sendHello(socket));
    this.#socket = socket;
    const reader = new FrameReader((kind, body) => this.#frame(socket, kind, body), HELLO_BYTES_MAX);
    socket.on('data', (received: Buffer) => this.#received(socket, reader, received));
    socket.on('error', (error: NodeJS.ErrnoException) => this.#lost(socket, reasonOf(error)));
    socket.on('end', () => this.#lost(socket, 'EOF'));
    socket.on('close', () => this.#lost(socket, 'closed'));
    this.#cancelTimer = this.#context.clock.after(WELCOME_TIMEOUT_MS, () => this.#lost(socket, TIMED_OUT));
  }

  /**
   * Writes blocks of complete frames. Requires {@link PeerDialer.isUp}.
   * @returns true if the blocks may be reused immediately. Otherwise they may be reused after `onWritten`.
   */
  write(blocks: readonly ByteWriter[]): boolean {
    const socket = this.#socket as Socket;
    if (blocks.length > 1) socket.cork();
    for (const { bytes } of blocks) {
      this.#context.counters.sentBytes += bytes.length;
      socket.write(bytes, this.#written);
    }
    if (blocks.length > 1) socket.uncork();
    return socket.writableLength === 0;
  }

  /** Abandons the current connection or attempt, and reconnects after a backoff. */
  drop(why: string): void {
    if (this.#socket !== undefined) this.#lost(this.#socket, why);
  }

  close(): void {
    this.#state = 'closed';
    this.#cancelTimer();
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  readonly #written = (error?: Error | null): void => {
    // A failed socket calls back synchronously for each further write, before it emits `error`. Treating
    // that as progress would make the lane write in an endless loop.
    if (error) return;
    if (this.#state === 'up' && this.#socket?.writableLength === 0) this.#events.onWritten();
  };

  #sendHello(socket: Socket): void {
    const { clusterId, nodeId: from, logId } = this.#context;
    const writer = new ByteWriter();
    const hello = { lane: this.#lane, clusterId, from, to: this.#to };
    writeHello(writer, logId === undefined ? hello : { ...hello, logId });
    if (this.#lane !== 'snapshot') writeKeepAlive(writer);
    socket.write(writer.bytes);
  }

  #received(socket: Socket, reader: FrameReader, received: Buffer): void {
    if (socket !== this.#socket) return;
    this.#context.counters.receivedBytes += received.length;
    try {
      reader.push(received);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#lost(socket, error.message);
    }
  }

  #frame(socket: Socket, kind: FrameKind, body: Buffer): void {
    if (socket !== this.#socket) return;
    if (this.#state === 'up') {
      this.#events.onFrame(kind, body);
      return;
    }
    const answer = kind === 'answer' ? readAnswer(body) : 'other-version';
    if (answer === 'welcome') this.#welcome();
    else this.#refused(socket, answer);
  }

  #welcome(): void {
    this.#cancelTimer();
    this.#state = 'up';
    this.#hasBeenUp = true;
    this.#upSinceMs = this.#context.clock.monotonicMs();
    this.#logged = undefined;
    this.#context.logger.debug(this.#fields(), 'connected to a peer');
    this.#events.onUp();
  }

  #refused(socket: Socket, answer: Rejection): void {
    const isWiped = answer === 'other-log';
    const message = isWiped ? LOG_ID_REJECTED : 'a peer rejected the connection from this node';
    this.#log(answer, message, { cause: REJECTION_CAUSES[answer] });
    this.#lost(socket, answer);
  }

  #lost(socket: Socket, why: string): void {
    if (socket !== this.#socket) return;
    const wasUp = this.#state === 'up';
    socket.destroy();
    this.#socket = undefined;
    this.#cancelTimer();
    this.#state = 'waiting';
    const { clock, random } = this.#context;
    if (wasUp && clock.monotonicMs() - this.#upSinceMs >= STABLE_AFTER_MS) this.#attempt = 0;
    const attempt = why === TIMED_OUT ? 0 : this.#attempt++;
    const delayMs = backoffMs(random, attempt, BACKOFF_BASE_MS, BACKOFF_MAX_MS);
    this.#cancelTimer = clock.after(delayMs, () => this.dial());
    this.#log(why, wasUp ? 'lost the connection to a peer' : 'cannot reach a peer');
    this.#events.onDown(downReason(wasUp, why));
  }

  #log(why: string, message: string, fields: object = {}): void {
    const { clock, graceEndMs } = this.#context;
    const isExpected = !this.#hasBeenUp && clock.monotonicMs() < graceEndMs && mayBeStarting(why);
    if (isExpected || why === this.#logged) return;
    this.#logged = why;
    this.#context.logger.warn({ ...this.#fields(), why, ...fields }, message);
  }

  #fields(): object {
    return { peer: this.#to, lane: this.#lane, address: formatAddress(this.#address) };
  }
}

/** Logged by a node that lost its disk. It must not vote or acknowledge entries under its old id. */
const LOG_ID_REJECTED =
  'a peer has a different log id on record for this node: its disk was replaced. Restart this node under a ' +
  'new node id, add the new id to its groups and remove the old id';

/** Operating system error codes are self-explanatory. For Node and TLS errors the message is more useful. */
function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  return code === undefined || code.startsWith('ERR_') ? message : code;
}

/** Returns true for the error codes that mean that the remote process has closed the connection or exited. */
export function isGone(code: string | undefined): boolean {
  return code === 'EOF' || code === 'ECONNRESET' || code === 'EPIPE';
}

/** A starting peer does not listen yet, is reading its log, or has not been given its own peers. */
function mayBeStarting(why: string): boolean {
  return why === 'ECONNREFUSED' || why === TIMED_OUT || why === 'unknown-peer' || isGone(why);
}

function downReason(wasUp: boolean, why: string): DownReason {
  if (wasUp) return isGone(why) ? 'gone' : 'failed';
  return why === 'ECONNREFUSED' ? 'refused' : 'failed';
}
