/** An aggregate reads only reports, so it warns if its metric also exists as imported series. */
import type { AggregateHostsRequest, Range, Warnings } from '@ringwatch/contracts';
import { preview, SeriesSelector } from '@ringwatch/metrics/internal';
import { METRIC_NAME } from '@ringwatch/promql';
import { listLabelValues } from '../promql/series-listings.ts';
import type { QueryContext } from '../query-context.ts';
import type { HostSelection } from './host-selection.ts';

/** Only the end of the range is checked, because the keys of a long range cost more than its summaries. */
const CHECKED_SECONDS = 3_600;

export async function exclusionWarning(
  context: QueryContext,
  { metric, range }: AggregateHostsRequest & { readonly range: Range },
  hosts: HostSelection,
): Promise<Warnings | undefined> {
  if (!hosts.hasSamples) return undefined;
  const { name } = new SeriesSelector(metric);
  const start = Math.max(0, range.start, Math.min(range.end, hosts.now) - CHECKED_SECONDS);
  const query = {
    selectors: [[{ name: METRIC_NAME, type: '=', value: name }]],
    startMs: Math.ceil(start * 1_000),
    endMs: Math.ceil(range.end * 1_000) - 1,
    // The selection has applied the caller's scope.
    scope: undefined,
    hostIds: hosts.cohorts.flatMap(({ hostIds }) => hostIds),
    sources: 'samples',
  } as const;
  const names = await listLabelValues(context, query, METRIC_NAME);
  if (names.length === 0) return undefined;
  const remedy = 'use PromQL to include them';
  return {
    messages: [
      `the aggregate reads only reports, and omits the imported series of ${preview(name)}; ${remedy}`,
    ],
  };
}
