/** Validates the fields that typed queries share. Every function throws a `Fault` `invalid_argument`. */
import { PATTERNS_MAX } from '@ringwatch/access';
import type { HostPatterns, Range } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { checkHostId, LIMITS_CEILING, metricName, timeUnitFault } from '@ringwatch/metrics';
import { DELTA, labelLookupOf, TEMPORALITY_LABEL } from '@ringwatch/samples';
import { checkReachable } from '../../port/unreachable.ts';
import type { QueryContext } from '../../sources/query-context.ts';

export const REPORTS_MAX = 10_000;
export const HOSTS_MAX = 1_000;
const METRICS_MAX = 2_000;
const VALUE_CHARS_SHOWN = 64;

export function invalid(reason: string, detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason });
}

/** A known host passes even if ingest refuses its id: it may have been stored under other limits. */
export async function checkQueriedHost(hostId: string, context: QueryContext): Promise<void> {
  const fault = checkHostId(hostId, LIMITS_CEILING);
  if (fault === undefined) return;
  for await (const { hosts } of context.read('hosts', { hostIds: [hostId], after: '', limit: 1 }, [hostId]))
    if (hosts.length > 0) return;
  checkReachable(context.gaps);
  throw fault;
}

export function checkTime(seconds: number): void {
  const otherUnit = timeUnitFault(seconds);
  if (otherUnit !== undefined) throw otherUnit;
  if (Number.isFinite(seconds) && seconds >= 0) return;
  throw invalid('time_invalid', `the time ${seconds} is not a finite, non-negative number of Unix seconds`);
}

export function checkRange(range: Range | undefined): asserts range is Range {
  if (range === undefined) throw invalid('time_missing', 'the query has no time range; set start and end');
  const { start, end } = range;
  checkTime(start);
  checkTime(end);
  if (start >= end)
    throw invalid('range_empty', `the range is empty: start ${start} is not before end ${end}`);
}

export function checkMetrics(metrics: readonly unknown[]): void {
  if (metrics.length <= METRICS_MAX) return;
  const detail = `the query names ${metrics.length} metrics (limit ${METRICS_MAX}); split it into several`;
  throw invalid('too_many_metrics', detail);
}

/** @param steps the number of steps that the query has with its current step length. */
export function checkStepCount({ start, end }: Range, steps: number, stepsMax: number): void {
  if (steps <= stepsMax) return;
  const shortest = Math.ceil((end - start) / stepsMax);
  const detail = `the range has ${steps} steps (limit ${stepsMax}); use a step of at least ${shortest} s`;
  throw invalid('too_many_steps', detail);
}

/** The host id patterns that restrict a query; undefined for all hosts. */
export function scopeOf(onlyHosts: HostPatterns | undefined): readonly string[] | undefined {
  const count = onlyHosts?.patterns.length ?? 0;
  if (count <= PATTERNS_MAX) return onlyHosts?.patterns;
  const detail = `the query has ${count} host patterns (limit ${PATTERNS_MAX}); use fewer, wider patterns`;
  throw invalid('too_many_patterns', detail);
}

/** An empty request selects the first of `known`. `others` describes further choices for the error. */
export function choiceOf<T extends string>(
  requested: string,
  known: readonly T[],
  subject: string,
  { reason = 'aggregation_unknown', others = '' } = {},
): T {
  const found = requested === '' ? known[0] : known.find((name) => name === requested);
  if (found !== undefined) return found;
  const shown = JSON.stringify(requested.slice(0, VALUE_CHARS_SHOWN));
  const choices = known.join(', ') + (others && ` or ${others}`);
  throw invalid(reason, `${subject} must be one of ${choices}, not ${shown}`);
}

/** @throws {Fault} for a delta series, whose values are not the totals that `name` needs. */
export function checkCumulative(key: string, name: 'rate' | 'increase'): void {
  if (!key.includes(TEMPORALITY_LABEL) || labelLookupOf(key)(TEMPORALITY_LABEL) !== DELTA) return;
  const remedy = `use PromQL, such as sum(${name}(${metricName(key)}[5m]))`;
  throw invalid('aggregation_unknown', `cannot compute the ${name} of the delta series ${key}; ${remedy}`);
}

/** The page size for a requested limit, where 0 requests the maximum. */
export function pageSize(requested: number, max: number): number {
  return requested === 0 ? max : Math.min(requested, max);
}

export function hostNotFound(hostId: string): Fault {
  const detail = `no host ${JSON.stringify(hostId)} has reported`;
  return new Fault('not_found', detail, { reason: 'host_not_found' });
}
