/** Builds the PromQL of the fleet's overview. A host's value is computed as in `fleet-metrics.ts`. */
import { isCounter } from '@ringwatch/metrics';
import { promqlName, promqlString, selectorOf } from '../chart/promql-text.ts';
import type { ChartQuery } from '../chart/query-lines.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { groupTitle } from './group-hosts.ts';

export interface OverviewScope {
  readonly metric: FleetMetric;
  /** Matchers that select the hosts. */
  readonly matchers: readonly string[];
  /** The range in which a rate finds two reports, such as `60s`. */
  readonly window: string;
  /** True for a fleet whose CPU series would exceed the limits of a query. */
  readonly isLarge: boolean;
}

const IDLE = 'mode=~"idle|iowait"';
const NOT_IDLE = 'mode!~"idle|iowait"';
const NOT_LOOPBACK = 'device!~"lo|lo0"';
/** The palette's red. The next colour in order would be green. */
const WORST_COLOUR = 9;
/** The brokers accept regular expressions of 16,384 characters. */
const PATTERN_LENGTH_MAX = 16_000;

/** Returns the median, the 95th percentile and the worst value over the hosts. */
export function spreadQueries(scope: OverviewScope, worst: 'max' | 'min'): readonly ChartQuery[] {
  const values = perHost(scope, 'instance');
  const [tail, legend] = worst === 'max' ? [0.95, 'p95'] : [0.05, 'p5'];
  return [
    { expr: `quantile(0.5, ${values})`, legend: 'median' },
    { expr: `quantile(${tail}, ${values})`, legend },
    { expr: `${worst}(${values})`, legend: 'worst', colour: WORST_COLOUR },
  ];
}

/** Returns the average over the hosts of each value of a host label. */
export function groupQuery(scope: OverviewScope, label: string): ChartQuery {
  const name = label === 'instance' || label === 'job' ? `exported_${label}` : label;
  const by = promqlName(name);
  return {
    expr: `avg by (${by}) (${perHost(scope, `instance, ${by}`)})`,
    legend: (labels) => groupTitle(label, Object.hasOwn(labels, name) ? labels[name] : undefined),
  };
}

/** Returns the matchers that select `chosen` among `all`, or undefined if the pattern would be too long. */
export function hostMatchers(
  chosen: readonly string[],
  all: readonly string[],
): readonly string[] | undefined {
  if (chosen.length === all.length) return [];
  const kept = new Set(chosen);
  const [operator, ids] =
    chosen.length * 2 <= all.length ? ['=~', chosen] : ['!~', all.filter((id) => !kept.has(id))];
  const pattern = ids.map((id) => id.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|');
  return pattern.length > PATTERN_LENGTH_MAX ? undefined : [`instance${operator}${promqlString(pattern)}`];
}

/** Returns an expression with one series per host, which has the labels `by`. */
function perHost({ metric, matchers, window, isLarge }: OverviewScope, by: string): string {
  const gauge = (name: string): string => selectorOf(name, ...matchers);
  const rate = (name: string, ...more: readonly string[]): string =>
    `irate(${selectorOf(name, ...matchers, ...more)}[${window}])`;
  const [first = '', second = '', third] = metric.names;
  switch (metric.id) {
    case 'cpu':
      // The first form reads only the idle modes, and assumes that each series is one core.
      return isLarge
        ? `clamp_min(1 - avg by (${by}) (sum without (mode) (${rate(first, IDLE)})), 0)`
        : `1 - sum by (${by}) (${rate(first, IDLE)}) / (sum by (${by}) (${rate(first)}) > 0)`;
    case 'memory':
    case 'space': {
      const simple = `1 - ${gauge(second)} / (${gauge(first)} > 0)`;
      if (third === undefined) return `max by (${by}) (${simple})`;
      const used = `(${gauge(first)} - ${gauge(third)})`;
      return `max by (${by}) (${used} / (${used} + ${gauge(second)} > 0) or ${simple})`;
    }
    case 'network':
    case 'disk': {
      // Rates have no metric name, so `or` would drop the second direction without a label of its own.
      const outgoing = `label_replace(${rate(second, NOT_LOOPBACK)}, "direction", "out", "", "")`;
      return `sum by (${by}) (${rate(first, NOT_LOOPBACK)} or ${outgoing})`;
    }
    default:
      return isCounter(first)
        ? `sum by (${by}) (${rate(first, NOT_IDLE, NOT_LOOPBACK)})`
        : `max by (${by}) (${gauge(first)})`;
  }
}
