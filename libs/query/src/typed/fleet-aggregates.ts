/** One metric across hosts: each series is reduced to one value per step, and each step's values combined. */
import type { AggregateHostsReply, AggregateHostsRequest, Range } from '@ringwatch/contracts';
import { COMBINERS, isCounter, queriedSeriesKey, summarisedAs } from '@ringwatch/metrics';
import { HOUR_SECONDS } from '../port/rollup-reads.ts';
import type { QueryContext } from '../query-context.ts';
import { selectHosts } from './host-selection.ts';
import { checkRange, checkStepCount, choiceOf, invalid, scopeOf } from './query-checks.ts';
import { completenessOf, warningsOf } from './replies.ts';
import { reduceSteps } from './step-engine.ts';
import { ValueSet } from './value-set.ts';

/**
 * @throws {Fault} `invalid_argument` with the reason `metric_missing`, `time_missing`, `range_empty`,
 *   `step_invalid`, `too_many_steps`, `range_too_long` or `aggregation_unknown`.
 */
export async function aggregateHosts(
  request: AggregateHostsRequest,
  context: QueryContext,
): Promise<AggregateHostsReply> {
  const { metric, labels, range, onlyHosts } = request;
  if (metric === '') throw invalid('metric_missing', 'the query names no metric; set metric');
  const counter = isCounter(queriedSeriesKey(metric));
  const subject = counter ? 'the function of a counter' : 'the function of a gauge';
  const aggregation = choiceOf(request.function, summarisedAs(counter), subject);
  const combiner = choiceOf(request.together, COMBINERS, 'the function that combines series');
  checkRange(range);
  const metrics = [metric];
  const hosts = await selectHosts(context, { scope: scopeOf(onlyHosts), labels, metrics });
  const { cohorts, windowSeconds } = hosts;
  const stepSeconds = stepOf(request.stepSeconds, range, windowSeconds, context.limits.stepsMax);
  const isHourly = stepSeconds % HOUR_SECONDS === 0;
  hosts.checkCost(range, isHourly);
  const totals = new Map<number, ValueSet>();
  const emit = (_key: string, step: number, value: number): void => {
    let total = totals.get(step);
    if (total === undefined) totals.set(step, (total = new ValueSet()));
    total.add(value);
  };
  const tiers = isHourly ? 'summaries+rollups' : 'summaries';
  const query = { ...range, metrics, stepSeconds, tiers, aggregationOf: () => aggregation, emit } as const;
  for (const cohort of cohorts) await reduceSteps(context, { ...query, cohort });
  const steps = Array.from(totals, ([timestamp, total]) => ({
    timestamp,
    value: total.combine(combiner),
    series: total.count,
  }));
  return {
    steps: steps.toSorted((a, b) => a.timestamp - b.timestamp),
    completeness: completenessOf(context),
    narrowed: onlyHosts !== undefined,
    warnings: steps.length === 0 ? warningsOf(metrics, []) : undefined,
  };
}

function stepOf(requested: number, range: Range, windowSeconds: number, stepsMax: number): number {
  const stepSeconds = requested === 0 ? windowSeconds : requested;
  if (!(stepSeconds > 0) || stepSeconds % windowSeconds !== 0)
    throw invalid('step_invalid', `the step is ${requested} s; use a multiple of ${windowSeconds} s`);
  checkStepCount(range, Math.ceil(range.end / stepSeconds) - Math.floor(range.start / stepSeconds), stepsMax);
  return stepSeconds;
}
