/**
 * The messages on the child's standard input and output. Each has a 9-byte header: the type (1 byte), the
 * session id and the payload's length (4 bytes each, big-endian). Messages about the process use session 0.
 * Both ends come from the same build, so the protocol has no version.
 */

export const MESSAGE = {
  /** To the child: listen with this {@link ListenRequest} (JSON). Open sessions continue. */
  listen: 1,
  /** To the child: the session is authorized, so start reading its stream. */
  accept: 2,
  /** To the child: send one datagram. */
  datagram: 3,
  /** In both directions: bytes of the session's stream. */
  stream: 4,
  /** To the child: flush the stream and close the session. From the child: the session has ended. */
  close: 5,
  /** From the child, once it listens and then every second: a {@link ChildStatus} (JSON). */
  status: 6,
  /** From the child: a client has opened a session. The payload is the ticket in its URL. */
  session: 7,
} as const;

export interface ListenRequest {
  readonly hostname: string;
  readonly port: number;
  readonly cert: string;
  readonly key: string;
}

export interface ChildStatus {
  readonly port: number;
  readonly residentBytes: number;
  /** Connections that were refused or timed out before authorization, since the previous status. */
  readonly dropped: number;
}

export interface PipeMessage {
  readonly type: number;
  readonly session: number;
  readonly payload: Uint8Array;
}

/** The child's exit codes for expected failures. */
export const CHILD_EXIT = { portTaken: 10, memoryLimit: 11 } as const;
/** Longer stream data is split into several messages. */
export const PAYLOAD_BYTES_MAX = 1024 * 1024;
const HEADER_BYTES = 9;

export function encodeMessage(type: number, session: number, payload: Uint8Array | string = ''): Uint8Array {
  const body = typeof payload === 'string' ? new TextEncoder().encode(payload) : payload;
  const bytes = new Uint8Array(HEADER_BYTES + body.length);
  const header = new DataView(bytes.buffer);
  header.setUint8(0, type);
  header.setUint32(1, session);
  header.setUint32(5, body.length);
  bytes.set(body, HEADER_BYTES);
  return bytes;
}

export function textOf({ payload }: PipeMessage): string {
  return new TextDecoder().decode(payload);
}

/** Reassembles messages from the chunks of a pipe. Each payload has a buffer of its own. */
export class MessageDecoder {
  readonly #header = new Uint8Array(HEADER_BYTES);
  readonly #fields = new DataView(this.#header.buffer);
  /** Undefined while the header is incomplete. */
  #payload: Uint8Array | undefined;
  #filled = 0;

  /** @throws {RangeError} if a header announces more than {@link PAYLOAD_BYTES_MAX}. */
  push(chunk: Uint8Array): PipeMessage[] {
    const messages: PipeMessage[] = [];
    for (let offset = 0; ;) {
      const target = this.#payload ?? this.#header;
      const part = chunk.subarray(offset, offset + target.length - this.#filled);
      target.set(part, this.#filled);
      offset += part.length;
      this.#filled += part.length;
      if (this.#filled < target.length) return messages;
      this.#filled = 0;
      if (this.#payload === undefined) this.#payload = this.#allocatePayload();
      else {
        messages.push({
          type: this.#fields.getUint8(0),
          session: this.#fields.getUint32(1),
          payload: target,
        });
        this.#payload = undefined;
      }
    }
  }

  #allocatePayload(): Uint8Array {
    const length = this.#fields.getUint32(5);
    if (length <= PAYLOAD_BYTES_MAX) return new Uint8Array(length);
    throw new RangeError(`cannot decode a pipe message of ${length} bytes (limit ${PAYLOAD_BYTES_MAX})`);
  }
}
