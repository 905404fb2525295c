/** Assembles reports from formats with one row per value. They have no intervals or host labels. */
import { toFault } from '@ringwatch/kernel';
import {
  canonicalSeriesKey,
  checkHostId,
  LIMITS_CEILING,
  timeUnitFault,
  type PlainReport,
} from '@ringwatch/metrics';
import { Failure } from '@ringwatch/operator-client';
import { LRUCache } from 'lru-cache';
import { ExternalSort } from './external-sort.ts';

export interface MetricRow {
  readonly hostId: string;
  /** Unix seconds. */
  readonly timestamp: number;
  /** A series key. */
  readonly metric: string;
  readonly value: number;
  /** Line or row number in the file, from 1. */
  readonly position: number;
}

export const COLUMNS = ['hostId', 'timestamp', 'metric', 'value'] as const satisfies (keyof MetricRow)[];
export type Column = (typeof COLUMNS)[number];

export interface RowSource {
  /** Names the file in errors. */
  readonly source: string;
  /** The unit of {@link MetricRow.position}. */
  readonly unit: 'line' | 'row';
}

/** Adjacent rows of one report. A file that is already grouped has far fewer of these than rows. */
interface Fragment {
  readonly hostId: string;
  readonly timestamp: number;
  readonly metrics: string[];
  readonly values: number[];
  readonly positions: number[];
}

const PAGE_VALUES = 10_000;
const FRAGMENT_ROWS_MAX = 1_000;
const FRAGMENT_BYTES = 600;
const ROW_BYTES = 48;
const CACHED_KEYS_MAX = 10_000;

/**
 * Yields the reports of rows in any order, sorted by time and then by host. It reads and checks every row
 * before it yields the first report, so an invalid file imports nothing.
 * @throws {Failure} for an invalid row, and for two rows with the same host, time and metric.
 */
export async function* reportsOfRows(
  pages: AsyncIterable<readonly MetricRow[]>,
  file: RowSource,
): AsyncGenerator<readonly PlainReport[]> {
  const sort = new ExternalSort({ compare, bytesOf });
  try {
    await addFragments(pages, sort, file);
    for (const fragments of groupByReport(sort.sorted(), file)) checkDistinct(fragments, file);
    let page: PlainReport[] = [];
    let values = 0;
    for (const fragments of groupByReport(sort.sorted(), file)) {
      page.push(toReport(fragments));
      for (const { metrics } of fragments) values += metrics.length;
      if (values < PAGE_VALUES) continue;
      yield page;
      [page, values] = [[], 0];
    }
    yield page;
  } finally {
    sort.close();
  }
}

async function addFragments(
  pages: AsyncIterable<readonly MetricRow[]>,
  sort: ExternalSort<Fragment>,
  file: RowSource,
): Promise<void> {
  const keys = new LRUCache<string, string>({ max: CACHED_KEYS_MAX });
  let open: Fragment | undefined;
  for await (const rows of pages) {
    for (const row of rows) {
      const { hostId, timestamp, position } = row;
      if (
        open?.hostId !== hostId ||
        open.timestamp !== timestamp ||
        open.values.length === FRAGMENT_ROWS_MAX
      ) {
        if (open !== undefined) sort.add(open);
        const fault = checkHostId(hostId, LIMITS_CEILING) ?? timeUnitFault(timestamp);
        const column = fault?.reason === 'time_unit' ? 'timestamp' : 'hostId';
        if (fault !== undefined) throw cellFailure(file, position, column, fault.detail);
        open = { hostId, timestamp, metrics: [], values: [], positions: [] };
      }
      open.metrics.push(keys.get(row.metric) ?? cacheKey(keys, row, file));
      open.values.push(row.value);
      open.positions.push(position);
    }
  }
  if (open !== undefined) sort.add(open);
}

function cacheKey(keys: LRUCache<string, string>, { metric, position }: MetricRow, file: RowSource): string {
  try {
    const key = canonicalSeriesKey(metric);
    if (key.length <= LIMITS_CEILING.seriesKeyBytesMax) keys.set(metric, key);
    return key;
  } catch (error) {
    throw cellFailure(file, position, 'metric', toFault(error).detail);
  }
}

export function cellFailure(
  { source, unit }: RowSource,
  position: number,
  column: string,
  problem: string,
): Failure {
  return new Failure(`${source}, ${unit} ${position}, column "${column}": ${problem}`);
}

function compare(a: Fragment, b: Fragment): number {
  return a.timestamp - b.timestamp || (a.hostId === b.hostId ? 0 : a.hostId < b.hostId ? -1 : 1);
}

function bytesOf({ hostId, metrics }: Fragment): number {
  return metrics.reduce((sum, key) => sum + ROW_BYTES + key.length, FRAGMENT_BYTES + hostId.length);
}

/** Yields the fragments of each report. The limit on metrics bounds the size of a group. */
function* groupByReport(sorted: Iterable<Fragment>, file: RowSource): Generator<readonly Fragment[]> {
  const rowsMax = LIMITS_CEILING.metricsPerReportMax;
  let group: Fragment[] = [];
  let rows = 0;
  for (const fragment of sorted) {
    if (group[0] !== undefined && compare(group[0], fragment) !== 0) {
      yield group;
      [group, rows] = [[], 0];
    }
    group.push(fragment);
    rows += fragment.values.length;
    if (rows <= rowsMax) continue;
    checkDistinct(group, file);
    const problem = `this host has more than ${rowsMax} metrics at one time, the limit of a report`;
    throw cellFailure(file, fragment.positions.at(-1) as number, 'metric', problem);
  }
  if (group.length > 0) yield group;
}

function checkDistinct(fragments: readonly Fragment[], { source, unit }: RowSource): void {
  const seen = new Map<string, number>();
  for (const { hostId, timestamp, metrics, positions } of fragments) {
    for (const [i, metric] of metrics.entries()) {
      const [first, position] = [seen.get(metric), positions[i] as number];
      seen.set(metric, position);
      if (first === undefined) continue;
      const sample = `host "${hostId}", time ${timestamp} and metric ${metric}`;
      const remedy = 'remove one, or name the columns that tell them apart with --labels';
      throw new Failure(
        `${source}, ${unit} ${position}: duplicate of ${unit} ${first} (${sample}); ${remedy}`,
      );
    }
  }
}

function toReport(fragments: readonly Fragment[]): PlainReport {
  const { hostId, timestamp } = fragments[0] as Fragment;
  const metrics = Object.create(null) as Record<string, number>;
  for (const fragment of fragments) {
    for (const [i, key] of fragment.metrics.entries()) metrics[key] = fragment.values[i] as number;
  }
  return { hostId, timestamp, metrics };
}
