/** Finds the periods in which alerts fired, from the series `ALERTS`. */
import { LabelFilter } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { seriesOfResult } from '@ringwatch/kernel/text';
import { formatLabels } from '@ringwatch/promql';
import type { HistoryQuery, HistoryResponse } from './alert-schemas.ts';
import type { QueryRange } from './preview-alert.ts';

type Period = HistoryResponse['periods'][number];
type Series = ReturnType<typeof seriesOfResult>[number];

interface Steps {
  readonly end: number;
  readonly stepSeconds: number;
  readonly count: number;
}

interface Read {
  readonly series: readonly Series[];
  readonly warnings: string[];
}

const DEFAULT_SECONDS = 86_400;
const STEPS_MAX = 1_440;
/** The default interval of rules. */
const STEP_SECONDS_MIN = 15;
const SERIES_MAX = 500;
/** The parts into which a step with a start or an end is divided. */
const FINE_STEPS = 60;
const REFINED = { stepsMax: 64, pointsMax: 100_000 };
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
  const steps = { end, stepSeconds, count: Math.ceil((end - start) / stepSeconds) };
  const { series, warnings } =
    start < end ? await readSteps(selector, steps, queryRange) : { series: [], warnings: [] as string[] };
  const all = series.slice(0, SERIES_MAX).flatMap((one) => toPeriods(one, steps));
  if (series.length > SERIES_MAX)
    warnings.push(`more than ${SERIES_MAX} different alerts fired, and the others are omitted; add matchers`);
  if (all.length > limit)
    warnings.push(`the ${all.length - limit} earliest periods are omitted; narrow the range`);
  const periods = all.sort(byLatestStart).slice(0, limit);
  const precision = await refinePeriods(periods, steps, (fine) => readSteps(selector, fine, queryRange));
  return { periods: periods.sort(byLatestStart), stepSeconds: precision, warnings };
}

function byLatestStart(a: Period, b: Period): number {
  return b.start - a.start;
}

async function readSteps(selector: string, steps: Steps, queryRange: QueryRange): Promise<Read> {
  const { end, stepSeconds, count } = steps;
  const form = new URLSearchParams({
    query: `${STILL_FIRING} * ${selector} or present_over_time(${selector}[${stepSeconds}s])`,
    start: String(end - stepSeconds * (count - 1)),
    end: String(end),
    step: String(stepSeconds),
    limit: String(SERIES_MAX + 1),
  });
  const { data, warnings = [] } = await queryRange(form);
  return { series: seriesOfResult(data), warnings: [...warnings] };
}

/**
 * Reads the steps in which periods start or end again, with shorter steps. The newest come first.
 * @returns the precision of the times, in seconds.
 */
async function refinePeriods(
  periods: readonly Period[],
  { stepSeconds }: Steps,
  read: (steps: Steps) => Promise<Read>,
): Promise<number> {
  const fineSeconds = Math.ceil(stepSeconds / FINE_STEPS);
  const edges = periods.flatMap((period) => [
    { period, isStart: true, stepEnd: period.start + stepSeconds },
    ...(period.isFiring ? [] : [{ period, isStart: false, stepEnd: period.end }]),
  ]);
  const newestFirst = [...Map.groupBy(edges, ({ stepEnd }) => stepEnd)].sort(([a], [b]) => b - a);
  let points = 0;
  for (const [i, [end, own]] of newestFirst.entries()) {
    if (i === REFINED.stepsMax || points > REFINED.pointsMax) return stepSeconds;
    // The first point tells whether an alert fired at the start of the step.
    const steps = { end, stepSeconds: fineSeconds, count: Math.ceil(stepSeconds / fineSeconds) + 1 };
    const { series } = await read(steps);
    points += series.reduce((sum, { values }) => sum + values.length, 0);
    const fine = Map.groupBy(
      series.flatMap((one) => toPeriods(one, steps)),
      ({ labels }) => formatLabels(labels),
    );
    for (const { period, isStart } of own) {
      const parts = fine.get(formatLabels(period.labels));
      if (isStart) period.start = Math.max(period.start, parts?.[0]?.start ?? 0);
      else period.end = parts?.at(-1)?.end ?? period.end;
    }
  }
  return fineSeconds;
}

export function toSelector(matchers: string): string {
  const tests = matchers.trim() === '' ? [] : new LabelFilter(matchers).tests;
  const own = tests.map(
    ({ name, type, value }) => `, ${JSON.stringify(name)}${type}${JSON.stringify(value)}`,
  );
  return `ALERTS{alertstate="firing"${own.join('')}}`;
}

/** Each period encloses the true one, and is up to a step longer at both ends. */
function toPeriods({ metric, values }: Series, { stepSeconds, end: lastSeconds }: Steps): Period[] {
  const { alertstate: _, ...labels } = metric;
  const periods: Period[] = [];
  let open: Period | undefined;
  for (const [seconds, value] of values) {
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
