/**
 * A chunk holds consecutive reports of one host and one schema, compressed by column
 * (docs/internals/formats/chunk.md). This file and its imports use no Node APIs, so browsers can read chunks.
 *
 * 1. Compression is lossless, bit for bit, except that all NaNs decode to one NaN.
 * 2. The checksum and the length field detect modified and truncated chunks.
 * 3. A maliciously crafted chunk costs at most {@link ROWS_MAX} values of memory per requested column.
 * 4. Each column can be decoded without the others.
 *
 * Tested by chunk.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { ByteReader } from './byte-reader.ts';
import { crc32 } from './checksum.ts';
import { ROWS_MAX } from './column-format.ts';
import { readColumn } from './read-column.ts';

export const CHUNK_VERSION = 1;
export const CHUNK_HEADER_BYTES = 30;
export const CHECKSUM_BYTES = 4;
/** Number of built-in columns, which precede the schema's columns: timestamps, intervals and marks. */
export const OWN_COLUMNS = 3;
const OWN = { timestamps: 0, intervals: 1, marks: 2 } as const;
const HASH_AT = 14;
const HASH_BYTES = 16;
const HEX_DIGITS = '0123456789abcdef';

export class Chunk {
  /** Number of reports. */
  readonly rows: number;
  /** Number of series keys in the schema. */
  readonly columns: number;
  /** Retention of each report, in seconds from its timestamp. */
  readonly lifetimeSeconds: number;
  readonly #view: DataView;
  /** The offset of each column, built-in columns first, followed by the offset of the labels. */
  readonly #starts: readonly number[];

  /**
   * @param checksum a CRC-32 implementation. The one in `node:zlib` is faster than the default.
   * @throws {Fault} `unimplemented` for an unknown version, `data_loss` for a corrupt chunk.
   */
  constructor(
    readonly bytes: Uint8Array,
    checksum: (bytes: Uint8Array) => number = crc32,
  ) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const end = bytes.length - CHECKSUM_BYTES;
    if (chunkBytes(bytes, 0) !== bytes.length) throw corrupt('it is truncated or has trailing bytes');
    if (this.#view.getUint32(end, true) !== checksum(bytes.subarray(0, end)))
      throw corrupt('checksum mismatch');
    this.rows = this.#view.getUint16(2, true);
    this.lifetimeSeconds = this.#view.getUint32(8, true);
    this.columns = this.#view.getUint16(12, true);
    if (this.rows === 0 || this.rows > ROWS_MAX)
      throw corrupt(`it has ${this.rows} rows, expected 1 to ${ROWS_MAX}`);
    this.#starts = this.#readDirectory(end);
  }

  /** The schema hash, in hex. */
  get schemaHash(): string {
    return chunkSchemaHash(this.bytes);
  }

  /** Unix seconds, ascending. */
  timestamps(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.timestamps, into);
  }

  /** The reporting interval of each report in milliseconds, or 0 if it is unknown. */
  intervals(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.intervals, into);
  }

  /**
   * The mark of each report: bit 0 is the late flag, and the remaining bits are the 1-based index of its
   * label set in {@link labels} (0 if it has none).
   */
  marks(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.marks, into);
  }

  /** Decodes the values of the schema's key at `index` into the start of `into`. Absent values are NaN. */
  column(index: number, into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN_COLUMNS + index, into);
  }

  /** The distinct label sets of the reports, each as JSON `[name, value]` pairs sorted by name. */
  get labels(): readonly string[] {
    const labels: string[] = [];
    const from = new ByteReader(this.#view, this.#starts.at(-1) as number);
    const end = this.bytes.length - CHECKSUM_BYTES;
    while (from.at < end) {
      const bytes = from.varint();
      if (from.at + bytes > end) throw corrupt('its labels extend past its end');
      labels.push(new TextDecoder().decode(this.bytes.subarray(from.at, from.at + bytes)));
      from.at += bytes;
    }
    return labels;
  }

  #read(column: number, into: Float64Array): Float64Array {
    try {
      const at = this.#starts[column] as number;
      const same = readColumn(new ByteReader(this.#view, at), into, this.rows);
      if (same === undefined) return into;
      const other = this.#starts[same] ?? at;
      if (same < column && readColumn(new ByteReader(this.#view, other), into, this.rows) === undefined)
        return into;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
    throw corrupt(`column ${column} cannot be read`);
  }

  #readDirectory(end: number): number[] {
    const starts = [0];
    const from = new ByteReader(this.#view, CHUNK_HEADER_BYTES);
    let bytes = 0;
    try {
      for (let i = 0; i < OWN_COLUMNS + this.columns && bytes <= end; i++) {
        bytes += from.varint();
        starts.push(bytes);
      }
    } catch {
      throw corrupt('its directory cannot be read');
    }
    if (from.at + bytes > end) throw corrupt('its columns extend past its end');
    for (let i = 0; i < starts.length; i++) starts[i] = (starts[i] as number) + from.at;
    return starts;
  }
}

/**
 * Splits a stored value into its concatenated chunks. If a chunk is truncated or has an unknown version, the
 * rest of the value becomes the last element, and opening that element throws the specific fault.
 */
export function splitChunks(value: Uint8Array): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < value.length;) {
    const end = Math.min(endOfChunk(value, at), value.length);
    chunks.push(value.subarray(at, end));
    at = end;
  }
  return chunks;
}

function endOfChunk(value: Uint8Array, at: number): number {
  try {
    return at + chunkBytes(value, at);
  } catch {
    return Infinity;
  }
}

/** Returns the hex hash of a chunk's schema. Only the header is read, so the chunk may be incomplete. */
export function chunkSchemaHash(bytes: Uint8Array): string {
  // Build the string in one step: V8 must flatten a concatenated string on its first use as a map key.
  const digits: number[] = [];
  for (let at = HASH_AT; at < Math.min(HASH_AT + HASH_BYTES, bytes.length); at++) {
    const byte = bytes[at] as number;
    digits.push(HEX_DIGITS.charCodeAt(byte >> 4), HEX_DIGITS.charCodeAt(byte & 15));
  }
  return String.fromCharCode(...digits);
}

/** True if the chunks at the two offsets state the same schema. This is cheaper than comparing hex hashes. */
export function haveSameSchema(
  first: Uint8Array,
  firstAt: number,
  second: Uint8Array,
  secondAt: number,
): boolean {
  for (let i = HASH_AT; i < HASH_AT + HASH_BYTES; i++)
    if (first[firstAt + i] !== second[secondAt + i]) return false;
  return true;
}

/** The distinct schema hashes of chunks. */
export function chunkSchemaHashes(chunks: readonly Uint8Array[]): string[] {
  const changes = chunks.filter(
    (chunk, i) => i === 0 || !haveSameSchema(chunk, 0, chunks[i - 1] as Uint8Array, 0),
  );
  return [...new Set(changes.map(chunkSchemaHash))];
}

/** The number of rows that a chunk's header states, for sizing buffers. The chunk is not verified. */
export function declaredRows(bytes: Uint8Array, at = 0): number {
  return Math.min((bytes[at + 2] ?? 0) | ((bytes[at + 3] ?? 0) << 8), ROWS_MAX);
}

/** Returns the size of the chunk that starts at `at`. @throws {Fault} as {@link Chunk}. */
export function chunkBytes(bytes: Uint8Array, at: number): number {
  if (bytes.length - at < CHUNK_HEADER_BYTES + CHECKSUM_BYTES) throw corrupt('it is shorter than its header');
  if (bytes[at] !== CHUNK_VERSION)
    throw new Fault('unimplemented', `unsupported chunk version ${bytes[at]} (expected ${CHUNK_VERSION})`);
  const length = new DataView(bytes.buffer, bytes.byteOffset + at, 8).getUint32(4, true);
  if (length < CHUNK_HEADER_BYTES + CHECKSUM_BYTES) throw corrupt('its length field is invalid');
  return length;
}

function corrupt(why: string): Fault {
  return new Fault('data_loss', `a chunk is corrupt: ${why}`, { reason: 'chunk_damaged' });
}
