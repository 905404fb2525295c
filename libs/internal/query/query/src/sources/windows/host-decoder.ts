/** Merges the chunks and rows of one host into columns, and keeps the winning row of each timestamp. */
import { Fault } from '@ringwatch/kernel';
import { chunkSchemaHash, declaredRows, justAfter, openChunk } from '@ringwatch/metrics';
import type { Missing } from '@ringwatch/replica';
import { seriesLabels, targetLabels } from '../../model/host-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { UP_KEY } from '../../model/up.ts';
import type { ScanBatch, ScannedHost, ScannedSchema } from '../../port/scan-batch.ts';
import { createBatch, presentSamples, REPORTS_KEY, roundToMs, type Batch } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';
import { Column, HostTable, type ColumnMap } from './host-table.ts';
import type { ColumnScan, ScanSelection } from './scan-selection.ts';

/** The work that a host and a chunk count as, besides their samples. */
export const HOST_WORK = 500;
export const CHUNK_WORK = 300;
/** A batch has about this many cells, which bounds the time and memory of one decoding step. */
const BATCH_CELLS = 256 * 1024;

export function corruptChunkGap(hostId: string, { detail }: Fault): Missing {
  return { what: 'report', why: `packed reports of ${hostId} cannot be read: ${detail}`, cause: 'corrupt' };
}

export class HostDecoder {
  readonly #table: HostTable;
  /** By series key. */
  readonly #columns = new Map<string, Column>();
  readonly #maps = new Map<string, ColumnMap>();
  readonly #scan: ColumnScan;

  constructor(
    private readonly context: SourceContext,
    private readonly selection: ScanSelection,
    private readonly host: ScannedHost,
    private readonly selects = selection.selectorOf(host),
  ) {
    this.#scan = selection.scan;
    this.#table = new HostTable({ intervals: this.#scan.content === 'reports', ranks: host.mayConflict });
  }

  /** Decodes one part, and advances the cursor past its data. @returns the number of samples. */
  add({ bytes, cells, nowMs }: ScanBatch, part: ScannedHost, cursor: { byte: number; cell: number }): number {
    let samples = 0;
    const chunks = part.chunkBytes.map((size) => bytes.subarray(cursor.byte, (cursor.byte += size)));
    const chunkRows = chunks.reduce((sum, chunk) => sum + declaredRows(chunk), 0);
    // Chunks cover whole windows, so most of their rows may follow the range.
    const storedRows = this.#scan.end > part.newest ? chunkRows : 0;
    this.#table.expect(part.runs.reduce((sum, { rows }) => sum + rows, storedRows));
    for (const chunk of chunks) {
      samples += this.#addChunk(chunk, part.storeEnd, nowMs);
      this.context.checkMemory(this.#table.memory.bytes);
    }
    for (const { schema: hash, rank, rows } of part.runs) {
      const schema = this.selection.schemas.get(hash) as ScannedSchema;
      const [map, stride] = [this.#mapOf(schema), 2 + schema.columns.length];
      this.#table.addRows(cells, cursor.cell, rows, stride, map, rank);
      cursor.cell += rows * stride;
      samples += rows * Math.max(1, map.targets.length);
    }
    this.context.countSamples(samples);
    this.context.checkMemory(this.#table.memory.bytes);
    return samples;
  }

  /** Call it after the last part. */
  *batches(): Generator<Batch> {
    const table = this.#table;
    const { unit, content } = this.#scan;
    const { hostId, labels: hostLabels } = this.host;
    const head = { host: { hostId }, origin: 'reported', unit } as const;
    const target = targetLabels(hostId, hostLabels);
    const order = table.order();
    const times = table.valuesOf(table.times, order);
    const timestamps = unit === 'ms' ? roundToMs(times) : times;
    let series: KeyedSeries[] = [];
    if (content === 'reports') {
      const values = table.valuesOf(table.intervals, order);
      series.push({ key: REPORTS_KEY, labels: seriesLabels(target, UP_KEY), timestamps, values });
    }
    for (const key of [...this.#columns.keys()].sort()) {
      const column = this.#columns.get(key) as Column;
      if (column.length === 0) continue;
      const labels = seriesLabels(target, this.selection.parse(key));
      series.push({ key, labels, ...presentSamples(timestamps, table.valuesOf(column, order)) });
      if (series.length * times.length < BATCH_CELLS) continue;
      yield createBatch(head, series);
      series = [];
    }
    if (series.length > 0) yield createBatch(head, series);
  }

  #addChunk(bytes: Uint8Array, storeEnd: number, nowMs: number): number {
    const schema = this.selection.schemas.get(chunkSchemaHash(bytes));
    const map = schema && this.#mapOf(schema);
    if (map?.targets.length === 0 && this.#scan.content === 'samples' && !this.host.mayConflict) return 0;
    try {
      const chunk = openChunk(bytes);
      if (map === undefined || chunk.columns !== schema?.width)
        throw new Fault('data_loss', `schema ${chunk.schemaHash} is not in the store`);
      const start = Math.max(this.#scan.start, justAfter(nowMs / 1_000 - chunk.lifetimeSeconds));
      const rows = this.#table.addChunk(chunk, map, start, Math.min(this.#scan.end, storeEnd));
      return rows * Math.max(1, map.targets.length);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.context.addGaps([corruptChunkGap(this.host.hostId, error)]);
      return 0;
    }
  }

  #mapOf(schema: ScannedSchema): ColumnMap {
    const { hash, columns } = schema;
    const known = this.#maps.get(hash);
    if (known !== undefined) return known;
    const map = { sources: [] as number[], positions: [] as number[], targets: [] as Column[] };
    for (const [key, position] of this.selection.positionsIn(schema, this.selects)) {
      const column = this.#columns.getOrInsertComputed(key, () => new Column());
      map.sources.push(columns[position] as number);
      map.positions.push(position);
      map.targets.push(column);
    }
    this.#maps.set(hash, map);
    return map;
  }
}
