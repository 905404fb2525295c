/** One metric across hosts: each series is reduced to one value per step, and each step's values combined. */
import type { AggregateHostsReply, AggregateHostsRequest, Range } from '@ringwatch/contracts';
import {
  COMBINERS,
  isCounter,
  queriedSeriesKey,
  summarisedAs,
  type AggregationName,
} from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import { HOUR_SECONDS } from '../../model/hours.ts';
import { selectHosts, selectRelabelled } from '../../select/host-selection.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { parseQuantile } from './quantiles.ts';
import { checkRange, checkStepCount, choiceOf, invalid, scopeOf } from './query-checks.ts';
import { completenessOf, warningsOf } from './replies.ts';
import { reduceSamples, type SampleFunction } from './sample-steps.ts';
import { SeriesTable } from './series-table.ts';
import { reduceSteps, type StepQuery } from './step-engine.ts';
import { StepTotals } from './step-totals.ts';

type LabelsOf = (hostId: string, key: string) => Labels;

/**
 * @throws {Fault} `invalid_argument` with the reason `metric_missing`, `time_missing`, `range_empty`,
 *   `step_invalid`, `too_many_steps`, `too_many_groups`, `range_too_long` or `aggregation_unknown`.
 */
export async function aggregateHosts(
  request: AggregateHostsRequest,
  context: QueryContext,
): Promise<AggregateHostsReply> {
  const { metric, labels, range, onlyHosts, by = '', onlyReports = false } = request;
  if (metric === '') throw invalid('metric_missing', 'the query names no metric; set metric');
  const reduction = reductionOf(request);
  const combination = choiceOrQuantile(request.together, COMBINERS, 'the function that combines series');
  checkRange(range);
  const metrics = [metric];
  const needsLabels = by !== '';
  const scope = scopeOf(onlyHosts);
  const hosts = await selectHosts(context, {
    scope,
    labels,
    metrics,
    needsLabels,
    needsSampleSpans: !onlyReports,
  });
  const stepSeconds = stepOf(request.stepSeconds, range, hosts.windowSeconds, context.limits.stepsMax);
  const totals = new StepTotals(context, combination);
  const needsSamples = reduction === 'rate' || typeof reduction === 'object';
  const intervals = {
    windows: stepSeconds % hosts.windowSeconds === 0,
    hours: stepSeconds % HOUR_SECONDS === 0,
  };
  if (!needsSamples && intervals.windows) hosts.checkCost(range, intervals.hours);
  const relabelled = await selectRelabelled(context, { scope, labels, metrics, needsLabels }, range);
  const others = hosts.groups.map((group) => {
    const isOther = (hostId: string): boolean =>
      group.origin === 'imported' || !relabelled.hostIds.has(hostId);
    return { ...group, ...range, hostIds: group.hostIds.filter(isOther) };
  });
  for (const { start, end, ...group } of [...others, ...relabelled.groups]) {
    if (group.hostIds.length === 0) continue;
    const labelsOf: LabelsOf = (hostId, key) => hosts.labelsOf(group, hostId, key);
    const groupOf = needsLabels ? grouperOf(labelsOf, by) : undefined;
    const emit: StepQuery['emit'] = (key, step, value, hostId) =>
      totals.add(step, value, groupOf?.(hostId, key));
    const query = { start, end, metrics, stepSeconds, emit, group };
    if (needsSamples) await reduceSamples(context, query, reduction);
    else await reduceSteps(context, { ...query, intervals, aggregationOf: () => reduction });
  }
  const steps = await totals.overall();
  return {
    steps,
    groups: needsLabels ? { groups: await totals.groups() } : undefined,
    completeness: completenessOf(context),
    narrowed: onlyHosts !== undefined,
    ...(onlyReports && { onlyReports }),
    warnings: steps.length === 0 ? warningsOf(metrics, []) : undefined,
  };
}

function reductionOf({ metric, function: name }: AggregateHostsRequest): AggregationName | SampleFunction {
  if (isCounter(queriedSeriesKey(metric)))
    return choiceOf(name, [...summarisedAs(true), 'rate' as const], 'the function of a counter');
  return choiceOrQuantile(name, summarisedAs(false), 'the function of a gauge');
}

function choiceOrQuantile<T extends string>(
  name: string,
  known: readonly T[],
  subject: string,
): T | { readonly quantile: number } {
  const quantile = parseQuantile(name);
  if (quantile !== undefined) return { quantile };
  return choiceOf(name, known, subject, { others: 'a percentile such as p95' });
}

/** Returns a series' value of `label`, which is empty if the series lacks the label. */
function grouperOf(labelsOf: LabelsOf, label: string): (hostId: string, key: string) => string {
  const known = new SeriesTable<{ hostId: string; key: string; group: string }>();
  return (hostId, key) =>
    (known.get(hostId, key) ?? known.add({ hostId, key, group: labelsOf(hostId, key)[label] ?? '' })).group;
}

function stepOf(requested: number, range: Range, windowSeconds: number, stepsMax: number): number {
  const stepSeconds = requested === 0 ? windowSeconds : requested;
  if (!(stepSeconds > 0) || !Number.isInteger(stepSeconds))
    throw invalid('step_invalid', `the step is ${requested} s; use a whole number of seconds, at least 1`);
  checkStepCount(range, Math.ceil(range.end / stepSeconds) - Math.floor(range.start / stepSeconds), stepsMax);
  return stepSeconds;
}
