/**
 * Runs a scan and decodes its hosts with the C++ kernels. A host whose rows share timestamps or
 * have many schemas goes to the TypeScript decoder, which merges rows and keeps short-lived series small.
 */
import { chunkSchemaHash, declaredRows, haveSameSchema } from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import { ChunkTable, type ChunkRun, type RowRun } from '@ringwatch/top-k';
import type { TimeRange } from '../../model/expiry.ts';
import { seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { sizeOfRollups } from '../../model/rollup-request.ts';
import { sizeOfPart } from '../../port/imported-part.ts';
import type { ScanBatch, ScannedHost, ScannedSchema } from '../../port/scan-batch.ts';
import { createBatch, type Batch } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';
import { attachRollups } from './attach-rollups.ts';
import { CHUNK_WORK, corruptChunkGap, HOST_WORK, HostDecoder } from './host-decoder.ts';
import { PageDecoder } from './page-decoder.ts';
import { ScanSelection, type ColumnScan } from './scan-selection.ts';
import { TableBatch } from './table-batch.ts';

/** A table is dense, so series that exist in only one of a host's schemas waste its cells. */
const SCHEMAS_MAX = 8;
/**
 * Each table copies all chunks of its host to the kernel, so a table has room for a dozen series of a day.
 */
const TABLE_CELLS = 1024 * 1024;

interface Part {
  readonly batch: ScanBatch;
  readonly host: ScannedHost;
  /** The offsets of the part's data in the batch. */
  readonly byte: number;
  readonly cell: number;
}

type Run = { readonly schema: ScannedSchema } & (Omit<ChunkRun, 'sources'> | Omit<RowRun, 'sources'>);

/**
 * Yields the hosts in partition order, each with its imported series before its reports. Use each table
 * before the next, which displaces it from the kernel's memory. Corrupt data becomes a gap of the context.
 * @throws {Fault} when the query passes its limit of samples or memory, or is cancelled.
 */
export async function* scanTables(context: SourceContext, scan: ColumnScan): AsyncGenerator<Batch> {
  const { wants: _wants, keys: _keys, unit: _unit, prefersTables: _tables, partitions, ...request } = scan;
  const selection = new ScanSelection(scan);
  const { schemas } = selection;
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
      if (open.parts.some((part) => part.host.rollups !== undefined))
        yield* decodeWithRollups(context, selection, open.parts);
      else {
        if (open.parts[0]?.host.imported !== undefined) yield* decodeImported(context, scan, open.parts);
        if (host.skipsReports !== true) yield* decodeReports(context, selection, open.parts);
      }
      open = { parts: [], bytes: 0 };
    }
  }
}

async function* decodeImported(
  context: SourceContext,
  range: TimeRange,
  parts: readonly Part[],
): AsyncGenerator<Batch> {
  const { host, batch } = parts.at(-1) as Part;
  const imported = parts.flatMap((part) => part.host.imported ?? []);
  for await (const series of new PageDecoder(context, { host, imported, nowMs: batch.nowMs }, range).groups())
    yield createBatch({ host, origin: 'imported', unit: 'ms' }, series);
}

async function* decodeWithRollups(
  context: SourceContext,
  selection: ScanSelection,
  all: readonly Part[],
): AsyncGenerator<Batch> {
  const { scan } = selection;
  const { host } = all.at(-1) as Part;
  const rollups = all.flatMap((part) => part.host.rollups ?? []);
  const ofImported = {
    ...scan,
    parts: rollups.filter(({ isImported }) => isImported),
    labelsOf: labelsOfKey,
  };
  for await (const series of attachRollups(context, decodeImported(context, scan, all), ofImported))
    yield createBatch({ host, origin: 'imported', unit: 'ms' }, [series]);
  const reports = decodeReports(context, selection, all);
  const parts = rollups.filter(({ isImported }) => !isImported);
  if (parts.length === 0) return yield* reports;
  const target = targetLabels(host.hostId, host.labels);
  const selects = selection.selectorOf(host);
  const labelsOf = (key: string): Labels | undefined =>
    selects(key) ? seriesLabels(target, selection.parse(key)) : undefined;
  for await (const series of attachRollups(context, reports, { ...scan, parts, labelsOf }))
    yield createBatch({ host, origin: 'reported', unit: scan.unit }, [series]);
}

async function* decodeReports(
  context: SourceContext,
  selection: ScanSelection,
  parts: readonly Part[],
): AsyncGenerator<Batch> {
  const { scan, schemas } = selection;
  const { host } = parts.at(-1) as Part;
  // A host that may have conflicting reports comes with all of its rows, so a table finds each conflict.
  const hasRows = scan.content === 'reports';
  const runs = hasRows && scan.prefersTables !== true ? undefined : runsOf(parts, schemas, scan);
  if (runs === undefined) return yield* mergeRows(context, selection, parts);
  let isVerified = false;
  const tables = [...splitColumns(host, runs, selection)];
  if (hasRows && tables.length === 0) return yield* mergeRows(context, selection, parts);
  for (const { keys, mapped, isFirst } of tables) {
    const table: ChunkTable = new ChunkTable(
      mapped.map((run) => ({ ...run, isVerified })),
      keys.length,
      scan.unit,
    );
    const { faults, isAscending } = table.decode();
    // A checksum covers all columns of a chunk.
    if (isFirst) isVerified = faults.length === 0;
    if (faults.length > 0) context.addGaps(faults.map((fault) => corruptChunkGap(host.hostId, fault)));
    // A later table fails this test only if the first table has lost a chunk to a corrupt column.
    if (!isAscending && isFirst) yield* mergeRows(context, selection, parts);
    if (!isAscending) return;
    if (hasRows && isFirst) yield* mergeRows(context, selection, parts, () => false);
    const samples = table.rows * keys.length;
    context.countSamples(samples);
    if (samples > 0) yield new TableBatch(host, scan.unit, keys, selection.parse, table);
    const pause = context.checkpoint(samples + HOST_WORK);
    if (pause !== undefined) await pause;
  }
}

async function* mergeRows(
  context: SourceContext,
  selection: ScanSelection,
  parts: readonly Part[],
  selects?: (key: string) => boolean,
): AsyncGenerator<Batch> {
  const decoder = new HostDecoder(context, selection, (parts.at(-1) as Part).host, selects);
  for (const { batch, host, byte, cell } of parts) {
    const samples = decoder.add(batch, host, { byte, cell });
    await context.checkpoint(samples + HOST_WORK + host.chunkBytes.length * CHUNK_WORK);
  }
  yield* decoder.batches();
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

/** Splits the selected series of a host into tables, in the order of their keys. */
function* splitColumns(
  host: ScannedHost,
  runs: readonly Run[],
  selection: ScanSelection,
): Generator<{
  readonly keys: readonly string[];
  readonly mapped: readonly (ChunkRun | RowRun)[];
  readonly isFirst: boolean;
}> {
  const selects = selection.selectorOf(host);
  const positionsOf = new Map<ScannedSchema, ReadonlyMap<string, number>>();
  const distinct = new Set<string>();
  let rows = 0;
  for (const { schema, rows: runRows } of runs) {
    rows += runRows;
    if (positionsOf.has(schema)) continue;
    const positions = selection.positionsIn(schema, selects);
    positionsOf.set(schema, positions);
    for (const key of positions.keys()) distinct.add(key);
  }
  const all = [...distinct].sort();
  const size = Math.max(1, Math.floor(TABLE_CELLS / rows));
  for (let first = 0; first < all.length; first += size) {
    const keys = all.slice(first, first + size);
    const mapped = runs.map((run) => {
      const positions = positionsOf.get(run.schema);
      return { ...run, sources: keys.map((key) => sourceColumn(run, positions?.get(key))) };
    });
    yield { keys, mapped, isFirst: first === 0 };
  }
}

/** Returns -1 if the run lacks the series. */
function sourceColumn(run: Run, position: number | undefined): number {
  if (position === undefined) return -1;
  return 'cells' in run ? 2 + position : (run.schema.columns[position] as number);
}
