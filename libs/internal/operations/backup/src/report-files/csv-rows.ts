/** Converts the records of a CSV file to typed rows. Each error names the line, the column and the cell. */
import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/internal/text';
import { textCell } from '@ringwatch/kernel/internal/text';
import { Failure, plural } from '@ringwatch/operator-client';
import { literalRow, unescapeHost } from './csv-cells.ts';
import { HEADER, type CsvHeader } from './csv-header.ts';
import { CsvNumbers, type Refuse } from './csv-numbers.ts';
import { MISPLACED_QUOTE, type CsvRecord } from './csv-records.ts';
import { cellFailure, COLUMNS, type Column, type MetricRow, type RowSource } from './metric-rows.ts';
import type { ReadOptions } from './text-file.ts';

const CELL_CHARS_SHOWN = 60;
const SCIENTIFIC = /^\+?\d+(?:[.,](\d*))?e\+?(\d+)$/i;

export class CsvRows {
  readonly #header: CsvHeader;
  readonly #file: RowSource;
  readonly #numbers: CsvNumbers;
  readonly #warn: ReadOptions['warn'];
  readonly #warned = new Set<string>();
  /** True if the start of the file has the form of an export without escaping. */
  #mayBeExport = false;

  constructor(header: CsvHeader, file: RowSource, { decimalSeparator, warn }: ReadOptions) {
    this.#header = header;
    this.#file = file;
    this.#numbers = new CsvNumbers(header.delimiter, decimalSeparator);
    this.#warn = warn;
    const used = Object.values(header.indexes);
    const ignored = header.names.filter((name, i) => name !== '' && !used.includes(i));
    if (header.line > 1) this.#warnOnce(header.line, 'this is the header; the lines above it are ignored');
    if (ignored.length > 0) this.#warnOnce(header.line, `ignoring the columns ${ignored.join(', ')}`);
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
    if (cells.length > names.length && cells.slice(names.length).some((cell) => cell !== '')) {
      const counts = `the row has ${plural(cells.length, 'cell')}, but the header has ${names.length}`;
      const remedy = `quote each cell that contains ${JSON.stringify(this.#header.delimiter)}`;
      throw new Failure(`${this.#file.source}, line ${line}: ${counts}; ${remedy}`);
    }
    const [host, time, metric, number] = COLUMNS.map((column) => this.#cell(record, column)) as [
      string,
      string,
      string,
      string,
    ];
    const timestamp = this.#timestamp(time.trim(), line);
    const value = this.#value(number.trim(), line);
    const row = { hostId: unescapeHost(host), timestamp, metric, value, position: line };
    return this.#mayBeExport ? this.#withLiteralHost(row, host, raw) : row;
  }

  /** @throws {Failure} for an ambiguous number. */
  finish(): void {
    this.#numbers.finish();
  }

  #cell({ cells, raw, line }: CsvRecord, column: Column): string {
    const cell = cells[this.#header.indexes[column]];
    if (cell === undefined) {
      const { names, delimiter } = this.#header;
      const expected = `expected ${plural(names.length, 'cell')} separated by ${JSON.stringify(delimiter)}`;
      throw cellFailure(this.#file, line, column, `the cell is missing; ${expected}, found ${cells.length}`);
    }
    // The host id is validated later, because an exported one may consist of spaces.
    if (cell === '' && column !== 'hostId')
      throw cellFailure(this.#file, line, column, 'the cell is empty; fill it or remove the row');
    // With relaxed quotes, csv-parse returns "a"b as it is. A cell that really starts with a quote has three.
    if (cell.startsWith('"') && !raw.includes('"""'))
      throw cellFailure(this.#file, line, column, MISPLACED_QUOTE);
    return cell;
  }

  #timestamp(cell: string, line: number): number {
    const refuse = this.#refuser(cell, line, 'timestamp');
    const [, fraction = '', exponent = '0'] = SCIENTIFIC.exec(cell) ?? [];
    if (Number(exponent) > fraction.length)
      throw refuse(
        'has lost digits to scientific notation; format the column as a plain number and save again',
      );
    const seconds = this.#numbers.parse(cell, refuse);
    if (seconds !== undefined && seconds >= 0 && seconds < Infinity) return seconds;
    const time = parseIsoTime(cell);
    if (time === undefined)
      throw refuse(`is not Unix seconds or a valid ISO 8601 time such as ${ISO_TIME_EXAMPLE}`);
    if (time.lacksOffset) this.#warnOnce(line, 'times without an offset are read as UTC');
    return time.seconds;
  }

  #value(cell: string, line: number): number {
    const refuse = this.#refuser(cell, line, 'value');
    const value = this.#numbers.parse(cell, refuse);
    if (value !== undefined && Number.isFinite(value)) return value;
    throw refuse('is not a finite decimal number; write it like 1234.5, without a unit');
  }

  /** Keeps the host id as written if the row is exactly what an older release exported for that id. */
  #withLiteralHost(row: MetricRow, cell: string, raw: string): MetricRow {
    const hostId = raw.startsWith('"') ? cell : raw.slice(0, raw.indexOf(','));
    if (hostId === row.hostId || raw !== literalRow(hostId, row.timestamp, row.metric, row.value)) return row;
    this.#warnOnce(row.position, 'the row looks exported, so its host id keeps its spaces and apostrophes');
    return { ...row, hostId };
  }

  #refuser(cell: string, line: number, column: Column): Refuse {
    return (problem) =>
      cellFailure(this.#file, line, column, `${JSON.stringify(cell.slice(0, CELL_CHARS_SHOWN))} ${problem}`);
  }

  #warnOnce(line: number, notice: string): void {
    if (!this.#warned.has(notice)) this.#warn?.(`${this.#file.source}, line ${line}: ${notice}`);
    this.#warned.add(notice);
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
