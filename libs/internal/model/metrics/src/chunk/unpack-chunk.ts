/** Decodes the reports of a chunk. Hot path: scratch buffers are shared by all calls. */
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

/** Opens a chunk and verifies its checksum with `node:zlib`. @throws {Fault} as {@link Chunk}. */
export function openChunk(bytes: Uint8Array): Chunk {
  return new Chunk(bytes, crc32);
}

export interface UnpackOptions {
  /** Only reports with start <= timestamp < end, Unix seconds. Default: all. */
  readonly start?: number;
  readonly end?: number;
  /** The metrics to decode; other columns are skipped. Default: all. */
  readonly select?: MetricSelection | undefined;
}

/**
 * Returns the reports of `hostId` in `chunk`, oldest first.
 * @throws {Fault} `data_loss` if the chunk is corrupt or its schema is not `full`.
 */
export function unpackReports(
  hostId: string,
  chunk: Chunk,
  full: Schema,
  { start = Number.NEGATIVE_INFINITY, end = Number.POSITIVE_INFINITY, select = ALL }: UnpackOptions = {},
): Report[] {
  if (chunk.schemaHash !== full.hash || chunk.columns !== full.keys.length)
    throw new Fault('data_loss', 'the chunk was written with a different schema', {
      reason: 'chunk_damaged',
    });
  chunk.timestamps(timestamps);
  const from = lowerBound(start, chunk.rows);
  const until = lowerBound(end, chunk.rows);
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

/** Decodes the given columns and rows into a row-major matrix. */
function valuesOf(chunk: Chunk, columns: readonly number[], from: number, until: number): ArrayBuffer {
  const width = columns.length;
  const matrix = new Float64Array((until - from) * width);
  for (let i = 0; i < width; i++) {
    chunk.column(columns[i] as number, values);
    for (let row = from, at = i; row < until; row++, at += width) matrix[at] = values[row] as number;
  }
  return matrix.buffer;
}

/** Returns the first row whose timestamp is not less than `timestamp`. */
function lowerBound(timestamp: number, rows: number): number {
  let low = 0;
  let high = rows;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((timestamps[middle] as number) < timestamp) low = middle + 1;
    else high = middle;
  }
  return low;
}
