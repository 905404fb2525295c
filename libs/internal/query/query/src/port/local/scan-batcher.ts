/** Packs the parts of a scan into batches that are cheap to send: two flat arrays and a few small objects. */
import { chunkSchemaHash, upgradeSeriesKey, type Schema } from '@ringwatch/metrics';
import { intervalOf, type HostRecord } from '@ringwatch/partition';
import type { HostPart, Missing, RowRun } from '@ringwatch/replica';
import type { Past } from '../../model/past.ts';
import { sizeOfRollups, type RollupPart } from '../../model/rollup-request.ts';
import type { SeriesFilter } from '../../model/series-filter.ts';
import { sizeOfPart, type ImportedPart } from '../imported-part.ts';
import type { ScanBatch, ScannedHost, ScannedSchema, ScanRequest } from '../scan-batch.ts';

/** A batch is sent when it has about this size. */
const BATCH_BYTES = 512 * 1024;
/** The estimated size of a host's and of a series key's objects. */
export const HOST_BYTES = 1_000;
const KEY_BYTES = 100;
const NO_REPORTS = { chunkBytes: [], runs: [], schemas: [], storeEnd: 0, mayConflict: false };

export class ScanBatcher {
  readonly #sentSchemas = new Set<string>();
  #hosts: ScannedHost[] = [];
  #schemas: ScannedSchema[] = [];
  #chunks: Uint8Array[] = [];
  #runs: RowRun[] = [];
  #gaps: Missing[] = [];
  #stalenessMs = 0;
  #size = 0;

  constructor(
    private readonly filter: SeriesFilter,
    private readonly content: ScanRequest['content'],
  ) {}

  get isFull(): boolean {
    return this.#size >= BATCH_BYTES;
  }

  addGaps(gaps: readonly Missing[], stalenessMs = 0): void {
    this.#gaps.push(...gaps);
    this.#stalenessMs = Math.max(this.#stalenessMs, stalenessMs);
  }

  /** Adds a host with only the schemas that it used. */
  addSchemas(host: HostRecord, schemas: readonly Schema[], isLast: boolean): void {
    for (const schema of schemas) this.#addSchema(schema);
    const hashes = [...new Set(schemas.map(({ hash }) => hash))];
    this.#addHost(host, { ...NO_REPORTS, schemas: hashes, isLast });
  }

  addPast(host: HostRecord, past: Past): void {
    this.#addHost(host, { ...NO_REPORTS, past, isLast: true });
    this.#size += (past.runs.length + past.periods.length) * KEY_BYTES;
  }

  addImported(host: HostRecord, imported: ImportedPart): void {
    this.#addHost(host, { ...NO_REPORTS, imported, isLast: false });
    this.#size += sizeOfPart(imported);
  }

  addRollups(host: HostRecord, rollups: RollupPart): void {
    this.#addHost(host, { ...NO_REPORTS, rollups, isLast: false });
    this.#size += sizeOfRollups(rollups);
  }

  /** Ends a host whose reports the scan does not read. */
  closeHost(host: HostRecord): void {
    this.#addHost(host, { ...NO_REPORTS, skipsReports: true, isLast: true });
  }

  add(part: HostPart): void {
    const { host, mayConflict, isLast } = part;
    const schemas = [...part.schemas, ...part.runs.map(({ schema }) => schema)];
    if (this.content === 'schemas') return this.addSchemas(host, schemas, isLast);
    // A report without a selected column still matters if it can displace a conflicting report.
    const keepsAll = mayConflict || this.content === 'reports';
    const unused = keepsAll ? [] : schemas.filter((schema) => this.filter.columnsOf(schema).length === 0);
    const isUsed = (hash: string): boolean => !unused.some((schema) => schema.hash === hash);
    const chunks =
      unused.length === 0 ? part.chunks : part.chunks.filter((chunk) => isUsed(chunkSchemaHash(chunk)));
    const runs = part.runs.filter(({ schema }) => isUsed(schema.hash));
    for (const schema of schemas) this.#addSchema(schema);
    for (const chunk of chunks) {
      this.#chunks.push(chunk);
      this.#size += chunk.length;
    }
    for (const run of runs) {
      this.#runs.push(run);
      this.#size += run.cells.length * 8;
    }
    this.#addHost(host, {
      chunkBytes: chunks.map(({ length }) => length),
      runs: runs.map(({ schema, rank, columns, cells }) => ({
        schema: schema.hash,
        rank,
        rows: cells.length / (2 + columns.length),
      })),
      schemas: [],
      storeEnd: Math.max(part.storeEnd, 0),
      mayConflict,
      isLast,
    });
  }

  /** Returns the batch and starts the next batch. Its two arrays own their memory and can be transferred. */
  take(nowMs: number): ScanBatch {
    const bytes = Buffer.allocUnsafeSlow(this.#chunks.reduce((sum, { length }) => sum + length, 0));
    const cells = new Float64Array(this.#runs.reduce((sum, run) => sum + run.cells.length, 0));
    this.#chunks.reduce((at, chunk) => (bytes.set(chunk, at), at + chunk.length), 0);
    this.#runs.reduce((at, run) => (cells.set(run.cells, at), at + run.cells.length), 0);
    const batch = {
      hosts: this.#hosts,
      schemas: this.#schemas,
      gaps: this.#gaps,
      stalenessMs: this.#stalenessMs,
    };
    [this.#hosts, this.#schemas, this.#chunks, this.#runs, this.#gaps] = [[], [], [], [], []];
    this.#size = 0;
    return { ...batch, bytes, cells, nowMs };
  }

  #addHost(host: HostRecord, data: Omit<ScannedHost, 'hostId' | 'labels' | 'intervalMs' | 'newest'>): void {
    this.#hosts.push({
      hostId: host.hostId,
      labels: host.labels ?? {},
      intervalMs: intervalOf(host),
      newest: newestOf(host),
      ...data,
    });
    this.#size += HOST_BYTES;
  }

  #addSchema(schema: Schema): void {
    if (this.#sentSchemas.has(schema.hash)) return;
    this.#sentSchemas.add(schema.hash);
    const columns = this.filter.columnsOf(schema);
    const keys = columns.map((column) => upgradeSeriesKey(schema.keys[column] as string));
    this.#schemas.push({ hash: schema.hash, width: schema.keys.length, columns, keys });
    this.#size += keys.length * KEY_BYTES;
  }
}

/** The highest timestamp of the host, which is not its latest report's after its clock went back. */
export function newestOf({ latestTimestamp, clockWentBackFrom = 0 }: HostRecord): number {
  return Math.max(latestTimestamp, clockWentBackFrom);
}
