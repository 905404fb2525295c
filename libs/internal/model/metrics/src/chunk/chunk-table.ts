/**
 * The input of a chunk as a flat array of numbers, which another thread can pack without an object per
 * report. A row is: timestamp, interval, mark (see `Chunk.marks`), and the report's values.
 */
import { assert } from '@ringwatch/kernel';
import { encodeLabels } from '../labels.ts';
import type { Report } from '../report.ts';
import { OWN_COLUMNS } from './chunk.ts';
import { ROWS_MAX } from './column-format.ts';

/** Maximum number of values in a chunk, unless a single report has more. */
export const SAMPLES_MAX = 128 * 1024;

export interface ChunkTable {
  readonly schemaHash: string;
  readonly rows: number;
  /** Number of series keys in the schema. */
  readonly columns: number;
  /** Index of the first row's first cell. */
  readonly from: number;
  /** The label sets that the marks reference, in the format of `Chunk.labels`. */
  readonly labels: readonly string[];
}

/** Returns the maximum number of reports in a chunk whose schema has `keys` keys. */
export function rowsMaxOf(keys: number): number {
  return Math.min(ROWS_MAX, Math.max(1, Math.floor(SAMPLES_MAX / Math.max(1, keys))));
}

/** Returns the number of cells that {@link tabulate} fills. */
export function cellsOf(reports: readonly Report[]): number {
  return reports.length * (OWN_COLUMNS + (reports[0] as Report).schema.keys.length);
}

/**
 * Writes `reports` into `cells`, starting at index `from`. The reports must share one host and one schema, be
 * sorted by time, and number at most {@link rowsMaxOf}.
 */
export function tabulate(reports: readonly Report[], cells: Float64Array, from: number): ChunkTable {
  const { schema } = reports[0] as Report;
  const [rows, columns] = [reports.length, schema.keys.length];
  assert(rows <= rowsMaxOf(columns), `${rows} reports with ${columns} keys do not fit into a chunk`);
  const bytes = new Uint8Array(cells.buffer, cells.byteOffset, cells.byteLength);
  const labels: string[] = [];
  let [last, index]: [Report['labels'], number] = [undefined, 0];
  for (let row = 0, at = from; row < rows; row++, at += OWN_COLUMNS + columns) {
    const report = reports[row] as Report;
    if (report.labels !== last) {
      last = report.labels;
      index = last === undefined ? 0 : labelsIndexOf(encodeLabels(last).toString(), labels);
    }
    cells[at] = report.timestamp;
    cells[at + 1] = report.intervalMs;
    cells[at + 2] = 2 * index + (report.late ? 1 : 0);
    bytes.set(report.values, (at + OWN_COLUMNS) * 8);
  }
  return { schemaHash: schema.hash, rows, columns, from, labels };
}

/** Returns the 1-based index of `text` in `labels`, and appends it if it is missing. */
function labelsIndexOf(text: string, labels: string[]): number {
  const index = labels.indexOf(text);
  return index < 0 ? labels.push(text) : index + 1;
}
