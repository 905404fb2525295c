/** Finds the header row of a CSV file, and with it the delimiter and the order of the columns. */
import { Failure } from '@ringwatch/operator-client';
import { parse } from 'csv-parse/sync';
import { COLUMNS, type Column } from './metric-rows.ts';

export interface CsvHeader {
  readonly delimiter: string;
  /** Line number, from 1. Earlier lines are a title and are skipped. */
  readonly line: number;
  /** Offset of the header in the text. */
  readonly offset: number;
  /** The cells of the header. */
  readonly names: readonly string[];
  readonly indexes: Readonly<Record<Column, number>>;
}

export const HEADER = COLUMNS.join(',');
/** The header must be within this many characters and lines of the start. */
export const HEADER_SEARCH_CHARS = 64 * 1024;
const HEADER_SEARCH_LINES = 50;
const DELIMITERS = [',', ';', '\t', '|'];

/** Accepted names in order of preference, in lower case and without spaces or punctuation. */
const NAMES: Readonly<Record<Column, readonly string[]>> = {
  hostId: ['hostid', 'host', 'hostname'],
  timestamp: ['timestamp', 'time'],
  metric: ['metric', 'metricname'],
  value: ['value'],
};

/** @param head the start of the file. @throws {Failure} that names the missing or repeated columns. */
export function findHeader(head: string, source: string): CsvHeader {
  if (head.trim() === '') throw new Failure(`${source} is empty: there is nothing to import`);
  let closest: { readonly line: number; readonly missing: readonly Column[] } | undefined;
  let offset = 0;
  for (const [i, text] of head.split(/(?<=\n|\r(?!\n))/, HEADER_SEARCH_LINES).entries()) {
    const line = i + 1;
    for (const delimiter of DELIMITERS) {
      const names = cellsOf(text, delimiter);
      const keys = names.map((name) => name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, ''));
      const indexOf = (column: Column): number =>
        keys.indexOf(NAMES[column].find((key) => keys.includes(key)) ?? '?');
      const missing = COLUMNS.filter((column) => indexOf(column) === -1);
      if (missing.length < (closest?.missing ?? COLUMNS).length) closest = { line, missing };
      if (missing.length > 0) continue;
      const repeated = COLUMNS.find(
        (column) => keys.lastIndexOf(keys[indexOf(column)] as string) > indexOf(column),
      );
      if (repeated !== undefined)
        throw new Failure(
          `${source}, line ${line}: the header has the column "${repeated}" twice; remove one`,
        );
      const indexes = Object.fromEntries(COLUMNS.map((column) => [column, indexOf(column)]));
      return { delimiter, line, offset, names, indexes: indexes as CsvHeader['indexes'] };
    }
    offset += text.length;
  }
  if (closest === undefined)
    throw new Failure(
      `${source} has no header in its first ${HEADER_SEARCH_LINES} lines: add ${HEADER} as line 1`,
    );
  const missing = closest.missing.map((column) => `"${column}"`).join(', ');
  throw new Failure(
    `${source}, line ${closest.line}: the header has no column ${missing}; it needs ${HEADER}`,
  );
}

/** Returns no cells for a line that is not CSV, such as a title with an unbalanced quote. */
function cellsOf(line: string, delimiter: string): readonly string[] {
  try {
    return parse(line, { delimiter, trim: true, relax_quotes: true })[0] ?? [];
  } catch {
    return [];
  }
}
