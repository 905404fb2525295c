/**
 * Parquet with one row per value, in row groups that fit into memory. Timestamps are Unix seconds.
 */
import { toFault } from '@ringwatch/kernel';
import { valueAt, type Report } from '@ringwatch/metrics';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { asyncBufferFromFile, parquetMetadataAsync, parquetReadObjects, type SchemaElement } from 'hyparquet';
import { ByteWriter, ParquetWriter } from 'hyparquet-writer';
import {
  describeColumns,
  describeDoubt,
  findHeaderProblem,
  listNotices,
  SAMPLE_ROWS,
  type NamedColumn,
} from './csv-columns.ts';
import {
  cellFailure,
  COLUMNS,
  reportsOfRows,
  type Column,
  type MetricRow,
  type RowSource,
} from './metric-rows.ts';
import type { ReportFormat } from './report-format.ts';
import { identifySeries } from './row-series.ts';
import type { ReadOptions } from './text-file.ts';

type ParquetRecord = Readonly<Record<string, unknown>>;

/** A row group ends with the report that reaches this number of rows. */
const GROUP_ROWS = 100_000;

const TEXT = { type: 'BYTE_ARRAY', converted_type: 'UTF8', repetition_type: 'REQUIRED' } as const;
const NUMBER = { type: 'DOUBLE', repetition_type: 'REQUIRED' } as const;
const SCHEMA: SchemaElement[] = [
  { name: 'root', num_children: COLUMNS.length },
  { name: 'hostId', ...TEXT },
  { name: 'timestamp', ...NUMBER },
  { name: 'metric', ...TEXT },
  { name: 'value', ...NUMBER },
];

export const parquetFormat: ReportFormat = {
  async *encode(pages) {
    const bytes = new ByteWriter();
    const writer = new ParquetWriter({ writer: bytes, schema: SCHEMA, createdBy: 'ringwatch' });
    /** Returns the bytes written since the previous call. */
    const written = (): Uint8Array => {
      const part = bytes.getBytes().slice();
      bytes.index = 0;
      return part;
    };
    let group = new RowGroup();
    for await (const reports of pages) {
      for (const report of reports) {
        group.add(report);
        if (group.rows < GROUP_ROWS) continue;
        await group.write(writer);
        yield written();
        group = new RowGroup();
      }
    }
    await group.write(writer);
    await writer.finish();
    yield written();
  },

  decode(file, options = {}) {
    const rowSource = { source: file, unit: 'row' } as const;
    return reportsOfRows(rowsOf(file, rowSource, options), rowSource);
  },
};

class RowGroup {
  readonly #hostIds: string[] = [];
  readonly #timestamps: number[] = [];
  readonly #metrics: string[] = [];
  readonly #values: number[] = [];

  get rows(): number {
    return this.#values.length;
  }

  add(report: Report): void {
    for (const [i, key] of report.schema.keys.entries()) {
      const value = valueAt(report, i);
      if (Number.isNaN(value)) continue;
      this.#hostIds.push(report.hostId);
      this.#timestamps.push(report.timestamp);
      this.#metrics.push(key);
      this.#values.push(value);
    }
  }

  async write(writer: ParquetWriter): Promise<void> {
    const columnData = [
      { name: 'hostId', data: this.#hostIds },
      { name: 'timestamp', data: this.#timestamps },
      { name: 'metric', data: this.#metrics },
      // A dictionary would have one entry for 0 and -0.
      { name: 'value', data: this.#values, encoding: 'PLAIN' as const },
    ];
    await writer.write({ columnData, rowGroupSize: Math.max(this.rows, 1) });
  }
}

async function* rowsOf(
  path: string,
  rowSource: RowSource,
  options: ReadOptions,
): AsyncGenerator<readonly MetricRow[]> {
  if (path === '-') throw new Failure('Parquet is read from a file only, not from -', EXIT.usage);
  const file = await asyncBufferFromFile(path);
  const metadata = await parquetMetadataAsync(file);
  const names = new Set(metadata.schema.map(({ name }) => name));
  if (!COLUMNS.every((name) => names.has(name)))
    throw new Failure(`${path} must have the columns ${COLUMNS.join(', ')}`);
  let labels: readonly NamedColumn[] | undefined;
  let rowStart = 0;
  for (const { num_rows: rows } of metadata.row_groups) {
    const rowEnd = rowStart + Number(rows);
    const records = await parquetReadObjects({ file, metadata, rowStart, rowEnd });
    if (records.length === 0) continue;
    const columns = labels ?? findLabels(records.slice(0, SAMPLE_ROWS), path, options);
    const firstRow = rowStart + 1;
    yield records.flatMap((record, i) => toRow(record, columns, firstRow + i, rowSource) ?? []);
    labels = columns;
    rowStart = rowEnd;
  }
}

/** Further columns have the same meaning as in CSV. */
function findLabels(
  records: readonly ParquetRecord[],
  path: string,
  options: ReadOptions,
): readonly NamedColumn[] {
  const names = Object.keys(records[0] as ParquetRecord);
  const rows = records.map((record) => names.map((name) => toText(record[name])));
  const columns = describeColumns(names, rows, options.labels);
  const problem = findHeaderProblem(names, options.labels) ?? describeDoubt(columns);
  if (problem !== undefined) throw new Failure(`${path}: ${problem}`);
  for (const notice of listNotices(columns)) options.warn?.(`${path}: ${notice}`);
  return columns.labels;
}

function toText(cell: unknown): string {
  if (typeof cell === 'string') return cell;
  if (cell instanceof Date) return cell.toJSON();
  return ['number', 'bigint', 'boolean'].includes(typeof cell) ? String(cell) : '';
}

/**
 * Other writers use INT64 and TIMESTAMP columns, which hyparquet returns as bigint and Date.
 * @returns undefined for a row without a value.
 */
function toRow(
  record: ParquetRecord,
  labels: readonly NamedColumn[],
  position: number,
  file: RowSource,
): MetricRow | undefined {
  if (Number.isNaN(record['value'] ?? Number.NaN)) return undefined;
  const text = (column: Column): string => {
    const cell = record[column];
    if (typeof cell === 'string') return cell;
    throw cellFailure(file, position, column, 'the cell must be a string');
  };
  const number = (column: Column): number => {
    const cell = record[column];
    if (typeof cell === 'number' || typeof cell === 'bigint') return Number(cell);
    throw cellFailure(file, position, column, 'the cell must be a number');
  };
  const time = record['timestamp'];
  const timestamp = time instanceof Date ? time.getTime() / 1_000 : number('timestamp');
  if (!Number.isFinite(timestamp)) throw cellFailure(file, position, 'timestamp', 'the time must be finite');
  const row = { hostId: text('hostId'), timestamp, metric: text('metric'), value: number('value'), position };
  if (labels.length === 0) return row;
  try {
    const added = labels.map(({ name, title }) => [name, toText(record[title])] as const);
    return { ...row, ...identifySeries(row.hostId, row.metric, added) };
  } catch (error) {
    throw cellFailure(file, position, 'metric', toFault(error).detail);
  }
}
