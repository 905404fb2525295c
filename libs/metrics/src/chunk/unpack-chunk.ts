/** Reports out of a chunk. Hot path: it works in memory that all chunks share. */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { BufferView } from '../buffer-view.ts';
import { decodeLabels } from '../labels.ts';
import type { Report } from '../report.ts';
import type { Schema } from '../schema.ts';
import { MetricSelection } from '../select.ts';
import { Chunk } from './chunk.ts';
import { ROWS_MAX } from './column-format.ts';

const timestamps = new Float64Array(ROWS_MAX);
const intervals = new Float64Array(ROWS_MAX);
const marks = new Float64Array(ROWS_MAX);
const values = new Float64Array(ROWS_MAX);
const ALL = new MetricSelection([]);

/** A chunk, checked with the checksum of `node:zlib`. @throws {Fault} as {@link Chunk}. */
export function openChunk(bytes: Uint8Array): Chunk {
  return new Chunk(bytes, crc32);
}

export interface UnpackOptions {
  /** Only reports with start <= timestamp < end, Unix seconds. Default: all. */
  readonly start?: number;
  readonly end?: number;
  /** Other metrics are not even read. Default: all. */
  readonly select?: MetricSelection | undefined;
}

/**
 * The reports of `hostId` in `chunk`, oldest first.
 * @throws {Fault} `data_loss` when it is of another schema, or cannot be read.
 */
export function unpackReports(
  hostId: string,
  chunk: Chunk,
  full: Schema,
  { start = Number.NEGATIVE_INFINITY, end = Number.POSITIVE_INFINITY, select = ALL }: UnpackOptions = {},
): Report[] {
  if (chunk.schemaHash !== full.hash || chunk.columns !== full.keys.length)
    throw new Fault('data_loss', 'a chunk is of another schema', { reason: 'chunk_damaged' });
  chunk.timestamps(timestamps);
  const from = firstFrom(start, chunk.rows);
  const until = firstFrom(end, chunk.rows);
  if (from >= until) return [];
  chunk.intervals(intervals);
  chunk.marks(marks);
  const labels = chunk.labels.map((text) => decodeLabels(Buffer.from(text)));
  const { schema, columns } = select.of(full);
  const memory = valuesOf(chunk, columns, from, until);
  const rowBytes = columns.length * 8;
  const reports: Report[] = [];
  for (let row = from; row < until; row++) {
    const mark = marks[row] as number;
    const at = (row - from) * rowBytes;
    reports.push({
      hostId,
      timestamp: timestamps[row] as number,
      intervalMs: intervals[row] as number,
      labels: mark < 2 ? undefined : labels[(mark >> 1) - 1],
      schema,
      values: new BufferView(memory, at, rowBytes),
      late: (mark & 1) === 1,
    });
  }
  return reports;
}

/** The values of some columns and rows, row by row. */
function valuesOf(chunk: Chunk, columns: readonly number[], from: number, until: number): ArrayBuffer {
  const width = columns.length;
  const matrix = new Float64Array((until - from) * width);
  for (let i = 0; i < width; i++) {
    chunk.column(columns[i] as number, values);
    for (let row = from, at = i; row < until; row++, at += width) matrix[at] = values[row] as number;
  }
  return matrix.buffer;
}

/** The first of so many rows that is not before `timestamp`. */
function firstFrom(timestamp: number, rows: number): number {
  let low = 0;
  let high = rows;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((timestamps[middle] as number) < timestamp) low = middle + 1;
    else high = middle;
  }
  return low;
}
