/** Finds the header row of a CSV file, and with it the delimiter and the order of the columns. */
import { Failure } from '@ringwatch/operator-client';
import { parse } from 'csv-parse/sync';
import { COLUMNS, type Column } from './metric-rows.ts';

export interface CsvHeader {
  /** `long` has a row per value, and `wide` a column per metric. */
  readonly shape: 'long' | 'wide';
  readonly delimiter: string;
  /** Line number, from 1. Earlier lines are a title and are skipped. */
  readonly line: number;
  /** Offset of the header in the text. */
  readonly offset: number;
  /** The cells of the header. */
  readonly names: readonly string[];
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
  metric: ['metric', 'metricname', 'series'],
  value: ['value'],
};

/** A line, as one of the delimiters splits it. */
interface Candidate extends Omit<CsvHeader, 'shape'> {
  readonly missing: readonly Column[];
}

export function toKey(name: string): string {
  return name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');
}

/** Returns the index of the column, or -1. */
export function findColumn(names: readonly string[], column: Column): number {
  const keys = names.map(toKey);
  return keys.indexOf(NAMES[column].find((key) => keys.includes(key)) ?? '?');
}

/** @param head the start of the file. @throws {Failure} that names the missing or repeated columns. */
export function findHeader(head: string, source: string): CsvHeader {
  if (head.trim() === '') throw new Failure(`${source} is empty: there is nothing to import`);
  const candidates = listCandidates(head);
  // Of equal candidates, the first wins.
  const [closest] = candidates.toSorted((a, b) => a.missing.length - b.missing.length);
  if (closest === undefined)
    throw new Failure(
      `${source} has no header in its first ${HEADER_SEARCH_LINES} lines: add ${HEADER} as line 1`,
    );
  if (closest.missing.every((column) => column === 'hostId')) return toHeader(closest, 'long', source);
  const wide = candidates.filter(isWide);
  // A title such as "Time,last hour" precedes the header, and another section follows a row of data.
  const first = wide.find((one, i) => wide[i + 1]?.line !== one.line + 1);
  if (first !== undefined) return toHeader(first, 'wide', source);
  const missing = closest.missing.map((column) => `"${column}"`).join(', ');
  const needs = `it needs ${HEADER}, or a timestamp and a column per metric`;
  throw new Failure(`${source}, line ${closest.line}: the header has no column ${missing}; ${needs}`);
}

function listCandidates(head: string): Candidate[] {
  const candidates: Candidate[] = [];
  let offset = 0;
  for (const [i, text] of head.split(/(?<=\n|\r(?!\n))/, HEADER_SEARCH_LINES).entries()) {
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

/** A header with hosts and values more likely lacks the column of metrics than has a metric "value". */
function isWide({ names, missing }: Candidate): boolean {
  const has = (column: Column): boolean => !missing.includes(column);
  if (!has('timestamp') || has('metric') || (has('hostId') && has('value'))) return false;
  return names.filter((name) => name !== '').length > (has('hostId') ? 2 : 1);
}

function toHeader(candidate: Candidate, shape: CsvHeader['shape'], source: string): CsvHeader {
  const { delimiter, line, offset, names, missing } = candidate;
  const keys = names.map(toKey);
  const repeated = COLUMNS.filter((column) => !missing.includes(column)).find((column) => {
    const index = findColumn(names, column);
    return keys.lastIndexOf(keys[index] as string) > index;
  });
  if (repeated !== undefined)
    throw new Failure(`${source}, line ${line}: the header has the column "${repeated}" twice; remove one`);
  return { shape, delimiter, line, offset, names };
}

/** Returns no cells for a line that is not CSV, such as a title with an unbalanced quote. */
function cellsOf(line: string, delimiter: string): readonly string[] {
  try {
    return parse(line, { delimiter, trim: true, relax_quotes: true })[0] ?? [];
  } catch {
    return [];
  }
}
