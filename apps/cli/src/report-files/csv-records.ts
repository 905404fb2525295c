/** Splits streamed text into CSV records with csv-parse, and numbers their lines. */
import { finished } from 'node:stream/promises';
import { CsvError, parse } from 'csv-parse';
import { Failure } from '../broker-api.ts';
import type { CsvHeader } from './csv-header.ts';

export interface CsvRecord {
  /** Unquoted cells are trimmed. */
  readonly cells: readonly string[];
  /** The text of the record, with the first character of its line ending. */
  readonly raw: string;
  /** The line on which the record starts, from 1. */
  readonly line: number;
}

/** Bounds the memory that an unclosed quote can consume. */
const RECORD_BYTES_MAX = 1024 * 1024;

export const MISPLACED_QUOTE = 'text follows a closing quote; double each quote inside a quoted cell';
const PROBLEMS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: 'a quote is never closed',
  CSV_MAX_RECORD_SIZE: `the row exceeds ${RECORD_BYTES_MAX} bytes; a quote is probably not closed`,
  CSV_INVALID_CLOSING_QUOTE: MISPLACED_QUOTE,
  CSV_NON_TRIMABLE_CHAR_AFTER_CLOSING_QUOTE: MISPLACED_QUOTE,
};

/** Yields the records from the header on. @throws {Failure} for a syntax error. */
export async function* csvRecords(
  text: AsyncIterable<string>,
  header: CsvHeader,
  source: string,
): AsyncGenerator<readonly CsvRecord[]> {
  const records: CsvRecord[] = [];
  let { line, offset: skip } = header;
  const parser = parse({
    delimiter: header.delimiter,
    record_delimiter: ['\r\n', '\n', '\r'],
    trim: true,
    raw: true,
    // Scripts write series keys such as up{job="node"} without quoting the cell.
    relax_quotes: true,
    relax_column_count: true,
    max_record_size: RECORD_BYTES_MAX,
    // Collecting records here, not from the stream, keeps `line` exact when an error discards the stream.
    on_record: (parsed) => {
      const { record: cells, raw } = parsed as unknown as { readonly record: string[]; readonly raw: string };
      records.push({ cells, raw, line });
      line += raw.match(/\r\n?|\n/g)?.length ?? 0;
      return null;
    },
  });
  const outcome = finished(parser.resume()).catch((error: unknown) => error);
  for await (const chunk of text) {
    const failed = await new Promise((resolve) => parser.write(chunk.slice(skip), resolve));
    skip = Math.max(0, skip - chunk.length);
    yield records.splice(0);
    if (failed instanceof Error) break;
  }
  parser.end();
  const error = await outcome;
  yield records;
  if (error instanceof CsvError) {
    const problem = PROBLEMS[error.code] ?? error.message;
    throw new Failure(`${source}, line ${line}, column ${Number(error['index']) + 1}: ${problem}`);
  }
  if (error instanceof Error) throw error;
}
