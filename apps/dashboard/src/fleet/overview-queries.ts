/** Aggregates a measure over the hosts, for the fleet's overview. */
import {
  literalPattern,
  measureExpr,
  promqlName,
  type FleetOptions,
  type HostFilter,
} from '@ringwatch/host-measures';
import type { Labels } from '../chart/prometheus-api.ts';
import type { ChartQuery } from '../chart/query-lines.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { groupTitle } from './group-hosts.ts';

export interface OverviewScope extends FleetOptions {
  readonly metric: FleetMetric;
}

/** The palette's red. The next colour in order would be green. */
const WORST_COLOUR = 9;
/** The brokers accept regular expressions of 16,384 characters. */
const PATTERN_LENGTH_MAX = 16_000;
/** A query of both sources has the pattern in up to 19 selectors, and at most 262,144 characters. */
const MIXED_PATTERN_LENGTH_MAX = 8_000;

/** Returns the median, the 95th percentile and the worst value over the hosts. */
export function spreadQueries(scope: OverviewScope, worst: 'max' | 'min'): readonly ChartQuery[] {
  const values = measureExpr(scope.metric, scope);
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
  // The `job` of a target keeps its name, unlike a host label in reports.
  const hasTargetJob = label === 'job' && !scope.isAgentOnly;
  const by = hasTargetJob ? [name, 'job'] : [name];
  const valueOf = (labels: Labels): string | undefined => {
    if (hasTargetJob && labels['job'] !== 'ringwatch') return labels['job'];
    return Object.hasOwn(labels, name) ? labels[name] : undefined;
  };
  return {
    expr: `avg by (${by.map(promqlName).join(', ')}) (${measureExpr(scope.metric, { ...scope, by })})`,
    legend: (labels) => groupTitle(label, valueOf(labels)),
  };
}

/** Selects `chosen` among `all`. Returns undefined if they are equal, or the pattern would be too long. */
export function hostFilter(
  chosen: readonly string[],
  all: readonly string[],
  isAgentOnly: boolean,
): HostFilter | undefined {
  if (chosen.length === all.length) return undefined;
  const kept = new Set(chosen);
  const isMinority = chosen.length * 2 <= all.length;
  const ids = isMinority ? chosen : all.filter((id) => !kept.has(id));
  const pattern = ids.map(literalPattern).join('|');
  if (pattern.length > (isAgentOnly ? PATTERN_LENGTH_MAX : MIXED_PATTERN_LENGTH_MAX)) return undefined;
  return { operator: isMinority ? '=~' : '!~', pattern };
}

/** With longer steps, a rate of the last two samples would skip most of each step. */
export const INSTANT_STEP_MAX_SECONDS = 15;
