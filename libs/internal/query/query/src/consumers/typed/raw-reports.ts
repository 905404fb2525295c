/** The reports of one host as they were sent: one report by its timestamp, or a page of a range. */
import type { GetMetricsReply, GetMetricsRequest } from '@ringwatch/contracts';
import { isSystemHost } from '@ringwatch/kernel';
import { justAfter } from '@ringwatch/metrics';
import { expiredGaps, type TimeRange } from '../../model/expiry.ts';
import { unpackReports } from '../../port/packed-reports.ts';
import type { RangeResult } from '../../port/report-batch.ts';
import { checkReachable } from '../../port/unreachable.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import {
  checkMetrics,
  checkQueriedHost,
  checkRange,
  checkTime,
  hostNotFound,
  pageSize,
  REPORTS_MAX,
} from './query-checks.ts';
import { metricsReply } from './replies.ts';

/** @throws {Fault} `invalid_argument` for a malformed request, `not_found` for an unknown host. */
export async function rawReports(
  request: GetMetricsRequest,
  context: QueryContext,
): Promise<GetMetricsReply> {
  const { hostId, metrics } = request;
  await checkQueriedHost(hostId, context);
  checkMetrics(metrics);
  const range = rangeOf(request);
  // Only the history copy between brokers, which requests chunks, reads the reports of a system host.
  if (isSystemHost(hostId) && request.packed !== true) throw hostNotFound(hostId);
  const pick = request.when?.$case === 'at' ? 'exact' : 'first';
  const ranges = [{ ...range, hostId, partition: context.partitionOf(hostId) }];
  const read = { ranges, metrics, pick, limit: pageSize(request.limit, REPORTS_MAX) } as const;
  let result: RangeResult | undefined;
  for await (const { results } of context.read('reports', read, [hostId])) result ??= results[0];
  checkReachable(context.gaps);
  const reports = result === undefined ? [] : unpackReports(result.reports);
  if (result?.expiry === undefined) {
    if (reports.length === 0 && context.gaps.length === 0) throw hostNotFound(hostId);
  } else if (pick === 'exact' ? reports.length === 0 : !isExport(request, range))
    context.addGaps(expiredGaps(result.expiry, range));
  return metricsReply(context, request, reports, result?.nextStart);
}

function rangeOf({ when }: GetMetricsRequest): TimeRange {
  if (when?.$case === 'at') {
    checkTime(when.value);
    return { start: when.value, end: justAfter(when.value) };
  }
  const range = when?.value;
  checkRange(range);
  return range;
}

/**
 * True if the caller requests whatever is still stored, so that expired reports are not a gap. Backups,
 * exports and the history copy between brokers fail on a gap, and they request chunks.
 */
function isExport({ packed }: GetMetricsRequest, { start }: TimeRange): boolean {
  return packed === true || start === 0;
}
