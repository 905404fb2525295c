/**
 * An inbound connection from a peer: the handshake (hello), followed by the frames of its lane. This side
 * sends only the handshake response, receipts and snapshot outcomes.
 */
import type { Socket } from 'node:net';
import { Fault } from '@ringwatch/kernel';
import type { Message, NodeId } from '@ringwatch/raft';
import { certifiedUntil, memberAt } from '@ringwatch/tls';
import { malformed } from '../byte-reader.ts';
import { ByteWriter } from '../byte-writer.ts';
import { PATH_PROBE_BYTES } from './lane-progress.ts';
import { decodeMessages } from './message-codec.ts';
import { isGone, type PeerContext } from './peer-dialer.ts';
import {
  ANSWERS,
  beginFrame,
  endFrame,
  FRAME_BYTES_MAX,
  FrameReader,
  HELLO_BYTES_MAX,
  readHello,
  type Answer,
  type FrameKind,
  type Hello,
  type Lane,
} from './peer-frame.ts';
import type { PeerHandler } from './peer-transport.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';

/** Time allowed between accepting a connection and receiving its hello. */
const HELLO_TIMEOUT_MS = 5_000;

/** The callbacks from an inbound connection to its transport. */
export interface AcceptorEvents {
  /** Returns whether `from` is a configured peer. */
  knows(from: NodeId): boolean;
  /** Returns whether the certificate `name`, undefined without TLS, is the name configured for the peer. */
  hasExpectedName(from: NodeId, name: string | undefined): boolean;
  /** Returns whether `logId` matches the peer's recorded log id. Records the log id of a new peer. */
  hasExpectedLog(from: NodeId, logId: string | undefined): boolean;
  /** Returns whether the messages of a peer must be ignored, because entries cannot reach it. */
  isCutFrom(from: NodeId): boolean;
  onWelcomed(connection: PeerAcceptor): void;
  /** Called when the connection closes. `reset` is true if the peer closed it or its process exited. */
  onClosed(connection: PeerAcceptor, reset: boolean): void;
}

export class PeerAcceptor {
  readonly #context: PeerContext;
  readonly #handler: PeerHandler;
  readonly #events: AcceptorEvents;
  readonly #socket: Socket;
  readonly #reader: FrameReader;
  #hello: Hello | undefined;
  #snapshots: SnapshotReceiver | undefined;
  #closed = false;
  /** True until the welcome has left. A keep-alive that arrives before then requests receipts. */
  #isHandshaking = true;
  #wantsReceipts = false;
  #receivedBytes = 0;
  #confirmedBytes = 0;
  /** Expiry of the peer's certificate, in Unix milliseconds. The connection is closed at that time. */
  endsAtMs = Infinity;
  /** Whether data has arrived since the transport's last liveness check. */
  hasReceived = false;
  readonly #cancelTimer: () => void;

  constructor(context: PeerContext, handler: PeerHandler, socket: Socket, events: AcceptorEvents) {
    this.#context = context;
    this.#handler = handler;
    this.#events = events;
    this.#socket = socket;
    this.#reader = new FrameReader((kind, body) => this.#frame(kind, body), HELLO_BYTES_MAX);
    socket.on('data', (received: Buffer) => this.#received(received));
    socket.on('error', (error: NodeJS.ErrnoException) => this.#end(isGone(error.code)));
    socket.on('end', () => this.#end(true));
    socket.on('close', () => this.#end(false));
    this.#cancelTimer = context.clock.after(HELLO_TIMEOUT_MS, () => this.#end(false));
  }

  /** The peer's id, or undefined until its hello is accepted. */
  get from(): NodeId | undefined {
    return this.#hello?.from;
  }

  get lane(): Lane | undefined {
    return this.#hello?.lane;
  }

  close(): void {
    this.#end(false);
  }

  /** Confirms the bytes that have arrived since the last receipt, if there are any. */
  sendReceipt(): void {
    if (!this.#wantsReceipts || this.#confirmedBytes === this.#receivedBytes) return;
    if (this.#socket.writableNeedDrain) return;
    this.#confirmedBytes = this.#receivedBytes;
    this.#send('receipt', this.#receivedBytes);
  }

  #received(received: Buffer): void {
    if (this.#closed) return;
    this.hasReceived = true;
    this.#context.counters.receivedBytes += received.length;
    this.#receivedBytes += received.length;
    if (this.#isHandshaking) this.#readHandshake(received);
    else this.#read(received);
    // The peer waits for the outcome of its path probe.
    if (this.#confirmedBytes < PATH_PROBE_BYTES && this.#receivedBytes >= PATH_PROBE_BYTES)
      this.sendReceipt();
  }

  /** The welcome and the first receipt share a packet, so the peer knows at once that receipts are due. */
  #readHandshake(received: Buffer): void {
    this.#socket.cork();
    this.#read(received);
    this.sendReceipt();
    this.#socket.uncork();
    this.#isHandshaking = this.#hello === undefined;
    // This closes the connection's predecessor, so the welcome must have left.
    if (!this.#isHandshaking && !this.#closed) this.#events.onWelcomed(this);
  }

  #read(received: Buffer): void {
    try {
      this.#reader.push(received);
    } catch (error) {
      if (!(error instanceof Fault) || !PEER_REASONS.has(error.reason)) throw error;
      const fields = { peer: this.from, address: this.#socket.remoteAddress, fault: error.message };
      this.#context.logger.warn(fields, 'closed a peer connection after a protocol error');
      if (this.#hello === undefined && error.code === 'unimplemented') this.#refuse('other-version');
      else this.#end(false);
    }
  }

  #frame(kind: FrameKind, body: Buffer): void {
    if (this.#closed) return;
    const hello = this.#hello;
    if (hello === undefined) {
      if (kind !== 'hello') throw malformed(`expected a hello frame, got ${kind}`);
      this.#onHello(readHello(body));
    } else if (this.#snapshots !== undefined) {
      this.#snapshots.take(kind, body);
    } else {
      if (kind !== 'messages') throw malformed(`unexpected ${kind} frame`);
      if (body.length === 0) {
        this.#wantsReceipts ||= this.#isHandshaking;
        return;
      }
      const messages = decodeMessages(body, hello.from, this.#context.nodeId);
      for (const { message } of messages) checkMessage(message);
      if (!this.#events.isCutFrom(hello.from)) this.#handler.onMessages(hello.from, messages);
    }
  }

  #onHello(hello: Hello): void {
    const answer = this.#checkHello(hello);
    if (answer !== 'welcome') {
      const address = this.#socket.remoteAddress;
      const { clock, graceEndMs, rejections } = this.#context;
      const isExpected = answer === 'unknown-peer' && clock.monotonicMs() < graceEndMs;
      if (!isExpected) rejections.record(hello, answer, address);
      if (answer === 'other-name') {
        const name = memberAt(this.#socket)?.name;
        const why = `the certificate of broker ${name} does not belong to node ${hello.from}`;
        this.#context.certificates?.refused(why, { address });
      }
      this.#refuse(answer);
      return;
    }
    this.#cancelTimer();
    this.#context.rejections.clear(hello.from);
    this.#hello = hello;
    this.endsAtMs = certifiedUntil(this.#socket);
    this.#reader.bytesMax = FRAME_BYTES_MAX;
    const { nodeId, logger } = this.#context;
    if (hello.lane === 'snapshot') {
      const outcome = (accepted: boolean): void => this.#send('outcome', accepted ? 1 : 0);
      this.#snapshots = new SnapshotReceiver(this.#handler, hello.from, nodeId, logger, outcome);
    }
    this.#send('answer', ANSWERS.indexOf('welcome'));
  }

  #checkHello({ clusterId, from, to, logId }: Hello): Answer {
    if (clusterId !== this.#context.clusterId) return 'other-cluster';
    if (to !== this.#context.nodeId) return 'other-node';
    if (!this.#events.knows(from)) return 'unknown-peer';
    if (!this.#events.hasExpectedName(from, memberAt(this.#socket)?.name)) return 'other-name';
    return this.#events.hasExpectedLog(from, logId) ? 'welcome' : 'other-log';
  }

  #refuse(answer: Answer): void {
    this.#send('answer', ANSWERS.indexOf(answer));
    this.#end(false);
  }

  /** Answers and outcomes are below 128, so their varint is the byte that the format specifies. */
  #send(kind: FrameKind, value: number): void {
    if (this.#closed) return;
    const writer = new ByteWriter();
    const at = beginFrame(writer, kind);
    writer.varint(value);
    endFrame(writer, at);
    this.#context.counters.sentBytes += writer.length;
    this.#socket.write(writer.bytes);
  }

  #end(reset: boolean): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelTimer();
    // Let a pending rejection frame be sent before the socket closes.
    this.#socket.destroySoon();
    this.#snapshots?.close();
    this.#events.onClosed(this, reset);
  }
}

/** Fault reasons caused by the peer's bytes. Any other fault comes from the handler and is rethrown. */
const PEER_REASONS = new Set(['peer_frame_malformed', 'peer_version_unknown']);

/** Keeps messages that no correct leader sends away from the log. @throws {Fault} `peer_frame_malformed`. */
function checkMessage({ type, term, index, logTerm, entries }: Message): void {
  if (type === 'MsgSnap') throw malformed('MsgSnap is only valid on the snapshot connection');
  if (type !== 'MsgApp') return;
  let [lastIndex, lastTerm] = [index, logTerm];
  for (const entry of entries) {
    if (entry.index !== ++lastIndex || entry.term < lastTerm || entry.term > term) {
      throw malformed('an append has non-consecutive indexes or invalid terms');
    }
    lastTerm = entry.term;
  }
}
