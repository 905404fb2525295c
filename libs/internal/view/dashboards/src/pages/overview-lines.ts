/** Computes the lines of the fleet's overview charts from the response to `overviewRequest`. */
import type { QuerySeries } from '@ringwatch/kernel/text';
import type { OverviewPlan } from './overview-query.ts';
import type { Steps } from './steps.ts';

/** A line without values has no series. */
export interface OverviewLines {
  readonly median: readonly QuerySeries[];
  /** The 95th percentile, or the 5th if low values are bad. */
  readonly tail: readonly QuerySeries[];
  readonly worst: readonly QuerySeries[];
  /** The average of each group, with the labels of `by`. */
  readonly groups: readonly QuerySeries[];
}

/** One value per point of the chart. NaN stands for a missing value. */
type Column = Float64Array;

export const TAIL_QUANTILES = { max: 0.95, min: 0.05 } as const;

export function summariseOverview(
  plan: OverviewPlan,
  steps: Steps,
  series: readonly QuerySeries[],
): OverviewLines {
  const worst = emptyColumn(steps);
  const byHost = new Map<string, Column>();
  const byGroup = new Map<string, Column[]>();
  for (const { metric, values } of series) {
    const means = reduceSteps(plan, steps, values, worst);
    // A host has several series if its group has changed, or if several jobs scrape it.
    const hostId = metric['instance'] ?? '';
    const known = byHost.get(hostId);
    byHost.set(hostId, known?.map((value, i) => extremeOf('max', value, means[i] as number)) ?? means);
    const group = JSON.stringify(plan.by.map((name) => (Object.hasOwn(metric, name) ? metric[name] : '')));
    const members = byGroup.get(group) ?? [];
    members.push(means);
    byGroup.set(group, members);
  }
  const sorted = Array.from(worst, (_, i) => valuesAt(byHost.values(), i).sort());
  const quantileLine = (q: number): QuerySeries[] =>
    toSeries({}, steps, (i) => quantileOf(q, sorted[i] as Column));
  const groupLine = (group: string): QuerySeries[] => {
    const labels = (JSON.parse(group) as string[]).map((value, i) => [plan.by[i] as string, value] as const);
    const metric = Object.fromEntries(labels.filter(([, value]) => value !== ''));
    return toSeries(metric, steps, (i) => meanOf(valuesAt(byGroup.get(group) ?? [], i)));
  };
  return {
    median: quantileLine(0.5),
    tail: quantileLine(TAIL_QUANTILES[plan.worst]),
    worst: toSeries({}, steps, (i) => worst[i] as number),
    groups: plan.by.length === 0 ? [] : [...byGroup.keys()].sort().flatMap(groupLine),
  };
}

/**
 * Returns the mean of a series in each step, and adds its extremes to `worst`. Between two sample steps the
 * response has only the worst host, so those values would bias the mean.
 */
function reduceSteps(plan: OverviewPlan, steps: Steps, values: QuerySeries['values'], worst: Column): Column {
  const sums = new Float64Array(worst.length);
  const counts = new Float64Array(worst.length);
  for (const [time, text] of values) {
    const value = Number(text);
    if (!Number.isFinite(value)) continue;
    const i = Math.ceil((time - steps.start) / steps.step);
    worst[i] = extremeOf(plan.worst, worst[i] as number, value);
    if ((time - steps.start) % plan.sampleStep !== 0) continue;
    (sums[i] as number) += value;
    (counts[i] as number)++;
  }
  return sums.map((sum, i) => sum / (counts[i] as number));
}

function emptyColumn({ start, end, step }: Steps): Column {
  return new Float64Array(Math.round((end - start) / step) + 1).fill(Number.NaN);
}

function extremeOf(extreme: 'max' | 'min', a: number, b: number): number {
  if (Number.isNaN(a)) return b;
  return Number.isNaN(b) ? a : Math[extreme](a, b);
}

function valuesAt(columns: Iterable<Column>, index: number): Float64Array {
  return Float64Array.from(columns, (column) => column[index] as number).filter(Number.isFinite);
}

function meanOf(values: Float64Array): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Interpolates between the two nearest values, as PromQL's `quantile` does. */
function quantileOf(q: number, ascending: Float64Array): number {
  const rank = q * (ascending.length - 1);
  const lower = ascending[Math.floor(rank)] ?? Number.NaN;
  const upper = ascending[Math.ceil(rank)] ?? Number.NaN;
  const weight = rank % 1;
  return lower * (1 - weight) + upper * weight;
}

function toSeries(
  metric: QuerySeries['metric'],
  steps: Steps,
  valueAt: (index: number) => number,
): QuerySeries[] {
  const values: [number, string][] = [];
  for (let i = 0, time = steps.start; time <= steps.end; i++, time += steps.step) {
    const value = valueAt(i);
    if (!Number.isNaN(value)) values.push([time, String(value)]);
  }
  return values.length === 0 ? [] : [{ metric, values }];
}
