/** One metric across hosts: each series is reduced to one value per step, and each step's values combined. */
import type { AggregateHostsReply, AggregateHostsRequest, Range } from '@ringwatch/contracts';
import { COMBINERS, combineSeries, isCounter, queriedSeriesKey, summarisedAs } from '@ringwatch/metrics';
import { Sum } from '@ringwatch/metrics/internal';
import type { Cohort, CohortsBatch } from '../port/host-reads.ts';
import { HOUR_SECONDS, ROLLUP_SECONDS } from '../port/rollup-reads.ts';
import type { QueryContext } from '../query-context.ts';
import { checkRange, checkStepCount, invalid, scopeOf } from './query-checks.ts';
import { completenessOf, warningsOf } from './replies.ts';
import { reduceSteps } from './step-engine.ts';

/** The summaries and rollups of one query, counted once per host: some seconds of work. */
const HOST_SUMMARIES_MAX = 10_000_000;
/** The window width that is assumed while no partition can be read. */
const WINDOW_SECONDS = 600;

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
  const batches: CohortsBatch[] = [];
  for await (const batch of context.read('cohorts', { scope: scopeOf(onlyHosts), labels, metrics }))
    batches.push(batch);
  const cohorts = batches.flatMap((batch) => batch.cohorts);
  const { windowSeconds = WINDOW_SECONDS, nowMs = 0 } = batches[0] ?? {};
  const stepSeconds = stepOf(request.stepSeconds, range, windowSeconds, context.limits.stepsMax);
  const isHourly = stepSeconds % HOUR_SECONDS === 0;
  checkCost(cohorts, range, { windowSeconds, now: nowMs / 1_000, isHourly });
  const totals = new Map<number, { readonly sum: Sum; series: number; least: number; greatest: number }>();
  const emit = (_key: string, step: number, value: number): void => {
    let total = totals.get(step);
    if (total === undefined)
      totals.set(step, (total = { sum: new Sum(), series: 0, least: value, greatest: value }));
    total.sum.add(value);
    total.series++;
    total.least = Math.min(total.least, value);
    total.greatest = Math.max(total.greatest, value);
  };
  const tiers = isHourly ? 'summaries+rollups' : 'summaries';
  const query = { ...range, metrics, stepSeconds, tiers, aggregationOf: () => aggregation, emit } as const;
  for (const cohort of cohorts) await reduceSteps(context, { ...query, cohort });
  const steps = Array.from(totals, ([timestamp, { sum, ...total }]) => {
    const value = combineSeries({ ...total, sum: sum.value, sumParts: sum.parts }, combiner);
    return { timestamp, value, series: total.series };
  });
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

/** Refuses a query before the work, if the stored part of its range has too many summaries. */
function checkCost(
  cohorts: readonly Cohort[],
  range: Range,
  { windowSeconds, now, isHourly }: { windowSeconds: number; now: number; isHourly: boolean },
): void {
  const overlap = (start: number, end: number): number =>
    Math.max(0, Math.min(end, range.end) - Math.max(start, range.start));
  const summaries = cohorts.reduce((sum, { hostIds, expiry: [{ end: keptSince }] }) => {
    const hours = isHourly ? overlap(now - ROLLUP_SECONDS, keptSince) / HOUR_SECONDS : 0;
    return sum + hostIds.length * Math.floor(hours + overlap(keptSince, now) / windowSeconds);
  }, 0);
  if (summaries <= HOST_SUMMARIES_MAX) return;
  const detail =
    `the query would read ${summaries} summaries of hosts (limit ${HOST_SUMMARIES_MAX}); ` +
    'use a shorter range or select fewer hosts by their labels';
  throw invalid('range_too_long', detail);
}

/** The first of `known` is the default. */
function choiceOf<T extends string>(requested: string, known: readonly T[], subject: string): T {
  const found = requested === '' ? known[0] : known.find((name) => name === requested);
  if (found !== undefined) return found;
  const detail = `${subject} must be one of ${known.join(', ')}, not ${JSON.stringify(requested)}`;
  throw invalid('aggregation_unknown', detail);
}
