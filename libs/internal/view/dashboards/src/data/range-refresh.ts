/** Refreshes the result of a range query by requesting only its newest steps. */
import type { QuerySeries } from '@ringwatch/kernel/text';
import { filterSamples, hasSamples } from './result-series.ts';

/** Samples are still on their way to the brokers for this long, so these steps are requested again. */
const UNSETTLED_SECONDS = 60;
/** Data that arrived later, such as an agent's buffer, appears with the next complete request. */
const RELOAD_SECONDS = 900;

/** Times are Unix seconds, and multiples of `step`. */
export interface RangeRequest {
  readonly expr: string;
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

export interface RangeResponse {
  readonly series: readonly QuerySeries[];
  readonly truncated: boolean;
  readonly warnings: readonly string[];
  /** True if a later request may return data that this response lacks. */
  readonly isPartial: boolean;
}

export interface LoadedRange extends RangeResponse {
  readonly request: RangeRequest;
  /** The end of the last request for the whole range. */
  readonly reloadedAt: number;
}

export async function refreshRange(
  request: RangeRequest,
  previous: LoadedRange | undefined,
  query: (request: RangeRequest) => Promise<RangeResponse>,
): Promise<LoadedRange> {
  if (previous === undefined || !canExtend(previous, request))
    return { ...(await query(request)), request, reloadedAt: request.end };
  const unsettled = Math.floor(UNSETTLED_SECONDS / request.step) * request.step;
  const start = Math.max(request.start, previous.request.end - unsettled);
  const tail = await query({ ...request, start });
  const kept = previous.series.map((series) =>
    filterSamples(series, (time) => time >= request.start && time < start),
  );
  const series = concatSeries([...kept, ...tail.series]);
  const warnings = [...new Set([...previous.warnings, ...tail.warnings])];
  return { ...tail, series, warnings, request, reloadedAt: previous.reloadedAt };
}

function canExtend(
  { request: before, truncated, isPartial, reloadedAt }: LoadedRange,
  request: RangeRequest,
): boolean {
  if (truncated || isPartial || before.expr !== request.expr || before.step !== request.step) return false;
  // These expressions change their earlier steps when the range moves.
  if (/@|\boffset[\s(]*-/i.test(request.expr)) return false;
  return (
    request.start >= before.start && request.end >= before.end && request.end - reloadedAt < RELOAD_SECONDS
  );
}

/** Joins the parts of each series in the given order, and drops series without samples. */
export function concatSeries(parts: readonly QuerySeries[]): QuerySeries[] {
  const joined = new Map<string, QuerySeries>();
  for (const { metric, values, histograms = [] } of parts) {
    const key = JSON.stringify(metric, Object.keys(metric).sort());
    const before = joined.get(key);
    const allHistograms = [...(before?.histograms ?? []), ...histograms];
    joined.set(key, {
      metric,
      values: [...(before?.values ?? []), ...values],
      ...(allHistograms.length > 0 && { histograms: allHistograms }),
    });
  }
  return [...joined.values()].filter(hasSamples);
}
