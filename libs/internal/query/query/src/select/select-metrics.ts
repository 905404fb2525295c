/** Translates the metrics of a typed query into selectors, and passes the result of `select` to a sink. */
import { SeriesSelector } from '@ringwatch/metrics';
import { METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { nameMatcher } from '../model/alias-selector.ts';
import { expiredGaps, type TimeRange } from '../model/expiry.ts';
import { parseStoredKey } from '../model/host-labels.ts';
import { toSpan } from '../model/hours.ts';
import type { Cohort } from '../port/host-batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { Feedback, Intervals, Selector, SeriesRequest, SummaryHints } from '../sources/source.ts';
import { select } from './select.ts';
import { feedSink, type SeriesSink } from './series-sink.ts';

/** A scan of more metric names selects all columns, to keep its request small. */
const NAMES_MAX = 32;

export const ONLY_SAMPLES: Intervals = { windows: false, hours: false };

/** Series that one read serves. A host id and a key identify a series within its group. */
export interface SeriesGroup extends Cohort, Pick<Selector, 'scope'> {
  readonly origin: 'imported' | 'reported';
}

export interface MetricsRequest
  extends TimeRange, Omit<SummaryHints, 'cohort'>, Pick<Feedback, 'acceptsRollups' | 'isFull'> {
  readonly group: SeriesGroup;
  /** The range in which expired data is a gap of the result. Undefined: none. */
  readonly needed: TimeRange | undefined;
}

export async function selectMetrics(
  context: QueryContext,
  request: MetricsRequest,
  sink: SeriesSink,
): Promise<void> {
  const { start, end, group, needed, metrics, intervals, sampleRange, acceptsRollups, isFull } = request;
  if (start >= end) return;
  const exactRange = { start, end };
  const uncovered: TimeRange[] = [];
  const onUncovered = (range: TimeRange): void => {
    if (needed === undefined) return;
    uncovered.push({ start: Math.max(range.start, needed.start), end: Math.min(range.end, needed.end) });
  };
  const { hostIds, origin, scope } = group;
  const common = { ...toSpan(exactRange), exactRange, hostIds, origin, scope };
  const condenserOf = origin === 'reported' ? sink.condensed?.condenserOf : undefined;
  const feedback = { wants: sink.wants, condenserOf, acceptsRollups, isFull, onUncovered };
  const selectors =
    origin === 'imported'
      ? importedSelectors(request)
      : [reportedSelector({ cohort: group, metrics, intervals, sampleRange }, sink)];
  let hasSeries = false;
  for (const selector of selectors) {
    for await (const batches of select(context, { ...common, ...selector }, feedback)) {
      hasSeries ||= batches.length > 0;
      const pause = context.run(feedSink(sink, batches, exactRange, uncovered));
      if (pause !== undefined) await pause;
    }
  }
  // Without any imported series, the rollups of reports may serve the whole expired range.
  if (origin === 'imported' && !intervals.hours && hasSeries) onUncovered(exactRange);
  if (needed !== undefined) for (const range of uncovered) context.addGaps(expiredGaps(group.expiry, range));
}

type MetricSelector = Pick<SeriesRequest, 'matchers'> & Partial<SeriesRequest>;

/** A metric selects the series with its name and all of its labels. */
function importedSelectors({ metrics, intervals, needed }: MetricsRequest): MetricSelector[] {
  return metrics.map(parseStoredKey).map(({ name: metric, labels }) => ({
    matchers: [nameMatcher(metric), ...labels.map(([name, value]): Matcher => ({ name, type: '=', value }))],
    rollups: intervals.hours ? { use: 'summaries' } : undefined,
    ignoresExpiry: !intervals.hours || needed === undefined,
  }));
}

function reportedSelector(summaries: SummaryHints, { addReports }: SeriesSink): MetricSelector {
  const { metrics } = summaries;
  const matchers = nameMatchers(metrics);
  // The meaning of labels depends on each report's other keys.
  const areNames = matchers.length > 0 && metrics.every((metric) => !metric.includes('{'));
  return {
    matchers,
    summaries,
    ignoresExpiry: true,
    reportTimes: addReports && 'all',
    metrics: areNames ? undefined : metrics,
  };
}

function nameMatchers(metrics: readonly string[]): Matcher[] {
  const names = [...new Set(metrics.map((metric) => new SeriesSelector(metric).name))];
  const [first] = names;
  if (first === undefined || names.length > NAMES_MAX) return [];
  if (names.length === 1) return [{ name: METRIC_NAME, type: '=', value: first }];
  // Other names would need escapes, and a query may name a metric with any text.
  if (!names.every((name) => /^[\w:]{1,200}$/.test(name))) return [];
  return [{ name: METRIC_NAME, type: '=~', value: names.join('|') }];
}
