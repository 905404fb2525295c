/** Finds the periods in which alerts fired, from the series `ALERTS`. */
import { LabelFilter } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { seriesOfResult } from '@ringwatch/kernel/text';
import type { HistoryQuery, HistoryResponse } from './alert-schemas.ts';
import type { QueryRange } from './preview-alert.ts';

type Period = HistoryResponse['periods'][number];

const DEFAULT_SECONDS = 86_400;
const STEPS_MAX = 1_440;
/** The default interval of rules. */
const STEP_SECONDS_MIN = 15;
const SERIES_MAX = 500;
/** The value of a step at whose end the alert still fires. It is 1 if the alert ended within the step. */
const STILL_FIRING = '2';

/** @throws {Fault} `invalid_argument` for invalid matchers or an empty range; and query errors. */
export async function readAlertHistory(
  { matchers = '', limit, ...range }: HistoryQuery,
  queryRange: QueryRange,
  nowSeconds: number,
): Promise<HistoryResponse> {
  const start = range.start ?? (range.end ?? nowSeconds) - DEFAULT_SECONDS;
  if (start >= (range.end ?? nowSeconds))
    throw new Fault('invalid_argument', 'cannot read the alert history: start must be before end', {
      reason: 'invalid_query',
    });
  // The last sample of a firing alert would be repeated into the future.
  const end = Math.floor(Math.min(range.end ?? nowSeconds, nowSeconds));
  const stepSeconds = STEP_SECONDS_MIN * Math.max(1, Math.ceil((end - start) / STEPS_MAX / STEP_SECONDS_MIN));
  const selector = toSelector(matchers);
  const form = new URLSearchParams({
    query: `${STILL_FIRING} * ${selector} or present_over_time(${selector}[${stepSeconds}s])`,
    start: String(end - stepSeconds * Math.max(0, Math.ceil((end - start) / stepSeconds) - 1)),
    end: String(end),
    step: String(stepSeconds),
    limit: String(SERIES_MAX + 1),
  });
  const response = start < end ? await queryRange(form) : undefined;
  const series = response === undefined ? [] : seriesOfResult(response.data);
  const all = series
    .slice(0, SERIES_MAX)
    .flatMap(({ metric, values }) => toPeriods(metric, values, stepSeconds, end));
  const warnings = [...(response?.warnings ?? [])];
  if (series.length > SERIES_MAX)
    warnings.push(`more than ${SERIES_MAX} different alerts fired, and the others are omitted; add matchers`);
  if (all.length > limit)
    warnings.push(`the ${all.length - limit} earliest periods are omitted; narrow the range`);
  const periods = all.sort((a, b) => b.start - a.start).slice(0, limit);
  return { periods, stepSeconds, warnings };
}

function toSelector(matchers: string): string {
  const tests = matchers.trim() === '' ? [] : new LabelFilter(matchers).tests;
  const own = tests.map(
    ({ name, type, value }) => `, ${JSON.stringify(name)}${type}${JSON.stringify(value)}`,
  );
  return `ALERTS{alertstate="firing"${own.join('')}}`;
}

/** Each period encloses the true one, and is up to a step longer at both ends. */
function toPeriods(
  metric: Readonly<Record<string, string>>,
  points: readonly (readonly [seconds: number, value: string])[],
  stepSeconds: number,
  lastSeconds: number,
): Period[] {
  const { alertstate: _, ...labels } = metric;
  const periods: Period[] = [];
  let open: Period | undefined;
  for (const [seconds, value] of points) {
    const isContinued = open !== undefined && seconds === open.end;
    const period = isContinued
      ? (open as Period)
      : { labels, start: seconds - stepSeconds, end: 0, isFiring: false };
    if (!isContinued) periods.push(period);
    const isStillFiring = value === STILL_FIRING;
    period.isFiring = isStillFiring && seconds === lastSeconds;
    period.end = isStillFiring ? Math.min(seconds + stepSeconds, lastSeconds) : seconds;
    open = isStillFiring ? period : undefined;
  }
  return periods;
}
