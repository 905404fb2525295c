/**
 * A block: reports as bytes, the one form in which they are buffered, sent, logged and replicated. Drawn in
 * docs/internals/formats/block.md. This file reads one in place, without an object per report.
 *
 * 1. Lengths add up to the last byte, and each record is as long as its own lengths and its schema's count of
 *    columns say; else the whole block is refused. What was opened can be read without further checks.
 * 2. Places count from the block's start and need no alignment in memory: received bytes never have any.
 * 3. A record names its schema by place. The table can be replaced, keys added or left out for a receiver,
 *    without touching a record (`gatherBlock`).
 */
import { Fault } from '@ringwatch/kernel';
import { BufferView } from '../buffer-view.ts';
import type { Labels } from '../labels.ts';
import type { Report } from '../report.ts';
import { SCHEMA_HASH_BYTES, type Schema } from '../schema.ts';
import { hostIdText } from './host-id-text.ts';

/** The version that this build writes, and all that it reads. */
export const BLOCK_VERSION = 1;
export const BLOCK_HEADER_BYTES = 16;
/** A schema's hash, the count of its columns, the bytes of its keys. */
export const SCHEMA_HEADER_BYTES = SCHEMA_HASH_BYTES + 8;
export const RECORD_HEADER_BYTES = 24;
/** The report states labels, perhaps none; without the flag the host keeps those that it has. */
export const FLAG_LABELS = 1;
/** The report came later than the log reached back. Written by brokers only. */
export const FLAG_LATE = 2;
/** Bytes of a label's two lengths. */
export const LABEL_HEADER_BYTES = 4;

/** `bytes` rounded up to a multiple of 8. */
export function padded(bytes: number): number {
  return bytes + (-bytes & 7);
}

/** An entry of a block's table, read in place: recent blocks stay in memory, each with a table. */
export class BlockSchema {
  /** @param at where it begins in the block. */
  constructor(
    private readonly bytes: Buffer,
    private readonly at: number,
  ) {}

  get hash(): Buffer {
    return this.bytes.subarray(this.at, this.at + SCHEMA_HASH_BYTES);
  }

  /** Float64 values of each of its records. */
  get columns(): number {
    return this.bytes.readUInt32LE(this.at + SCHEMA_HASH_BYTES);
  }

  /** Empty when the block leaves them out, because its receiver has them. Decoded at each call. */
  get keys(): readonly string[] {
    const { keysAt, keysEnd } = this;
    return keysEnd === keysAt ? [] : this.bytes.toString('utf8', keysAt, keysEnd).split('\n');
  }

  get keysAt(): number {
    return this.at + SCHEMA_HEADER_BYTES;
  }

  get keysEnd(): number {
    return this.keysAt + this.bytes.readUInt32LE(this.at + SCHEMA_HASH_BYTES + 4);
  }
}

export class Block {
  readonly schemas: readonly BlockSchema[];
  /** Records. */
  readonly count: number;
  /** Place of the first record; places go on until {@link end} by {@link next}. */
  readonly start: number;
  /** Of {@link bytes}: numbers are read several times faster by it. */
  readonly view: DataView;
  readonly #memory: ArrayBufferLike;

  /**
   * @throws {Fault} `unimplemented` for an unknown version, `invalid_argument` (reason `block_malformed`) for
   *   bytes that do not fit their own lengths.
   */
  constructor(readonly bytes: Buffer) {
    if (bytes.length < BLOCK_HEADER_BYTES) throw malformed('it is shorter than its header');
    if (bytes[0] !== BLOCK_VERSION) {
      const message = `a block of version ${bytes[0]}: this build reads version ${BLOCK_VERSION}`;
      throw new Fault('unimplemented', message, { reason: 'block_version' });
    }
    this.start = BLOCK_HEADER_BYTES + bytes.readUInt32LE(8);
    if (this.start % 8 !== 0 || this.start + bytes.readUInt32LE(12) !== bytes.length) {
      throw malformed(`its lengths do not add up to its ${bytes.length} bytes`);
    }
    this.schemas = readTable(bytes, bytes.readUInt16LE(2), this.start);
    this.count = bytes.readUInt32LE(4);
    this.#memory = bytes.buffer;
    this.view = new DataView(this.#memory, bytes.byteOffset, bytes.length);
    this.#checkLengths();
  }

  get end(): number {
    return this.bytes.length;
  }

  /** The place after the record at `at`. */
  next(at: number): number {
    return at + this.view.getUint32(at, true);
  }

  /** Place of the schema of the record at `at` in {@link schemas}. */
  schemaAt(at: number): number {
    return this.view.getUint16(at + 4, true);
  }

  /** Bytes of the host id, which stands at `at + RECORD_HEADER_BYTES`. */
  hostBytesAt(at: number): number {
    return this.view.getUint16(at + 6, true);
  }

  hostIdAt(at: number): string {
    const from = at + RECORD_HEADER_BYTES;
    return hostIdText(this.bytes, from, from + this.hostBytesAt(at));
  }

  /** UTF-8, in the block's memory. */
  hostIdBytesAt(at: number): Buffer {
    return new BufferView(
      this.#memory,
      this.bytes.byteOffset + at + RECORD_HEADER_BYTES,
      this.hostBytesAt(at),
    );
  }

  /** Unix seconds. */
  timestampAt(at: number): number {
    return this.view.getFloat64(at + 16, true);
  }

  /** How often the host reports, milliseconds; 0 when unknown. */
  intervalMsAt(at: number): number {
    return this.view.getUint32(at + 12, true);
  }

  /** False when the report says nothing of labels: the host keeps those that it has. */
  hasLabelsAt(at: number): boolean {
    return (this.view.getUint16(at + 10, true) & FLAG_LABELS) !== 0;
  }

  /** Where the labels of the record at `at` begin, as {@link readLabels} takes them. */
  labelsAt(at: number): number {
    return at + RECORD_HEADER_BYTES + this.hostBytesAt(at);
  }

  labelBytesAt(at: number): number {
    return this.view.getUint16(at + 8, true);
  }

  /** Where the values of the record at `at` begin; they end with it. */
  valuesAt(at: number): number {
    return at + RECORD_HEADER_BYTES + padded(this.hostBytesAt(at) + this.labelBytesAt(at));
  }

  /**
   * The record at `at` as a report, whose values share memory with the block.
   * @param schemas those of the table, in its order, with their keys.
   */
  reportAt(at: number, schemas: readonly Schema[]): Report {
    const { bytes } = this;
    const labelsAt = this.labelsAt(at);
    const labelsEnd = labelsAt + this.labelBytesAt(at);
    const valuesAt = this.valuesAt(at);
    return {
      hostId: this.hostIdAt(at),
      timestamp: this.timestampAt(at),
      intervalMs: this.intervalMsAt(at),
      labels: this.hasLabelsAt(at) ? readLabels(bytes.subarray(labelsAt, labelsEnd)) : undefined,
      schema: schemas[this.schemaAt(at)] as Schema,
      values: new BufferView(this.#memory, bytes.byteOffset + valuesAt, this.next(at) - valuesAt),
      late: (this.view.getUint16(at + 10, true) & FLAG_LATE) !== 0,
    };
  }

  /** Invariant 1, for the records. */
  #checkLengths(): void {
    const { end } = this;
    const widths = this.schemas.map(({ columns }) => columns * 8);
    let at = this.start;
    for (let i = 0; i < this.count; i++) {
      if (at + RECORD_HEADER_BYTES > end) throw malformed(`record ${i} begins behind its end`);
      const width = widths[this.schemaAt(at)];
      if (width === undefined) throw malformed(`record ${i} names a schema that its table lacks`);
      if (this.next(at) !== this.valuesAt(at) + width)
        throw malformed(`record ${i} is not as long as its parts`);
      at = this.next(at);
    }
    if (at !== end) throw malformed(`its ${this.count} records do not end with it`);
  }
}

function readTable(bytes: Buffer, count: number, end: number): BlockSchema[] {
  const schemas: BlockSchema[] = [];
  let at = BLOCK_HEADER_BYTES;
  for (let i = 0; i < count; i++) {
    if (at + SCHEMA_HEADER_BYTES > end) throw malformed(`schema ${i} begins behind its table`);
    const schema = new BlockSchema(bytes, at);
    at = padded(schema.keysEnd);
    if (at > end) throw malformed(`schema ${i} ends behind its table`);
    schemas.push(schema);
  }
  if (at !== end) throw malformed('its schemas do not fill their table');
  return schemas;
}

/** Labels of a record, as `encodeBlock` wrote them; what does not fit its lengths is cut off. */
export function readLabels(bytes: Buffer): Labels {
  const labels: Record<string, string> = Object.create(null);
  for (let at = 0; at + LABEL_HEADER_BYTES <= bytes.length;) {
    const nameAt = at + LABEL_HEADER_BYTES;
    const valueAt = nameAt + bytes.readUInt16LE(at);
    at = valueAt + bytes.readUInt16LE(at + 2);
    labels[bytes.toString('utf8', nameAt, valueAt)] = bytes.toString('utf8', valueAt, at);
  }
  return labels;
}

function malformed(why: string): Fault {
  return new Fault('invalid_argument', `the block is malformed: ${why}`, { reason: 'block_malformed' });
}
