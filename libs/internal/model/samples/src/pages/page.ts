/**
 * A page stores samples of up to {@link PAGE_SERIES_MAX} series of one host: a chunk, and a list of the NaN
 * values and staleness markers, which a chunk would read as absent (docs/internals/formats/page.md).
 *
 * Tested by page.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import {
  ByteReader,
  ByteWriter,
  chunkBytes,
  chunkSchemaHash,
  declaredRows,
  encodeChunkTable,
  openChunk,
  OWN_COLUMNS,
  SAMPLES_MAX,
  withChunkLifetime,
  type Chunk,
  type Schema,
} from '@ringwatch/metrics';
import type { SampleSeries } from '../sample-series.ts';
import type { StoredPage } from '../sample-store.ts';

export const PAGE_SERIES_MAX = 256;
const VERSION = 1;
const CHECKSUM_BYTES = 4;
/** The offset of the chunk's length field in the page. */
const CHUNK_LENGTH_AT = 5;
/** The offsets of the retention and of the number of columns in a chunk. */
const LIFETIME_AT = 8;
const WIDTH_AT = 12;
/** The estimated size of the objects of a verified page. */
const VERIFIED_PAGE_BYTES = 800;
const NAN = 1;
const STALE = 2;

/** The input of a page. */
export interface PageTable {
  readonly schema: Schema;
  /** The page's rows. Samples of `series` between the first and the last row must be on a row. */
  readonly timestamps: Float64Array;
  /** In the order of the schema's keys. */
  readonly series: readonly SampleSeries[];
}

export interface EncodedPage extends StoredPage {
  /** The retention of each sample, counted from its timestamp. */
  readonly lifetimeSeconds: number;
}

/**
 * Verifies a chunk of `width` columns, and returns its timestamps followed by the given columns.
 * @throws {Fault} if the chunk is corrupt.
 */
export type ChunkDecoder = (chunk: Uint8Array, width: number, columns: readonly number[]) => Float64Array;

let scratch: { cells: Float64Array; readonly runs: ByteWriter } | undefined;

export function encodePage({ schema, timestamps, series }: PageTable, lifetimeSeconds: number): EncodedPage {
  const [rows, width] = [timestamps.length, OWN_COLUMNS + series.length];
  scratch ??= { cells: new Float64Array(0), runs: new ByteWriter() };
  if (scratch.cells.length < rows * width) scratch.cells = new Float64Array(rows * width);
  const { cells, runs } = scratch;
  cells.fill(Number.NaN, 0, rows * width);
  for (let row = 0; row < rows; row++) {
    cells[row * width] = timestamps[row] as number;
    cells[row * width + 1] = cells[row * width + 2] = 0;
  }
  let kinds: Uint8Array | undefined;
  for (let column = 0; column < series.length; column++) {
    const { timestamps: times, values, stale } = series[column] as SampleSeries;
    const hasEveryRow = times === timestamps;
    const first = hasEveryRow ? 0 : firstAfter(times, (timestamps[0] as number) - 1);
    for (let i = first, row = 0, size = times.length; i < size; i++, row++) {
      if (!hasEveryRow) while (row < rows && timestamps[row] !== times[i]) row++;
      if (row === rows) break;
      const value = values[i] as number;
      if (!Number.isNaN(value)) cells[row * width + OWN_COLUMNS + column] = value;
      else (kinds ??= new Uint8Array(rows * series.length))[column * rows + row] = stale?.[i] ? STALE : NAN;
    }
  }
  const table = { schemaHash: schema.hash, rows, columns: series.length, from: 0, labels: [] };
  const chunk = encodeChunkTable(table, cells, lifetimeSeconds);
  runs.at = 0;
  if (kinds !== undefined) writeRuns(runs, kinds);
  const end = 1 + chunk.length + runs.at;
  const bytes = Buffer.allocUnsafe(end + CHECKSUM_BYTES);
  bytes[0] = VERSION;
  bytes.set(chunk, 1);
  bytes.set(runs.bytes.subarray(0, runs.at), 1 + chunk.length);
  bytes.writeUInt32LE(crc32(bytes.subarray(1 + chunk.length - CHECKSUM_BYTES, end)), end);
  const [firstMs, lastMs] = [timestamps[0] as number, timestamps[rows - 1] as number];
  return { schema, firstMs, lastMs, lifetimeSeconds, bytes };
}

/** Returns a copy of a page with another retention. @throws {Fault} as {@link readPage}. */
export function withPageLifetime(page: EncodedPage, lifetimeSeconds: number): EncodedPage {
  const chunk = withChunkLifetime(openPage(page.bytes).chunk, lifetimeSeconds);
  const bytes = Buffer.from(page.bytes);
  const end = bytes.length - CHECKSUM_BYTES;
  bytes.set(chunk, 1);
  bytes.writeUInt32LE(crc32(bytes.subarray(1 + chunk.length - CHECKSUM_BYTES, end)), end);
  return { ...page, lifetimeSeconds, bytes };
}

function writeRuns(to: ByteWriter, kinds: Uint8Array): void {
  for (let at = 0, end = 0; at < kinds.length;) {
    const [start, kind] = [at, kinds[at]];
    while (kinds[at] === kind) at++;
    if (kind === 0) continue;
    to.reserve(16);
    to.varint(start - end);
    to.varint(2 * (at - start) + (kind === STALE ? 1 : 0));
    end = at;
  }
}

/**
 * Decodes the samples of a page that are unexpired at `nowMs`. A series without such a sample is left out.
 * @param columns positions in the page's schema; undefined for all.
 * @throws {Fault} `data_loss` if the page is corrupt, `unimplemented` if its version is unknown.
 */
export function readPage(
  page: Pick<StoredPage, 'schema' | 'bytes'>,
  columns: readonly number[] | undefined,
  nowMs: number,
): SampleSeries[] {
  return decodePage(page, columns ?? [...page.schema.keys.keys()], nowMs, decodeChunk);
}

/** As {@link readPage}, with the caller's decoder. */
export function decodePage(
  { schema, bytes }: Pick<StoredPage, 'schema' | 'bytes'>,
  columns: readonly number[],
  nowMs: number,
  decode: ChunkDecoder,
): SampleSeries[] {
  const { chunk, rows, width, lifetimeSeconds, kinds } = openPage(bytes);
  checkSchema(chunk, width, schema);
  const cells = decode(chunk, width, columns);
  const all = cells.subarray(0, rows);
  checkTimestamps(all);
  const from = firstAfter(all, nowMs - lifetimeSeconds * 1_000);
  if (from === rows) return [];
  const timestamps = all.subarray(from);
  const series: SampleSeries[] = [];
  for (const [i, column] of columns.entries()) {
    const values = cells.subarray((i + 1) * rows + from, (i + 2) * rows);
    const one = { key: schema.keys[column] as string, timestamps, values };
    const present = values.includes(Number.NaN)
      ? withoutAbsent(one, kinds?.subarray(column * rows + from))
      : one;
    if (present.values.length > 0) series.push(present);
  }
  return series;
}

/**
 * Verifies the checksums of a page, and returns it with its header fields.
 * @param schemaOf returns the schema with a hash, or throws.
 * @throws {Fault} as {@link readPage}.
 */
export function describePage(bytes: Uint8Array, schemaOf: (hash: string) => Schema): EncodedPage {
  const { chunk, width, lifetimeSeconds } = openPage(bytes);
  const timestamps = decodeChunk(chunk, width, []);
  const schema = schemaOf(chunkSchemaHash(chunk));
  checkSchema(chunk, width, schema);
  checkTimestamps(timestamps);
  return {
    schema,
    firstMs: timestamps[0] as number,
    lastMs: timestamps.at(-1) as number,
    lifetimeSeconds,
    bytes,
  };
}

/** A page that is verified once and read many times. */
export class VerifiedPage {
  readonly timestamps: Float64Array;
  readonly lifetimeSeconds: number;
  readonly #chunk: Chunk;
  readonly #kinds: Uint8Array | undefined;

  /** @throws {Fault} as {@link readPage}. */
  constructor({ schema, bytes }: Pick<StoredPage, 'schema' | 'bytes'>) {
    const { chunk, width, lifetimeSeconds, kinds } = openPage(bytes);
    checkSchema(chunk, width, schema);
    this.#chunk = openChunk(chunk);
    this.#kinds = kinds;
    this.timestamps = this.#chunk.timestamps();
    this.lifetimeSeconds = lifetimeSeconds;
    checkTimestamps(this.timestamps);
  }

  /** The estimated size in memory. */
  get bytes(): number {
    const { bytes, columns, rows } = this.#chunk;
    return VERIFIED_PAGE_BYTES + bytes.length + 12 * columns + 8 * rows + (this.#kinds?.length ?? 0);
  }

  /**
   * Decodes a column, with its expired samples.
   * @param values receives the values, and has one cell per row.
   */
  read(column: number, key: string, values: Float64Array<ArrayBuffer>): SampleSeries {
    const series = { key, timestamps: this.timestamps, values: this.#chunk.column(column, values) };
    for (let row = 0; row < values.length; row++)
      if (Number.isNaN(values[row]))
        return withoutAbsent(series, this.#kinds?.subarray(column * values.length));
    return series;
  }
}

/** The last four bytes of a page, which depend on all its content. */
export function checksumOf(bytes: Uint8Array): number {
  if (bytes.length < CHECKSUM_BYTES) return -1;
  return viewOf(bytes).getUint32(bytes.length - CHECKSUM_BYTES, true);
}

/** Returns the position of the first timestamp that is greater than `timeMs`. */
export function firstAfter(timestamps: Float64Array, timeMs: number): number {
  let [low, high] = [0, timestamps.length];
  if ((timestamps[0] as number) > timeMs) return 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((timestamps[middle] as number) <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

function withoutAbsent(column: SampleSeries, kinds: Uint8Array | undefined): SampleSeries {
  const { key, values } = column;
  const timestamps = new Float64Array(values.length);
  let stale: Uint8Array | undefined;
  let size = 0;
  for (let row = 0; row < values.length; row++) {
    const kind = kinds?.[row] ?? 0;
    if (kind === 0 && Number.isNaN(values[row])) continue;
    if (kind === STALE) (stale ??= new Uint8Array(values.length))[size] = 1;
    timestamps[size] = column.timestamps[row] as number;
    values[size++] = kind === 0 ? (values[row] as number) : Number.NaN;
  }
  const series = { key, timestamps: timestamps.subarray(0, size), values: values.subarray(0, size) };
  return stale === undefined ? series : { ...series, stale: stale.subarray(0, size) };
}

function decodeChunk(bytes: Uint8Array, _width: number, columns: readonly number[]): Float64Array {
  const chunk = openChunk(bytes);
  const cells = new Float64Array((1 + columns.length) * chunk.rows);
  chunk.timestamps(cells);
  for (const [i, column] of columns.entries()) chunk.column(column, cells.subarray((i + 1) * chunk.rows));
  return cells;
}

interface PageFrame {
  /** The chunk and the fields of its header are verified only when it is decoded. */
  readonly chunk: Uint8Array;
  readonly rows: number;
  readonly width: number;
  readonly lifetimeSeconds: number;
  /** One element per cell, column after column, unless the page has no special value. */
  readonly kinds: Uint8Array | undefined;
}

function openPage(bytes: Uint8Array): PageFrame {
  if (bytes.length < CHUNK_LENGTH_AT + 4) throw corruptPage('it is shorter than its header');
  if (bytes[0] !== VERSION)
    throw new Fault('unimplemented', `unsupported page version ${bytes[0]} (expected ${VERSION})`);
  const runsAt = 1 + chunkBytes(bytes, 1);
  const end = bytes.length - CHECKSUM_BYTES;
  if (runsAt > end) throw corruptPage('it is truncated');
  const chunk = bytes.subarray(1, runsAt);
  if (checksumOf(bytes) !== crc32(bytes.subarray(runsAt - CHECKSUM_BYTES, end)))
    throw corruptPage('checksum mismatch');
  const header = viewOf(chunk);
  const rows = declaredRows(chunk);
  const width = header.getUint16(WIDTH_AT, true);
  const cells = rows * width;
  if (cells > SAMPLES_MAX) throw corruptPage(`it has ${cells} cells (limit ${SAMPLES_MAX})`);
  const kinds = runsAt === end ? undefined : readRuns(bytes.subarray(runsAt, end), cells);
  return { chunk, rows, width, lifetimeSeconds: header.getUint32(LIFETIME_AT, true), kinds };
}

function readRuns(bytes: Uint8Array, cells: number): Uint8Array {
  const kinds = new Uint8Array(cells);
  const from = new ByteReader(viewOf(bytes), 0);
  let end = 0;
  try {
    while (from.at < bytes.length && end <= cells) {
      const [start, run] = [end + from.varint(), from.varint()];
      end = start + Math.floor(run / 2);
      kinds.fill(run % 2 === 1 ? STALE : NAN, start, end);
    }
  } catch {
    throw corruptPage('its list of special values is truncated');
  }
  if (end > cells) throw corruptPage('a special value lies outside its columns');
  return kinds;
}

function checkTimestamps(timestamps: Float64Array): void {
  for (let row = 0, before = -1; row < timestamps.length; before = timestamps[row++] as number)
    if (!Number.isSafeInteger(timestamps[row]) || (timestamps[row] as number) <= before)
      throw corruptPage('its timestamps are not ascending whole milliseconds');
}

function checkSchema(chunk: Uint8Array, width: number, schema: Schema): void {
  if (chunkSchemaHash(chunk) !== schema.hash || width !== schema.keys.length)
    throw corruptPage('it was written with a different schema');
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function corruptPage(why: string): Fault {
  return new Fault('data_loss', `a page is corrupt: ${why}`, { reason: 'chunk_damaged' });
}
