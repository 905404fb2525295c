import type { ChildProcess } from './child-process.ts';
import { MESSAGE, PAYLOAD_BYTES_MAX } from './pipe-protocol.ts';

export interface SessionHandler {
  /** Receives the next bytes of the client's stream. */
  receive(bytes: Uint8Array): void;
  /** Called once when the session has ended, and never from within a call of a session's method. */
  closed(): void;
}

/** A session with a valid ticket. It has one reliable stream, which the client opens, and sends datagrams. */
export interface WebTransportSession {
  /** False after {@link close}, and after the client or the child has gone. */
  readonly isOpen: boolean;
  /** Starts the exchange of data. Precondition: {@link isOpen}. */
  accept(handler: SessionHandler): void;
  stream(bytes: Uint8Array): void;
  datagram(bytes: Uint8Array): void;
  /** Ends the session. Stream data that was already written has one second to arrive. */
  close(): void;
}

/** The parent's end of a session in the child. */
export class PipedSession implements WebTransportSession {
  readonly #child: ChildProcess;
  readonly #id: number;
  #handler: SessionHandler | undefined;
  #isOpen = true;

  constructor(child: ChildProcess, id: number) {
    this.#child = child;
    this.#id = id;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  accept(handler: SessionHandler): void {
    this.#handler = handler;
    this.#send(MESSAGE.accept);
  }

  stream(bytes: Uint8Array): void {
    for (let offset = 0; offset < bytes.length; offset += PAYLOAD_BYTES_MAX)
      this.#send(MESSAGE.stream, bytes.subarray(offset, offset + PAYLOAD_BYTES_MAX));
  }

  datagram(bytes: Uint8Array): void {
    this.#send(MESSAGE.datagram, bytes);
  }

  close(): void {
    this.#send(MESSAGE.close);
    this.#isOpen = false;
  }

  deliver(bytes: Uint8Array): void {
    if (this.#isOpen) this.#handler?.receive(bytes);
  }

  /** Records that the connection has ended. */
  end(): void {
    this.#isOpen = false;
    this.#handler?.closed();
  }

  #send(type: number, payload?: Uint8Array): void {
    if (this.#isOpen) this.#child.send(type, this.#id, payload);
  }
}
