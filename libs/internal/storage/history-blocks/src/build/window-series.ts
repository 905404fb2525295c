/** Turns the values of stored windows into series. Values stay encoded until their series is written. */
import {
  decodeDay,
  encodeChunk,
  isCanonicalSchema,
  openChunk,
  STATS,
  unpackReports,
  upgradeReport,
  upgradeSeriesKey,
  type Chunk,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { describePage, ROLLUP_RETENTION_MS, RollupPage, VerifiedPage } from '@ringwatch/samples';
import { fromRollups, fromSummaries, joinRows } from '../format/rollup-rows.ts';
import {
  compareByName,
  concatRows,
  createSeriesId,
  isAscending,
  pickRows,
  REPORTS_KEY,
  type BlockSeries,
  type Rows,
  type SeriesId,
  type ValueType,
} from '../format/series.ts';

/** The values of one host and window, in their order of precedence. */
export interface StoredWindow {
  readonly hostId: string;
  /** `summaries` and `rollups` are a day of the hourly rollups of reports, and of imported series. */
  readonly kind: 'chunks' | 'pages' | 'summaries' | 'rollups';
  /** Unix seconds. */
  readonly start: number;
  readonly values: readonly Uint8Array[];
}

/** An opened value. */
interface Table {
  readonly schema: Schema;
  readonly lifetimeSeconds: number;
  readonly rows: number;
  /** If {@link read} returns this array, the values are in `into`. */
  readonly times?: Float64Array;
  /** The column -1 is the series `REPORTS_KEY`. The values may be in `into`, which has `rows` cells. */
  read(column: number, into: Float64Array<ArrayBuffer>): Rows;
}

/** The tables of one host that have one schema, each with its position in the order of precedence. */
type Layout = (readonly [order: number, table: Table])[];

interface PendingSeries {
  readonly id: SeriesId;
  readonly columns: (readonly [Layout, column: number])[];
}

const KINDS = {
  chunks: { origin: 'reported', valueType: 'float', open: openReports },
  pages: { origin: 'imported', valueType: 'float', open: openSamples },
  summaries: { origin: 'reported', valueType: 'summary', open: openSummaries },
  rollups: { origin: 'imported', valueType: 'rollup', open: openRollups },
} as const;
const ROLLUP_SECONDS = ROLLUP_RETENTION_MS / 1_000;

type SchemaLookup = (hash: string) => Schema;

export class WindowSeries {
  /** By retention in seconds. */
  readonly #groups = new Map<number, { layouts: Map<string, Layout>; series: Map<string, PendingSeries> }>();
  /** The times of the tables that were joined last, by the first of these tables. */
  readonly #joined = new Map<Table, { readonly tables: readonly Table[]; readonly times: Float64Array }>();
  #tables = 0;

  constructor(private readonly schemaOf: SchemaLookup) {}

  get lifetimes(): number[] {
    return [...this.#groups.keys()];
  }

  /** @throws {Fault} if a value is corrupt. Nothing of the window is added then. */
  add(window: StoredWindow): void {
    for (const table of KINDS[window.kind].open(window, this.schemaOf))
      this.#layoutOf(window, table).push([this.#tables++, table]);
  }

  /** Yields the series of one retention, in the order of a block. */
  *series(lifetimeSeconds: number): Generator<BlockSeries> {
    const all = [...(this.#groups.get(lifetimeSeconds)?.series.values() ?? [])];
    for (const { id, columns } of all.sort((a, b) => compareByName(a.id, b.id))) {
      const reads = columns.flatMap(([layout, column]) =>
        layout.map(([order, table]) => ({ order, table, column })),
      );
      if (columns.length > 1) reads.sort((a, b) => a.order - b.order);
      const cells = new Float64Array(reads.reduce((sum, { table }) => sum + table.rows, 0));
      let at = 0;
      const parts = reads.map(({ table, column }) => {
        at += table.rows;
        return table.read(column, cells.subarray(at - table.rows, at));
      });
      const times = id.valueType === 'float' ? this.#sharedTimes(reads, parts) : undefined;
      yield times === undefined ? { id, ...joinRows(id.valueType, parts) } : { id, times, columns: [cells] };
    }
  }

  /**
   * Most series have a plain value in every row of their tables, and those are in order. Such series need no
   * join. @returns their times, or undefined for any other series.
   */
  #sharedTimes(
    reads: readonly { readonly table: Table }[],
    parts: readonly Rows[],
  ): Float64Array | undefined {
    const isWhole = ({ times, columns }: Rows, i: number): boolean =>
      times === reads[i]?.table.times && columns[1] === undefined;
    if (!parts.every(isWhole)) return undefined;
    const tables = reads.map(({ table }) => table);
    const known = this.#joined.get(tables[0] as Table);
    if (known?.tables.length === tables.length && known.tables.every((table, i) => table === tables[i]))
      return known.times;
    const { times } = concatRows(parts.map((part) => ({ times: part.times, columns: [] })));
    if (!isAscending(times)) return undefined;
    this.#joined.set(tables[0] as Table, { tables, times });
    return times;
  }

  #layoutOf({ hostId, kind }: StoredWindow, { schema, lifetimeSeconds }: Table): Layout {
    const lifetime = roundLifetime(lifetimeSeconds);
    const group = this.#groups.get(lifetime) ?? {
      layouts: new Map<string, Layout>(),
      series: new Map<string, PendingSeries>(),
    };
    this.#groups.set(lifetime, group);
    const known = group.layouts.get(kind + schema.hash + hostId);
    if (known !== undefined) return known;
    const layout: Layout = [];
    group.layouts.set(kind + schema.hash + hostId, layout);
    const { origin, valueType } = KINDS[kind];
    const addColumn = (key: string, column: number, type: ValueType): void => {
      const name = `${origin} ${hostId.length} ${hostId}${key}`;
      const series = group.series.get(name) ?? { id: createSeriesId(origin, hostId, key, type), columns: [] };
      series.columns.push([layout, column]);
      group.series.set(name, series);
    };
    for (const [column, key] of schema.keys.entries())
      addColumn(kind === 'summaries' ? upgradeSeriesKey(key) : key, column, valueType);
    if (origin === 'reported') addColumn(REPORTS_KEY, -1, kind === 'chunks' ? 'report' : valueType);
    return layout;
  }
}

/**
 * A store whose clock differs from the log's adds the difference to each retention. Rounding such a retention
 * up to an hour keeps the number of blocks small.
 */
function roundLifetime(seconds: number): number {
  return seconds < 86_400 || seconds % 600 === 0 ? seconds : Math.ceil(seconds / 3_600) * 3_600;
}

function openSamples({ values }: StoredWindow, schemaOf: SchemaLookup): Table[] {
  return values.map((bytes) => {
    const { schema } = describePage(bytes, schemaOf);
    const page = new VerifiedPage({ schema, bytes });
    const read: Table['read'] = (column, into) => {
      const { timestamps, values: own, stale } = page.read(column, '', into);
      return { times: timestamps, columns: [own, stale && new Float64Array(stale)] };
    };
    const { lifetimeSeconds, timestamps: times } = page;
    return { schema, lifetimeSeconds, rows: times.length, times, read };
  });
}

function openReports({ hostId, values }: StoredWindow, schemaOf: SchemaLookup): Table[] {
  /** By retention: the first report of a timestamp wins, with all of its keys. */
  const taken = new Map<number, Set<number>>();
  return values.map((bytes) => {
    const stored = openChunk(bytes);
    const { chunk, schema } = withCanonicalKeys(hostId, stored, schemaOf(stored.schemaHash));
    const { lifetimeSeconds, rows } = chunk;
    const times = chunk.timestamps();
    const earlier = taken.get(lifetimeSeconds) ?? new Set();
    const kept = [...times.keys()].filter((row) => !earlier.has(times[row] as number));
    taken.set(lifetimeSeconds, earlier);
    if (values.length > 1) for (const time of times) earlier.add(time);
    const read: Table['read'] = (column, into) => {
      const all = column < 0 ? readReportRows(chunk) : { times, columns: [chunk.column(column, into)] };
      return kept.length === rows ? all : pickRows(all, kept);
    };
    return { schema, lifetimeSeconds, rows, times, read };
  });
}

/** The store of a legacy folder may have keys that are not canonical. */
function withCanonicalKeys(hostId: string, chunk: Chunk, schema: Schema): { chunk: Chunk; schema: Schema } {
  if (isCanonicalSchema(schema)) return { chunk, schema };
  const reports = unpackReports(hostId, chunk, schema).map(upgradeReport);
  return {
    chunk: openChunk(encodeChunk(reports, chunk.lifetimeSeconds)),
    schema: (reports[0] as Report).schema,
  };
}

function readReportRows(chunk: Chunk): Rows {
  const marks = chunk.marks();
  const { labels } = chunk;
  return {
    times: chunk.timestamps(),
    columns: [chunk.intervals(), marks.map((mark) => mark & 1)],
    texts: Array.from(marks, (mark) => labels[(mark >> 1) - 1] ?? ''),
  };
}

function openRollups({ values }: StoredWindow, schemaOf: SchemaLookup): Table[] {
  return values.map((bytes) => {
    const page = new RollupPage(bytes);
    const read: Table['read'] = (column) => fromRollups(page.rollupsOf(column));
    return { schema: page.describe(schemaOf).schema, lifetimeSeconds: ROLLUP_SECONDS, rows: 0, read };
  });
}

function openSummaries({ start, values }: StoredWindow, schemaOf: SchemaLookup): Table[] {
  return values.flatMap(decodeDay).map(({ hours, head, body }) => {
    const schema = schemaOf(head.schemaHash);
    const summaries = head.readAll(body, schema);
    const read: Table['read'] = (column) => {
      const rows = summaries.map(({ reports, stats }, row) => {
        const own = column < 0 ? [reports] : stats.subarray(column * STATS);
        return [start + 3_600 * (hours[row] as number), own] as const;
      });
      return fromSummaries(new Map<number, ArrayLike<number>>(rows));
    };
    return { schema, lifetimeSeconds: ROLLUP_SECONDS, rows: 0, read };
  });
}
