/** The lines of the fleet's overview, with the PromQL that Explore and "What changed?" use for them. */
import { TAIL_QUANTILES, type OverviewPlan } from '@ringwatch/dashboards';
import {
  literalPattern,
  measureExpr,
  promqlName,
  type HostFilter,
  type MeasureMetrics,
} from '@ringwatch/host-measures';
import type { Labels } from '../chart/prometheus-api.ts';
import type { ChartQuery } from '../chart/query-lines.ts';
import { groupTitle } from './group-hosts.ts';

/** The palette's red. The next colour in order would be green. */
const WORST_COLOUR = 9;
/** The brokers accept regular expressions of 16,384 characters. */
const PATTERN_LENGTH_MAX = 16_000;
/** A query of both sources has the pattern in up to 23 selectors, and at most 262,144 characters. */
const MIXED_PATTERN_LENGTH_MAX = 8_000;

/** Returns the median, the 95th percentile and the worst value over the hosts. */
export function spreadQueries(measure: MeasureMetrics, plan: OverviewPlan): readonly ChartQuery[] {
  const { worst, stepOptions } = plan;
  const values = measureExpr(measure, stepOptions);
  return [
    { expr: `quantile(0.5, ${values})`, legend: 'median' },
    { expr: `quantile(${TAIL_QUANTILES[worst]}, ${values})`, legend: worst === 'max' ? 'p95' : 'p5' },
    { expr: `${worst}(${values})`, legend: 'worst', colour: WORST_COLOUR },
  ];
}

/** Returns the PromQL labels that hold a host label. */
export function groupLabels(label: string, isAgentOnly: boolean): readonly string[] {
  const name = label === 'instance' || label === 'job' ? `exported_${label}` : label;
  // The `job` of a target keeps its name, unlike a host label in reports.
  return label === 'job' && !isAgentOnly ? [name, 'job'] : [name];
}

/** Returns the average over the hosts of each value of a host label. The plan has its {@link groupLabels}. */
export function groupQuery(measure: MeasureMetrics, plan: OverviewPlan, label: string): ChartQuery {
  const { by, stepOptions } = plan;
  const [name = label] = by;
  const valueOf = (labels: Labels): string | undefined => {
    if (by.includes('job') && labels['job'] !== 'ringwatch') return labels['job'];
    return Object.hasOwn(labels, name) ? labels[name] : undefined;
  };
  return {
    expr: `avg by (${by.map(promqlName).join(', ')}) (${measureExpr(measure, { ...stepOptions, by })})`,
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
