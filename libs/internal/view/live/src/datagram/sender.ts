/**
 * The gateway's end of a datagram session. To the hub it is an ordinary viewer. It owns no socket or timer.
 *
 * 1. Every datagram is retained until the client acknowledges it, and counts as unsent until then. So do the
 *    frames on the stream, because the transport accepts megabytes for a stalled reader.
 * 2. A datagram is repaired (sent again on the stream) at most once: when the client lists it as missing,
 *    after REPAIR_AFTER_MS without an acknowledgement, or before a barrier frame.
 * 3. Invalid input closes the session and never throws. The close code and reason are the last message.
 * 4. Ticks send the copies that {@link Redundancy} chooses, so most losses need no repair.
 */
import { TokenBucket } from '@ringwatch/kernel';
import { CLOSE_GOING_AWAY, CLOSE_POLICY, CLOSE_TRY_AGAIN, FRAME_SIZE_MAX } from '../limits.ts';
import { Redundancy } from './redundancy.ts';
import { routeFrame } from './route.ts';
import {
  ACK_EVERY_MS,
  closeFor,
  DATAGRAM_PAYLOAD_BYTES_MAX,
  decodeText,
  encodeDatagram,
  encodeMessage,
  encodeText,
  malformed,
  MessageKind,
  MessageReader,
  MISSING_PER_ACK_MAX,
  UNACKNOWLEDGED_BYTES_MAX,
  UNACKNOWLEDGED_COUNT_MAX,
  wordAt,
  type SessionClose,
} from './wire.ts';

/** The client cannot detect the loss of the last datagrams, so they are repaired after this time. */
export const REPAIR_AFTER_MS = ACK_EVERY_MS + 500;
/** Rate limit and burst size for acknowledgements. */
export const ACKS_PER_SECOND_MAX = 1_000;
const SEQUENCE_MAX = 0xff_ff_ff_ff;

/** The transport of one session. */
export interface DatagramPort {
  stream(bytes: Uint8Array): void;
  datagram(bytes: Uint8Array): void;
  /** Called once. The transport must deliver the bytes already on the stream before it ends the session. */
  close(): void;
}

interface Unacknowledged {
  readonly size: number;
  /** Undefined for a frame on the stream. */
  readonly datagram: Uint8Array | undefined;
  readonly sentMs: number;
}

export class DatagramSender {
  readonly #reader = new MessageReader(FRAME_SIZE_MAX);
  readonly #acks = new TokenBucket(ACKS_PER_SECOND_MAX, 0, ACKS_PER_SECOND_MAX);
  readonly #unacknowledged = new Map<number, Unacknowledged>();
  readonly #redundancy = new Redundancy();
  #bufferedBytes = 0;
  #sent = 0;
  #acknowledged = 0;
  /** Every datagram up to this sequence number has been received or repaired. */
  #secured = 0;
  #follows = 0;
  #nowMs: number | undefined;
  #closed: SessionClose | undefined;

  /** @param requestTick asks for an early {@link tick}, because copies are waiting. */
  constructor(
    private readonly port: DatagramPort,
    private readonly requestTick: () => void = () => undefined,
  ) {}

  /** The bytes that the client has not acknowledged. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** Why the session was closed; undefined while it is open. */
  get closed(): SessionClose | undefined {
    return this.#closed;
  }

  /** Sends one encoded server frame. */
  send(data: string | Uint8Array): void {
    if (this.#closed !== undefined) return;
    const route = routeFrame(data);
    if (route.via === 'datagrams') {
      for (const part of route.parts) this.#sendFragments(part);
      if (this.#redundancy.hasCopies) this.requestTick();
      return;
    }
    if (route.barrier) this.#repairUpTo(this.#sent);
    if (!this.#retain(route.bytes.length, undefined)) return;
    if (route.awaited) this.#follows = this.#sent;
    this.port.stream(encodeMessage(MessageKind.serverFrame, [this.#sent], route.bytes));
  }

  /** Sends the code and reason on the stream, since browsers do not report QUIC's, and closes the port. */
  close(code: number, reason: string): void {
    if (this.#closed !== undefined) return;
    this.#closed = { code, reason };
    this.#unacknowledged.clear();
    this.#bufferedBytes = 0;
    this.port.stream(encodeMessage(MessageKind.close, [code], encodeText(reason)));
    this.port.close();
  }

  /** Consumes bytes of the client's stream, and returns the client frames that they complete. */
  receive(bytes: Uint8Array): string[] {
    if (this.#closed !== undefined) return [];
    const frames: string[] = [];
    try {
      for (const { kind, body } of this.#reader.read(bytes)) {
        if (kind === MessageKind.clientFrame) frames.push(decodeText(body));
        else if (kind === MessageKind.ack) this.#receiveAck(body);
        else throw malformed(`a client must not send messages of kind ${kind}`);
        if (this.#closed !== undefined) break;
      }
    } catch (error) {
      const { code, reason } = closeFor(error);
      this.close(code, reason);
    }
    return this.#closed === undefined ? frames : [];
  }

  /** Sends copies, and repairs overdue datagrams. Call it every 100 to 250 ms with a monotonic time. */
  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    let overdue = this.#secured;
    while ((this.#unacknowledged.get(overdue + 1)?.sentMs ?? Infinity) <= nowMs - REPAIR_AFTER_MS) overdue++;
    this.#repairUpTo(overdue);
    if (this.#closed !== undefined || !this.#redundancy.hasCopies) return;
    for (const copy of this.#redundancy.flush(nowMs)) this.port.datagram(copy);
    if (this.#redundancy.hasCopies) this.requestTick();
  }

  #sendFragments(part: Uint8Array): void {
    const count = Math.ceil(part.length / DATAGRAM_PAYLOAD_BYTES_MAX);
    for (let index = 0; index < count; index++) {
      const start = index * DATAGRAM_PAYLOAD_BYTES_MAX;
      const payload = part.subarray(start, start + DATAGRAM_PAYLOAD_BYTES_MAX);
      const bytes = encodeDatagram({
        sequence: this.#sent + 1,
        follows: this.#follows,
        index,
        count,
        payload,
      });
      if (!this.#retain(payload.length, bytes)) return;
      this.port.datagram(bytes);
      this.#redundancy.add(bytes, this.#nowMs ?? 0);
    }
  }

  /** Assigns the next sequence number. Returns false if the session is closed, or a limit closes it. */
  #retain(size: number, datagram: Uint8Array | undefined): boolean {
    if (
      this.#bufferedBytes + size > UNACKNOWLEDGED_BYTES_MAX ||
      this.#unacknowledged.size >= UNACKNOWLEDGED_COUNT_MAX
    )
      this.close(CLOSE_TRY_AGAIN, 'too much unacknowledged data; reconnect, or use narrower filters');
    if (this.#sent === SEQUENCE_MAX)
      this.close(CLOSE_GOING_AWAY, 'sequence numbers are exhausted; reconnect');
    if (this.#closed !== undefined) return false;
    this.#unacknowledged.set(++this.#sent, { size, datagram, sentMs: this.#nowMs ?? -Infinity });
    this.#bufferedBytes += size;
    return true;
  }

  #receiveAck(body: Uint8Array): void {
    const nowMs = this.#nowMs ?? 0;
    if (!this.#acks.tryTake(1, nowMs))
      return this.close(CLOSE_POLICY, `more than ${ACKS_PER_SECOND_MAX} acknowledgements per second`);
    const [delivered, highest] = [wordAt(body, 0), wordAt(body, 1)];
    const count = body.length / 4 - 2;
    if (!Number.isInteger(count) || count > MISSING_PER_ACK_MAX)
      throw malformed(`an acknowledgement has an invalid length of ${body.length} bytes`);
    if (delivered < this.#acknowledged || delivered > highest || highest > this.#sent)
      throw malformed(
        `acknowledgement ${delivered}..${highest} is outside ${this.#acknowledged}..${this.#sent}`,
      );
    for (let index = 0, previous = delivered; index < count; index++) {
      const missing = wordAt(body, 2 + index);
      if (missing <= previous || missing > highest)
        throw malformed(`missing sequence number ${missing} is outside ${previous + 1}..${highest}`);
      if (missing > this.#secured) this.#repair(missing);
      previous = missing;
    }
    if (count > 0) this.#redundancy.recordLoss(nowMs);
    const unseenSinceMs = this.#unacknowledged.get(highest + 1)?.sentMs ?? nowMs;
    this.#redundancy.recordLag(nowMs - unseenSinceMs, nowMs);
    this.#secured = Math.max(this.#secured, highest);
    while (this.#acknowledged < delivered) {
      this.#bufferedBytes -= this.#unacknowledged.get(++this.#acknowledged)?.size ?? 0;
      this.#unacknowledged.delete(this.#acknowledged);
    }
  }

  #repairUpTo(sequence: number): void {
    while (this.#secured < sequence) this.#repair(++this.#secured);
  }

  #repair(sequence: number): void {
    const datagram = this.#unacknowledged.get(sequence)?.datagram;
    if (datagram !== undefined) this.port.stream(encodeMessage(MessageKind.repair, [], datagram));
  }
}
