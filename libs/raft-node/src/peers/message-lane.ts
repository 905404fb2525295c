/**
 * The outgoing message queue of one connection (lane) to a peer. Messages are encoded immediately into pooled
 * blocks, which are recycled once the socket has sent them, so a flush is one write and allocates little.
 *
 * 1. While a write is in flight, new messages are batched and sent automatically when it completes. The total
 *    queued size is bounded. Beyond the limit a message is dropped and {@link MessageLane.send} returns
 *    false.
 * 2. Messages wait for a connection attempt in progress, but are dropped during a backoff, because they would
 *    be stale by the next attempt.
 * 3. A renewed connection replaces the previous connection without reporting the peer as down.
 * 4. A connection that the peer's receipts stop confirming is replaced. A new append connection first proves
 *    that its path carries full-size packets.
 *
 * Tested by tcp-transport.isolated.spec.ts, peer-transport.suite.ts and tcp-renewal.spec.ts.
 */
import type { Message, NodeId } from '@ringwatch/raft';
import { ByteWriter } from '../byte-writer.ts';
import { LaneProgress, PATH_PROBE_BYTES, RECEIPT_TIMEOUT_MS } from './lane-progress.ts';
import { encodeMessage } from './message-codec.ts';
import { PeerDialer, type DownReason, type PeerContext } from './peer-dialer.ts';
import {
  beginFrame,
  bodyBytes,
  endFrame,
  FRAME_BYTES_MAX,
  FRAME_HEADER_BYTES,
  readReceipt,
  writeKeepAlive,
  type FrameKind,
  type Lane,
} from './peer-frame.ts';
import type { PeerAddress } from './peer-socket.ts';
import type { GroupId } from './peer-transport.ts';

/** A frame is closed at this size, so that the receiver can start processing it. */
const FULL_FRAME_BYTES = 16 * 1024;
/** Leaves enough capacity for the largest message in any frame that is still open. */
const MESSAGE_BYTES_MAX = FRAME_BYTES_MAX - FULL_FRAME_BYTES;
/** A block is closed at this size, so that it stays in the CPU cache. */
const FULL_BLOCK_BYTES = 256 * 1024;
/** Maximum number of blocks pooled for reuse. */
const FREE_BLOCKS_MAX = 8;

/** The events that a lane reports to its owner. */
export interface LaneEvents {
  onUp(): void;
  onDown(reason: DownReason): void;
}

export class MessageLane {
  readonly #context: PeerContext;
  readonly #to: NodeId;
  readonly #waitingBytesMax: number;
  readonly #events: LaneEvents;
  readonly #newDialer: () => PeerDialer;
  readonly #probeBytes: number;
  readonly #progress: LaneProgress;
  #dialer: PeerDialer;
  /** The replacement connection during a certificate renewal. */
  #next: PeerDialer | undefined;
  /** The block that receives the next message. */
  #block = new ByteWriter();
  /** Offset of the open frame in that block. */
  #frameAt: number | undefined;
  #full: ByteWriter[] = [];
  /** The blocks that the socket is currently writing. */
  #written: readonly ByteWriter[] = [];
  /** Total bytes in `#full` and `#written`. */
  #waitingBytes = 0;
  readonly #free: ByteWriter[] = [];

  constructor(
    context: PeerContext,
    to: NodeId,
    address: PeerAddress,
    lane: Exclude<Lane, 'snapshot'>,
    waitingBytesMax: number,
    events: LaneEvents,
  ) {
    this.#context = context;
    this.#to = to;
    this.#waitingBytesMax = waitingBytesMax;
    this.#events = events;
    this.#probeBytes = lane === 'append' ? PATH_PROBE_BYTES : 0;
    this.#progress = new LaneProgress(this.#probeBytes);
    this.#newDialer = () => {
      const dialer: PeerDialer = new PeerDialer(context, to, address, lane, {
        onUp: () => this.#up(dialer),
        onDown: (reason) => this.#down(dialer, reason),
        onWritten: () => {
          if (dialer === this.#dialer) this.#onWritten();
        },
        onFrame: (kind, body) => this.#onFrame(kind, body),
      });
      return dialer;
    };
    this.#dialer = this.#newDialer();
  }

  /** The time since the peer last confirmed progress on this lane. */
  get silentMs(): number {
    return this.#progress.silentMs;
  }

  dial(): void {
    this.#dialer.dial();
  }

  close(): void {
    this.#dialer.close();
    this.#next?.close();
  }

  /**
   * Opens a new connection with the current certificate, and closes the old connection once the new one is
   * up. Messages in flight at that moment may be lost, but the peer is not reported as down.
   */
  renew(): void {
    if (!this.#dialer.isUp) return;
    this.#next?.close();
    this.#next = this.#newDialer();
    this.#next.dial();
  }

  /**
   * Queues a message for the next flush. Returns false if it was dropped because of a size limit. A message
   * dropped during a backoff returns true, because `onDown` has already reported the loss.
   */
  send(group: GroupId, message: Message): boolean {
    if (this.#dialer.isWaiting) {
      this.#context.counters.droppedMessages++;
      return true;
    }
    const block = this.#block;
    const { length } = block;
    const frameAt = this.#frameAt ?? beginFrame(block, 'messages');
    const from = block.length;
    encodeMessage(block, this.#context.nodeId, this.#to, group, message);
    const bytes = block.length - from;
    const waitingBytes = this.#waitingBytes + length;
    // A message in an empty queue may exceed the limit, or it could never be sent.
    const isQueueFull = waitingBytes > 0 && waitingBytes + bytes > this.#waitingBytesMax;
    if (isQueueFull || bytes > MESSAGE_BYTES_MAX) {
      block.truncate(length);
      this.#context.counters.droppedMessages++;
      const fields = { peer: this.#to, group, bytes };
      if (!isQueueFull)
        this.#context.logger.error(fields, 'dropped a message that exceeds the frame size limit');
      return false;
    }
    this.#frameAt = frameAt;
    if (bodyBytes(block, frameAt) >= FULL_FRAME_BYTES) this.#endFrame();
    return true;
  }

  /** Replaces a stalled connection, or sends a keep-alive. The transport calls it at each check. */
  check(): void {
    this.#progress.recordCheck(this.#dialer.isUp);
    if (this.#progress.isStalled) {
      this.redial(`no receipt for ${RECEIPT_TIMEOUT_MS} ms`);
      return;
    }
    const isIdle = this.#waitingBytes === 0 && this.#block.length === 0;
    if (this.#dialer.isUp && isIdle) this.#sendPadding(FRAME_HEADER_BYTES);
  }

  /** Drops the connection and reconnects immediately. */
  redial(why: string): void {
    if (this.#dialer.isUp) this.#dialer.drop(why);
    this.#dialer.dial();
  }

  /** Writes the queued messages, unless a write is in flight. */
  flush(): void {
    if (!this.#dialer.isUp || this.#written.length > 0) return;
    this.#endFrame();
    if (this.#block.length > 0) this.#nextBlock();
    if (this.#full.length === 0) return;
    this.#written = this.#full;
    this.#full = [];
    if (this.#dialer.write(this.#written)) this.#recycle();
  }

  #onFrame(kind: FrameKind, body: Buffer): void {
    if (kind !== 'receipt') {
      this.#dialer.drop('unexpected frame');
      return;
    }
    if (!this.#progress.hasReceipts) this.#sendPadding(this.#probeBytes);
    this.#progress.recordReceipt(readReceipt(body));
  }

  #sendPadding(bytes: number): void {
    this.#endFrame();
    for (let written = 0; written < bytes; written += FRAME_HEADER_BYTES) writeKeepAlive(this.#block);
    this.flush();
  }

  #up(dialer: PeerDialer): void {
    this.#progress.resetConnection();
    const wasUp = dialer !== this.#dialer && this.#dialer.isUp;
    if (dialer !== this.#dialer) this.#takeOver(dialer);
    if (!wasUp) this.#events.onUp();
    this.flush();
  }

  #down(dialer: PeerDialer, reason: DownReason): void {
    if (dialer !== this.#dialer) return;
    this.#progress.resetConnection();
    const next = this.#next;
    if (next !== undefined && !next.isWaiting) {
      // The peer accepted the new connection and closed this one. The close sometimes arrives first.
      this.#takeOver(next);
      return;
    }
    next?.close();
    this.#next = undefined;
    this.#discardQueue();
    this.#events.onDown(reason);
  }

  #takeOver(next: PeerDialer): void {
    const before = this.#dialer;
    this.#dialer = next;
    this.#next = undefined;
    before.close();
    this.#recycle();
  }

  #endFrame(): void {
    if (this.#frameAt === undefined) return;
    endFrame(this.#block, this.#frameAt);
    this.#frameAt = undefined;
    if (this.#block.length >= FULL_BLOCK_BYTES) this.#nextBlock();
  }

  #nextBlock(): void {
    this.#waitingBytes += this.#block.length;
    this.#full.push(this.#block);
    this.#block = this.#free.pop() ?? new ByteWriter();
  }

  #onWritten(): void {
    if (this.#written.length === 0) return;
    this.#recycle();
    this.flush();
  }

  /** Returns the written blocks to the pool. */
  #recycle(): void {
    for (const block of this.#written) {
      this.#waitingBytes -= block.length;
      block.reset();
      if (this.#free.length < FREE_BLOCKS_MAX) this.#free.push(block);
    }
    this.#written = [];
  }

  /** Discards all queued messages after the connection is lost. */
  #discardQueue(): void {
    this.#recycle();
    this.#full = [];
    this.#waitingBytes = 0;
    this.#block.reset();
    this.#frameAt = undefined;
  }
}
