/** Loads the history of each ranked host with range queries. */
import { historyStep, hostFilters, type TopPlan } from '@ringwatch/dashboards';
import type { Column } from '../chart/columns.ts';
import { queryRange } from '../chart/prometheus-api.ts';
import { columnOf, stepsWithin, timesOf } from '../chart/query-steps.ts';
import { warnOfCounts, withCounts } from '../histograms/histogram-counts.ts';
import { Problem } from '../live/rest.ts';
import type { TimeSpan } from '../route.ts';

export interface Histories {
  readonly times: readonly number[];
  readonly byHost: ReadonlyMap<string, Column>;
  readonly warnings: readonly string[];
}

/** A failure becomes a warning, because the ranking is useful without its histories. */
export async function loadHistories(
  query: TopPlan,
  hostIds: readonly string[],
  span: TimeSpan,
  signal: AbortSignal,
): Promise<Histories> {
  const steps = stepsWithin(span, historyStep(span));
  const byHost = new Map<string, Column>();
  const warnings: string[] = [];
  try {
    for (const filter of hostFilters(hostIds)) {
      const result = await queryRange(query.history(filter), steps, hostIds.length, signal);
      for (const { metric, values } of result.series.map(withCounts))
        byHost.set(metric['instance'] ?? '', columnOf(values, steps));
      warnings.push(...result.warnings, ...warnOfCounts([result]));
    }
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    warnings.push(`the query for the history of the hosts failed: ${error.detail}`);
  }
  return { times: timesOf(steps), byHost, warnings };
}
