/** Merges the chunks and rows of one host into columns, and keeps the winning row of each timestamp. */
import { Fault } from '@ringwatch/kernel';
import { chunkSchemaHash, justAfter, openChunk } from '@ringwatch/metrics';
import { declaredRows } from '@ringwatch/metrics/internal';
import type { Missing } from '@ringwatch/replica';
import type {
  ScanBatch,
  ScannedHost,
  ScannedSchema,
  ScanRequest,
  ScanTarget,
} from '../../port/scan-batch.ts';
import type { QueryContext } from '../query-context.ts';
import { Column, HostTable, type ColumnMap } from './host-table.ts';

/** The work that a host and a chunk count as, besides their samples. */
export const HOST_WORK = 500;
export const CHUNK_WORK = 300;

export interface ColumnScan<T> extends ScanRequest, ScanTarget {
  readonly content: 'samples' | 'reports';
  /** Returns the function that accepts a series key of the host, with a tag for it, or returns undefined. */
  readonly selectorOf: (host: ScannedHost) => (key: string) => T | undefined;
  /** Narrows the keys of a schema, for a selection that depends on which other keys the schema has. */
  readonly keysOf?: (schema: ScannedSchema) => readonly string[];
  /** False if the caller counts series itself, because it scans the same series several times. */
  readonly countsSeries?: boolean;
}

export interface HostColumns<T> {
  readonly host: ScannedHost;
  /** The timestamp of each report in Unix seconds, strictly ascending. */
  readonly times: Float64Array;
  /** For the content `reports`: the interval of each report in milliseconds, or 0 if it states none. */
  readonly intervals: Float64Array | undefined;
  /** The tags of all selected series, including those without a column. */
  readonly tags: readonly T[];
  /** A column has a value for each report; NaN means absent. Columns are made one at a time, on demand. */
  readonly columns: Iterable<{ readonly key: string; readonly tag: T; readonly values: Float64Array }>;
}

export function corruptChunkGap(hostId: string, { detail }: Fault): Missing {
  return { what: 'report', why: `packed reports of ${hostId} cannot be read: ${detail}`, cause: 'corrupt' };
}

export class HostDecoder<T> {
  readonly #table: HostTable;
  /** By series key; undefined for a key that the selector rejects. */
  readonly #series = new Map<string, { readonly tag: T; readonly column: Column } | undefined>();
  readonly #maps = new Map<string, ColumnMap>();

  constructor(
    private readonly context: QueryContext,
    private readonly request: ColumnScan<T>,
    private readonly schemas: ReadonlyMap<string, ScannedSchema>,
    private readonly host: ScannedHost,
    private readonly select: (key: string) => T | undefined,
  ) {
    this.#table = new HostTable({ intervals: request.content === 'reports', ranks: host.mayConflict });
  }

  /** Decodes one part, and advances the cursor past its data. @returns the number of samples. */
  add({ bytes, cells, nowMs }: ScanBatch, part: ScannedHost, cursor: { byte: number; cell: number }): number {
    let samples = 0;
    const chunks = part.chunkBytes.map((size) => bytes.subarray(cursor.byte, (cursor.byte += size)));
    const chunkRows = chunks.reduce((sum, chunk) => sum + declaredRows(chunk), 0);
    // Chunks cover whole windows, so most of their rows may follow the range.
    const storedRows = this.request.end > part.newest ? chunkRows : 0;
    this.#table.expect(part.runs.reduce((sum, { rows }) => sum + rows, storedRows));
    for (const chunk of chunks) {
      samples += this.#addChunk(chunk, part.storeEnd, nowMs);
      this.context.checkMemory(this.#table.memory.bytes);
    }
    for (const { schema: hash, rank, rows } of part.runs) {
      const schema = this.schemas.get(hash) as ScannedSchema;
      const [map, stride] = [this.#mapOf(schema), 2 + schema.columns.length];
      this.#table.addRows(cells, cursor.cell, rows, stride, map, rank);
      cursor.cell += rows * stride;
      samples += rows * Math.max(1, map.targets.length);
    }
    this.context.countSamples(samples);
    this.context.checkMemory(this.#table.memory.bytes);
    return samples;
  }

  finish(): HostColumns<T> {
    const table = this.#table;
    const order = table.order();
    const series = this.#series;
    const columns = function* (): Generator<{ key: string; tag: T; values: Float64Array }> {
      for (const [key, selected] of series) {
        if (selected === undefined || selected.column.length === 0) continue;
        yield { key, tag: selected.tag, values: table.valuesOf(selected.column, order) };
      }
    };
    const intervals = this.request.content === 'reports' ? table.valuesOf(table.intervals, order) : undefined;
    const tags = [...series.values()].flatMap((selected) => (selected ? [selected.tag] : []));
    return {
      host: this.host,
      times: table.valuesOf(table.times, order),
      intervals,
      tags,
      columns: columns(),
    };
  }

  #addChunk(bytes: Uint8Array, storeEnd: number, nowMs: number): number {
    const schema = this.schemas.get(chunkSchemaHash(bytes));
    const map = schema && this.#mapOf(schema);
    if (map?.targets.length === 0 && this.request.content === 'samples' && !this.host.mayConflict) return 0;
    try {
      const chunk = openChunk(bytes);
      if (map === undefined || chunk.columns !== schema?.width)
        throw new Fault('data_loss', `schema ${chunk.schemaHash} is not in the store`);
      const start = Math.max(this.request.start, justAfter(nowMs / 1_000 - chunk.lifetimeSeconds));
      const rows = this.#table.addChunk(chunk, map, start, Math.min(this.request.end, storeEnd));
      return rows * Math.max(1, map.targets.length);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.context.addGaps([corruptChunkGap(this.host.hostId, error)]);
      return 0;
    }
  }

  #mapOf(schema: ScannedSchema): ColumnMap {
    const { hash, keys, columns } = schema;
    const known = this.#maps.get(hash);
    if (known !== undefined) return known;
    const map = { sources: [] as number[], positions: [] as number[], targets: [] as Column[] };
    const mapped = new Set<Column>();
    const narrowed = this.request.keysOf && new Set(this.request.keysOf(schema));
    for (const [position, key] of keys.entries()) {
      if (narrowed?.has(key) === false) continue;
      if (!this.#series.has(key)) {
        const tag = this.select(key);
        this.#series.set(key, tag === undefined ? undefined : { tag, column: new Column() });
        if (tag !== undefined && this.request.countsSeries !== false) this.context.countSeries(1);
      }
      const column = this.#series.get(key)?.column;
      // Two keys of release 529322a may have become one key.
      if (column === undefined || mapped.has(column)) continue;
      mapped.add(column);
      map.sources.push(columns[position] as number);
      map.positions.push(position);
      map.targets.push(column);
    }
    this.#maps.set(hash, map);
    return map;
  }
}
