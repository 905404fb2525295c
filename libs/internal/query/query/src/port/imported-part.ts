/**
 * The imported series of a host in a scan. The host's series are numbered from 0 in the order in which their
 * keys are sent, and so are its layouts. Each is sent once per host, because churn gives most windows new
 * schemas with nearly the same keys.
 */
import type { Schema } from '@ringwatch/metrics';
import type { SampleSeries, StoredPage } from '@ringwatch/samples';

/** The selected columns of a page's schema, and the number of the series in each. */
export interface PageLayout {
  readonly hash: string;
  readonly width: number;
  readonly columns: readonly number[];
  readonly series: readonly number[];
}

export interface ScannedPage extends Pick<StoredPage, 'firstMs' | 'lastMs'> {
  readonly layout: number;
  readonly size: number;
}

/** For the contents `schemas` and `latest`, a part has only keys. */
export interface ImportedPart {
  readonly keys: readonly string[];
  readonly layouts: readonly PageLayout[];
  readonly pages: readonly ScannedPage[];
  /** The pages as stored, one after another. */
  readonly bytes: Uint8Array;
  /** Unflushed series. Each has a header, its timestamps, its values, and its `stale` flags if it has any. */
  readonly cells: Float64Array;
  /** For the content `latest`: the times of the host's oldest and newest sample. */
  readonly span?: { readonly firstMs: number; readonly lastMs: number } | undefined;
}

/** The series number, the number of samples, and 1 if the series has `stale` flags. */
const HEADER_CELLS = 3;

export function keysOnly(keys: readonly string[]): ImportedPart {
  return { keys, layouts: [], pages: [], bytes: new Uint8Array(), cells: new Float64Array() };
}

/** The estimated size of a part in memory. */
export function sizeOfPart({ keys, layouts, pages, bytes, cells }: ImportedPart): number {
  const keyBytes = keys.reduce((sum, { length }) => sum + 32 + length, 0);
  const layoutBytes = layouts.reduce((sum, { columns }) => sum + 100 + 16 * columns.length, 0);
  return keyBytes + layoutBytes + 64 * pages.length + bytes.length + cells.byteLength;
}

/** Encodes the parts of one host. */
export class ImportedEncoder {
  readonly #seriesNumbers = new Map<string, number>();
  readonly #layoutNumbers = new Map<string, number>();

  constructor(
    private readonly columnsOf: (schema: Schema) => readonly number[],
    private readonly isKeysOnly: boolean,
  ) {}

  encode(pages: readonly StoredPage[], unflushed: readonly SampleSeries[]): ImportedPart {
    const [keys, layouts] = [[] as string[], [] as PageLayout[]];
    const numberOf = (key: string): number => {
      if (!this.#seriesNumbers.has(key)) {
        this.#seriesNumbers.set(key, this.#seriesNumbers.size);
        keys.push(key);
      }
      return this.#seriesNumbers.get(key) as number;
    };
    const scanned = pages.map(({ schema, firstMs, lastMs, bytes }): ScannedPage => {
      const { hash } = schema;
      if (!this.#layoutNumbers.has(hash)) {
        this.#layoutNumbers.set(hash, this.#layoutNumbers.size);
        const columns = this.columnsOf(schema);
        const series = columns.map((column) => numberOf(schema.keys[column] as string));
        layouts.push({ hash, width: schema.keys.length, columns, series });
      }
      return { layout: this.#layoutNumbers.get(hash) as number, firstMs, lastMs, size: bytes.length };
    });
    const numbers = unflushed.map(({ key }) => numberOf(key));
    if (this.isKeysOnly) return keysOnly(keys);
    const bytes = new Uint8Array(scanned.reduce((sum, { size }) => sum + size, 0));
    pages.reduce((at, page) => (bytes.set(page.bytes, at), at + page.bytes.length), 0);
    return { keys, layouts, pages: scanned, bytes, cells: packSeries(unflushed, numbers) };
  }
}

function packSeries(all: readonly SampleSeries[], numbers: readonly number[]): Float64Array {
  const size = all.reduce(
    (sum, { values, stale }) => sum + HEADER_CELLS + values.length * (stale ? 3 : 2),
    0,
  );
  const cells = new Float64Array(size);
  let at = 0;
  for (const [i, { timestamps, values, stale }] of all.entries()) {
    cells[at++] = numbers[i] as number;
    cells[at++] = values.length;
    cells[at++] = stale === undefined ? 0 : 1;
    for (const column of stale === undefined ? [timestamps, values] : [timestamps, values, stale]) {
      cells.set(column, at);
      at += column.length;
    }
  }
  return cells;
}

/** The unflushed series of a part, with their numbers. @param keys the host's keys so far. */
export function* unflushedSeries(
  { cells }: ImportedPart,
  keys: readonly string[],
): Generator<readonly [number, SampleSeries]> {
  for (let at = 0; at < cells.length;) {
    const [number, rows, hasMarkers] = [cells[at] as number, cells[at + 1] as number, cells[at + 2] === 1];
    at += HEADER_CELLS;
    const [timestamps, values] = [cells.subarray(at, (at += rows)), cells.subarray(at, (at += rows))];
    const stale = hasMarkers ? new Uint8Array(cells.subarray(at, (at += rows))) : undefined;
    yield [number, { key: keys[number] as string, timestamps, values, stale }];
  }
}
