/**
 * `select` reads the stored series of one selector, from the head where it can and from scans elsewhere.
 * PromQL, rules, typed queries and exports all read their samples through it.
 */
import type { SeriesKey } from '@ringwatch/metrics';
import type { Matcher, SelectRequest } from '@ringwatch/promql';
import type { TimeRange } from '../model/expiry.ts';
import { parseStoredKey, seriesLabels, targetLabels } from '../model/host-labels.ts';
import { SeriesFilter } from '../model/series-filter.ts';
import { scanRangeOf, type ScannedHost } from '../port/scan-batch.ts';
import { HeadCursor } from '../sources/head/head-cursor.ts';
import { ReadPlan, type PlanRequest } from '../sources/head/read-plan.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { ColumnScan, HostColumns } from '../sources/windows/host-decoder.ts';
import { RegexMatchers } from '../sources/windows/regex-matchers.ts';
import { scanMatchersOf } from '../sources/windows/scan-matchers.ts';
import {
  columnsOf,
  scanTables,
  type Decoded,
  type DecodedTable,
  type HostSeries,
} from '../sources/windows/scan-tables.ts';

export interface SeriesRequest
  extends Omit<PlanRequest, 'needs'>, Pick<SelectRequest, 'steps' | 'firstInstantMs'> {
  /** The range in seconds. With it, tables have their stored timestamps instead of milliseconds. */
  readonly exactRange?: TimeRange;
  /** Returns false for a series of reports that a scan must not decode. */
  readonly decodes?: (hostId: string, key: string) => boolean;
  /** Only scans have the rows and schemas of reports, so it requires `fromHead: 'none'`. */
  readonly rows?: Pick<ColumnScan<SeriesKey>, 'content' | 'keysOf'> | undefined;
}

export type Selected = DecodedTable<SeriesKey> | HostColumns<SeriesKey> | readonly HostSeries[];

/** Yields the series by partition and host. A host's imported series precede its reports. */
export async function* select(context: QueryContext, request: SeriesRequest): AsyncGenerator<Selected> {
  const plan = await ReadPlan.of(context, { ...request, needs: 'samples' });
  const cursor = new HeadCursor(context, plan, request.firstInstantMs);
  if (plan.targets.length > 0) {
    const regexes = new RegexMatchers(context, request.matchers);
    const scan = scanOf(request, await scanMatchersOf(context, plan, regexes));
    const unit = request.exactRange === undefined ? 'ms' : 's';
    const isFiltered = regexes.names.length > 0;
    for await (const decoded of plan.scan((target) => scanTables(context, { ...scan, ...target }, unit))) {
      yield* cursor.batches(decoded.host.hostId);
      const { kept, rejected } = isFiltered
        ? await applyRegexes(decoded, regexes, unit)
        : { kept: decoded, rejected: 0 };
      if (request.countsSeries !== false) context.countSeries(-rejected);
      yield 'series' in kept ? [kept] : kept;
    }
  }
  yield* cursor.batches();
}

function scanOf(request: SeriesRequest, matchers: readonly Matcher[]): ColumnScan<SeriesKey> {
  const { steps, endMs, scope, sources, decodes, countsSeries = true, ignoresExpiry = false } = request;
  const filter = new SeriesFilter(matchers);
  const parsedKeys = new Map<string, SeriesKey>();
  const selectorOf = ({ hostId, labels }: ScannedHost) => {
    const target = filter.hasLabelMatchers ? targetLabels(hostId, labels) : undefined;
    return (key: string): SeriesKey | undefined => {
      if (decodes?.(hostId, key) === false) return undefined;
      const parsed = parsedKeys.get(key) ?? parseStoredKey(key);
      parsedKeys.set(key, parsed);
      return target === undefined || filter.matchesKey(target, parsed) ? parsed : undefined;
    };
  };
  return {
    ...(request.exactRange ?? scanRangeOf(request)),
    ...(request.rows ?? { content: 'samples' }),
    matchers,
    scope,
    sources: sources === 'reports' ? undefined : sources,
    steps: steps && { last: endMs / 1_000, every: steps.everyMs / 1_000, width: steps.widthMs / 1_000 },
    sortsHosts: true,
    rollups: request.rollups,
    countsSeries,
    ignoresExpiry,
    selectorOf,
  };
}

async function applyRegexes(
  decoded: Decoded<SeriesKey>,
  regexes: RegexMatchers,
  unit: 'ms' | 's',
): Promise<{ kept: Decoded<SeriesKey>; rejected: number }> {
  if ('series' in decoded) {
    const series = await regexes.filter(decoded.series, ({ labels }) => labels);
    return { kept: { ...decoded, series }, rejected: decoded.series.length - series.length };
  }
  const target = targetLabels(decoded.host.hostId, decoded.host.labels);
  const tags = new Set(await regexes.filter(decoded.tags, (tag) => seriesLabels(target, tag)));
  const rejected = decoded.tags.length - tags.size;
  if (rejected === 0) return { kept: decoded, rejected };
  const all = columnsOf(decoded);
  const times = 'table' in decoded && unit === 'ms' ? all.times.map((timeMs) => timeMs / 1_000) : all.times;
  const columns = function* (): HostColumns<SeriesKey>['columns'] {
    for (const column of all.columns) if (tags.has(column.tag)) yield column;
  };
  return { kept: { ...all, times, tags: [...tags], columns: columns() }, rejected };
}
