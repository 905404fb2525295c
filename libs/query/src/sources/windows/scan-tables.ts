/**
 * Runs a scan and decodes its hosts with the C++ kernels. A host whose rows share timestamps or
 * have many schemas goes to the TypeScript decoder, which merges rows and keeps short-lived series small.
 */
import { chunkSchemaHash } from '@ringwatch/metrics';
import { declaredRows, haveSameSchema } from '@ringwatch/metrics/internal';
import type { Labels } from '@ringwatch/promql';
import { ChunkTable, type ChunkRun, type RowRun } from '@ringwatch/top-k/internal';
import { parseStoredKey, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { sizeOfRollups } from '../../model/rollup-request.ts';
import { sizeOfPart } from '../../port/imported-part.ts';
import type { ScanBatch, ScannedHost, ScannedSchema } from '../../port/scan-batch.ts';
import type { QueryContext } from '../query-context.ts';
import { attachRollups } from './attach-rollups.ts';
import {
  CHUNK_WORK,
  corruptChunkGap,
  HOST_WORK,
  HostDecoder,
  type ColumnScan,
  type HostColumns,
} from './host-decoder.ts';
import { presentSamples } from './host-series.ts';
import { PageDecoder, type KeyedSeries } from './page-decoder.ts';

/** A table has about this many cells, which bounds the time and memory of one decoding step. */
const TABLE_CELLS = 256 * 1024;
/** A table is dense, so series that exist in only one of a host's schemas waste its cells. */
const SCHEMAS_MAX = 8;

/** Some of a host's series: `keys[i]` and `tags[i]` belong to column i. */
export interface DecodedTable<T> {
  readonly host: ScannedHost;
  readonly keys: readonly string[];
  readonly tags: readonly T[];
  readonly table: ChunkTable;
}

/** Some of a host's series, each with its own timestamps in milliseconds. */
export interface HostSeries {
  readonly host: Pick<ScannedHost, 'hostId' | 'skipsReports'>;
  readonly isImported: boolean;
  readonly series: readonly KeyedSeries[];
  /** A label set for each run of series with equal `HOST_LABELS`. Undefined if the runs are unknown. */
  readonly targets?: readonly Labels[];
}

export type Decoded<T> = DecodedTable<T> | HostColumns<T> | HostSeries;

interface Part {
  readonly batch: ScanBatch;
  readonly host: ScannedHost;
  /** The offsets of the part's data in the batch. */
  readonly byte: number;
  readonly cell: number;
}

interface Selection<T> {
  readonly select: (key: string) => T | undefined;
  readonly keysOf: ColumnScan<T>['keysOf'];
  readonly unit: 'ms' | 's';
}

type Run = { readonly schema: ScannedSchema } & (Omit<ChunkRun, 'sources'> | Omit<RowRun, 'sources'>);

/**
 * Yields the hosts in partition order, each with its imported series before its reports. Use each table
 * before the next, which displaces it from the kernel's memory. Corrupt data becomes a gap of the context.
 * @throws {Fault} when the query passes its limit of series, samples or memory, or is cancelled.
 */
export async function* scanTables<T>(
  context: QueryContext,
  scan: ColumnScan<T>,
  unit: 'ms' | 's' = 'ms',
): AsyncGenerator<Decoded<T>> {
  const { selectorOf: _selectorOf, keysOf: _keysOf, partitions, ...request } = scan;
  const schemas = new Map<string, ScannedSchema>();
  let open = { parts: [] as Part[], bytes: 0 };
  for await (const batch of context.read('scan', request, request.hostIds, partitions)) {
    for (const schema of batch.schemas) schemas.set(schema.hash, schema);
    if (batch.discardsOpenHost === true) open = { parts: [], bytes: 0 };
    open.bytes += batch.bytes.length + batch.cells.byteLength;
    let byte = 0;
    let cell = 0;
    for (const host of batch.hosts) {
      open.parts.push({ batch, host, byte, cell });
      for (const size of host.chunkBytes) byte += size;
      for (const { schema, rows } of host.runs) cell += rows * rowWidth(schemas.get(schema) as ScannedSchema);
      if (host.imported !== undefined) open.bytes += sizeOfPart(host.imported);
      if (host.rollups !== undefined) open.bytes += sizeOfRollups(host.rollups);
      context.checkMemory(open.bytes);
      if (!host.isLast) continue;
      const decode = open.parts.some((part) => part.host.rollups !== undefined)
        ? decodeWithRollups
        : decodeHost;
      yield* decode(context, scan, { parts: open.parts, schemas, unit });
      open = { parts: [], bytes: 0 };
    }
  }
}

/** As {@link scanTables}, for reports in seconds. The content `samples` may split a host into parts. */
export async function* scanColumns<T>(
  context: QueryContext,
  scan: ColumnScan<T>,
): AsyncGenerator<HostColumns<T>> {
  for await (const decoded of scanTables(context, scan, 's'))
    if (!('series' in decoded)) yield columnsOf(decoded);
}

/** Copies a table out of the kernel's memory. Its times keep their unit. */
export function columnsOf<T>(decoded: DecodedTable<T> | HostColumns<T>): HostColumns<T> {
  if (!('table' in decoded)) return decoded;
  const { host, keys, tags, table } = decoded;
  const columns = keys.map((key, column) => ({ key, tag: tags[column] as T, values: table.values(column) }));
  return { host, times: table.timestamps(), intervals: undefined, tags, columns };
}

interface HostParts {
  readonly parts: readonly Part[];
  readonly schemas: ReadonlyMap<string, ScannedSchema>;
  readonly unit: 'ms' | 's';
}

function importedGroups<T>(
  context: QueryContext,
  scan: ColumnScan<T>,
  parts: readonly Part[],
): AsyncGenerator<KeyedSeries[]> {
  const { host, batch } = parts.at(-1) as Part;
  const imported = parts.flatMap((part) => part.host.imported ?? []);
  return new PageDecoder(context, { host, imported, nowMs: batch.nowMs }, scan).groups();
}

async function* decodeWithRollups<T>(
  context: QueryContext,
  scan: ColumnScan<T>,
  all: HostParts,
): AsyncGenerator<Decoded<T>> {
  const { host } = all.parts.at(-1) as Part;
  const rollups = all.parts.flatMap((part) => part.host.rollups ?? []);
  const ofImported = {
    ...scan,
    parts: rollups.filter(({ isImported }) => isImported),
    labelsOf: labelsOfKey,
  };
  for await (const series of attachRollups(context, importedGroups(context, scan, all.parts), ofImported))
    yield { host, isImported: true, series: [series] };
  const reports = { ...all, parts: all.parts.filter((part) => part.host.imported === undefined) };
  const parts = rollups.filter(({ isImported }) => !isImported);
  if (parts.length === 0) return yield* decodeHost(context, scan, reports);
  const target = targetLabels(host.hostId, host.labels);
  const select = scan.selectorOf(host);
  const labelsOf = (key: string): Labels | undefined =>
    select(key) === undefined ? undefined : seriesLabels(target, parseStoredKey(key));
  const groups = reportedGroups(decodeHost(context, scan, { ...reports, unit: 's' }), target);
  for await (const series of attachRollups(context, groups, { ...scan, parts, labelsOf }))
    yield { host, isImported: false, series: [series] };
}

async function* reportedGroups<T>(
  tables: AsyncIterable<Decoded<T>>,
  target: Labels,
): AsyncGenerator<KeyedSeries[]> {
  for await (const decoded of tables) {
    if ('series' in decoded) continue;
    const { times, columns } = columnsOf(decoded);
    const timestamps = times.map((time) => Math.round(time * 1_000));
    for (const { key, values } of columns)
      yield [
        { key, labels: seriesLabels(target, parseStoredKey(key)), ...presentSamples(timestamps, values) },
      ];
  }
}

async function* decodeHost<T>(
  context: QueryContext,
  scan: ColumnScan<T>,
  { parts, schemas, unit }: HostParts,
): AsyncGenerator<Decoded<T>> {
  const { host } = parts.at(-1) as Part;
  if (parts[0]?.host.imported !== undefined)
    for await (const series of importedGroups(context, scan, parts)) yield { host, isImported: true, series };
  const select = scan.selectorOf(host);
  const needsRows = scan.content === 'reports' || parts.some((part) => part.host.mayConflict);
  const runs = needsRows ? undefined : runsOf(parts, schemas, scan);
  let isMerged = runs === undefined;
  for (const decoded of tablesOf(host, runs ?? [], { select, keysOf: scan.keysOf, unit })) {
    const { faults, isAscending } = decoded.table.decode();
    if (faults.length > 0) context.addGaps(faults.map((fault) => corruptChunkGap(host.hostId, fault)));
    // A later table fails this test only if the first table has lost a chunk to a corrupt column.
    isMerged = !isAscending && decoded.isFirst;
    if (!isAscending) break;
    if (scan.countsSeries !== false) context.countSeries(decoded.tags.length);
    const samples = decoded.table.rows * decoded.tags.length;
    context.countSamples(samples);
    if (samples > 0) yield decoded;
    const pause = context.checkpoint(samples + HOST_WORK);
    if (pause !== undefined) await pause;
  }
  if (isMerged) yield await merge(new HostDecoder(context, scan, schemas, host, select), parts, context);
}

async function merge<T>(
  decoder: HostDecoder<T>,
  parts: readonly Part[],
  context: QueryContext,
): Promise<HostColumns<T>> {
  for (const { batch, host, byte, cell } of parts) {
    const samples = decoder.add(batch, host, { byte, cell });
    await context.checkpoint(samples + HOST_WORK + host.chunkBytes.length * CHUNK_WORK);
  }
  return decoder.finish();
}

/** Groups consecutive chunks by schema. @returns undefined if a schema is unknown. */
function runsOf(
  parts: readonly Part[],
  schemas: ReadonlyMap<string, ScannedSchema>,
  { start, end }: { readonly start: number; readonly end: number },
): Run[] | undefined {
  const runs: Run[] = [];
  for (const { batch, host, byte, cell } of parts) {
    const { chunkBytes, storeEnd } = host;
    for (let [chunk, at] = [0, byte]; chunk < chunkBytes.length;) {
      const [first, from] = [chunk, at];
      const schema = schemas.get(
        chunkSchemaHash(batch.bytes.subarray(at, at + (chunkBytes[chunk] as number))),
      );
      if (schema === undefined) return undefined;
      let rows = 0;
      do {
        rows += declaredRows(batch.bytes, at);
        at += chunkBytes[chunk++] as number;
      } while (chunk < chunkBytes.length && haveSameSchema(batch.bytes, from, batch.bytes, at));
      const [bytes, sizes] = [batch.bytes.subarray(from, at), chunkBytes.slice(first, chunk)];
      const now = batch.nowMs / 1_000;
      runs.push({
        schema,
        bytes,
        sizes,
        rows,
        width: schema.width,
        start,
        end: Math.min(end, storeEnd),
        now,
      });
    }
    let at = cell;
    for (const { schema: hash, rows } of host.runs) {
      const schema = schemas.get(hash) as ScannedSchema;
      const width = rowWidth(schema);
      runs.push({ schema, cells: batch.cells.subarray(at, (at += rows * width)), rows, width });
    }
  }
  return runs.length > SCHEMAS_MAX && new Set(runs.map(({ schema }) => schema)).size > SCHEMAS_MAX
    ? undefined
    : runs;
}

/** A row has the timestamp, the interval and the selected columns. */
function rowWidth({ columns }: ScannedSchema): number {
  return 2 + columns.length;
}

/** Splits the selected series of a host into tables. */
function* tablesOf<T>(
  host: ScannedHost,
  runs: readonly Run[],
  { select, keysOf, unit }: Selection<T>,
): Generator<DecodedTable<T> & { readonly isFirst: boolean }> {
  const keys: string[] = [];
  const tags: T[] = [];
  /** By key; -1 for a key that the selector rejects. */
  const seriesOf = new Map<string, number>();
  /** For each series: its position among the schema's selected columns. The array has holes. */
  const positionsOf = new Map<ScannedSchema, number[]>();
  let rows = 0;
  for (const { schema, rows: runRows } of runs) {
    rows += runRows;
    if (positionsOf.has(schema)) continue;
    const positions: number[] = [];
    positionsOf.set(schema, positions);
    const narrowed = keysOf && new Set(keysOf(schema));
    schema.keys.forEach((key, position) => {
      if (narrowed?.has(key) === false) return;
      let series = seriesOf.get(key);
      if (series === undefined) {
        const tag = select(key);
        series = tag === undefined ? -1 : tags.length;
        seriesOf.set(key, series);
        if (tag === undefined) return;
        keys.push(key);
        tags.push(tag);
      }
      // Two keys of release 529322a may have become one key.
      if (series >= 0) positions[series] ??= position;
    });
  }
  const size = Math.max(1, Math.floor(TABLE_CELLS / rows));
  for (let first = 0; first < tags.length; first += size) {
    const some = tags.slice(first, first + size);
    const mapped = runs.map((run) => {
      const positions = positionsOf.get(run.schema) as number[];
      const sources = some.map((_, i) => {
        const position = positions[first + i];
        return position === undefined
          ? -1
          : 'cells' in run
            ? 2 + position
            : (run.schema.columns[position] as number);
      });
      return { ...run, sources };
    });
    const table = new ChunkTable(mapped, some.length, unit);
    yield { host, keys: keys.slice(first, first + size), tags: some, table, isFirst: first === 0 };
  }
}
