/** Encodes the feed, and sends it in batches. Hot path, on the thread that acknowledges writes. */
import type { Clock } from '@ringwatch/kernel';
import type { Schema } from '@ringwatch/metrics';
import { Operation, type FeedBatch, type FeedEvent } from './feed-protocol.ts';

/** The query thread applies a batch of this size in a few milliseconds. */
const BATCH_BYTES = 512 * 1024;
/** The size that an event, and each series key in it, counts as. */
const ITEM_BYTES = 128;
const ACKNOWLEDGE_EVERY_BYTES = 4 * 1024 * 1024;
/** Beyond this number of keys, both threads drop their schemas. */
const SCHEMA_KEYS_MAX = 250_000;

export class FeedWriter {
  /** Valid until the next {@link reserve}. */
  cells = new Float64Array(BATCH_BYTES / 8);
  /** The same memory as `cells`. */
  bytes = new Uint8Array(this.cells.buffer);
  sentBytes = 0;
  #length = 0;
  #events: FeedEvent[] = [];
  #eventBytes = 0;
  #acknowledgeAtBytes = ACKNOWLEDGE_EVERY_BYTES;
  /** By hash. */
  readonly #schemas = new Map<string, number>();
  #schemaKeys = 0;
  #lastNumber = 0;

  constructor(
    private readonly send: (batch: FeedBatch) => void,
    readonly clock: Pick<Clock, 'nowMs'>,
  ) {}

  /** A number for a new origin or schema. */
  nextNumber(): number {
    this.#lastNumber++;
    return this.#lastNumber;
  }

  /** Begins an operation. The caller must fill its `count` cells at once. @returns the first cell. */
  reserve(operation: number, count: number): number {
    if (8 * (this.#length + 1 + count) + this.#eventBytes > BATCH_BYTES) this.flush();
    if (1 + count > this.cells.length) {
      this.cells = new Float64Array(1 + count);
      this.bytes = new Uint8Array(this.cells.buffer);
    }
    const at = this.#length;
    this.cells[at] = operation;
    this.#length += 1 + count;
    return at + 1;
  }

  event(event: FeedEvent): void {
    this.reserve(Operation.event, 0);
    this.#events.push(event);
    this.#eventBytes += ITEM_BYTES;
    if (event.type === 'past')
      this.#eventBytes += ITEM_BYTES * (event.past.runs.length + event.past.periods.length);
    if ('keys' in event)
      for (const { length } of event.keys) this.#eventBytes += Math.max(ITEM_BYTES, length);
  }

  /** Sends the schema if the query thread lacks it. */
  schemaNumber({ hash, keys }: Schema): number {
    const known = this.#schemas.get(hash);
    if (known !== undefined) return known;
    if (this.#schemaKeys > SCHEMA_KEYS_MAX) {
      this.#schemas.clear();
      this.#schemaKeys = 0;
      this.event({ type: 'drop-schemas' });
    }
    const schema = this.nextNumber();
    this.#schemas.set(hash, schema);
    this.#schemaKeys += keys.length;
    this.event({ type: 'schema', schema, keys });
    return schema;
  }

  flush(): void {
    if (this.#length > 0) this.heartbeat();
  }

  /** Sends a batch even if it is empty, so that the head's time advances. */
  heartbeat(): void {
    const batch = { nowMs: this.clock.nowMs(), cells: this.#takeCells(), events: this.#events };
    this.sentBytes += 8 * this.#length + this.#eventBytes;
    this.#length = 0;
    this.#events = [];
    this.#eventBytes = 0;
    if (this.sentBytes < this.#acknowledgeAtBytes) return this.send(batch);
    this.#acknowledgeAtBytes = this.sentBytes + ACKNOWLEDGE_EVERY_BYTES;
    this.send({ ...batch, sentBytes: this.sentBytes });
  }

  /** Gives a well-filled buffer away, and copies from any other. */
  #takeCells(): Float64Array {
    const used = this.cells.subarray(0, this.#length);
    if (used.byteLength < BATCH_BYTES / 2) return used.slice();
    this.bytes = Buffer.allocUnsafeSlow(BATCH_BYTES);
    this.cells = new Float64Array(this.bytes.buffer);
    return used;
  }
}
