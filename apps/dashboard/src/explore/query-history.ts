/** The queries that the user ran in this browser. All tabs share them. */
import { readChoice, storeChoice } from '../stored-choice.ts';

const STORAGE_KEY = 'ringwatch.query-history';
/** The oldest queries are dropped beyond this count. */
const QUERIES_MAX = 50;
/** A longer query is not recorded, so that the history stays within the browser's quota. */
const QUERY_CHARS_MAX = 8_192;

/** Returns the queries, newest first. A corrupt history is empty. */
export function readHistory(): string[] {
  try {
    const stored: unknown = JSON.parse(readChoice(STORAGE_KEY) ?? '[]');
    return Array.isArray(stored) ? stored.filter((query) => typeof query === 'string') : [];
  } catch {
    return [];
  }
}

export function recordQueries(queries: readonly string[]): void {
  const added = queries.map((query) => query.trim()).filter(({ length }) => length <= QUERY_CHARS_MAX);
  const distinct = [...new Set([...added, ...readHistory()])];
  storeChoice(STORAGE_KEY, JSON.stringify(distinct.slice(0, QUERIES_MAX)));
}

export function clearHistory(): void {
  storeChoice(STORAGE_KEY, '[]');
}
