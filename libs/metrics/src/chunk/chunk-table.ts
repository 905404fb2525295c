/**
 * What a chunk is made of, as plain numbers: another thread can pack that without an object per report.
 * A row is timestamp, interval, mark, and the report's values.
 */
import { assert } from '@ringwatch/kernel';
import { encodeLabels } from '../labels.ts';
import type { Report } from '../report.ts';
import { OWN_COLUMNS } from './chunk.ts';
import { ROWS_MAX } from './column-format.ts';

/** Values in a chunk at most, unless a single report has more. */
export const SAMPLES_MAX = 128 * 1024;

export interface ChunkTable {
  readonly schemaHash: string;
  readonly rows: number;
  /** Keys of the schema. */
  readonly columns: number;
  /** Place of the first row among the cells. */
  readonly from: number;
  /** Those that the marks name, as `Chunk.labels` has them. */
  readonly labels: readonly string[];
}

/** How many reports with so many keys a chunk takes. */
export function rowsMaxOf(keys: number): number {
  return Math.min(ROWS_MAX, Math.max(1, Math.floor(SAMPLES_MAX / Math.max(1, keys))));
}

/** How many cells {@link tabulate} fills. */
export function cellsOf(reports: readonly Report[]): number {
  return reports.length * (OWN_COLUMNS + (reports[0] as Report).schema.keys.length);
}

/**
 * Writes `reports` to `cells` from `from` on: of one host and one schema, ascending in time, at most
 * {@link rowsMaxOf}.
 */
export function tabulate(reports: readonly Report[], cells: Float64Array, from: number): ChunkTable {
  const { schema } = reports[0] as Report;
  const [rows, columns] = [reports.length, schema.keys.length];
  assert(rows <= rowsMaxOf(columns), `${rows} reports with ${columns} keys in a chunk`);
  const bytes = new Uint8Array(cells.buffer, cells.byteOffset, cells.byteLength);
  const labels: string[] = [];
  let [last, place]: [Report['labels'], number] = [undefined, 0];
  for (let row = 0, at = from; row < rows; row++, at += OWN_COLUMNS + columns) {
    const report = reports[row] as Report;
    if (report.labels !== last) {
      last = report.labels;
      place = last === undefined ? 0 : placeOf(encodeLabels(last).toString(), labels);
    }
    cells[at] = report.timestamp;
    cells[at + 1] = report.intervalMs;
    cells[at + 2] = 2 * place + (report.late ? 1 : 0);
    bytes.set(report.values, (at + OWN_COLUMNS) * 8);
  }
  return { schemaHash: schema.hash, rows, columns, from, labels };
}

/** Place of `text` in `labels` from 1 on, where it is put if it is missing. */
function placeOf(text: string, labels: string[]): number {
  const place = labels.indexOf(text);
  return place < 0 ? labels.push(text) : place + 1;
}
