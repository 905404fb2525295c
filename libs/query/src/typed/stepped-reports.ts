/** Reports of a range, aggregated in steps: what a chart of days needs. */
import type { Aggregation, Steps } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import {
  isAggregation,
  metricName,
  ReportAggregator,
  type AggregationName,
  type MetricSelection,
  type Report,
  type StepSamples,
  type SummarisedHour,
} from '@ringwatch/metrics';
import { MissingParts, type HourQuery, type RangeAnswer, type RecentQuery } from '@ringwatch/replica';

/** As many as Prometheus gives. */
export const STEPS_MAX = 11_000;
/** Reports that are aggregated at a time: other requests are answered between them. */
const PAGE = 5_000;
const HOUR_SECONDS = 3_600;
/** The first step counts on from a report that came so long before at most, unless steps are longer. */
const LOOK_BACK_SECONDS = 600;

export interface SteppedRange {
  readonly hostId: string;
  /** Unix seconds. */
  readonly start: number;
  readonly end: number;
  readonly steps: Steps;
  readonly select: MetricSelection;
  /** Steps at most; the answer says where to go on. */
  readonly limit: number;
}

/** A replica's reports, and what it knows of whole hours. */
export interface SteppedSource {
  readonly query: Pick<RecentQuery, 'range'>;
  readonly hours: Pick<HourQuery, 'spans'>;
}

/** What an answer was computed from. */
export type Tier = 'reports' | 'hours';

export interface SteppedAnswer extends RangeAnswer {
  /** `hours` when summaries of whole hours were used, where there are any. */
  readonly tier: Tier;
  /** One entry per step. */
  readonly samples: readonly StepSamples[];
}

/**
 * One report for each step that has any.
 * @throws {Fault} `invalid_argument`: `step_invalid`, `too_many_steps`, `aggregation_unknown`.
 */
export async function steppedReports(
  { query, hours }: SteppedSource,
  { hostId, start, end, steps, select, limit }: SteppedRange,
): Promise<SteppedAnswer> {
  const { seconds: stepSeconds, aggregations } = steps;
  checkSteps(start, end, stepSeconds);
  const aggregator = new ReportAggregator({ stepSeconds, aggregationOf: choiceOf(aggregations) });
  const missing = new MissingParts();
  let stalenessMs = 0;
  const read = async function* (from: number, to: number): AsyncGenerator<Report> {
    for (let next: number | undefined = from; next !== undefined;) {
      const page: RangeAnswer = await query.range(hostId, next, to, PAGE, select);
      if (from >= start) missing.add(page.missing);
      stalenessMs = Math.max(stalenessMs, page.stalenessMs);
      for (const report of page.reports) yield select.apply(report);
      next = page.nextStart;
    }
  };
  if (aggregations.some(({ function: name }) => name === 'increase')) {
    for await (const report of read(start - Math.max(stepSeconds, LOOK_BACK_SECONDS), start))
      aggregator.add(report);
    aggregator.begin();
  }
  const isWhole = stepSeconds % HOUR_SECONDS === 0;
  const spans = isWhole ? await hours.spans(hostId, start, end, select) : [{ start, end, hours: undefined }];
  const isKnown = (hour: SummarisedHour): boolean =>
    hour.schema.keys.every((key) => aggregator.isSummarised(key));
  const reports: Report[] = [];
  const take = (step: Report | undefined): unknown => step !== undefined && reports.push(step);
  let tier: Tier = 'reports';
  for (const span of spans) {
    if (span.hours?.every(isKnown) === true) {
      tier = 'hours';
      for (const hour of span.hours) take(aggregator.join({ ...hour, hostId, timestamp: hour.start }));
    } else
      for await (const report of read(span.start, span.end)) {
        take(aggregator.add(report));
        if (reports.length > limit) break;
      }
    if (reports.length > limit) break;
  }
  take(aggregator.end());
  const nextStart = reports[limit]?.timestamp;
  const page = reports.slice(0, limit);
  const samples = page.map((step) => aggregator.samplesOf(step));
  return { reports: page, samples, nextStart, missing: missing.all, stalenessMs, tier };
}

function checkSteps(start: number, end: number, stepSeconds: number): void {
  if (!(stepSeconds >= 1) || !Number.isFinite(stepSeconds))
    throw new Fault('invalid_argument', `a step has at least a second, not ${stepSeconds}`, {
      reason: 'step_invalid',
    });
  const steps = Math.ceil((end - start) / stepSeconds);
  if (steps <= STEPS_MAX) return;
  const least = Math.ceil((end - start) / STEPS_MAX);
  const detail = `${steps} steps, at most ${STEPS_MAX}: a step of ${least} s will do`;
  throw new Fault('invalid_argument', detail, { reason: 'too_many_steps' });
}

/** What was asked for of a series key: by its own name, by that of its metric, or of all. */
function choiceOf(aggregations: readonly Aggregation[]): (key: string) => AggregationName | undefined {
  const byMetric = new Map<string, AggregationName>();
  for (const { metric, function: name } of aggregations) {
    if (!isAggregation(name))
      throw new Fault(
        'invalid_argument',
        `${JSON.stringify(name)} is no aggregation: avg, min, max, last, increase`,
        {
          reason: 'aggregation_unknown',
        },
      );
    byMetric.set(metric, name);
  }
  return (key) => byMetric.get(key) ?? byMetric.get(metricName(key)) ?? byMetric.get('');
}
