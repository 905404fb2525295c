/**
 * The binary format that carries live frames over one reliable stream and unreliable datagrams. Integers are
 * unsigned and little-endian. See docs/internals/formats/live-datagrams.md.
 */
import { Fault } from '@ringwatch/kernel';

/** Maximum size of a datagram, header included. Chromium accepts 1,024 bytes. */
export const DATAGRAM_BYTES_MAX = 1_000;
const DATAGRAM_HEADER_BYTES = 10;
export const DATAGRAM_PAYLOAD_BYTES_MAX = DATAGRAM_BYTES_MAX - DATAGRAM_HEADER_BYTES;
/** Maximum unacknowledged bytes of a session, and therefore the maximum size of a server frame. */
export const UNACKNOWLEDGED_BYTES_MAX = 16 * 1024 * 1024;
/** Maximum unacknowledged sequence numbers of a session. */
export const UNACKNOWLEDGED_COUNT_MAX = 65_536;
/** Maximum missing sequence numbers in one acknowledgement. */
export const MISSING_PER_ACK_MAX = 1_024;
/** The client acknowledges at least this often. */
export const ACK_EVERY_MS = 1_000;

/** Close code 1002 (RFC 6455 §7.4.1): the peer sent a malformed message. */
export const CLOSE_PROTOCOL_ERROR = 1002;
/** Close code 1009 (RFC 6455 §7.4.1): a message exceeded its size limit. */
export const CLOSE_TOO_BIG = 1009;

/** The first byte of a stream message, after its length. */
export const MessageKind = { serverFrame: 1, repair: 2, close: 3, clientFrame: 4, ack: 5 } as const;

export interface StreamMessage {
  readonly kind: number;
  readonly body: Uint8Array;
}

export interface Datagram {
  /** Datagrams and the server frames on the stream share one sequence, which starts at 1. */
  readonly sequence: number;
  /** The sequence number of the stream frame that must be delivered first, or 0. */
  readonly follows: number;
  /** The payload is fragment `index` of `count`. Fragments have consecutive sequence numbers. */
  readonly index: number;
  readonly count: number;
  readonly payload: Uint8Array;
}

/** The code and reason with which a session ended. */
export interface SessionClose {
  readonly code: number;
  readonly reason: string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

export function encodeText(text: string): Uint8Array {
  return encoder.encode(text);
}

/** @throws {Fault} if `bytes` is not UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw malformed('the text is not valid UTF-8');
  }
}

/** Encodes a stream message whose body is the 32-bit `words` followed by `tail`. */
export function encodeMessage(kind: number, words: readonly number[], tail?: Uint8Array): Uint8Array {
  const tailOffset = 5 + 4 * words.length;
  const bytes = new Uint8Array(tailOffset + (tail?.length ?? 0));
  const view = viewOf(bytes);
  view.setUint32(0, bytes.length - 4, true);
  view.setUint8(4, kind);
  for (const [index, word] of words.entries()) view.setUint32(5 + 4 * index, word, true);
  if (tail !== undefined) bytes.set(tail, tailOffset);
  return bytes;
}

/** Returns the 32-bit word number `index` of `body`. @throws {Fault} if `body` is too short. */
export function wordAt(body: Uint8Array, index: number): number {
  if (body.length < 4 * index + 4) throw malformed(`a body of ${body.length} bytes is truncated`);
  return viewOf(body).getUint32(4 * index, true);
}

export function encodeDatagram({ sequence, follows, index, count, payload }: Datagram): Uint8Array {
  const bytes = new Uint8Array(DATAGRAM_HEADER_BYTES + payload.length);
  const view = viewOf(bytes);
  view.setUint32(0, sequence, true);
  view.setUint32(4, follows, true);
  bytes.set([index, count], 8);
  bytes.set(payload, DATAGRAM_HEADER_BYTES);
  return bytes;
}

/** The payload is a copy, so the caller may reuse `bytes`. @throws {Fault} if the datagram is invalid. */
export function decodeDatagram(bytes: Uint8Array): Datagram {
  if (bytes.length > DATAGRAM_BYTES_MAX) throw oversized('a datagram', bytes.length, DATAGRAM_BYTES_MAX);
  if (bytes.length <= DATAGRAM_HEADER_BYTES) throw malformed(`a datagram has only ${bytes.length} bytes`);
  const view = viewOf(bytes);
  const [sequence, follows] = [view.getUint32(0, true), view.getUint32(4, true)];
  const [index, count] = [view.getUint8(8), view.getUint8(9)];
  if (index >= count || follows >= sequence - index)
    throw malformed(`datagram ${sequence} is fragment ${index} of ${count} and follows frame ${follows}`);
  return { sequence, follows, index, count, payload: new Uint8Array(bytes.subarray(DATAGRAM_HEADER_BYTES)) };
}

/** Splits a byte stream into messages. It buffers at most one message, of at most `bodyBytesMax` bytes. */
export class MessageReader {
  #buffer = new Uint8Array(4);
  #filled = 0;
  /** False while `#buffer` collects the length prefix. */
  #inMessage = false;

  constructor(private readonly bodyBytesMax: number) {}

  /** Yields the messages that `chunk` completes. @throws {Fault} as soon as a length prefix is invalid. */
  *read(chunk: Uint8Array): Generator<StreamMessage> {
    for (let offset = 0; offset < chunk.length;) {
      const piece = chunk.subarray(offset, offset + this.#buffer.length - this.#filled);
      this.#buffer.set(piece, this.#filled);
      this.#filled += piece.length;
      offset += piece.length;
      if (this.#filled < this.#buffer.length) return;
      const complete = this.#buffer;
      this.#buffer = new Uint8Array(this.#inMessage ? 4 : this.#checkedLength(wordAt(complete, 0)));
      this.#filled = 0;
      this.#inMessage = !this.#inMessage;
      if (!this.#inMessage) yield { kind: complete[0] as number, body: complete.subarray(1) };
    }
  }

  #checkedLength(length: number): number {
    if (length === 0) throw malformed('a stream message is empty');
    if (length - 1 > this.bodyBytesMax) throw oversized('a stream message', length - 1, this.bodyBytesMax);
    return length;
  }
}

export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let offset = 0;
  for (const piece of pieces) {
    bytes.set(piece, offset);
    offset += piece.length;
  }
  return bytes;
}

export function malformed(detail: string): Fault {
  return new Fault('data_loss', `malformed message: ${detail}`, { reason: 'frame_malformed' });
}

export function oversized(subject: string, size: number, limit: number): Fault {
  const detail = `${subject} has ${size} bytes (limit ${limit})`;
  return new Fault('resource_exhausted', detail, { reason: 'frame_too_large' });
}

/** Maps a decoding fault to the end of its session. Any other error is a bug, and is thrown again. */
export function closeFor(error: unknown): SessionClose {
  if (!(error instanceof Fault)) throw error;
  const code = error.reason === 'frame_too_large' ? CLOSE_TOO_BIG : CLOSE_PROTOCOL_ERROR;
  return { code, reason: error.detail };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
