/** Reduces the series of a Top-K query with summaries and rollups, and scans only what they do not cover. */
import { formatSeriesKey, isCounter, summarisedAs } from '@ringwatch/metrics';
import { METRIC_NAME } from '@ringwatch/promql';
import { INSTANCE } from '../port/host-labels.ts';
import { listedValues, SeriesFilter } from '../port/series-filter.ts';
import { UP } from '../promql/up-series.ts';
import type { QueryContext } from '../query-context.ts';
import { selectHosts } from './host-selection.ts';
import { reduceSteps } from './step-engine.ts';
import type { TopQuery } from './top-request.ts';

/** Longer than any range, so that the whole range is one step. */
const ONE_STEP_SECONDS = 2 ** 40;

/** Passes each series' value to `add`. @returns false, with nothing added, if no summary can serve. */
export async function reduceSummaries(
  query: TopQuery,
  context: QueryContext,
  add: (hostId: string, value: number) => void,
): Promise<boolean> {
  const { source, range, labels, scope } = query;
  // PromQL computes `up` from the times of reports.
  if ('expression' in source || source.name === undefined || source.name === UP) return false;
  const { name, matchers } = source;
  const aggregation = summarisedAs(isCounter(name)).find((known) => known === query.function);
  const filter = new SeriesFilter(matchers);
  if (aggregation === undefined || !filter.matchesName(name)) return false;
  const metrics = [name.includes('{') ? formatSeriesKey(name) : name];
  const needsLabels = matchers.some((matcher) => matcher.name !== METRIC_NAME);
  const hostIds = listedValues(matchers, INSTANCE);
  const hosts = await selectHosts(context, { scope, labels, metrics, needsLabels, hostIds });
  const { windowSeconds } = hosts;
  const windows = Math.floor(range.end / windowSeconds) - Math.ceil(range.start / windowSeconds);
  if (windows < 1) return false;
  hosts.checkCost(range, true);
  for (const cohort of hosts.cohorts)
    await reduceSteps(context, {
      ...range,
      cohort,
      metrics,
      stepSeconds: ONE_STEP_SECONDS,
      tiers: 'summaries+rollups',
      aggregationOf: () => aggregation,
      ...(needsLabels && { selects: (hostId, key) => filter.matches(hosts.labelsOf(hostId, key)) }),
      emit: (_key, _step, value, hostId) => add(hostId, value),
    });
  return true;
}
