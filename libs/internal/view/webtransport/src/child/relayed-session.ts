/** One client's connection in the child, from the QUIC handshake until it closes. */
import { MESSAGE } from '../pipe-protocol.ts';
import { runtime, type QuicConnection, type QuicIncoming, type Transport } from './deno-api.ts';

/** A client has this long to finish the handshake, present a valid ticket and open its stream. */
const SETUP_TIMEOUT_MS = 10_000;
/** Closing a connection discards data in flight, so the last frame gets this long to arrive. */
const LINGER_MS = 1_000;
/** Data that QUIC has not accepted yet. Only a client that acknowledges unread data can reach this limit. */
const QUEUED_BYTES_MAX = 8 * 1024 * 1024;
const TICKET_LENGTH_MAX = 128;

/** Sends a message about this session to the parent, and resolves when the pipe has accepted it. */
type Notify = (type: number, payload?: Uint8Array | string) => Promise<void>;
type Writer = WritableStreamDefaultWriter<Uint8Array>;

export class RelayedSession {
  readonly #notify: Notify;
  #connection: QuicConnection | undefined;
  #transport: Transport | undefined;
  /** Defined once the parent has accepted the session. Resolves when the client has opened its stream. */
  #stream: Promise<Writer> | undefined;
  #datagrams: Writer | undefined;
  #queuedBytes = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosing = false;

  constructor(notify: Notify) {
    this.#notify = notify;
  }

  /** Whether the parent knows of this session. */
  get isAnnounced(): boolean {
    return this.#transport !== undefined;
  }

  /**
   * Resolves when the connection has ended for any reason.
   * @param admits decides after the handshake whether the client's address may continue.
   */
  async run(incoming: QuicIncoming, admits: (address: string) => boolean): Promise<void> {
    const deadline = performance.now() + SETUP_TIMEOUT_MS;
    try {
      // Deno cannot cancel a handshake. A stalled handshake ends at the idle timeout.
      const connection = await incoming.accept();
      this.#connection = connection;
      if (!admits(connection.remoteAddr.hostname)) return this.#abort();
      this.#abortAfter(deadline - performance.now());
      this.#transport = await runtime.Deno.upgradeWebTransport(connection);
      const ticket = new URL(this.#transport.url).searchParams.get('ticket') ?? '';
      await this.#notify(MESSAGE.session, ticket.slice(0, TICKET_LENGTH_MAX));
      await connection.closed;
    } catch {
      this.#abort();
    }
    this.#isClosing = true;
    clearTimeout(this.#timer);
  }

  accept(): void {
    if (this.#transport === undefined) return;
    this.#datagrams = this.#transport.datagrams.writable.getWriter();
    this.#stream = this.#openStream(this.#transport);
    this.#stream.catch(() => this.#abort());
  }

  writeStream(bytes: Uint8Array): void {
    this.#track(
      bytes.length,
      this.#stream?.then((writer) => writer.write(bytes)),
    );
  }

  sendDatagram(bytes: Uint8Array): void {
    this.#track(bytes.length, this.#datagrams?.write(bytes));
  }

  /** Closes an unauthorized session immediately, and any other after its stream has had time to drain. */
  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#stream === undefined) return this.#abort();
    this.#stream.then((writer) => writer.close()).catch(() => this.#abort());
    this.#abortAfter(LINGER_MS);
  }

  async #openStream(transport: Transport): Promise<Writer> {
    const { value: stream } = await transport.incomingBidirectionalStreams.getReader().read();
    if (stream === undefined) throw new Error('the session ended before its stream opened');
    if (!this.#isClosing) clearTimeout(this.#timer);
    this.#forward(stream.readable).then(
      () => this.close(),
      () => this.#abort(),
    );
    return stream.writable.getWriter();
  }

  /** Each chunk waits for the pipe, so QUIC flow control slows a client that sends too fast. */
  async #forward(readable: ReadableStream<Uint8Array>): Promise<void> {
    for await (const chunk of readable) if (!this.#isClosing) await this.#notify(MESSAGE.stream, chunk);
  }

  #track(length: number, written: Promise<void> | undefined): void {
    if (written === undefined) return;
    this.#queuedBytes += length;
    if (this.#queuedBytes > QUEUED_BYTES_MAX) this.#abort();
    written.then(
      () => (this.#queuedBytes -= length),
      () => this.#abort(),
    );
  }

  #abortAfter(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#abort(), delayMs);
  }

  #abort(): void {
    this.#connection?.close();
  }
}
