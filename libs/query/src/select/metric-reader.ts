/** Passes the samples that `select` finds for the metrics of a typed query to a sink, in seconds. */
import { MetricSelection } from '@ringwatch/metrics';
import { SeriesSelector } from '@ringwatch/metrics/internal';
import { METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { firstMsFrom } from '@ringwatch/samples/internal';
import type { TimeRange } from '../model/expiry.ts';
import { parseStoredKey } from '../model/host-labels.ts';
import { UP } from '../model/up-series.ts';
import type { RawPiece } from '../port/summary-batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { SeriesSink } from '../sources/summaries/history-reader.ts';
import { columnsOf, type HostSeries } from '../sources/windows/scan-tables.ts';
import { feedSeries } from './rollup-summaries.ts';
import { select, type SeriesRequest } from './select.ts';

/** A scan of more metric names selects all columns, to keep its request small. */
const NAMES_MAX = 32;

type Slab = Omit<RawPiece, 'kind'>;

export class MetricReader {
  /** The spans of the rollups of imported series that the sink could not receive. */
  readonly unusable: TimeRange[] = [];
  readonly #selection: MetricSelection;

  /** @param metrics series selectors; empty selects all series of reports. */
  constructor(
    private readonly context: QueryContext,
    private readonly metrics: readonly string[],
    private readonly sink: SeriesSink,
  ) {
    this.#selection = new MetricSelection(metrics);
  }

  /** @returns true if the slab has any report. */
  readReports(slab: Slab): Promise<boolean> {
    const { metrics, sink } = this;
    const matchers = nameMatchers(metrics);
    const content = sink.addReports === undefined ? 'samples' : 'reports';
    // The meaning of labels depends on each report's other keys, and the head has only the computed `up`.
    const areNames = matchers.length > 0 && metrics.every((metric) => !metric.includes('{') && metric !== UP);
    if (areNames && content === 'samples')
      return this.#read(slab, { matchers, sources: 'reports', fromHead: 'verbatim' });
    const rows: SeriesRequest['rows'] = {
      content,
      keysOf: (schema) => this.#selection.of(schema).schema.keys,
    };
    return this.#read(slab, { matchers, sources: 'reports', fromHead: 'none', rows });
  }

  /** A metric selects the series with its name and all of its labels. @returns true if there is any. */
  async readImported(slab: Slab, usesRollups: boolean): Promise<boolean> {
    const rollups = { rollups: { use: 'summaries' }, ignoresExpiry: this.sink.isOptional === true } as const;
    let hasSamples = false;
    for (const { name: metric, labels } of this.metrics.map(parseStoredKey)) {
      const matchers = [[METRIC_NAME, metric] as const, ...labels].map(([name, value]): Matcher => ({
        name,
        type: '=',
        value,
      }));
      const isFound = await this.#read(slab, { matchers, sources: 'samples', ...(usesRollups && rollups) });
      hasSamples ||= isFound;
    }
    return hasSamples;
  }

  async #read(
    { start, end, hostIds }: Slab,
    request: Pick<SeriesRequest, 'matchers' | 'sources' | 'fromHead' | 'rows' | 'rollups' | 'ignoresExpiry'>,
  ): Promise<boolean> {
    const { context, sink } = this;
    const selection = select(context, {
      ...request,
      startMs: firstMsFrom(start),
      endMs: firstMsFrom(end) - 1,
      exactRange: { start, end },
      // The choice of hosts has applied the caller's scope.
      scope: undefined,
      hostIds,
      ignoresExpiry: request.ignoresExpiry ?? true,
      countsSeries: false,
      decodes: (hostId, key) => sink.wants?.(hostId, key) !== false,
    });
    let hasData = false;
    for await (const selected of selection) {
      if (!('host' in selected)) {
        hasData = true;
        for (const host of selected) await this.#addSeries(host, { start, end });
        continue;
      }
      const { host, times, columns } = columnsOf(selected);
      hasData ||= times.length > 0;
      sink.addReports?.(times);
      for (const { key, values } of columns) {
        sink.addSamples(host.hostId, key, times, values);
        await context.checkpoint(values.length);
      }
    }
    return hasData;
  }

  async #addSeries({ host, series: all }: HostSeries, range: TimeRange): Promise<void> {
    for (const series of all) {
      if (this.sink.wants?.(host.hostId, series.key) === false) continue;
      const [first] = feedSeries(this.sink, host.hostId, series, range);
      if (first !== undefined) this.unusable.push(first);
      await this.context.checkpoint(series.values.length);
    }
  }
}

function nameMatchers(metrics: readonly string[]): Matcher[] {
  const names = [...new Set(metrics.map((metric) => new SeriesSelector(metric).name))];
  const [first] = names;
  if (first === undefined || names.length > NAMES_MAX) return [];
  if (names.length === 1) return [{ name: METRIC_NAME, type: '=', value: first }];
  // Other names would need escapes, and a query may name a metric with any text.
  if (!names.every((name) => /^[\w:]{1,200}$/.test(name))) return [];
  return [{ name: METRIC_NAME, type: '=~', value: names.join('|') }];
}
