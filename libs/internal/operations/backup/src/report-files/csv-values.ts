/** Parses the times and numbers of a CSV file. Each error names the line, the column and the cell. */
import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/text';
import { Failure, plural } from '@ringwatch/operator-client';
import type { CsvHeader } from './csv-header.ts';
import { CsvNumbers, type Refuse } from './csv-numbers.ts';
import { MISPLACED_QUOTE, type CsvRecord } from './csv-records.ts';
import { cellFailure, type RowSource } from './metric-rows.ts';
import type { ReadOptions } from './text-file.ts';

const CELL_CHARS_SHOWN = 60;
const SCIENTIFIC = /^\+?\d+(?:[.,](\d*))?e\+?(\d+)$/i;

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

  /** @throws {Failure} if neither the header at `line` nor `--host` names the host. */
  checkHost(hasColumn: boolean, line: number): void {
    const hasOption = this.#options.host !== undefined;
    if (hasColumn && hasOption)
      this.warnOnce(line, 'the file has a column of hosts, so --host applies only to its empty cells');
    if (hasColumn || hasOption) return;
    const problem = 'the header has no column "hostId"; name the host with --host';
    throw new Failure(`${this.#file.source}, line ${line}: ${problem}`);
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

  /** Returns the number in the cell, or the Unix seconds of its ISO 8601 time. */
  timestamp(cell: string, line: number): number {
    const refuse = this.refuser(cell, line, 'timestamp');
    const [, fraction = '', exponent = '0'] = SCIENTIFIC.exec(cell) ?? [];
    if (Number(exponent) > fraction.length)
      throw refuse(
        'has lost digits to scientific notation; format the column as a plain number and save again',
      );
    const seconds = this.numbers.parse(cell, refuse);
    if (seconds !== undefined && seconds >= 0 && seconds < Infinity) return seconds;
    const time = parseIsoTime(cell);
    if (time === undefined)
      throw refuse(`is not Unix seconds or a valid ISO 8601 time such as ${ISO_TIME_EXAMPLE}`);
    if (!time.lacksOffset) return time.seconds;
    const { utcOffsetSeconds } = this.#options;
    if (utcOffsetSeconds === undefined)
      this.warnOnce(line, 'times without an offset are read as UTC; --utc-offset sets another offset');
    return time.seconds - (utcOffsetSeconds ?? 0);
  }

  refuser(cell: string, line: number, column: string): Refuse {
    return (problem) =>
      cellFailure(this.#file, line, column, `${JSON.stringify(cell.slice(0, CELL_CHARS_SHOWN))} ${problem}`);
  }

  warnOnce(line: number, notice: string): void {
    if (!this.#warned.has(notice)) this.#options.warn?.(`${this.#file.source}, line ${line}: ${notice}`);
    this.#warned.add(notice);
  }
}
