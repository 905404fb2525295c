/** The query "What changed?": ranks series by their departure from the preceding period. */
import type { QueryRequest } from '@ringwatch/contracts';
import { formatLabels, METRIC_NAME, type Labels, type Series } from '@ringwatch/promql';
import { ownerOfSeries } from '@ringwatch/samples/internal';
import { SeriesFilter } from '../../model/series-filter.ts';
import { selectDistinct } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { ChangeRanking } from './change-ranking.ts';
import { parseChangesRequest, type ChangesRequest } from './changes-request.ts';
import { findDeparture, type Departure } from './departure.ts';
import { usableSamples } from './step-values.ts';

interface Change extends Departure {
  readonly hostId: string;
  readonly labels: Labels;
  /** The PromQL expression that charts the compared values. */
  readonly expr: string;
}

export interface Changes {
  readonly series: readonly Change[];
  /** The selected series that have a sample in either period. */
  readonly total: number;
  /** Those that have enough samples for a score. */
  readonly compared: number;
}

/** A steady trend scores about 1.6 with the default baseline. */
const SCORE_MIN = 2;
/** Otherwise the cores of a machine, or the buckets of a histogram, would fill a host's ranking. */
const HOST_SERIES_PER_METRIC_MAX = 3;
/** Senders batch their samples for up to this long. */
const IN_FLIGHT_MS = 60_000;
/** The work that scoring counts as, per sample. */
const SAMPLE_WORK = 10;
/** Alerts are effects, and would outrank their causes. */
const ALERT_METRICS = new Set(['ALERTS', 'ALERTS_FOR_STATE']);
/** A window of this many intervals has two samples despite jitter. */
const WINDOW_INTERVALS = 2.5;

/** @throws {Fault} if the request is invalid, or passes a limit of queries. */
export async function rankChanges(given: QueryRequest, context: QueryContext): Promise<Changes> {
  const request = parseChangesRequest(given);
  const { periods, k } = request;
  const ranking = new ChangeRanking<Change>(k, given.selectors.length === 0 ? HOST_SERIES_PER_METRIC_MAX : k);
  const settledMs = context.nowMs() - IN_FLIGHT_MS;
  let total = 0;
  let compared = 0;
  for await (const { hostId, selected } of selectEachOnce(request, context)) {
    await context.checkpoint(selected.values.length * SAMPLE_WORK);
    const series = usableSamples(selected, periods);
    if (series.values.length === 0) continue;
    total++;
    const departure = findDeparture(series, periods, settledMs);
    if (departure === undefined) continue;
    compared++;
    if (departure.score < SCORE_MIN) continue;
    const expr = formatChartQuery(series, departure.isRate, periods.stepMs);
    ranking.add({ hostId, labels: series.labels, ...departure, expr });
  }
  return { series: ranking.top(), total, compared };
}

async function* selectEachOnce(
  { selectors, periods, hostIds, scope }: ChangesRequest,
  context: QueryContext,
): AsyncGenerator<{ readonly hostId: string; readonly selected: Series }> {
  const read = { startMs: periods.baselineStartMs, endMs: periods.endMs, hostIds, scope };
  const earlier: SeriesFilter[] = [];
  const isSkipped = (labels: Labels): boolean =>
    ALERT_METRICS.has(labels[METRIC_NAME] ?? '') || earlier.some((filter) => filter.matches(labels));
  for (const matchers of selectors) {
    for await (const batches of selectDistinct(context, { ...read, matchers })) {
      for (const { host, series } of batches) {
        // A series that was joined from several hosts has no host in its batch.
        for (const selected of series.filter(({ labels }) => !isSkipped(labels)))
          yield { hostId: host.hostId || ownerOfSeries((name) => selected.labels[name]), selected };
      }
    }
    earlier.push(new SeriesFilter(matchers));
  }
}

/** A plain selector would miss a spike between two steps of a chart, and bridge missing samples. */
function formatChartQuery({ labels, timestamps }: Series, isRate: boolean, stepMs: number): string {
  const spanMs = (timestamps.at(-1) as number) - (timestamps[0] as number);
  const intervalMs = spanMs / Math.max(1, timestamps.length - 1);
  const windowSeconds = Math.ceil(Math.max(stepMs, WINDOW_INTERVALS * intervalMs) / 1_000);
  return `${isRate ? 'rate' : 'avg_over_time'}(${formatLabels(labels)}[${windowSeconds}s])`;
}
