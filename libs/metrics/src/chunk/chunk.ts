/**
 * A chunk: consecutive reports of one host with the same schema, packed by columns. Drawn in
 * docs/internals/formats/chunk.md. This file and what it imports need nothing of Node: a browser reads chunks
 * as well.
 *
 * 1. A chunk gives back what the reports were, bit for bit; of NaNs one.
 * 2. Bytes that were changed or cut off are refused: by their checksum, and their length.
 * 3. Bytes that were made to deceive cost no more memory than {@link ROWS_MAX} values for each column that is
 *    asked for.
 * 4. A column is read without the others.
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
/** Before those of the schema: timestamps, intervals, marks. */
export const OWN_COLUMNS = 3;
const OWN = { timestamps: 0, intervals: 1, marks: 2 } as const;
const HASH_AT = 14;
const HASH_BYTES = 16;
const HEX_DIGITS = '0123456789abcdef';

export class Chunk {
  /** Reports in it. */
  readonly rows: number;
  /** Keys of its schema. */
  readonly columns: number;
  /** How long its reports live after their own time, seconds. */
  readonly lifetimeSeconds: number;
  readonly #view: DataView;
  /** Where each column begins, those of {@link OWN_COLUMNS} first; the last is where the labels do. */
  readonly #starts: readonly number[];

  /**
   * @param checksum CRC-32; that of `node:zlib` is faster than the default.
   * @throws {Fault} `unimplemented` for an unknown version, `data_loss` for bytes that were changed.
   */
  constructor(
    readonly bytes: Uint8Array,
    checksum: (bytes: Uint8Array) => number = crc32,
  ) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const end = bytes.length - CHECKSUM_BYTES;
    if (chunkBytes(bytes, 0) !== bytes.length) throw damaged('it was cut off');
    if (this.#view.getUint32(end, true) !== checksum(bytes.subarray(0, end)))
      throw damaged('its checksum is another one');
    this.rows = this.#view.getUint16(2, true);
    this.lifetimeSeconds = this.#view.getUint32(8, true);
    this.columns = this.#view.getUint16(12, true);
    if (this.rows === 0 || this.rows > ROWS_MAX) throw damaged(`it has ${this.rows} rows`);
    this.#starts = this.#readDirectory(end);
  }

  /** Hex. */
  get schemaHash(): string {
    return chunkSchemaHash(this.bytes);
  }

  /** Unix seconds, ascending. */
  timestamps(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.timestamps, into);
  }

  /** How often the host said to report, milliseconds; 0 when unknown. */
  intervals(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.intervals, into);
  }

  /** Of each report: 1 if it came late, and twice the place of its labels in {@link labels}, from 1 on. */
  marks(into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN.marks, into);
  }

  /** Values of the key at `index` of the schema, NaN where a report has none. `into` gets the first rows. */
  column(index: number, into = new Float64Array(this.rows)): Float64Array {
    return this.#read(OWN_COLUMNS + index, into);
  }

  /** Those that its reports state, each once: JSON of `[name, value]` pairs, sorted by name. */
  get labels(): readonly string[] {
    const labels: string[] = [];
    const from = new ByteReader(this.#view, this.#starts.at(-1) as number);
    const end = this.bytes.length - CHECKSUM_BYTES;
    while (from.at < end) {
      const bytes = from.varint();
      if (from.at + bytes > end) throw damaged('its labels are longer than it is');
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
    throw damaged(`column ${column} cannot be read`);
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
      throw damaged('its directory cannot be read');
    }
    if (from.at + bytes > end) throw damaged('its columns are longer than it is');
    for (let i = 0; i < starts.length; i++) starts[i] = (starts[i] as number) + from.at;
    return starts;
  }
}

/**
 * Parts a value that holds chunks one after the other. What cannot be told apart, because it was cut off or
 * has another version, is the last part: opening it says why.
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

/** Hex hash of the schema that the columns of a chunk mean, which need not be whole. */
export function chunkSchemaHash(bytes: Uint8Array): string {
  // Made at once: a string that grew by parts is copied when it is first looked up.
  const digits: number[] = [];
  for (let at = HASH_AT; at < Math.min(HASH_AT + HASH_BYTES, bytes.length); at++) {
    const byte = bytes[at] as number;
    digits.push(HEX_DIGITS.charCodeAt(byte >> 4), HEX_DIGITS.charCodeAt(byte & 15));
  }
  return String.fromCharCode(...digits);
}

/** Bytes of the chunk that begins at `at`. @throws {Fault} as {@link Chunk}. */
export function chunkBytes(bytes: Uint8Array, at: number): number {
  if (bytes.length - at < CHUNK_HEADER_BYTES + CHECKSUM_BYTES) throw damaged('it is shorter than its header');
  if (bytes[at] !== CHUNK_VERSION)
    throw new Fault('unimplemented', `a chunk of version ${bytes[at]}: version ${CHUNK_VERSION} is read`);
  const length = new DataView(bytes.buffer, bytes.byteOffset + at, 8).getUint32(4, true);
  if (length < CHUNK_HEADER_BYTES + CHECKSUM_BYTES) throw damaged('its length is wrong');
  return length;
}

function damaged(why: string): Fault {
  return new Fault('data_loss', `a chunk is damaged: ${why}`, { reason: 'chunk_damaged' });
}
