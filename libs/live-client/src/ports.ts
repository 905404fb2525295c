/** The I/O that a client needs. Each platform supplies it, and tests and simulations replace it. */

export interface Credentials {
  readonly token?: string | undefined;
  /** PEM certificates to trust instead of the system's. Node.js only. */
  readonly ca?: string | undefined;
  /** Further options of `tls.connect`, such as a client certificate. Node.js only. */
  readonly tls?: object | undefined;
}

/** Callbacks of a WebSocket. They must not be called before {@link OpenSocket} has returned. */
export interface SocketEvents {
  message(text: string): void;
  /** `code` is the WebSocket close code, or the HTTP status of a rejected upgrade. */
  closed(code: number, reason: string): void;
}

export type OpenSocket = (
  url: string,
  events: SocketEvents,
  credentials: Credentials,
) => { send(text: string): void; close(): void };

/** The address of a WebTransport session. The URL includes the ticket, and the hashes are base64. */
export interface SessionTarget {
  readonly url: string;
  readonly certificateHashes: readonly { readonly algorithm: string; readonly value: string }[];
}

/** Callbacks of a WebTransport session. They must not be called before {@link OpenSession} has returned. */
export interface SessionEvents {
  stream(bytes: Uint8Array): void;
  datagram(bytes: Uint8Array): void;
  closed(reason: string): void;
}

/** Opens a session with one bidirectional stream. `send` buffers its bytes until the stream is open. */
export type OpenSession = (
  target: SessionTarget,
  events: SessionEvents,
) => { send(bytes: Uint8Array): void; close(): void };

export interface Platform {
  readonly openSocket: OpenSocket;
  /** Undefined if the platform has no WebTransport. */
  readonly openSession: OpenSession | undefined;
}
