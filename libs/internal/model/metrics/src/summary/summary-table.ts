/**
 * A columnar table of summaries that share a schema. Its rows are either the hosts of a partition in one
 * window, or the hours of one host (docs/internals/formats/summary.md).
 *
 * 1. The encoding is lossless, bit for bit.
 * 2. Each series can be decoded without the others: the table's head holds its offset and checksum.
 * 3. Corrupt, truncated or crafted input is rejected and costs at most the memory of one series.
 *
 * Tested by summary-table.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader } from '../chunk/byte-reader.ts';
import { ByteWriter } from '../chunk/byte-writer.ts';
import { INTEGER_MAX, POWERS_OF_TEN, ROWS_MAX } from '../chunk/column-format.ts';
import { readColumn } from '../chunk/read-column.ts';
import { writeColumn } from '../chunk/write-column.ts';
import type { Schema } from '../schema.ts';
import { countersOf, STATS, type Summary } from './summary.ts';

const HASH_BYTES = 16;
/** A reserved exponent: the numbers are written unscaled. */
const PLAIN = 15;
/** Padding after a series, because the bit reader loads several bytes at a time. */
const PADDING_BYTES = 8;

const head = new ByteWriter();
const body = new ByteWriter();
const column = new Float64Array(ROWS_MAX);

/** @param summaries 1 to {@link ROWS_MAX} summaries with the same schema. */
export function encodeTable(summaries: readonly Summary[]): { readonly head: Buffer; readonly body: Buffer } {
  const { schema } = summaries[0] as Summary;
  head.at = 0;
  body.at = 0;
  head.reserve(HASH_BYTES + 16);
  head.bytes.set(Buffer.from(schema.hash, 'hex'), 0);
  head.at = HASH_BYTES;
  head.varint(summaries.length);
  head.varint(schema.keys.length);
  writeOf(head, summaries, ({ reports }) => reports);
  for (const [key, isCounter] of countersOf(schema).entries()) {
    const start = body.at;
    writeSeries(summaries, key * STATS, isCounter);
    head.reserve(16);
    head.varint(body.at - start);
    head.view.setUint32(head.at, crc32(body.bytes.subarray(start, body.at)), true);
    head.at += 4;
  }
  return { head: copyOf(head), body: copyOf(body) };
}

function copyOf({ bytes, at }: ByteWriter): Buffer {
  return Buffer.from(bytes.subarray(0, at));
}

function writeOf(to: ByteWriter, summaries: readonly Summary[], numberOf: (one: Summary) => number): void {
  for (let row = 0; row < summaries.length; row++) column[row] = numberOf(summaries[row] as Summary);
  writeColumn(to, column, summaries.length);
}

function writeSeries(summaries: readonly Summary[], at: number, isCounter: boolean): void {
  const exponent = exponentOf(summaries, at, isCounter);
  body.reserve(1);
  body.u8(exponent);
  writeOf(body, summaries, ({ reports, stats }) => reports - (stats[at] as number));
  if (exponent === PLAIN) {
    for (let i = 1; i < STATS; i++) writeOf(body, summaries, ({ stats }) => stats[at + i] as number);
    return;
  }
  const scale = POWERS_OF_TEN[exponent] as number;
  const whole = ({ stats }: Summary, i: number): number => Math.round((stats[at + i] as number) * scale);
  writeOf(body, summaries, (one) => whole(one, 1));
  writeOf(body, summaries, (one) => whole(one, 2) - whole(one, 1));
  // A gauge's sum is stored relative to count × minimum, which is close to it.
  const base = (one: Summary): number => (isCounter ? 0 : (one.stats[at] as number) * whole(one, 1));
  writeOf(body, summaries, (one) => whole(one, 3) - base(one));
  writeOf(body, summaries, (one) => whole(one, 4) - whole(one, isCounter ? 2 : 1));
}

/** Returns the smallest power of ten that scales all numbers to exact integers, or {@link PLAIN}. */
function exponentOf(summaries: readonly Summary[], at: number, isCounter: boolean): number {
  let exponent = 0;
  for (const { stats } of summaries) {
    if (stats[at] === 0) continue;
    for (let i = at + 1; i < at + STATS; i++) {
      const value = stats[i] as number;
      while (!isWhole(value, POWERS_OF_TEN[exponent] as number)) if (++exponent === PLAIN) return PLAIN;
    }
  }
  const scale = POWERS_OF_TEN[exponent] as number;
  for (const { stats } of summaries) {
    if (stats[at] === 0) continue;
    const [count, low] = [isCounter ? 1 : (stats[at] as number), (stats[at + 1] as number) * scale];
    // The final exponent can push an earlier value beyond the precision of float64.
    for (let i = at + 1; i < at + STATS; i++) if (!isWhole(stats[i] as number, scale)) return PLAIN;
    if (Math.abs(count * low) > INTEGER_MAX / 2) return PLAIN;
  }
  return exponent;
}

function isWhole(value: number, scale: number): boolean {
  const integer = Math.round(value * scale);
  return integer / scale === value && Math.abs(integer) <= INTEGER_MAX / 2;
}

/** The location and checksum of a series in a table's body. */
export interface SeriesLocation {
  readonly at: number;
  readonly bytes: number;
  readonly checksum: number;
}

/** The head of a table: its metadata, which can be read without the body. */
export class TableHead {
  readonly schemaHash: string;
  readonly rows: number;
  /** The number of reports that each row summarises. */
  readonly reports: Float64Array;
  readonly #view: DataView;
  readonly #keys: number;
  readonly #locationsAt: number;
  /** The offset at which the head ends in the source bytes. */
  readonly end: number;
  /** Size of the body, in bytes. */
  readonly bodyBytes: number;

  /** @throws {RangeError} if the bytes are not a valid head. */
  constructor(bytes: Uint8Array, at: number) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const from = new ByteReader(this.#view, at + HASH_BYTES);
    this.schemaHash = Buffer.from(bytes.subarray(at, at + HASH_BYTES)).toString('hex');
    this.rows = from.varint();
    this.#keys = from.varint();
    if (this.rows === 0 || this.rows > ROWS_MAX) throw new RangeError(`invalid row count ${this.rows}`);
    this.reports = new Float64Array(this.rows);
    if (readColumn(from, this.reports, this.rows) !== undefined)
      throw new RangeError('unknown column encoding');
    this.#locationsAt = from.at;
    let sum = 0;
    for (let key = 0; key < this.#keys; key++) {
      sum += from.varint();
      from.at += 4;
    }
    if (from.at > bytes.length) throw new RangeError('it is truncated');
    this.end = from.at;
    this.bodyBytes = sum;
  }

  /** Locates series in the body. `keys` are indexes into the schema's keys, in ascending order. */
  locationsOf(keys: readonly number[]): SeriesLocation[] {
    const locations: SeriesLocation[] = [];
    const from = new ByteReader(this.#view, this.#locationsAt);
    let at = 0;
    for (let key = 0; locations.length < keys.length && key < this.#keys; key++) {
      const bytes = from.varint();
      if (keys[locations.length] === key)
        locations.push({ at, bytes, checksum: this.#view.getUint32(from.at, true) });
      from.at += 4;
      at += bytes;
    }
    return locations;
  }

  /**
   * Decodes one series into {@link STATS} numbers per row.
   * @param bytes the series' range of the body.
   * @throws {Fault} `data_loss` if the bytes do not match the length and checksum in the head.
   */
  readSeries(
    bytes: Uint8Array,
    { bytes: length, checksum }: SeriesLocation,
    isCounter: boolean,
  ): Float64Array {
    if (bytes.length !== length || crc32(bytes) !== checksum)
      throw corrupt('length or checksum mismatch in a series');
    try {
      return readStats(bytes, this.reports, isCounter);
    } catch (error) {
      if (error instanceof RangeError) throw corrupt(error.message);
      throw error;
    }
  }

  /** Returns true if every series in `body` matches its checksum in the head. */
  isWhole(body: Uint8Array): boolean {
    return this.locationsOf(Array.from({ length: this.#keys }, (_, key) => key)).every(
      ({ at, bytes, checksum }) =>
        at + bytes <= body.length && crc32(body.subarray(at, at + bytes)) === checksum,
    );
  }

  /** Decodes all summaries of the table. @throws {Fault} as {@link readSeries}. */
  readAll(bytes: Uint8Array, schema: Schema): Summary[] {
    const areCounters = countersOf(schema);
    const stats = Array.from(this.reports, () => new Float64Array(areCounters.length * STATS));
    for (const [key, location] of this.locationsOf([...areCounters.keys()]).entries()) {
      const part = bytes.subarray(location.at, location.at + location.bytes);
      const series = this.readSeries(part, location, areCounters[key] === true);
      for (const [row, into] of stats.entries())
        into.set(series.subarray(row * STATS, (row + 1) * STATS), key * STATS);
    }
    return stats.map((some, row) => ({ schema, reports: this.reports[row] as number, stats: some }));
  }
}

function readStats(bytes: Uint8Array, reports: Float64Array, isCounter: boolean): Float64Array {
  const rows = reports.length;
  const stats = new Float64Array(rows * STATS);
  const padded = new Uint8Array(bytes.length + PADDING_BYTES);
  padded.set(bytes);
  const from = new ByteReader(new DataView(padded.buffer), 0);
  const exponent = from.u8();
  if (exponent > PLAIN) throw new RangeError(`unknown exponent ${exponent}`);
  for (let i = 0; i < STATS; i++) {
    if (readColumn(from, column, rows) !== undefined) throw new RangeError('unknown column encoding');
    for (let row = 0; row < rows; row++) stats[row * STATS + i] = column[row] as number;
  }
  const scale = POWERS_OF_TEN[exponent] as number;
  for (let at = 0; at < stats.length; at += STATS) {
    const count = (reports[at / STATS] as number) - (stats[at] as number);
    stats[at] = count;
    if (exponent === PLAIN) continue;
    const low = stats[at + 1] as number;
    const high = (stats[at + 2] as number) + low;
    stats[at + 1] = low / scale;
    stats[at + 2] = high / scale;
    stats[at + 3] = ((stats[at + 3] as number) + (isCounter ? 0 : count * low)) / scale;
    stats[at + 4] = ((stats[at + 4] as number) + (isCounter ? high : low)) / scale;
  }
  return stats;
}

export function corrupt(why: string): Fault {
  return new Fault('data_loss', `a summary is corrupt: ${why}`, { reason: 'summary_damaged' });
}
