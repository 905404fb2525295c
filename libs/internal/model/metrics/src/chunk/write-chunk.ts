/** Packs reports into a chunk. Hot path: scratch buffers are shared by all calls. */
import { crc32 } from 'node:zlib';
import type { Report } from '../report.ts';
import { ByteWriter } from './byte-writer.ts';
import { CHECKSUM_BYTES, CHUNK_HEADER_BYTES, CHUNK_VERSION, OWN_COLUMNS } from './chunk.ts';
import { cellsOf, SAMPLES_MAX, tabulate, type ChunkTable } from './chunk-table.ts';
import { Form, Other } from './column-format.ts';
import { writeColumn } from './write-column.ts';

/** Shorter columns are not deduplicated. */
const SAME_BYTES_MIN = 5;

const directory = new ByteWriter();
const data = new ByteWriter();
let ownCells = new Float64Array(SAMPLES_MAX);
/** 2^32 divided by the golden ratio, for Fibonacci hashing of columns into {@link known}. */
const HASH_FACTOR = 0x9e3779b1;
const HASH_SHIFT = 32 - 12;
/** Hash table of the current chunk's columns. A slot holds a column index plus 1, or 0 if it is empty. */
const known = new Uint32Array(4_096);
/** The offset of each column of the current chunk. */
const starts: number[] = [];

/**
 * Encodes `reports` as a chunk. They must share one host and one schema, be sorted by time, and number at
 * most `rowsMaxOf`.
 * @param lifetimeSeconds the retention of each report, counted from its timestamp.
 */
export function encodeChunk(reports: readonly Report[], lifetimeSeconds: number): Buffer {
  if (ownCells.length < cellsOf(reports)) ownCells = new Float64Array(cellsOf(reports));
  return encodeChunkTable(tabulate(reports, ownCells, 0), ownCells, lifetimeSeconds);
}

/** Like {@link encodeChunk}, for reports that `tabulate` wrote to `cells`. */
export function encodeChunkTable(table: ChunkTable, cells: Float64Array, lifetimeSeconds: number): Buffer {
  const { schemaHash, rows, columns, from, labels } = table;
  const width = OWN_COLUMNS + columns;
  directory.at = 0;
  data.at = 0;
  known.fill(0);
  for (let column = 0; column < width; column++) {
    starts[column] = data.at;
    writeColumn(data, cells, rows, from + column, width);
    endColumn(column);
  }
  for (const text of labels) writeBytes(Buffer.from(text));
  const columnsAt = CHUNK_HEADER_BYTES + directory.at;
  const end = columnsAt + data.at;
  const chunk = Buffer.allocUnsafe(end + CHECKSUM_BYTES);
  chunk.writeUInt16LE(CHUNK_VERSION, 0);
  chunk.writeUInt16LE(rows, 2);
  chunk.writeUInt32LE(chunk.length, 4);
  chunk.writeUInt32LE(lifetimeSeconds, 8);
  chunk.writeUInt16LE(columns, 12);
  chunk.write(schemaHash, 14, 'hex');
  chunk.set(directory.bytes.subarray(0, directory.at), CHUNK_HEADER_BYTES);
  chunk.set(data.bytes.subarray(0, data.at), columnsAt);
  chunk.writeUInt32LE(crc32(chunk.subarray(0, end)), end);
  return chunk;
}

/** Adds the last column to the directory. A duplicate of an earlier column is replaced by a reference. */
function endColumn(column: number): void {
  const start = starts[column] as number;
  if (data.at - start >= SAME_BYTES_MIN) {
    const mix = data.view.getInt32(start) ^ data.view.getInt32(data.at - 4) ^ (data.at - start);
    const hash = Math.imul(mix, HASH_FACTOR) >>> HASH_SHIFT;
    const other = (known[hash] as number) - 1;
    if (other < 0) known[hash] = column + 1;
    else if (isSame(other, start)) {
      data.at = start;
      data.u8(Form.other | (Other.same << 2));
      data.varint(other);
    }
  }
  directory.reserve(8);
  directory.varint(data.at - start);
}

/** Returns true if column `other` has the same bytes as the last column, which begins at `start`. */
function isSame(other: number, start: number): boolean {
  const { bytes, at } = data;
  const begin = starts[other] as number;
  if ((starts[other + 1] as number) - begin !== at - start) return false;
  for (let i = start; i < at; i++) if (bytes[i] !== bytes[begin + i - start]) return false;
  return true;
}

function writeBytes(bytes: Uint8Array): void {
  data.reserve(bytes.length + 8);
  data.varint(bytes.length);
  data.bytes.set(bytes, data.at);
  data.at += bytes.length;
}
