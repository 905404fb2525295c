/**
 * Distributes the series of one host and window over pages.
 *
 * 1. Series that share a clock share pages, because a page stores each timestamp once and spends a bit on
 *    every row that a series lacks. Series that begin, end or miss a scrape stay with their target.
 * 2. The layout depends only on the samples, so a stable target gets the same schemas in every window.
 * 3. Page boundaries depend on the keys near them, so a new series changes few schemas.
 *
 * Tested by page.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { rowsMaxOf, schemaHash } from '@ringwatch/metrics';
import type { SampleSeries } from '../sample-series.ts';
import { PAGE_SERIES_MAX, type PageTable } from './page.ts';

/** A clock with fewer series does not repay the header, directory entry and schema of its own page. */
const OWN_PAGE_SERIES_MIN = 8;
/** The rows of a page that mixes clocks. Its presence bitmaps then cost about as much as a page header. */
const MIXED_ROWS_MAX = 512;
/** A series joins a clock with more than {@link MIXED_ROWS_MAX} rows only if it has this fraction of them. */
const DENSITY_MIN = 1 / 16;

/** Series with identical timestamps. */
interface Group {
  readonly timestamps: Float64Array;
  readonly series: SampleSeries[];
}

/** Groups whose timestamps mostly coincide, as those of one scrape target do. */
interface SharedClock {
  readonly rows: Set<number>;
  readonly rowsMax: number;
  readonly groups: Group[];
}

/** @param series non-empty series with distinct keys. */
export function* layOutPages(series: readonly SampleSeries[]): Generator<PageTable, void, undefined> {
  const rest: SampleSeries[] = [];
  for (const { groups } of clocksOf(groupsOf(series))) {
    const members: SampleSeries[] = [];
    // One array per group lets `rowsOf` and `encodePage` recognise equal timestamps by identity.
    for (const { timestamps, series } of groups)
      for (const one of series) {
        const { key, values, stale } = one;
        members.push(one.timestamps === timestamps ? one : { key, timestamps, values, stale });
      }
    if (members.length < OWN_PAGE_SERIES_MIN) rest.push(...members);
    else for (const part of cutByKey(members.sort(byKey))) yield* tablesOf(part);
  }
  for (const part of cutByRows(rest.sort(byKey))) yield* tablesOf(part);
}

function byKey(a: SampleSeries, b: SampleSeries): number {
  return a.key < b.key ? -1 : 1;
}

/** Returns the groups, longest first, in an order that does not depend on the order of `series`. */
function groupsOf(series: readonly SampleSeries[]): Group[] {
  const groups = new Map<string, Group>();
  let last: Group | undefined;
  for (const one of series) {
    const { timestamps } = one;
    if (last === undefined || compareTimes(last.timestamps, timestamps) !== 0) {
      const id = Buffer.from(timestamps.buffer, timestamps.byteOffset, timestamps.byteLength).toString(
        'latin1',
      );
      last = groups.get(id);
      if (last === undefined) groups.set(id, (last = { timestamps, series: [] }));
    }
    last.series.push(one);
  }
  return [...groups.values()].sort((a, b) => compareTimes(a.timestamps, b.timestamps));
}

function compareTimes(a: Float64Array, b: Float64Array): number {
  if (a === b || a.length !== b.length) return b.length - a.length;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number);
  return 0;
}

function clocksOf(groups: readonly Group[]): SharedClock[] {
  const clocks: SharedClock[] = [];
  const byTime = new Map<number, SharedClock>();
  for (const group of groups) {
    const { timestamps } = group;
    const candidates = [0, timestamps.length >> 1, timestamps.length - 1];
    let clock = candidates
      .map((row) => byTime.get(timestamps[row] as number))
      .find((one) => one !== undefined && fits(timestamps, one));
    if (clock === undefined)
      clocks.push((clock = { rows: new Set(), rowsMax: timestamps.length * 1.25 + 2, groups: [] }));
    clock.groups.push(group);
    for (const timeMs of timestamps) {
      clock.rows.add(timeMs);
      if (!byTime.has(timeMs)) byTime.set(timeMs, clock);
    }
  }
  return clocks;
}

function fits(timestamps: Float64Array, { rows, rowsMax }: SharedClock): boolean {
  if (rows.size > MIXED_ROWS_MAX && timestamps.length < rows.size * DENSITY_MIN) return false;
  let size = rows.size;
  for (const timeMs of timestamps) if (!rows.has(timeMs)) size++;
  return size <= rowsMax;
}

/** Ends each page before the key with the smallest CRC-32 among those that leave it at least half full. */
export function* cutByKey<T extends { readonly key: string }>(
  sorted: readonly T[],
): Generator<readonly T[], void, undefined> {
  let from = 0;
  while (sorted.length - from > PAGE_SERIES_MAX) {
    let [cut, smallest] = [0, Infinity];
    for (let at = from + PAGE_SERIES_MAX / 2; at <= from + PAGE_SERIES_MAX; at++) {
      const hash = crc32((sorted[at] as T).key);
      if (hash < smallest) [cut, smallest] = [at, hash];
    }
    yield* cutByKeyBytes(sorted.slice(from, cut));
    from = cut;
  }
  yield* cutByKeyBytes(sorted.slice(from));
}

/** A page travels with its keys in one message. Only keys above 4 KiB can exceed this total. */
const PAGE_KEY_BYTES_MAX = 1024 * 1024;

/** Halves the series of a page until their keys fit. */
function cutByKeyBytes<T extends { readonly key: string }>(series: readonly T[]): (readonly T[])[] {
  const length = series.reduce((sum, { key }) => sum + key.length, 0);
  if (length * 3 <= PAGE_KEY_BYTES_MAX || series.length === 1) return [series];
  const bytes = series.reduce((sum, { key }) => sum + Buffer.byteLength(key), 0);
  if (bytes <= PAGE_KEY_BYTES_MAX) return [series];
  const half = Math.floor(series.length / 2);
  return [...cutByKeyBytes(series.slice(0, half)), ...cutByKeyBytes(series.slice(half))];
}

function* cutByRows(sorted: readonly SampleSeries[]): Generator<readonly SampleSeries[], void, undefined> {
  const rows = new Set<number>();
  let part: SampleSeries[] = [];
  for (const one of sorted) {
    const size = one.timestamps.reduce((sum, timeMs) => sum + (rows.has(timeMs) ? 0 : 1), rows.size);
    const isFull = part.length === PAGE_SERIES_MAX || size > Math.max(MIXED_ROWS_MAX, rows.size);
    if (isFull && part.length > 0) {
      yield* cutByKeyBytes(part);
      part = [];
      rows.clear();
    }
    part.push(one);
    for (const timeMs of one.timestamps) rows.add(timeMs);
  }
  if (part.length > 0) yield* cutByKeyBytes(part);
}

/** Yields several tables if the rows exceed the capacity of a chunk. */
function* tablesOf(series: readonly SampleSeries[]): Generator<PageTable, void, undefined> {
  const keys = series.map(({ key }) => key);
  const schema = { hash: schemaHash(keys), keys };
  const [rows, rowsMax] = [rowsOf(series), rowsMaxOf(keys.length)];
  for (let from = 0; from < rows.length; from += rowsMax)
    yield { schema, series, timestamps: rows.length <= rowsMax ? rows : rows.subarray(from, from + rowsMax) };
}

function rowsOf(series: readonly SampleSeries[]): Float64Array {
  const distinct = new Set(series.map(({ timestamps }) => timestamps));
  if (distinct.size === 1) return (series[0] as SampleSeries).timestamps;
  const rows = new Set<number>();
  for (const timestamps of distinct) for (const timeMs of timestamps) rows.add(timeMs);
  return Float64Array.from(rows).sort();
}
