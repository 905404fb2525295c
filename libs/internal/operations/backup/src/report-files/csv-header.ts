/** Finds the header row of a CSV file, and with it the delimiter. */
import { Failure } from '@ringwatch/operator-client';
import { parse } from 'csv-parse/sync';
import { COLUMNS, type Column } from './metric-rows.ts';

export interface CsvHeader {
  readonly delimiter: string;
  /** Line number, from 1. Earlier lines are a title and are skipped. */
  readonly line: number;
  /** Offset of the header in the text. */
  readonly offset: number;
}

export const HEADER = COLUMNS.join(',');
/** The limit on a row or the header. It also bounds the memory that an unclosed quote can consume. */
export const RECORD_BYTES_MAX = 1024 * 1024;
export const RECORD_TOO_LONG = `the row exceeds ${RECORD_BYTES_MAX} bytes; close its quote or split it`;
/** The header must be within this many characters and lines of the start. */
export const HEADER_SEARCH_CHARS = 2 * RECORD_BYTES_MAX;
const HEADER_SEARCH_LINES = 50;
const DELIMITERS = [',', ';', '\t', '|'];

/** Accepted names in order of preference, in lower case and without spaces or punctuation. */
const NAMES: Readonly<Record<Column, readonly string[]>> = {
  hostId: ['hostid', 'host', 'hostname'],
  timestamp: ['__timestamp__', 'timestamp', 'time', 'datetime', 'date'],
  metric: ['__name__', 'metric', 'metricname', 'series'],
  value: ['__value__', 'value'],
};

/** A line, as one of the delimiters splits it. */
interface Candidate extends CsvHeader {
  readonly names: readonly string[];
  readonly missing: readonly Column[];
}

/** A reserved name keeps its underscores, and loses a format such as that of `__timestamp__:unix_s`. */
export function toKey(name: string): string {
  return /^\s*(__[a-z]+__)(:|$)/.exec(name)?.[1] ?? name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');
}

/** Returns the index of the column, or -1. */
export function findColumn(names: readonly string[], column: Column): number {
  const keys = names.map(toKey);
  return keys.indexOf(NAMES[column].find((key) => keys.includes(key)) ?? '?');
}

/** @param head the start of the file. @throws {Failure} that names the missing columns. */
export function findHeader(head: string, source: string): CsvHeader {
  if (head.trim() === '') throw new Failure(`${source} is empty: there is nothing to import`);
  const candidates = listCandidates(head, source);
  // Of equal candidates, the first wins.
  const [closest] = candidates.toSorted((a, b) => a.missing.length - b.missing.length);
  if (closest === undefined)
    throw new Failure(
      `${source} has no header in its first ${HEADER_SEARCH_LINES} lines: add ${HEADER} as line 1`,
    );
  if (closest.missing.every((column) => column === 'hostId')) return closest;
  const usable = candidates.filter(isWide);
  // A title often has a date.
  const timed = usable.filter(
    ({ names }) => toKey(names[findColumn(names, 'timestamp')] as string) !== 'date',
  );
  const wide = timed.length > 0 ? timed : usable;
  // A title such as "Time,last hour" precedes the header, and another section follows a row of data.
  const first = wide.find((one, i) => wide[i + 1]?.line !== one.line + 1);
  if (first !== undefined) return first;
  const missing = closest.missing.map((column) => `"${column}"`).join(', ');
  const needs = `it needs ${HEADER}, or a timestamp and a column per metric`;
  throw new Failure(`${source}, line ${closest.line}: the header has no column ${missing}; ${needs}`);
}

function listCandidates(head: string, source: string): Candidate[] {
  const candidates: Candidate[] = [];
  let offset = 0;
  for (const [i, text] of head.split(/(?<=\n|\r(?!\n))/, HEADER_SEARCH_LINES).entries()) {
    if (text.length > RECORD_BYTES_MAX) throw new Failure(`${source}, line ${i + 1}: ${RECORD_TOO_LONG}`);
    for (const delimiter of DELIMITERS) {
      const names = cellsOf(text, delimiter);
      const missing = COLUMNS.filter((column) => findColumn(names, column) === -1);
      if (missing.length < COLUMNS.length)
        candidates.push({ delimiter, line: i + 1, offset, names, missing });
    }
    offset += text.length;
  }
  return candidates;
}

/** Whether the titles can name the metrics. */
function isWide({ names, missing }: Candidate): boolean {
  const has = (column: Column): boolean => !missing.includes(column);
  if (!has('timestamp') || has('metric')) return false;
  return names.filter((name) => name !== '').length > (has('hostId') ? 2 : 1);
}

/** A line with an unbalanced quote may be a header too. Its record then has the cells or the error. */
function cellsOf(line: string, delimiter: string): readonly string[] {
  try {
    return parse(line, { delimiter, trim: true, relax_quotes: true })[0] ?? [];
  } catch {
    return line.split(delimiter);
  }
}
