/** Histograms and deltas cannot use the summaries that sources make for ordinary series. */
import { LAYOUT_PART, type PartSeries } from '@ringwatch/samples';
import { neededRollups, type KeyedSeries } from '../model/rolled-series.ts';
import { AllSamplesNeeded } from '../sources/claim-lost.ts';
import type { SeriesRequest } from '../sources/source.ts';

/** @throws {AllSamplesNeeded} if condensed runs or rollups may have replaced stored samples of the series. */
export function requireSamples({ rollups }: Pick<SeriesRequest, 'rollups'>, series: KeyedSeries): void {
  const mayBeReplaced = series.rolled !== undefined && rollups?.ranges !== undefined;
  if (mayBeReplaced || series.condensed !== undefined) throw new AllSamplesNeeded();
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
