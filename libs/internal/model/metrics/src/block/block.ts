/**
 * A block is the binary encoding in which reports are buffered, sent, logged and replicated
 * (docs/internals/formats/block.md). This file reads a block in place, without an object per report.
 *
 * 1. The constructor validates all lengths: they must add up to the block's size, and each record's size must
 *    match its fields and its schema's column count. Otherwise the whole block is rejected. The accessors
 *    therefore need no bounds checks.
 * 2. Offsets are relative to the start of the block. The block need not be aligned in memory, because
 *    received buffers are not.
 * 3. A record references its schema by index in the schema table. The table can be replaced, with keys added
 *    or omitted for a receiver, without changing a record (`gatherBlock`).
 */
import { Fault } from '@ringwatch/kernel';
import { BufferView } from '../buffer-view.ts';
import type { Labels } from '../labels.ts';
import type { Report } from '../report.ts';
import { SCHEMA_HASH_BYTES, type Schema } from '../schema.ts';
import { hostIdText } from './host-id-text.ts';

/** The only block version that this build writes and reads. */
export const BLOCK_VERSION = 1;
export const BLOCK_HEADER_BYTES = 16;
/** A schema header holds the hash, the column count and the byte length of the keys. */
export const SCHEMA_HEADER_BYTES = SCHEMA_HASH_BYTES + 8;
export const RECORD_HEADER_BYTES = 24;
/** The report has a label set, possibly empty. Without this flag, the host keeps its current labels. */
export const FLAG_LABELS = 1;
/** The report was older than the retained log when it arrived. Only brokers set this flag. */
export const FLAG_LATE = 2;
/** Size of a label's header: the lengths of its name and value. */
export const LABEL_HEADER_BYTES = 4;

/** `bytes` rounded up to a multiple of 8. */
export function padded(bytes: number): number {
  return bytes + (-bytes & 7);
}

/** An entry of a block's schema table. It is read in place, because many recent blocks stay in memory. */
export class BlockSchema {
  #hex: string | undefined;

  /** @param at the entry's offset in the block. */
  constructor(
    private readonly bytes: Buffer,
    private readonly at: number,
  ) {}

  get hash(): Buffer {
    return this.bytes.subarray(this.at, this.at + SCHEMA_HASH_BYTES);
  }

  /** The hash as in a `Schema`. */
  get hex(): string {
    this.#hex ??= this.bytes.toString('hex', this.at, this.at + SCHEMA_HASH_BYTES);
    return this.#hex;
  }

  /** Number of float64 values in each record of this schema. */
  get columns(): number {
    return this.bytes.readUInt32LE(this.at + SCHEMA_HASH_BYTES);
  }

  /** The series keys, decoded on each call. Empty if they were omitted because the receiver has them. */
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
  /** Number of records. */
  readonly count: number;
  /** Offset of the first record. Iterate with {@link next} until {@link end}. */
  readonly start: number;
  /** A view of {@link bytes}, which reads numbers several times faster than the Buffer methods. */
  readonly view: DataView;
  readonly #memory: ArrayBufferLike;

  /**
   * @throws {Fault} `unimplemented` for an unknown version, `invalid_argument` (reason `block_malformed`) for
   * inconsistent lengths.
   */
  constructor(readonly bytes: Buffer) {
    if (bytes.length < BLOCK_HEADER_BYTES) throw malformed('it is shorter than its header');
    if (bytes[0] !== BLOCK_VERSION) {
      const message = `unsupported block version ${bytes[0]}: this build reads version ${BLOCK_VERSION}`;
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

  /** Returns the offset that follows the record at `at`. */
  next(at: number): number {
    return at + this.view.getUint32(at, true);
  }

  /** Returns the index in {@link schemas} of the record's schema. */
  schemaAt(at: number): number {
    return this.view.getUint16(at + 4, true);
  }

  /** Returns the byte length of the host id, which starts at `at + RECORD_HEADER_BYTES`. */
  hostBytesAt(at: number): number {
    return this.view.getUint16(at + 6, true);
  }

  hostIdAt(at: number): string {
    const from = at + RECORD_HEADER_BYTES;
    return hostIdText(this.bytes, from, from + this.hostBytesAt(at));
  }

  /** Returns the host id as UTF-8. The buffer shares memory with the block. */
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

  /** Returns the host's reporting interval in milliseconds, or 0 if it is unknown. */
  intervalMsAt(at: number): number {
    return this.view.getUint32(at + 12, true);
  }

  /** Returns false if the report has no label set, in which case the host keeps its current labels. */
  hasLabelsAt(at: number): boolean {
    return (this.view.getUint16(at + 10, true) & FLAG_LABELS) !== 0;
  }

  /** Returns the offset of the record's labels, which {@link readLabels} decodes. */
  labelsAt(at: number): number {
    return at + RECORD_HEADER_BYTES + this.hostBytesAt(at);
  }

  labelBytesAt(at: number): number {
    return this.view.getUint16(at + 8, true);
  }

  /** Returns the offset of the record's values, which extend to the end of the record. */
  valuesAt(at: number): number {
    return at + RECORD_HEADER_BYTES + padded(this.hostBytesAt(at) + this.labelBytesAt(at));
  }

  /**
   * Decodes the record at `at`. The report's values share memory with the block.
   * @param schemas the resolved schemas, with keys, in the order of the block's schema table.
   */
  reportAt(
    at: number,
    schemas: readonly Schema[],
    decodeLabels: (bytes: Buffer) => Labels = readLabels,
  ): Report {
    const { bytes } = this;
    const labelsAt = this.labelsAt(at);
    const labelsEnd = labelsAt + this.labelBytesAt(at);
    const valuesAt = this.valuesAt(at);
    return {
      hostId: this.hostIdAt(at),
      timestamp: this.timestampAt(at),
      intervalMs: this.intervalMsAt(at),
      labels: this.hasLabelsAt(at) ? decodeLabels(bytes.subarray(labelsAt, labelsEnd)) : undefined,
      schema: schemas[this.schemaAt(at)] as Schema,
      values: new BufferView(this.#memory, bytes.byteOffset + valuesAt, this.next(at) - valuesAt),
      late: (this.view.getUint16(at + 10, true) & FLAG_LATE) !== 0,
    };
  }

  /** Validates the record lengths (invariant 1). */
  #checkLengths(): void {
    const { end } = this;
    const widths = this.schemas.map(({ columns }) => columns * 8);
    let at = this.start;
    for (let i = 0; i < this.count; i++) {
      if (at + RECORD_HEADER_BYTES > end) throw malformed(`record ${i} starts past the end of the block`);
      const width = widths[this.schemaAt(at)];
      if (width === undefined) throw malformed(`record ${i} has an out-of-range schema index`);
      if (this.next(at) !== this.valuesAt(at) + width)
        throw malformed(`the length of record ${i} does not match its fields`);
      at = this.next(at);
    }
    if (at !== end) throw malformed(`its ${this.count} records do not end at the end of the block`);
  }
}

function readTable(bytes: Buffer, count: number, end: number): BlockSchema[] {
  const schemas: BlockSchema[] = [];
  let at = BLOCK_HEADER_BYTES;
  for (let i = 0; i < count; i++) {
    if (at + SCHEMA_HEADER_BYTES > end)
      throw malformed(`schema ${i} starts past the end of the schema table`);
    const schema = new BlockSchema(bytes, at);
    at = padded(schema.keysEnd);
    if (at > end) throw malformed(`schema ${i} extends past the end of the schema table`);
    schemas.push(schema);
  }
  if (at !== end) throw malformed('the schema table has trailing bytes');
  return schemas;
}

/** Decodes the labels of a record as written by `encodeBlock`. A label that overruns `bytes` is truncated. */
export function readLabels(bytes: Buffer): Labels {
  const labels: Record<string, string> = Object.create(null);
  for (let at = 0; at + LABEL_HEADER_BYTES <= bytes.length;) {
    const nameAt = at + LABEL_HEADER_BYTES;
    const valueAt = Math.min(nameAt + bytes.readUInt16LE(at), bytes.length);
    at = Math.min(valueAt + bytes.readUInt16LE(at + 2), bytes.length);
    labels[hostIdText(bytes, nameAt, valueAt)] = hostIdText(bytes, valueAt, at);
  }
  return labels;
}

function malformed(why: string): Fault {
  return new Fault('invalid_argument', `the block is malformed: ${why}`, { reason: 'block_malformed' });
}
