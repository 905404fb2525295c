/** The charts of a host's imported series. Like Prometheus' conventions, they infer a type from the name. */
import { usedSpace, type Select } from '../chart/measures.ts';
import { selectorOf } from '../chart/promql-text.ts';
import type { QueryChartProps } from '../chart/query-chart.tsx';
import { unitOf } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import type { HostMetrics } from './host-series.ts';

export type SeriesChart = Pick<QueryChartProps, 'id' | 'title' | 'note' | 'unit' | 'full' | 'queries'>;

const QUANTILES = [0.5, 0.99];
const HISTOGRAM_PART = /_(?:bucket|count|sum)$/;

export class SeriesQueries {
  /** @param window the range of a rate, such as `120s`. */
  constructor(
    private readonly metrics: HostMetrics['byName'],
    private readonly window: string,
  ) {}

  /** A gauge is drawn as it is, a counter as its rate, and a histogram as quantiles. */
  chartOf(name: string): SeriesChart {
    const [family, head] = [
      name.replace(HISTOGRAM_PART, ''),
      { id: `series:${name}`, title: shownName(name) },
    ];
    if (name.endsWith('_bucket')) {
      const queries = QUANTILES.map((quantile) => ({
        expr: `histogram_quantile(${quantile}, sum by (le) (${this.#rate(name)}))`,
        legend: `p${quantile * 100}`,
      }));
      return { ...head, note: 'quantiles', unit: unitOf(family), queries };
    }
    const isPart =
      this.metrics.has(`${family}_sum`) && this.metrics.has(`${family}_count`) && family !== name;
    if (!isPart && !name.endsWith('_total'))
      return { ...head, unit: unitOf(name), queries: [{ expr: this.#value(name) }] };
    const unit = name.endsWith('_count') ? 'per-second' : unitOf(isPart ? `${family}_total` : name);
    return { ...head, note: 'rate', unit, queries: [{ expr: this.#rate(name) }] };
  }

  /** The charts of a machine, for the metrics of node exporter that the host has. */
  overview(): SeriesChart[] {
    const value: Select = (name, ...matchers) => this.#value(`node_${name}`, ...matchers);
    // Several Prometheus servers may forward the same series, each with a label of its own.
    const rate: Select = (name, ...matchers) =>
      `sum(max by (cpu, mode, device) (${this.#rate(`node_${name}`, ...matchers)}))`;
    const share = { unit: 'percent', full: 1 } as const;
    const ways = (
      prefix: string,
      names: readonly string[],
      ...matchers: string[]
    ): Pick<SeriesChart, 'unit' | 'queries'> => ({
      unit: 'bytes-per-second',
      queries: names.map((legend) => ({
        expr: rate(`${prefix}_${legend}_bytes_total`, ...matchers),
        legend,
      })),
    });
    const cpu = `1 - ${rate('cpu_seconds_total', 'mode=~"idle|iowait"')} / ${rate('cpu_seconds_total')}`;
    const memory = `max(1 - ${value('memory_MemAvailable_bytes')} / ${value('memory_MemTotal_bytes')})`;
    const loads = ['1', '5', '15'].map((minutes) => ({
      expr: `max(${value(`load${minutes}`)})`,
      legend: `${minutes} min`,
    }));
    const space = {
      expr: `max by (mountpoint) (${usedSpace((name) => value(name.replace('available', 'avail')))})`,
    };
    const byMetric: Record<string, Omit<SeriesChart, 'id'>> = {
      cpu_seconds_total: { title: 'CPU busy', ...share, queries: [{ expr: cpu, legend: 'busy' }] },
      memory_MemTotal_bytes: { title: 'Memory used', ...share, queries: [{ expr: memory, legend: 'used' }] },
      load1: { title: 'Load', unit: 'number', queries: loads },
      network_receive_bytes_total: {
        title: 'Network',
        ...ways('network', ['receive', 'transmit'], 'device!~"lo|lo0"'),
      },
      disk_read_bytes_total: { title: 'Disk I/O', ...ways('disk', ['read', 'written']) },
      filesystem_size_bytes: { title: 'Disk space used', ...share, queries: [space] },
    };
    return Object.entries(byMetric).flatMap(([name, chart]) =>
      this.metrics.has(`node_${name}`) ? [{ id: `node:${name}`, ...chart }] : [],
    );
  }

  #value(name: string, ...matchers: string[]): string {
    return this.#union(name, matchers, (selector) => selector);
  }

  #rate(name: string, ...matchers: string[]): string {
    return this.#union(name, matchers, (selector) => `rate(${selector}[${this.window}])`);
  }

  #union(name: string, matchers: readonly string[], wrap: (selector: string) => string): string {
    const parts = (this.metrics.get(name) ?? []).map((host) => wrap(selectorOf(name, ...matchers, ...host)));
    if (parts.length === 0) return '(vector(0) > 0)'; // An empty vector.
    return parts.length === 1 ? (parts[0] as string) : `(${parts.join(' or ')})`;
  }
}
