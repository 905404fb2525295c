/** Converts the records of a CSV file, which has a row per value or a column per metric. */
import { toFault } from '@ringwatch/kernel';
import { textCell } from '@ringwatch/kernel/text';
import { formatSeriesKey } from '@ringwatch/metrics';
import { Failure } from '@ringwatch/operator-client';
import { literalRow, unescapeCell } from './csv-cells.ts';
import {
  describeColumns,
  describeDoubt,
  findHeaderProblem,
  listNotices,
  NO_VALUE,
  SAMPLE_ROWS,
  type Columns,
  type NamedColumn,
} from './csv-columns.ts';
import { findColumn, HEADER, toKey, type CsvHeader } from './csv-header.ts';
import type { CsvRecord } from './csv-records.ts';
import { CsvValues } from './csv-values.ts';
import { cellFailure, type MetricRow, type RowSource } from './metric-rows.ts';
import { identifySeries, isSeriesKey, lacksName } from './row-series.ts';
import type { ReadOptions } from './text-file.ts';

/** A header with its rows. */
interface Section {
  readonly names: readonly string[];
  readonly line: number;
  readonly time: number;
  /** The header of an export promises Unix seconds and plain numbers. */
  readonly isExport: boolean;
  /** Set at the first row. */
  columns?: Columns;
}

/** sadf writes this interval for a restart or a comment, and this CPU for the sum of all. */
const SADF_NONE = '-1';

export class CsvRows {
  readonly #file: RowSource;
  readonly #options: ReadOptions;
  readonly #values: CsvValues;
  #section: Section | undefined;
  /** True if the start of the file has the form of an export without escaping. */
  #mayBeExport = false;

  constructor(header: CsvHeader, file: RowSource, options: ReadOptions) {
    this.#file = file;
    this.#options = options;
    this.#values = new CsvValues(header, file, options);
  }

  /** Skips empty rows and cells. A further header starts a section. @throws {Failure} for an invalid row. */
  parse(records: readonly CsvRecord[]): readonly MetricRow[] {
    if (records[0]?.line === 1) this.#mayBeExport = looksExported(records);
    const filled = records.filter(({ cells }) => cells.some((cell) => cell !== ''));
    return filled.flatMap((record, i) => {
      const section = this.#section;
      if (section === undefined || isHeader(record, section)) {
        this.#startSection(record);
        return [];
      }
      // sadf's section of interrupts has a further cell for each CPU.
      if (section.names.at(-1) === 'CPU*') {
        this.#values.warnOnce(section.line, 'ignoring the sections with the column CPU*');
        return [];
      }
      section.columns ??= this.#describe(section, filled.slice(i, i + SAMPLE_ROWS));
      return this.#rows(record, section, section.columns);
    });
  }

  /** @throws {Failure} for an ambiguous number. */
  finish(): void {
    this.#values.numbers.finish();
  }

  #startSection(record: CsvRecord): void {
    const { cells, line } = record;
    const names = cells.map((title, i) => this.#values.cell(record, i, title, cells.length).trim());
    // Concatenated files repeat the header.
    if (JSON.stringify(names) === JSON.stringify(this.#section?.names)) return;
    const problem = findHeaderProblem(names, this.#section === undefined ? this.#options.labels : []);
    if (problem !== undefined) throw this.#failure(line, problem);
    this.#section = { names, line, time: findColumn(names, 'timestamp'), isExport: names.join() === HEADER };
  }

  #describe(section: Section, records: readonly CsvRecord[]): Columns {
    const { names, line } = section;
    const { host, metric, labels } = this.#options;
    const end = records.findIndex((record) => isHeader(record, section));
    const rows = records.slice(0, end === -1 ? undefined : end).map(({ cells }) => cells);
    const columns = describeColumns(names, rows, labels);
    const doubt = describeDoubt(columns);
    if (doubt !== undefined) throw this.#failure(line, doubt);
    const hasNames = columns.metric !== -1 || columns.value === -1 || metric !== undefined;
    if (!hasNames && columns.labels.some(({ title }) => toKey(title) === 'name'))
      throw this.#failure(
        line,
        'the header has no column "metric"; rename the column "name", or pass --metric',
      );
    for (const notice of listNotices(columns)) this.#values.warnOnce(line, notice);
    if (columns.host !== -1 && host !== undefined)
      this.#values.warnOnce(
        line,
        'the file has a column of hosts, so --host applies only to its empty cells',
      );
    if (columns.metric !== -1) return columns;
    // A title that is no series key, such as a query, becomes the metric's name.
    const values = columns.values.map((column) => {
      const key = this.#withName(column.index === columns.value ? '' : column.name, section, columns);
      return { ...column, name: isSeriesKey(key) ? key : formatSeriesKey(key) };
    });
    return { ...columns, values };
  }

  #rows(record: CsvRecord, section: Section, columns: Columns): MetricRow[] {
    const { cells, line } = record;
    const { names, isExport } = section;
    if (cells[columns.interval] === SADF_NONE) return [];
    this.#values.checkLength(record, names.length);
    const cell = (index: number, column: string): string =>
      index === -1 ? '' : this.#values.cell(record, index, column, names.length);
    const host = cell(columns.host, 'hostId');
    const time = cell(columns.time, 'timestamp').trim();
    const date = /^\d\d?:/.test(time) ? cell(columns.date, 'date') : '';
    const timestamp = this.#values.timestamp(`${date} ${time}`.trim(), line, isExport);
    const labels = columns.labels.map((column) => toLabel(column, cell(column.index, column.title), columns));
    return columns.values.flatMap(({ index, title, name }) => {
      const text = cell(index, title).trim();
      if (NO_VALUE.test(text)) return [];
      const value = this.#values.value(text, line, title, isExport);
      const key =
        columns.metric === -1 ? name : this.#metric(cell(columns.metric, 'metric'), line, section, columns);
      const row = { hostId: unescapeCell(host), timestamp, metric: key, value, position: line };
      const hostId =
        (this.#mayBeExport ? this.#literalHost(row, host, record.raw) : row.hostId) || this.#options.host;
      const series = this.#identify(hostId ?? '', key, labels, line);
      if (series.hostId !== '') return { ...row, ...series };
      const remedy = 'name the host with --host';
      if (columns.host !== -1) throw cellFailure(this.#file, line, 'hostId', `the cell is empty; ${remedy}`);
      throw this.#failure(section.line, `the header has no column "hostId"; ${remedy}`);
    });
  }

  #metric(cell: string, line: number, section: Section, columns: Columns): string {
    const mayBeEmpty = section.names[columns.metric] === '__name__' || this.#options.metric !== undefined;
    if (cell !== '' || mayBeEmpty) return this.#withName(cell, section, columns);
    throw cellFailure(this.#file, line, 'metric', 'the cell is empty; fill it, or pass --metric');
  }

  #withName(text: string, { names, line }: Section, columns: Columns): string {
    if (!lacksName(text)) return text;
    if (this.#options.metric !== undefined) return this.#options.metric + text;
    const name = columns.metric === -1 ? (names[columns.value] ?? 'value') : 'value';
    this.#values.warnOnce(
      line,
      `series without a name are imported as "${name}"; --metric sets another name`,
    );
    return name + text;
  }

  #identify(
    hostId: string,
    key: string,
    labels: readonly Label[],
    line: number,
  ): ReturnType<typeof identifySeries> {
    try {
      return identifySeries(hostId, key, labels);
    } catch (error) {
      throw cellFailure(this.#file, line, 'metric', toFault(error).detail);
    }
  }

  /** Returns the host id as written if the row is exactly what an export without escaping has for that id. */
  #literalHost(row: MetricRow, cell: string, raw: string): string {
    const hostId = raw.startsWith('"') ? cell : raw.slice(0, raw.indexOf(','));
    if (hostId === row.hostId || raw !== literalRow(hostId, row.timestamp, row.metric, row.value))
      return row.hostId;
    this.#values.warnOnce(
      row.position,
      'the row looks exported, so its host id keeps its spaces and apostrophes',
    );
    return hostId;
  }

  #failure(line: number, problem: string): Failure {
    return new Failure(`${this.#file.source}, line ${line}: ${problem}`);
  }
}

type Label = readonly [name: string, value: string];

function toLabel({ name }: NamedColumn, cell: string, { interval }: Columns): Label {
  const isAllCpus = interval !== -1 && name === 'cpu' && cell === SADF_NONE;
  return [name, isAllCpus ? 'all' : unescapeCell(cell)];
}

function isHeader({ cells }: CsvRecord, { time }: Section): boolean {
  const cell = cells[time] ?? '';
  return !/^\W*\d|\d{4}/.test(cell) && findColumn(cells, 'timestamp') !== -1;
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
