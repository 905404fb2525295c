/** The query "What changed?": ranks series by their departure from the preceding period. */
import type { QueryRequest } from '@ringwatch/contracts';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { ownerOfSeries } from '@ringwatch/samples';
import { SeriesFilter } from '../../model/series-filter.ts';
import { selectDistinct } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { ChangeRanking } from './change-ranking.ts';
import { ChangeScorer, SERIES_PER_METRIC_MAX, type Change, type Scored } from './change.ts';
import { parseChangesRequest, type ChangesRequest } from './changes-request.ts';
import { HistogramChanges, isHistogramPart, scoreNativeHistogram } from './histogram-changes.ts';
import { NewSeries } from './new-series.ts';
import { SelectedTargets } from './selected-targets.ts';
import { usableSamples, type UsableSeries } from './usable-samples.ts';

export interface Changes {
  readonly series: readonly Change[];
  /** The selected series that have a sample in either period. */
  readonly total: number;
  /** Those that have enough samples for a score. */
  readonly compared: number;
  /** Present if the request ranks targets. */
  readonly targets?: { readonly total: number; readonly compared: number };
}

interface RankingOptions {
  readonly perMetricMax: number;
  readonly foldsHistograms: boolean;
  readonly isExcluded?: (labels: Labels) => boolean;
}

/** The work that scoring counts as, per sample. */
const SAMPLE_WORK = 10;
/** Alerts are effects, and would outrank their causes. */
const ALERT_METRICS = new Set(['ALERTS', 'ALERTS_FOR_STATE']);

/** @throws {Fault} if the request is invalid, or passes a limit of queries. */
export async function rankChanges(given: QueryRequest, context: QueryContext): Promise<Changes> {
  const request = parseChangesRequest(given);
  const options = {
    perMetricMax: given.selectors.length === 0 ? SERIES_PER_METRIC_MAX : request.k,
    foldsHistograms: given.foldsHistograms ?? false,
  };
  const rank = given.ranksTargets ? rankTargets : rankSeries;
  return rank(request, options, context);
}

/** If no selected series names a target, it ranks the selected series. */
async function rankTargets(
  request: ChangesRequest,
  options: RankingOptions,
  context: QueryContext,
): Promise<Changes> {
  const scorer = new ChangeScorer(request.periods, context.nowMs());
  const targets = new SelectedTargets();
  for await (const { hostId, series } of selectEachOnce(request, context))
    targets.add(series.labels, scoreSeries(scorer, hostId, series).change?.score ?? 0);
  const selectors = targets.selectors();
  const counts = { total: targets.size, compared: selectors.length };
  if (targets.size === 0) return { ...(await rankSeries(request, options, context)), targets: counts };
  const isExcluded = (labels: Labels): boolean => targets.isSelectedMetric(labels);
  const ofTargets = { ...options, perMetricMax: SERIES_PER_METRIC_MAX, isExcluded };
  return { ...(await rankSeries({ ...request, selectors }, ofTargets, context)), targets: counts };
}

async function rankSeries(
  request: ChangesRequest,
  { perMetricMax, foldsHistograms, isExcluded }: RankingOptions,
  context: QueryContext,
): Promise<Changes> {
  const scorer = new ChangeScorer(request.periods, context.nowMs());
  const ranking = new ChangeRanking<Change>(request.k, perMetricMax);
  const histograms = new HistogramChanges(scorer);
  const newSeries = new NewSeries();
  let total = 0;
  let compared = 0;
  for await (const { hostId, series } of selectEachOnce(request, context)) {
    if (isExcluded?.(series.labels)) continue;
    total++;
    const { departure, change } = scoreSeries(scorer, hostId, series);
    if (departure !== undefined) {
      compared++;
      newSeries.count(hostId, series.labels, departure);
    }
    if (foldsHistograms && series.sums !== undefined) histograms.addNative(series.labels, change);
    else if (foldsHistograms && isHistogramPart(series.labels)) histograms.add(hostId, series, change);
    else if (change !== undefined) {
      const isHeld = newSeries.hold(change);
      if (!isHeld) ranking.add(change);
    }
  }
  for (const change of [...histograms.list(), ...newSeries.list()]) ranking.add(change);
  return { series: ranking.top(), total, compared };
}

function scoreSeries(scorer: ChangeScorer, hostId: string, series: UsableSeries): Scored {
  const { sums } = series;
  return sums === undefined
    ? scorer.score(hostId, series)
    : scoreNativeHistogram(scorer, hostId, series, sums);
}

/** Yields the usable samples of each selected series that has some. */
async function* selectEachOnce(
  { selectors, periods, hostIds, scope }: ChangesRequest,
  context: QueryContext,
): AsyncGenerator<{ readonly hostId: string; readonly series: UsableSeries }> {
  const read = { startMs: periods.baselineStartMs, endMs: periods.endMs, hostIds, scope };
  const earlier: SeriesFilter[] = [];
  const isSkipped = (labels: Labels): boolean =>
    ALERT_METRICS.has(labels[METRIC_NAME] ?? '') || earlier.some((filter) => filter.matches(labels));
  for (const matchers of selectors) {
    for await (const batches of selectDistinct(context, { ...read, matchers })) {
      for (const batch of batches) {
        for (const selected of batch.series.filter(({ labels }) => !isSkipped(labels))) {
          await context.checkpoint(selected.values.length * SAMPLE_WORK);
          const series = usableSamples(selected, periods);
          // A series that was joined from several hosts has no host in its batch.
          const hostId = batch.host.hostId || ownerOfSeries((name) => series.labels[name]);
          if (series.values.length > 0) yield { hostId, series };
        }
      }
    }
    earlier.push(new SeriesFilter(matchers));
  }
}
