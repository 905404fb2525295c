/** Histograms and deltas cannot use the summaries that sources make for ordinary series. */
import { LAYOUT_PART, type PartSeries } from '@ringwatch/samples';
import { ceilHour } from '../model/hours.ts';
import { neededRollups, type KeyedSeries } from '../model/rolled-series.ts';
import type { SeriesRequest } from '../sources/source.ts';

/** Whether condensed runs or exact rollups stand in for samples of the series that are still stored. */
export function isSummarised({ rollups }: SeriesRequest, { condensed, rolled }: KeyedSeries): boolean {
  if (condensed !== undefined) return true;
  if (rolled === undefined || rollups?.ranges === undefined) return false;
  const exactFromMs = ceilHour(Math.max(0, ...rolled.expired.map(({ end }) => end))) * 1_000;
  return rolled.rollups.some(({ lastMs }) => lastMs >= exactFromMs);
}

/** True if the series had samples in the range that have expired. */
export function hasExpiredSamples({ startMs, endMs }: SeriesRequest, series: KeyedSeries): boolean {
  const { expired = [] } = series.rolled ?? {};
  return neededRollups(series).some(({ firstMs, lastMs }) => {
    const fromMs = Math.max(firstMs, startMs);
    const untilMs = Math.min(lastMs, endMs);
    return (
      fromMs <= untilMs && expired.some(({ start, end }) => start * 1_000 <= untilMs && fromMs < end * 1_000)
    );
  });
}

/** An import of rollups writes single cells (`HostAnchors`). That of an anchor would pass for a float. */
export function withoutExpiredFloats(anchor: KeyedSeries, parts: readonly PartSeries[]): KeyedSeries {
  const { timestamps, values, stale, rolled } = anchor;
  if (rolled === undefined) return anchor;
  const layoutTimes = new Set(parts.find(({ part }) => part === LAYOUT_PART)?.timestamps);
  const isKept = (_: number, row: number): boolean => {
    const timeMs = timestamps[row] as number;
    if (layoutTimes.has(timeMs) || stale?.[row] === 1) return true;
    return !rolled.expired.some(({ start, end }) => start * 1_000 <= timeMs && timeMs < end * 1_000);
  };
  return {
    ...anchor,
    timestamps: timestamps.filter(isKept),
    values: values.filter(isKept),
    stale: stale?.filter(isKept),
  };
}
