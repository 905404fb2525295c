/** Parses the times and numbers of a CSV file. Each error names the line, the column and the cell. */
import { ISO_TIME_EXAMPLE } from '@ringwatch/kernel/text';
import { Failure, plural } from '@ringwatch/operator-client';
import { parseDate } from './csv-dates.ts';
import type { CsvHeader } from './csv-header.ts';
import { CsvNumbers, type Refuse } from './csv-numbers.ts';
import { MISPLACED_QUOTE, type CsvRecord } from './csv-records.ts';
import { splitUnit } from './csv-units.ts';
import { cellFailure, type RowSource } from './metric-rows.ts';
import type { ReadOptions } from './text-file.ts';

const CELL_CHARS_SHOWN = 60;
const SCIENTIFIC = /^\+?\d+(?:[.,](\d*))?e\+?(\d+)$/i;
/** In milliseconds, these are the years 2001 to 2286. In seconds, they are no dates. */
const MILLISECONDS = { min: 1e12, max: 1e13 };
/** Smaller numbers are the day numbers of a spreadsheet, or relative times. */
const SECONDS_MIN = 1e8;
const NOT_A_NUMBER =
  'is not a finite decimal number; write it like 1234.5, name a column of labels with --labels, ' +
  'or in Grafana turn off "Formatted data"';

export class CsvValues {
  readonly numbers: CsvNumbers;
  readonly #delimiter: string;
  readonly #file: RowSource;
  readonly #options: ReadOptions;
  readonly #warned = new Set<string>();

  constructor({ delimiter, line }: CsvHeader, file: RowSource, options: ReadOptions) {
    this.numbers = new CsvNumbers(delimiter, options.decimalSeparator);
    this.#delimiter = delimiter;
    this.#file = file;
    this.#options = options;
    if (line > 1) this.warnOnce(line, 'this is the header; the lines above it are ignored');
  }

  /** @throws {Failure} if the row has data beyond the header's `count` cells. */
  checkLength({ cells, line }: CsvRecord, count: number): void {
    if (cells.length <= count || cells.slice(count).every((cell) => cell === '')) return;
    const counts = `the row has ${plural(cells.length, 'cell')}, but the header has ${count}`;
    const remedy = `quote each cell that contains ${JSON.stringify(this.#delimiter)}`;
    throw new Failure(`${this.#file.source}, line ${line}: ${counts}; ${remedy}`);
  }

  /** @param count the number of cells in the header. @throws {Failure} for a missing or misquoted cell. */
  cell({ cells, raw, line }: CsvRecord, index: number, column: string, count: number): string {
    const cell = cells[index];
    if (cell === undefined) {
      const expected = `expected ${plural(count, 'cell')} separated by ${JSON.stringify(this.#delimiter)}`;
      throw cellFailure(this.#file, line, column, `the cell is missing; ${expected}, found ${cells.length}`);
    }
    // With relaxed quotes, csv-parse returns "a"b as it is. A cell that really starts with a quote has three.
    if (cell.startsWith('"') && !raw.includes('"""'))
      throw cellFailure(this.#file, line, column, MISPLACED_QUOTE);
    return cell;
  }

  /** Returns Unix seconds. @param isExport whether every number is seconds. */
  timestamp(cell: string, line: number, isExport: boolean): number {
    const refuse = this.#refuser(cell, line, 'timestamp');
    const [, fraction = '', exponent = '0'] = SCIENTIFIC.exec(cell) ?? [];
    if (Number(exponent) > fraction.length)
      throw refuse(
        'has lost digits to scientific notation; format the column as a plain number and save again',
      );
    const number = this.numbers.parse(cell, refuse);
    if (number !== undefined && number >= 0 && number < Infinity) {
      if (isExport) return number;
      if (number < SECONDS_MIN) throw refuse('is before 1973; save the times as dates, or as Unix seconds');
      return number >= MILLISECONDS.min && number < MILLISECONDS.max ? number / 1_000 : number;
    }
    const time = parseDate(cell, this.#options.dateOrder, refuse);
    if (time === undefined)
      throw refuse(`is not Unix seconds or a valid date; write it like ${ISO_TIME_EXAMPLE}`);
    if (!time.lacksOffset) return time.seconds;
    const { utcOffsetSeconds } = this.#options;
    if (utcOffsetSeconds === undefined)
      this.warnOnce(line, 'times without an offset are read as UTC; --utc-offset sets another offset');
    return time.seconds - (utcOffsetSeconds ?? 0);
  }

  /** @param isExport whether units are refused. */
  value(cell: string, line: number, title: string, isExport: boolean): number {
    const refuse = this.#refuser(cell, line, title);
    const quantity = isExport ? undefined : splitUnit(cell);
    const number = this.numbers.parse(quantity?.number ?? cell, refuse);
    if (number === undefined || !Number.isFinite(number))
      throw refuse(
        isExport ? 'is not a finite decimal number; write it like 1234.5, without a unit' : NOT_A_NUMBER,
      );
    if (quantity === undefined) return number;
    this.warnOnce(line, `the values of "${title}" have units, and are imported ${quantity.result}`);
    // A product such as 1.1 * 1000 has a rounding error.
    return Number((number * quantity.factor).toPrecision(15));
  }

  #refuser(cell: string, line: number, column: string): Refuse {
    return (problem) =>
      cellFailure(this.#file, line, column, `${JSON.stringify(cell.slice(0, CELL_CHARS_SHOWN))} ${problem}`);
  }

  warnOnce(line: number, notice: string): void {
    if (!this.#warned.has(notice)) this.#options.warn?.(`${this.#file.source}, line ${line}: ${notice}`);
    this.#warned.add(notice);
  }
}
