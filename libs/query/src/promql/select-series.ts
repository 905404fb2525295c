/** `select` for PromQL: the matching series of reports, the imported series, and the computed `up`. */
import type { SeriesKey } from '@ringwatch/metrics';
import {
  METRIC_NAME,
  type Labels,
  type SelectRequest,
  type Series,
  type SeriesSource,
  type SeriesTable,
} from '@ringwatch/promql';
import { scanColumns, type ColumnScan, type HostColumns } from '../columns/scan-columns.ts';
import { scanTables, type DecodedTable } from '../columns/scan-tables.ts';
import { ImportedDecoder, type ImportedHost } from '../imported/imported-decoder.ts';
import { SplitSeries } from '../imported/split-series.ts';
import { TwinSeries } from '../imported/twin-series.ts';
import { INSTANCE, parseStoredKey, seriesLabels, targetLabels } from '../port/host-labels.ts';
import type { ScannedHost } from '../port/scan-batch.ts';
import { hostsOfSelector, intersectionOf, reportHostsOf, type HostIds } from '../port/selector-hosts.ts';
import { SeriesFilter } from '../port/series-filter.ts';
import type { QueryContext } from '../query-context.ts';
import { copiedSeries, labelledTable, seriesOf } from './host-series.ts';
import { UP, upReachMs, upSeries, type UpReport } from './up-series.ts';

/** Series are yielded in batches of about this many samples. */
const BATCH_SAMPLES = 50_000;
/** `up` reads this far before its range at first, which finds the previous report of most hosts. */
const UP_MARGIN_SECONDS = 180;
/** It then searches this far back for the remaining hosts, and last through their whole reach. */
const UP_SEARCH_SECONDS = 3_600;
export const UP_KEY: SeriesKey = { name: UP, labels: [] };

export interface SourceOptions {
  /** Restricts all selectors to these hosts. */
  readonly hostIds?: HostIds;
  /** Default: `all`. */
  readonly sources?: 'all' | 'samples';
  /** Called with the host of each selected series or table, and with the labels of an imported series. */
  readonly onSelected?: (hostId: string, imported?: Labels) => void;
}

export class ScanSeriesSource implements SeriesSource {
  readonly #keys = new Map<string, SeriesKey>();

  /** @param scope the host id patterns that the caller may read; undefined for all hosts. */
  constructor(
    private readonly context: QueryContext,
    private readonly scope: readonly string[] | undefined,
    private readonly options: SourceOptions = {},
  ) {}

  async *select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    let [batch, samples] = [[] as Series[], 0];
    for await (const input of this.#inputs(request)) {
      for (const series of 'table' in input ? copiedSeries(input) : input) {
        if (series.timestamps.length === 0) continue;
        batch.push(series);
        samples += series.timestamps.length;
        if (samples < BATCH_SAMPLES) continue;
        yield batch;
        [batch, samples] = [[], 0];
      }
    }
    if (batch.length > 0) yield batch;
  }

  async *selectTables(request: SelectRequest): AsyncGenerator<readonly (SeriesTable | Series)[]> {
    for await (const input of this.#inputs(request)) {
      if ('table' in input) yield [labelledTable(input)];
      else if (Array.isArray(input)) yield input as Series[];
      else for (const series of input) yield [series];
    }
  }

  async *#inputs(request: SelectRequest): AsyncGenerator<DecodedTable<SeriesKey> | Iterable<Series>> {
    const { context, options } = this;
    const filter = new SeriesFilter(request.matchers);
    const twins = new TwinSeries((bytes) => context.checkMemory(bytes));
    const splits = new SplitSeries();
    for await (const decoded of this.#scanSamples(request, filter)) {
      const { host } = decoded;
      const released = splits.hold(twins.enter(host.hostId));
      if (released.length > 0) yield released;
      if ('imported' in decoded) {
        for await (const group of new ImportedDecoder(context, decoded, request).groups()) {
          for (const { labels } of group) options.onSelected?.(host.hostId, labels);
          yield splits.hold(twins.hold(host, group));
        }
        continue;
      }
      options.onSelected?.(host.hostId);
      if (!('table' in decoded)) yield twins.merge(seriesOf(decoded));
      else yield twins.isHolding ? twins.merge(copiedSeries(decoded)) : decoded;
    }
    yield splits.hold(twins.enter(undefined));
    yield splits.release();
    for await (const series of this.#up(request, filter)) yield twins.merge(series);
    yield twins.remainingUps();
  }

  #scanSamples(
    request: SelectRequest,
    filter: SeriesFilter,
  ): AsyncIterable<DecodedTable<SeriesKey> | HostColumns<SeriesKey> | ImportedHost> {
    const { steps, endMs } = request;
    const selectorOf = ({ hostId, labels }: ScannedHost) => {
      let target: Labels | undefined;
      return (key: string): SeriesKey | undefined => {
        const parsed = key === UP ? undefined : this.#parse(key);
        if (parsed === undefined || !filter.hasLabelMatchers) return parsed;
        return filter.matchesKey((target ??= targetLabels(hostId, labels)), parsed) ? parsed : undefined;
      };
    };
    const hint = steps && { last: endMs / 1_000, every: steps.everyMs / 1_000, width: steps.widthMs / 1_000 };
    return scanTables(this.context, {
      ...this.#scanOf(request, hostsOfSelector(request.matchers)),
      sources: this.options.sources ?? 'all',
      steps: hint,
      content: 'samples',
      selectorOf,
    });
  }

  async *#up(request: SelectRequest, filter: SeriesFilter): AsyncGenerator<Iterable<Series>> {
    if (!filter.matchesName(UP) || this.options.sources === 'samples') return;
    const { startMs, endMs, firstInstantMs = startMs } = request;
    const matchers = [...request.matchers, { name: METRIC_NAME, type: '=', value: UP } as const];
    const whole = {
      ...this.#scanOf(request, reportHostsOf(matchers)),
      matchers,
      content: 'reports',
      selectorOf: () => selectUp,
    } as const;
    const start = Math.max(0, whole.start - UP_MARGIN_SECONDS);
    /** The hosts whose last report before the range is not known yet. */
    const open = new Map<string, { labels: Labels; reachMs: number; newest: number; reports: UpReport[] }>();
    let heldReports = 0;
    for await (const columns of scanColumns(this.context, { ...whole, start })) {
      const { hostId, labels: hostLabels, intervalMs, newest, latestUp } = columns.host;
      const labels = seriesLabels(targetLabels(hostId, hostLabels), UP_KEY);
      const reachMs = upReachMs(intervalMs);
      if (!filter.matches(labels) || newest * 1_000 + reachMs < startMs) continue;
      this.context.countSeries(1);
      const reports = upReportsOf(columns);
      // The replicated state has the last report of a silent host, so its `up` depends on no store.
      if (newest < start && latestUp !== undefined)
        reports.push({ timeMs: Math.round(newest * 1_000), intervalMs, reported: latestUp });
      if ((reports[0]?.timeMs ?? Infinity) <= firstInstantMs)
        yield [this.#computeUp(labels, reports, startMs, endMs)];
      else {
        open.set(hostId, { labels, reachMs, newest, reports });
        this.context.checkMemory((heldReports += reports.length) * UP_REPORT_BYTES);
      }
    }
    const reach = [...open.values()].reduce((most, { reachMs }) => Math.max(most, reachMs), 0) / 1_000;
    let end = start;
    for (const back of [UP_SEARCH_SECONDS, 6 * UP_SEARCH_SECONDS, reach]) {
      const from = Math.max(0, start - back);
      const hostIds = [...open].filter(([, { newest }]) => newest >= from).map(([hostId]) => hostId);
      const earlier =
        hostIds.length === 0 ? [] : scanColumns(this.context, { ...whole, start: from, end, hostIds });
      for await (const columns of earlier) {
        const [host, previous] = [open.get(columns.host.hostId), upReportsOf(columns, -1)];
        if (host === undefined || previous.length === 0) continue;
        open.delete(columns.host.hostId);
        yield [this.#computeUp(host.labels, [...previous, ...host.reports], startMs, endMs)];
      }
      end = from;
    }
    for (const { labels, reports } of open.values()) yield [this.#computeUp(labels, reports, startMs, endMs)];
  }

  #computeUp(labels: Labels, reports: readonly UpReport[], startMs: number, endMs: number): Series {
    this.options.onSelected?.(labels[INSTANCE] as string);
    const series = upSeries(labels, reports, startMs, endMs);
    this.context.countSamples(Math.max(0, series.values.length - reports.length));
    return series;
  }

  /** Sample times are rounded to milliseconds, so the scan reaches half a millisecond further. */
  #scanOf(
    { matchers, startMs, endMs }: SelectRequest,
    hostIds: HostIds,
  ): Omit<ColumnScan<never>, 'content' | 'selectorOf'> {
    const [start, end] = [Math.max(0, (startMs - 0.5) / 1_000), (endMs + 0.5) / 1_000];
    return {
      start,
      end,
      matchers,
      scope: this.scope,
      hostIds: intersectionOf(hostIds, this.options.hostIds),
    };
  }

  #parse(key: string): SeriesKey {
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    return parsed;
  }
}

const UP_REPORT_BYTES = 64;

function selectUp(key: string): true | undefined {
  return key === UP ? true : undefined;
}

/** @param from the first report; negative numbers count from the end. */
function upReportsOf({ host, times, intervals, columns }: HostColumns<true>, from = 0): UpReport[] {
  const [reported] = columns;
  const first = from < 0 ? Math.max(0, times.length + from) : from;
  return Array.from(times.subarray(first), (time, i) => ({
    timeMs: Math.round(time * 1_000),
    intervalMs: intervals?.[first + i] || host.intervalMs,
    reported: reported?.values[first + i] ?? Number.NaN,
  }));
}
