/**
 * Framing of peer connections, specified in docs/internals/formats/peer-frames.md.
 *
 *     frame    u32 bytes of the body | u8 version = 1 | u8 kind | body
 *     hello    u8 lane | varint from | varint to | varint bytes | cluster id, UTF-8 | 16 B log id?
 *     answer   u8 index in ANSWERS
 *     outcome  u8 1 if the snapshot was accepted
 *     receipt  varint bytes received on the connection
 *
 * A `messages` body is a sequence of messages (message-codec.ts), a `snapshot` body is one MsgSnap, a `chunk`
 * body is snapshot data, and `end` and `abort` are empty.
 *
 * 1. A frame of another version is rejected before its body is read. The first frame is always a hello.
 * 2. A length above the reader's limit is rejected before any memory is allocated. The limit is
 *    {@link HELLO_BYTES_MAX} before the handshake and {@link FRAME_BYTES_MAX} after it.
 */
import { Fault, FrameSplitter } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { ByteReader, malformed } from '../byte-reader.ts';
import type { ByteWriter } from '../byte-writer.ts';

export const FRAME_VERSION = 1;
export const FRAME_HEADER_BYTES = 6;
/** Maximum size of a frame body. A larger message is dropped. */
export const FRAME_BYTES_MAX = 64 * 1024 * 1024;
const CLUSTER_ID_BYTES_MAX = 255;
const LOG_ID_BYTES = 16;
/** Maximum body size of a hello, a handshake response or a snapshot outcome. */
export const HELLO_BYTES_MAX = 512;

export const FRAME_KINDS = {
  hello: 1,
  answer: 2,
  messages: 3,
  snapshot: 4,
  chunk: 5,
  end: 6,
  abort: 7,
  outcome: 8,
  receipt: 9,
} as const;
export type FrameKind = keyof typeof FRAME_KINDS;

/** The traffic classes. Each has its own connection, which avoids head-of-line blocking between them. */
export const LANES = ['control', 'append', 'snapshot'] as const;
export type Lane = (typeof LANES)[number];

/** The possible responses to a hello. Every value except `welcome` is a rejection. */
export const ANSWERS = [
  'welcome',
  'other-version',
  'other-cluster',
  'other-node',
  'unknown-peer',
  'other-log',
  'other-name',
] as const;
export type Answer = (typeof ANSWERS)[number];

/** The handshake that opens a connection. */
export interface Hello {
  readonly lane: Lane;
  readonly clusterId: string;
  readonly from: NodeId;
  /** The node that the sender expects to have reached. */
  readonly to: NodeId;
  /** The sender's log id as 32 hex digits, or undefined if it has no persistent log. */
  readonly logId?: string;
}

/** Receives the frames of a connection. Each body shares memory with the received data. */
export type FrameHandler = (kind: FrameKind, body: Buffer) => void;

/** Starts a frame, whose body is everything written until {@link endFrame}. Returns its offset. */
export function beginFrame(writer: ByteWriter, kind: FrameKind): number {
  const at = writer.length;
  writer.u32(0);
  writer.u8(FRAME_VERSION);
  writer.u8(FRAME_KINDS[kind]);
  return at;
}

export function endFrame(writer: ByteWriter, at: number): void {
  writer.u32At(at, writer.length - at - FRAME_HEADER_BYTES);
}

/** Returns the current body size of the frame at offset `at`. */
export function bodyBytes(writer: ByteWriter, at: number): number {
  return writer.length - at - FRAME_HEADER_BYTES;
}

export function writeHello(writer: ByteWriter, { lane, clusterId, from, to, logId }: Hello): void {
  const at = beginFrame(writer, 'hello');
  const id = Buffer.from(clusterId);
  writer.u8(LANES.indexOf(lane));
  writer.varint(from);
  writer.varint(to);
  writer.varint(id.length);
  writer.data(id);
  if (logId !== undefined) writer.data(Buffer.from(logId, 'hex'));
  endFrame(writer, at);
}

/** Writes a frame without messages. Directly behind a hello, it requests receipts. */
export function writeKeepAlive(writer: ByteWriter): void {
  endFrame(writer, beginFrame(writer, 'messages'));
}

/** Returns the bytes that the peer has received. @throws {Fault} `data_loss`, `peer_frame_malformed`. */
export function readReceipt(body: Buffer): number {
  const reader = new ByteReader(body);
  const receivedBytes = reader.varint();
  if (reader.left > 0) throw malformed('invalid receipt');
  return receivedBytes;
}

/** @throws {Fault} `invalid_argument` if the cluster id is empty or too long for a hello. */
export function checkClusterId(clusterId: string): void {
  const bytes = Buffer.byteLength(clusterId);
  if (bytes > 0 && bytes <= CLUSTER_ID_BYTES_MAX) return;
  throw new Fault(
    'invalid_argument',
    `the cluster id has ${bytes} bytes: expected 1 to ${CLUSTER_ID_BYTES_MAX}`,
  );
}

/** @throws {Fault} `data_loss`, reason `peer_frame_malformed`. */
export function readHello(body: Buffer): Hello {
  const reader = new ByteReader(body);
  const lane = LANES[reader.u8()];
  const [from, to] = [reader.varint(), reader.varint()];
  const clusterId = reader.data(reader.varint()).toString();
  const log = reader.left === 0 ? {} : { logId: reader.data(LOG_ID_BYTES).toString('hex') };
  if (lane === undefined || reader.left > 0) throw malformed('invalid hello');
  return { lane, clusterId, from, to, ...log };
}

/** @throws {Fault} `data_loss`, reason `peer_frame_malformed`. */
export function readAnswer(body: Buffer): Answer {
  const answer = ANSWERS[body[0] ?? ANSWERS.length];
  if (answer === undefined || body.length !== 1) throw malformed('invalid handshake response');
  return answer;
}

/** Reassembles frames from the chunks that a socket delivers. */
export class FrameReader {
  /** Maximum accepted body size. */
  bytesMax: number;
  readonly #splitter: FrameSplitter;

  constructor(onFrame: FrameHandler, bytesMax: number) {
    this.#splitter = new FrameSplitter({
      headerBytes: FRAME_HEADER_BYTES,
      bodyBytesAt: (bytes, at) => this.#bodyBytesAt(bytes, at),
      onFrame: (bytes, at, end) =>
        onFrame(kindOf(bytes[at + 5] as number), bytes.subarray(at + FRAME_HEADER_BYTES, end)),
    });
    this.bytesMax = bytesMax;
  }

  /**
   * Processes received data. Exceptions from `onFrame` propagate.
   * @throws {Fault} `data_loss`, reason `peer_frame_malformed`, or `unimplemented` for another version. The
   * reader must not be used afterwards.
   */
  push(received: Buffer): void {
    this.#splitter.push(received);
  }

  #bodyBytesAt(bytes: Buffer, at: number): number {
    const version = bytes[at + 4] as number;
    if (version !== FRAME_VERSION) {
      const message = `a peer uses protocol version ${version}, but this node supports only ${FRAME_VERSION}`;
      throw new Fault('unimplemented', message, { reason: 'peer_version_unknown' });
    }
    const bodyBytes = bytes.readUInt32LE(at);
    if (bodyBytes > this.bytesMax) throw malformed(`body of ${bodyBytes} bytes (limit ${this.bytesMax})`);
    return bodyBytes;
  }
}

const KINDS: readonly (FrameKind | undefined)[] = kindsByCode();

function kindOf(code: number): FrameKind {
  const kind = KINDS[code];
  if (kind === undefined) throw malformed(`unknown frame kind ${code}`);
  return kind;
}

function kindsByCode(): (FrameKind | undefined)[] {
  const kinds: (FrameKind | undefined)[] = [];
  for (const [kind, code] of Object.entries(FRAME_KINDS)) kinds[code] = kind as FrameKind;
  return kinds;
}
