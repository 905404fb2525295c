/** The charts of a host's imported series. A type follows from a metric's kind, or else from its name. */
import type { MetricKinds } from '@ringwatch/dashboards';
import { MEASURES, selectorOf, sourceExpr, type Measure, type SourceMetrics } from '@ringwatch/host-measures';
import type { QueryChartProps } from '../chart/query-chart.tsx';
import type { ChartQuery } from '../chart/query-lines.ts';
import { naturalOrder } from '../format/natural-order.ts';
import { unitOf } from '../format/units.ts';
import { MEASURE_TOPICS } from '../host/chart-topics.ts';
import { shownName } from '../shell/shown-name.ts';
import type { HostMetrics, Matchers } from './host-series.ts';

export type SeriesChart = Pick<
  QueryChartProps,
  'id' | 'topic' | 'title' | 'note' | 'unit' | 'full' | 'queries'
>;

const QUANTILES = [0.5, 0.99];
const DIRECTION = /([a-z]+)_bytes_total$/;
const HISTOGRAM_PART = /_(?:bucket|count|sum)$/;
/** The metrics that an exporter has about its own process, and a scraper about the scrape. */
const RUNTIME_METRIC = /^(?:go|process|promhttp|scrape)_/;

/** Sorts metric names, with those of the exporter's runtime last. */
export function byRelevance(a: string, b: string): number {
  return Number(RUNTIME_METRIC.test(a)) - Number(RUNTIME_METRIC.test(b)) || naturalOrder(a, b);
}

export class SeriesQueries {
  /** @param window the range of a rate, such as `120s`. */
  constructor(
    private readonly metrics: HostMetrics['byName'],
    private readonly window: string,
    private readonly kinds: MetricKinds = new Map(),
  ) {}

  /** A gauge is drawn as it is, a counter or delta as its rate, and a histogram as quantiles. */
  chartOf(name: string): SeriesChart {
    const [family, head] = [
      name.replace(HISTOGRAM_PART, ''),
      { id: `series:${name}`, title: shownName(name) },
    ];
    const kind = this.kinds.get(name);
    if (kind === 'histogram' || name.endsWith('_bucket')) {
      const sum = kind === 'histogram' ? 'sum' : 'sum by (le) ';
      const queries = QUANTILES.map((quantile) => ({
        expr: `histogram_quantile(${quantile}, ${sum}(${this.#rate(name)}))`,
        legend: `p${quantile * 100}`,
      }));
      return { ...head, note: 'quantiles', unit: unitOf(family), queries };
    }
    const isPart =
      this.metrics.has(`${family}_sum`) && this.metrics.has(`${family}_count`) && family !== name;
    const isTotal = name.endsWith('_total');
    if (!isPart && !isTotal && kind !== 'delta')
      return { ...head, unit: unitOf(name), queries: [{ expr: this.#value(name) }] };
    const unit = name.endsWith('_count') ? 'per-second' : unitOf(isTotal ? name : `${family}_total`);
    return { ...head, note: 'rate', unit, queries: [{ expr: this.#rate(name) }] };
  }

  /** The charts of a machine, for the metrics of node exporter that the host has. */
  overview(): SeriesChart[] {
    const present = MEASURES.filter(({ exporter }) => this.metrics.has(exporter.names[0]));
    return present.map((measure) => ({
      id: measure.exporter.names[0].replace('node_', 'node:'),
      topic: MEASURE_TOPICS[measure.id],
      title: measure.id === 'load' ? 'Load' : measure.title,
      unit: measure.unit,
      ...(measure.unit === 'percent' && { full: 1 }),
      queries: this.#linesOf(measure),
    }));
  }

  #linesOf(measure: Measure): ChartQuery[] {
    const { names, formula } = measure.exporter;
    const line = (legend: string, own: SourceMetrics['names']): ChartQuery => ({
      legend,
      expr: this.#measure(measure, own),
    });
    switch (measure.id) {
      case 'cpu':
      case 'memory':
        return [line(formula, names)];
      case 'uptime':
        return [line('uptime', names)];
      case 'load':
        return ['1', '5', '15'].map((minutes) => line(`${minutes} min`, [names[0].replace(/1$/, minutes)]));
      case 'network':
      case 'disk':
        return names.map((name) => line(DIRECTION.exec(name)?.[1] ?? name, [name]));
      case 'space':
        return [{ expr: this.#measure(measure, names, ['mountpoint']) }];
    }
  }

  /** Applies the formula of a measure to `names`. */
  #measure(measure: Measure, names: SourceMetrics['names'], by: readonly string[] = []): string {
    const part = { ...measure, exporter: { ...measure.exporter, names } };
    const targets = this.#union(names[0], (host) =>
      sourceExpr(part, 'exporter', host, { window: this.window, by }),
    );
    return `max by (${by.join(', ')}) (${targets})`;
  }

  #value(name: string): string {
    return this.#union(name, (host) => selectorOf(name, ...host));
  }

  #rate(name: string): string {
    return this.#union(name, (host) => `rate(${selectorOf(name, ...host)}[${this.window}])`);
  }

  #union(name: string, write: (host: Matchers) => string): string {
    const parts = (this.metrics.get(name) ?? []).map((host) => write(host));
    if (parts.length === 0) return '(vector(0) > 0)'; // An empty vector.
    return parts.length === 1 ? (parts[0] as string) : `(${parts.join(' or ')})`;
  }
}
