/** Splits streamed text into CSV records with csv-parse, and numbers their lines. */
import { finished } from 'node:stream/promises';
import { Failure } from '@ringwatch/operator-client';
import { CsvError, Parser } from 'csv-parse';
import { RECORD_BYTES_MAX, RECORD_TOO_LONG, type CsvHeader } from './csv-header.ts';

export interface CsvRecord {
  /** Unquoted cells are trimmed. */
  readonly cells: readonly string[];
  /** The text of the record, with its line ending. */
  readonly raw: string;
  /** The line on which the record starts, from 1. */
  readonly line: number;
}

/** The minimum size of each batch but the last. */
const BATCH_RECORDS = 1_000;

export const MISPLACED_QUOTE = 'text follows a closing quote; double each quote inside a quoted cell';
const PROBLEMS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: 'a quote is never closed',
  CSV_MAX_RECORD_SIZE: RECORD_TOO_LONG,
  CSV_INVALID_CLOSING_QUOTE: MISPLACED_QUOTE,
  CSV_NON_TRIMABLE_CHAR_AFTER_CLOSING_QUOTE: MISPLACED_QUOTE,
};

/** Yields the records from the header on. @throws {Failure} for a syntax error. */
export async function* csvRecords(
  text: AsyncIterable<string>,
  header: CsvHeader,
  source: string,
): AsyncGenerator<readonly CsvRecord[]> {
  const parser = new RecordParser(header);
  const outcome = finished(parser.resume()).catch((error: unknown) => error);
  let skip = header.offset;
  for await (const chunk of text) {
    if (!(await parser.feed(chunk.slice(skip)))) break;
    skip = Math.max(0, skip - chunk.length);
    if (parser.records.length >= BATCH_RECORDS) yield parser.records.splice(0);
  }
  parser.end();
  const error = await outcome;
  yield parser.records;
  if (error instanceof CsvError) {
    const problem = PROBLEMS[error.code] ?? error.message;
    throw new Failure(`${source}, line ${parser.line}, column ${Number(error['index']) + 1}: ${problem}`);
  }
  if (error instanceof Error) throw error;
}

/**
 * Collects records as they are parsed, because a stream discards its buffered records at an error. The `raw`
 * option is not used: it corrupts a trimmed multi-byte space.
 */
class RecordParser extends Parser {
  readonly records: CsvRecord[] = [];
  /** The line on which the next record starts. */
  line: number;
  /** The bytes from {@link #pendingStart} on. */
  #pending = Buffer.alloc(0);
  #pendingStart = 0;
  #recordStart = 0;

  constructor({ delimiter, line }: CsvHeader) {
    super({
      delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      trim: true,
      // Scripts write series keys such as up{job="node"} without quoting the cell.
      relax_quotes: true,
      relax_column_count: true,
      max_record_size: RECORD_BYTES_MAX,
    });
    this.line = line;
  }

  /** Resolves to false after a syntax error. */
  feed(text: string): Promise<boolean> {
    const bytes = Buffer.from(text);
    this.#pending = Buffer.concat([this.#pending.subarray(this.#recordStart - this.#pendingStart), bytes]);
    this.#pendingStart = this.#recordStart;
    // csv-parse counts only the content of cells, so a row of nothing but delimiters would escape its limit.
    if (this.#pending.length - bytes.length > RECORD_BYTES_MAX) {
      this.destroy(new CsvError('CSV_MAX_RECORD_SIZE', 'the row is too long', undefined, { index: 0 }));
      return Promise.resolve(false);
    }
    return new Promise((resolve) => this.write(bytes, (error) => resolve(!(error instanceof Error))));
  }

  override push(cells: string[] | null): boolean {
    if (cells === null) return super.push(null);
    const [start, end] = [this.#recordStart - this.#pendingStart, this.info.bytes - this.#pendingStart];
    const raw = this.#pending.toString('utf8', start, end);
    this.records.push({ cells, raw, line: this.line });
    this.line += raw.includes('"') ? (raw.match(/\r\n?|\n/g)?.length ?? 0) : 1;
    this.#recordStart = this.info.bytes;
    return true;
  }
}
