import { findMetricKinds, type KindProbe, type MetricKinds } from '@ringwatch/dashboards';
import { queryInstant } from '../chart/prometheus-api.ts';
import { settle } from '../chart/settled-queries.ts';
import type { TimeSpan } from '../route.ts';

const NO_LIMIT = 0;

/**
 * Finds the native histograms and deltas among `names`. If a probe exceeds a query limit, its metrics are
 * charted as gauges, and their charts report the limit or the histograms.
 * @throws {Problem} a transient error.
 */
export function probeKinds(
  names: readonly string[],
  alternatives: KindProbe['alternatives'],
  { start, end }: TimeSpan,
  signal: AbortSignal,
): Promise<MetricKinds> {
  return findMetricKinds(names, {
    alternatives,
    rangeSeconds: end - start,
    evaluate: async (expr) => (await settle(queryInstant(expr, end, NO_LIMIT, signal))).series,
  });
}
