/** A series in a block, and the operations on its rows that do not depend on its value type. */
import { metricName } from '@ringwatch/metrics';

export type BlockOrigin = 'imported' | 'reported';

/**
 * The columns of each value type, after the times. The first `shared` columns are stored with the times, so
 * that the series of one target share them.
 *
 * - `float`: the value, and 1 for a staleness marker. In a report, NaN is a key without a value.
 * - `report`: the interval in milliseconds, and 1 for a late report. Its texts are the report's labels.
 * - `rollup`: see rollup-rows.ts.
 * - `summary`: the statistics of an hour of reports.
 */
export const VALUE_TYPES = {
  float: { shared: 0, width: 2, chunkRows: 480 },
  report: { shared: 0, width: 2, chunkRows: 480 },
  rollup: { shared: 3, width: 11, chunkRows: 96 },
  summary: { shared: 1, width: 5, chunkRows: 96 },
} as const;

export type ValueType = keyof typeof VALUE_TYPES;

/** The key of the series that has a row for each report of a host, or for each hour with reports. */
export const REPORTS_KEY = '';

export interface SeriesId {
  readonly origin: BlockOrigin;
  /** The metric name in `key`. */
  readonly name: string;
  readonly hostId: string;
  /** The key of a report lacks the host's labels. */
  readonly key: string;
  readonly valueType: ValueType;
}

/** The arrays may be shared, and must not be modified. */
export interface Rows {
  /** Strictly ascending: Unix seconds for the origin `reported`, and otherwise Unix milliseconds. */
  readonly times: Float64Array;
  /** An undefined column has only zeros. */
  readonly columns: readonly (Float64Array | undefined)[];
  /** One per row. */
  readonly texts?: readonly string[] | undefined;
}

export interface BlockSeries extends Rows {
  readonly id: SeriesId;
}

/** Unix seconds: start <= time < end. */
export interface RangeSeconds {
  readonly start: number;
  readonly end: number;
}

export const ALL_TIME: RangeSeconds = { start: -Infinity, end: Infinity };

export function createSeriesId(
  origin: BlockOrigin,
  hostId: string,
  key: string,
  valueType: ValueType,
): SeriesId {
  return { origin, name: metricName(key), hostId, key, valueType };
}

export function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** The order within a block. A selector nearly always names a metric, and so reads one range. */
export function compareByName(a: SeriesId, b: SeriesId): number {
  return compareTexts(a.origin, b.origin) || compareTexts(a.name, b.name) || compareByHost(a, b);
}

/** The order in which queries read series. */
export function compareByHost(a: SeriesId, b: SeriesId): number {
  return compareTexts(a.hostId, b.hostId) || compareTexts(a.origin, b.origin) || compareTexts(a.key, b.key);
}

/** The milliseconds in one unit of an origin's times. */
export function msPerUnit(origin: BlockOrigin): number {
  return origin === 'reported' ? 1_000 : 1;
}

export function columnOf({ times, columns }: Rows, column: number): Float64Array {
  return columns[column] ?? new Float64Array(times.length);
}

export function sliceRows({ times, columns, texts }: Rows, from: number, to: number): Rows {
  return {
    times: times.subarray(from, to),
    columns: columns.map((column) => column?.subarray(from, to)),
    texts: texts?.slice(from, to),
  };
}

export function pickRows({ times, columns, texts }: Rows, rows: readonly number[]): Rows {
  const pick = (all: Float64Array): Float64Array => Float64Array.from(rows.map((row) => all[row] as number));
  return {
    times: pick(times),
    columns: columns.map((column) => column && pick(column)),
    texts: texts && rows.map((row) => texts[row] as string),
  };
}

/** The times of the result are ascending only if the parts are in time order. */
export function concatRows(parts: readonly Rows[]): Rows {
  const [first] = parts;
  if (first !== undefined && parts.length === 1) return first;
  const length = parts.reduce((sum, { times }) => sum + times.length, 0);
  const times = new Float64Array(length);
  const columns: (Float64Array | undefined)[] = [];
  let at = 0;
  for (const part of parts) {
    times.set(part.times, at);
    for (const [i, column] of part.columns.entries()) {
      if (column === undefined) continue;
      columns[i] ??= new Float64Array(length);
      columns[i].set(column, at);
    }
    at += part.times.length;
  }
  return { times, columns, texts: first?.texts && parts.flatMap(({ texts }) => texts ?? []) };
}

/**
 * Sorts rows by time, and keeps one row of each time.
 * @param prefer orders the rows of one time. On a tie, the earlier row stays.
 */
export function sortRows(rows: Rows, prefer: (a: number, b: number) => number = () => 0): Rows {
  const { times } = rows;
  if (isAscending(times)) return rows;
  const sorted = [...times.keys()].sort(
    (a, b) => (times[a] as number) - (times[b] as number) || prefer(a, b),
  );
  const kept = sorted.filter((row, i) => times[row] !== times[sorted[i - 1] ?? -1]);
  return pickRows(rows, kept);
}

export function isAscending(times: Float64Array): boolean {
  for (let row = 1; row < times.length; row++)
    if (!((times[row] as number) > (times[row - 1] as number))) return false;
  return true;
}

/** Returns the first position for which `isPast` holds, or `length`. It must hold for all later positions. */
export function bisect(length: number, isPast: (position: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isPast(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
