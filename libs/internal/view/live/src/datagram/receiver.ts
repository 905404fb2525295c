/**
 * The client's end of a datagram session. It turns stream bytes and datagrams into server frames, each
 * exactly once. It owns no socket or timer, and runs in browsers.
 *
 * 1. A datagram waits only for its other fragments and for the stream frame that it names, not for other
 *    datagrams. {@link FrameOrder} corrects `older` and `position` accordingly.
 * 2. Arriving data triggers acknowledgements too, because browsers throttle the timers of hidden tabs.
 * 3. Invalid input sets {@link DatagramReceiver.closed} and never throws.
 */
import { Fault } from '@ringwatch/kernel';
import { encodeFrame, type ClientFrame, type ServerFrame } from '../frame.ts';
import { parseServerFrame } from '../parse-server-frame.ts';
import { FrameOrder } from './frame-order.ts';
import {
  ACK_EVERY_MS,
  closeFor,
  concatBytes,
  decodeDatagram,
  decodeText,
  encodeMessage,
  encodeText,
  malformed,
  MessageKind,
  MessageReader,
  MISSING_PER_ACK_MAX,
  oversized,
  UNACKNOWLEDGED_BYTES_MAX,
  UNACKNOWLEDGED_COUNT_MAX,
  wordAt,
  type Datagram,
  type SessionClose,
  type StreamMessage,
} from './wire.ts';

/** This much delivered data is acknowledged at once, so that the gateway does not conflate a fast reader. */
const ACK_AFTER_BYTES = 16 * 1024;
/** A loss is reported at once, unless the previous acknowledgement is more recent than this. */
const LOSS_ACK_EVERY_MS = 50;

interface Received {
  readonly size: number;
  /** Undefined for a frame on the stream. */
  readonly datagram: Datagram | undefined;
}

export class DatagramReceiver {
  readonly #reader = new MessageReader(UNACKNOWLEDGED_BYTES_MAX + 4);
  readonly #order = new FrameOrder();
  /** Everything received after sequence number `#released`. */
  readonly #received = new Map<number, Received>();
  /** Complete datagram frames, as lists of fragments, by the stream frame that they wait for. */
  readonly #waiting = new Map<number, Datagram[][]>();
  #receivedBytes = 0;
  #released = 0;
  #highest = 0;
  #lastStreamFrame = 0;
  /** The gateway knows of every loss up to this sequence number. */
  #reported = 0;
  #lossSeen = false;
  #bytesSinceAck = 0;
  #ackedAtMs = -Infinity;
  #closed: SessionClose | undefined;

  /**
   * @param write writes to the session's stream. The constructor calls it once, because the gateway sees the
   * stream only after its first byte.
   */
  constructor(private readonly write: (bytes: Uint8Array) => void) {
    this.#acknowledge();
  }

  /** Set when the gateway closed the session or sent invalid data. The caller then closes the transport. */
  get closed(): SessionClose | undefined {
    return this.#closed;
  }

  /** Sends a client frame, or its encoded text. */
  send(frame: ClientFrame | string): void {
    const text = typeof frame === 'string' ? frame : encodeFrame(frame);
    if (this.#closed === undefined) this.write(encodeMessage(MessageKind.clientFrame, [], encodeText(text)));
  }

  /** Consumes a chunk of the stream, and returns the frames to process, in order. */
  receiveStream(bytes: Uint8Array, nowMs: number): ServerFrame[] {
    return this.#consume(nowMs, (output) => {
      for (const message of this.#reader.read(bytes)) {
        this.#acceptMessage(message, output);
        if (this.#closed !== undefined) return;
      }
    });
  }

  /** Consumes a datagram, and returns the frames to process, in order. */
  receiveDatagram(bytes: Uint8Array, nowMs: number): ServerFrame[] {
    return this.#consume(nowMs, (output) => this.#acceptDatagram(decodeDatagram(bytes), output));
  }

  /** Sends an acknowledgement if one is due. Call it every 100 to 250 ms with a monotonic time. */
  tick(nowMs: number): void {
    const periodMs = this.#lossSeen ? LOSS_ACK_EVERY_MS : ACK_EVERY_MS;
    const due = nowMs - this.#ackedAtMs >= periodMs || this.#bytesSinceAck >= ACK_AFTER_BYTES;
    if (!due || this.#closed !== undefined) return;
    this.#ackedAtMs = nowMs;
    this.#acknowledge();
  }

  #consume(nowMs: number, accept: (output: ServerFrame[]) => void): ServerFrame[] {
    const output: ServerFrame[] = [];
    if (this.#closed !== undefined) return output;
    try {
      accept(output);
    } catch (error) {
      this.#closed = closeFor(error);
    }
    this.tick(nowMs);
    return output;
  }

  #acceptMessage({ kind, body }: StreamMessage, output: ServerFrame[]): void {
    if (kind === MessageKind.repair) this.#acceptDatagram(decodeDatagram(body), output);
    else if (kind === MessageKind.serverFrame) this.#acceptFrame(wordAt(body, 0), body.subarray(4), output);
    else if (kind !== MessageKind.close) throw malformed(`a gateway must not send messages of kind ${kind}`);
    else this.#closed = { code: wordAt(body, 0), reason: decodeText(body.subarray(4)) };
  }

  #acceptFrame(sequence: number, bytes: Uint8Array, output: ServerFrame[]): void {
    if (sequence <= this.#lastStreamFrame || !this.#record(sequence, bytes.length, undefined))
      throw malformed(`stream frame ${sequence} is out of order`);
    this.#lastStreamFrame = sequence;
    this.#deliver(sequence, sequence, bytes, output);
    for (const fragments of this.#waiting.get(sequence) ?? []) this.#deliverFragments(fragments, output);
    this.#waiting.delete(sequence);
  }

  #acceptDatagram(datagram: Datagram, output: ServerFrame[]): void {
    const { sequence, follows, index, count, payload } = datagram;
    if (!this.#record(sequence, payload.length, datagram)) return;
    const fragments: Datagram[] = [];
    for (let at = 0; at < count; at++) {
      const received = this.#received.get(sequence - index + at);
      if (received === undefined) return;
      if (received.datagram?.index !== at || received.datagram.count !== count)
        throw malformed(`datagram ${sequence} does not match its other fragments`);
      fragments.push(received.datagram);
    }
    if (follows <= this.#lastStreamFrame) return this.#deliverFragments(fragments, output);
    const waiting = this.#waiting.get(follows) ?? [];
    waiting.push(fragments);
    this.#waiting.set(follows, waiting);
  }

  /** Returns false for a duplicate. */
  #record(sequence: number, size: number, datagram: Datagram | undefined): boolean {
    if (sequence <= this.#released || this.#received.has(sequence)) return false;
    if (sequence - this.#released > UNACKNOWLEDGED_COUNT_MAX)
      throw malformed(`sequence number ${sequence} is too far ahead of ${this.#released}`);
    this.#receivedBytes += size;
    if (this.#receivedBytes > UNACKNOWLEDGED_BYTES_MAX)
      throw oversized('the reorder buffer', this.#receivedBytes, UNACKNOWLEDGED_BYTES_MAX);
    this.#received.set(sequence, { size, datagram });
    if (sequence > this.#highest + 1) this.#lossSeen = true;
    this.#highest = Math.max(this.#highest, sequence);
    return true;
  }

  #deliverFragments(fragments: readonly Datagram[], output: ServerFrame[]): void {
    const { sequence, count } = fragments[0] as Datagram;
    this.#deliver(
      sequence,
      sequence + count - 1,
      concatBytes(fragments.map(({ payload }) => payload)),
      output,
    );
  }

  #deliver(first: number, last: number, bytes: Uint8Array, output: ServerFrame[]): void {
    this.#order.deliver(first, last, parseKnownFrame(bytes), output);
    while (this.#released < this.#order.delivered) {
      const size = this.#received.get(++this.#released)?.size ?? 0;
      this.#received.delete(this.#released);
      this.#receivedBytes -= size;
      this.#bytesSinceAck += size;
    }
  }

  /** Each loss is listed once, since the stream is reliable. A long list continues in the next message. */
  #acknowledge(): void {
    const missing: number[] = [];
    this.#reported = Math.max(this.#reported, this.#released);
    while (this.#reported < this.#highest && missing.length < MISSING_PER_ACK_MAX)
      if (!this.#received.has(++this.#reported)) missing.push(this.#reported);
    this.#lossSeen = this.#reported < this.#highest;
    this.#bytesSinceAck = 0;
    this.write(encodeMessage(MessageKind.ack, [this.#released, this.#reported, ...missing]));
  }
}

/** Returns undefined for a frame type of a newer gateway, which clients must ignore. */
function parseKnownFrame(bytes: Uint8Array): ServerFrame | undefined {
  try {
    return parseServerFrame(decodeText(bytes));
  } catch (error) {
    if (error instanceof Fault && error.reason === 'frame_unknown_type') return undefined;
    throw error;
  }
}
