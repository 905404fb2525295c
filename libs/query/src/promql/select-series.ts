/** `select` for PromQL: the series of the reports that match label matchers, and the computed `up`. */
import { parseSeriesKey, type SeriesKey } from '@ringwatch/metrics';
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
import { INSTANCE, seriesLabels, targetLabels } from '../port/host-labels.ts';
import type { ScannedHost } from '../port/scan-batch.ts';
import { listedValues, SeriesFilter } from '../port/series-filter.ts';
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

export class ReportSeriesSource implements SeriesSource {
  readonly #keys = new Map<string, SeriesKey>();

  /** @param scope the host id patterns that the caller may read; undefined for all hosts. */
  constructor(
    private readonly context: QueryContext,
    private readonly scope: readonly string[] | undefined,
  ) {}

  async *select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    const filter = new SeriesFilter(request.matchers);
    let [batch, samples] = [[] as Series[], 0];
    for (const hosts of [this.#reported(request, filter), this.#up(request, filter)]) {
      for await (const ofHost of hosts) {
        for (const series of ofHost) {
          if (series.timestamps.length === 0) continue;
          batch.push(series);
          samples += series.timestamps.length;
          if (samples < BATCH_SAMPLES) continue;
          yield batch;
          [batch, samples] = [[], 0];
        }
      }
    }
    if (batch.length > 0) yield batch;
  }

  async *selectTables(request: SelectRequest): AsyncGenerator<readonly (SeriesTable | Series)[]> {
    const filter = new SeriesFilter(request.matchers);
    for await (const decoded of this.#scanSamples(request, filter)) {
      if ('table' in decoded) yield [labelledTable(decoded)];
      else for (const series of seriesOf(decoded)) yield [series];
    }
    for await (const series of this.#up(request, filter)) yield [...series];
  }

  async *#reported(request: SelectRequest, filter: SeriesFilter): AsyncGenerator<Iterable<Series>> {
    for await (const decoded of this.#scanSamples(request, filter))
      yield 'table' in decoded ? copiedSeries(decoded) : seriesOf(decoded);
  }

  #scanSamples(
    request: SelectRequest,
    filter: SeriesFilter,
  ): AsyncIterable<DecodedTable<SeriesKey> | HostColumns<SeriesKey>> {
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
      ...this.#scanOf(request),
      steps: hint,
      content: 'samples',
      selectorOf,
    });
  }

  async *#up(request: SelectRequest, filter: SeriesFilter): AsyncGenerator<Iterable<Series>> {
    if (!filter.matchesName(UP)) return;
    const { startMs, endMs } = request;
    const matchers = [...request.matchers, { name: METRIC_NAME, type: '=', value: UP } as const];
    const whole = {
      ...this.#scanOf(request),
      matchers,
      content: 'reports',
      selectorOf: () => selectUp,
    } as const;
    const start = Math.max(0, whole.start - UP_MARGIN_SECONDS);
    /** The hosts whose last report before the range is not known yet. */
    const open = new Map<string, { labels: Labels; reachMs: number; newest: number; reports: UpReport[] }>();
    let heldReports = 0;
    for await (const columns of scanColumns(this.context, { ...whole, start })) {
      const { hostId, labels: hostLabels, intervalMs, newest } = columns.host;
      const labels = seriesLabels(targetLabels(hostId, hostLabels), UP_KEY);
      const reachMs = upReachMs(intervalMs);
      if (!filter.matches(labels) || newest * 1_000 + reachMs < startMs) continue;
      this.context.countSeries(1);
      const reports = upReportsOf(columns);
      if ((reports[0]?.timeMs ?? Infinity) <= startMs)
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
    const series = upSeries(labels, reports, startMs, endMs);
    this.context.countSamples(Math.max(0, series.values.length - reports.length));
    return series;
  }

  /** Sample times are rounded to milliseconds, so the scan reaches half a millisecond further. */
  #scanOf({ matchers, startMs, endMs }: SelectRequest): Omit<ColumnScan<never>, 'content' | 'selectorOf'> {
    const [start, end] = [Math.max(0, (startMs - 0.5) / 1_000), (endMs + 0.5) / 1_000];
    return { start, end, matchers, scope: this.scope, hostIds: listedValues(matchers, INSTANCE) };
  }

  #parse(key: string): SeriesKey {
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    return parsed;
  }
}

const UP_REPORT_BYTES = 64;

/** A key that an earlier release stored may not be valid today; it then counts as a plain metric name. */
export function parseStoredKey(key: string): SeriesKey {
  try {
    return parseSeriesKey(key);
  } catch {
    return { name: key, labels: [] };
  }
}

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
