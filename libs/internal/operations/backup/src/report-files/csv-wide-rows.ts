/** Converts the records of a CSV file with a column per metric, as Grafana and `sadf -d` write it. */
import { formatSeriesKey } from '@ringwatch/metrics';
import { Failure } from '@ringwatch/operator-client';
import { unescapeHost } from './csv-cells.ts';
import { describeColumns, type MetricColumn, type WideColumns } from './csv-columns.ts';
import { findColumn, type CsvHeader } from './csv-header.ts';
import type { CsvRecord } from './csv-records.ts';
import { splitUnit } from './csv-units.ts';
import { CsvValues } from './csv-values.ts';
import type { MetricRow, RowSource } from './metric-rows.ts';
import type { ReadOptions } from './text-file.ts';

const NO_VALUE = /^(|null|undefined|nan|#?n\/a)$/i;
/** In milliseconds, these are the years 2001 to 2286. In seconds, they are no dates. */
const MILLISECONDS = { min: 1e12, max: 1e13 };
/** sadf writes this interval for a restart or a comment, and this CPU for the sum of all. */
const SADF_NONE = -1;
/** Smaller numbers are the day numbers of a spreadsheet, or relative times. */
const SECONDS_MIN = 1e8;
const STARTS_AS_NUMBER = /^\P{L}*\p{N}/u;
const NOT_A_NUMBER =
  'is not a finite decimal number; write it like 1234.5, remove the column, ' +
  'or in Grafana turn off "Formatted data"';

export class CsvWideRows {
  readonly #file: RowSource;
  readonly #host: string | undefined;
  readonly #values: CsvValues;
  /** Undefined in a section that is skipped. */
  #columns: WideColumns | undefined;
  /** The titles of the columns that have a number. */
  readonly #numeric = new Set<string>();
  /** By title: the first cell of text. It is an error if its column also has a number. */
  readonly #texts = new Map<string, { readonly line: number; readonly failure: Failure }>();

  constructor(header: CsvHeader, file: RowSource, options: ReadOptions) {
    this.#file = file;
    this.#host = options.host;
    this.#values = new CsvValues(header, file, options);
    this.#startSection(header.names, header.line);
  }

  /** Skips empty rows and cells. A further header starts a section. @throws {Failure} for an invalid row. */
  parse(records: readonly CsvRecord[]): readonly MetricRow[] {
    return records.flatMap((record) => this.#rows(record));
  }

  /** @throws {Failure} for an ambiguous number, or for text among numbers. */
  finish(): void {
    for (const [title, { line, failure }] of this.#texts) {
      if (this.#numeric.has(title)) throw failure;
      this.#values.warnOnce(line, `ignoring the column "${title}", which has only text`);
    }
    this.#values.numbers.finish();
  }

  #rows(record: CsvRecord): MetricRow[] {
    const { cells, line } = record;
    if (cells.every((cell) => cell === '')) return [];
    const isDated = /\d/.test(cells[this.#columns?.time ?? -1] ?? '');
    if (!isDated && findColumn(cells, 'timestamp') !== -1) {
      this.#startSection(cells, line);
      return [];
    }
    const columns = this.#columns;
    if (columns === undefined || Number(cells[columns.interval ?? -1]) === SADF_NONE) return [];
    this.#values.checkLength(record, columns.count);
    const cell = (index: number, column: string): string =>
      this.#values.cell(record, index, column, columns.count).trim();
    const host = columns.host === -1 ? '' : unescapeHost(cell(columns.host, 'hostId'));
    const hostId = host || (this.#host ?? '');
    const timestamp = this.#timestamp(cell(columns.time, 'timestamp'), line);
    const labels = columns.labels.map(({ index, name }) => [name, toLabel(name, cell(index, name))] as const);
    return columns.metrics.flatMap((column) => {
      const text = cell(column.index, column.title);
      const value = NO_VALUE.test(text) ? undefined : this.#value(text, line, column);
      if (value === undefined) return [];
      const metric =
        labels.length === 0 ? column.key : formatSeriesKey(column.name, Object.fromEntries(labels));
      return { hostId, timestamp, metric, value, position: line };
    });
  }

  #startSection(cells: readonly string[], line: number): void {
    const names = cells.map((cell) => cell.trim());
    // sadf's section of interrupts has a further cell for each CPU.
    if (names.at(-1) === 'CPU*') {
      this.#values.warnOnce(line, 'ignoring the sections with the column CPU*');
      this.#columns = undefined;
      return;
    }
    const columns = describeColumns(names);
    this.#values.checkHost(columns.host !== -1, line);
    const keys = new Set<string>();
    for (const { key, title } of columns.metrics) {
      const problem = `the header has the column "${title}" twice; rename or remove one`;
      if (keys.has(key)) throw new Failure(`${this.#file.source}, line ${line}: ${problem}`);
      keys.add(key);
    }
    this.#columns = columns;
  }

  #timestamp(cell: string, line: number): number {
    const time = this.#values.timestamp(cell, line);
    if (time < SECONDS_MIN)
      throw this.#values.refuser(
        cell,
        line,
        'timestamp',
      )('is before 1973; save the times as dates, or as Unix seconds');
    return time >= MILLISECONDS.min && time < MILLISECONDS.max ? time / 1_000 : time;
  }

  /** Returns undefined for text. */
  #value(cell: string, line: number, { title }: MetricColumn): number | undefined {
    const refuse = this.#values.refuser(cell, line, title);
    const quantity = splitUnit(cell);
    const number = this.#values.numbers.parse(quantity?.number ?? cell, refuse);
    if (number === undefined && !STARTS_AS_NUMBER.test(cell)) {
      if (!this.#texts.has(title)) this.#texts.set(title, { line, failure: refuse(NOT_A_NUMBER) });
      return undefined;
    }
    if (number === undefined || !Number.isFinite(number)) throw refuse(NOT_A_NUMBER);
    this.#numeric.add(title);
    if (quantity === undefined) return number;
    this.#values.warnOnce(line, `the values of "${title}" have units, and are imported ${quantity.result}`);
    // A product such as 1.1 * 1000 has a rounding error.
    return Number((number * quantity.factor).toPrecision(15));
  }
}

function toLabel(name: string, cell: string): string {
  return name === 'cpu' && Number(cell) === SADF_NONE ? 'all' : cell;
}
