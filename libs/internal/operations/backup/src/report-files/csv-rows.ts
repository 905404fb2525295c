/** Converts the records of a CSV file with a row per value. */
import { textCell } from '@ringwatch/kernel/text';
import { literalRow, unescapeHost } from './csv-cells.ts';
import { findColumn, HEADER, type CsvHeader } from './csv-header.ts';
import type { CsvRecord } from './csv-records.ts';
import { CsvValues } from './csv-values.ts';
import { cellFailure, COLUMNS, type Column, type MetricRow, type RowSource } from './metric-rows.ts';
import type { ReadOptions } from './text-file.ts';

export class CsvRows {
  readonly #header: CsvHeader;
  readonly #indexes: ReadonlyMap<Column, number>;
  readonly #file: RowSource;
  readonly #host: string | undefined;
  readonly #values: CsvValues;
  /** True if the start of the file has the form of an export without escaping. */
  #mayBeExport = false;

  constructor(header: CsvHeader, file: RowSource, options: ReadOptions) {
    this.#header = header;
    this.#indexes = new Map(COLUMNS.map((column) => [column, findColumn(header.names, column)]));
    this.#file = file;
    this.#host = options.host;
    this.#values = new CsvValues(header, file, options);
    this.#values.checkHost(this.#indexes.get('hostId') !== -1, header.line);
    const used = [...this.#indexes.values()];
    const ignored = header.names.filter((name, i) => name !== '' && !used.includes(i));
    if (ignored.length > 0) this.#values.warnOnce(header.line, `ignoring the columns ${ignored.join(', ')}`);
  }

  /** Skips empty rows and headers. @throws {Failure} for an invalid row. */
  parse(records: readonly CsvRecord[]): readonly MetricRow[] {
    if (records[0]?.line === 1) this.#mayBeExport = looksExported(records);
    return records.map((record) => this.#row(record)).filter((row) => row !== undefined);
  }

  #row(record: CsvRecord): MetricRow | undefined {
    const { cells, raw, line } = record;
    const { names } = this.#header;
    // Concatenated files repeat the header.
    if (cells.every((cell) => cell === '') || names.every((name, i) => name === cells[i]?.trim()))
      return undefined;
    this.#values.checkLength(record, names.length);
    const [host, time, metric, number] = COLUMNS.map((column) => this.#cell(record, column)) as [
      string,
      string,
      string,
      string,
    ];
    const timestamp = this.#values.timestamp(time.trim(), line);
    const value = this.#value(number.trim(), line);
    const row = { hostId: unescapeHost(host), timestamp, metric, value, position: line };
    return this.#mayBeExport ? this.#withLiteralHost(row, host, raw) : row;
  }

  /** @throws {Failure} for an ambiguous number. */
  finish(): void {
    this.#values.numbers.finish();
  }

  #cell(record: CsvRecord, column: Column): string {
    const index = this.#indexes.get(column) as number;
    const cell = index === -1 ? '' : this.#values.cell(record, index, column, this.#header.names.length);
    if (cell !== '') return cell;
    // The host id is validated later, because an exported one may consist of spaces.
    if (column === 'hostId') return this.#host ?? '';
    throw cellFailure(this.#file, record.line, column, 'the cell is empty; fill it or remove the row');
  }

  #value(cell: string, line: number): number {
    const refuse = this.#values.refuser(cell, line, 'value');
    const value = this.#values.numbers.parse(cell, refuse);
    if (value !== undefined && Number.isFinite(value)) return value;
    throw refuse('is not a finite decimal number; write it like 1234.5, without a unit');
  }

  /** Keeps the host id as written if the row is exactly what an export without escaping has for that id. */
  #withLiteralHost(row: MetricRow, cell: string, raw: string): MetricRow {
    const hostId = raw.startsWith('"') ? cell : raw.slice(0, raw.indexOf(','));
    if (hostId === row.hostId || raw !== literalRow(hostId, row.timestamp, row.metric, row.value)) return row;
    this.#values.warnOnce(
      row.position,
      'the row looks exported, so its host id keeps its spaces and apostrophes',
    );
    return { ...row, hostId };
  }
}

/** An export has the exact header, no padding or needless quotes, and sorted keys within each report. */
function looksExported([header, ...rows]: readonly CsvRecord[]): boolean {
  const isExported = ({ cells: [, time, key = '', value], raw }: CsvRecord, i: number): boolean => {
    const tail = `,${time},${textCell(key)},${value}\n`;
    const previous = rows[i - 1];
    const isSameReport = previous?.raw.startsWith(`${raw.slice(0, -tail.length)},${time},`) === true;
    return raw.endsWith(tail) && !(isSameReport && key < (previous.cells[2] ?? ''));
  };
  return header?.raw === `${HEADER}\n` && rows.every(isExported);
}
