/**
 * Carries rollups through the translation to aliases. Each rollup is represented by a sample in the middle of
 * its hour, and belongs to the alias that keeps this sample.
 */
import type { ExporterAlias } from '@ringwatch/metrics';
import type { Series } from '@ringwatch/promql';
import { HOUR_MS, hourStartMs, type Rollup } from '@ringwatch/samples';
import { joinSeries, type KeyedSeries, type RolledSeries } from '../../model/rolled-series.ts';

type Convert = NonNullable<ExporterAlias['convert']>;

export function withPlaceholders(series: KeyedSeries): Series {
  if (series.rolled === undefined) return series;
  const timestamps = Float64Array.from(series.rolled.rollups, placeholderMs);
  return joinSeries(series, { key: series.key, labels: series.labels, timestamps, values: timestamps });
}

/** Replaces the placeholders in `alias` with the rollups of `source`. */
export function withRollups(
  alias: Series,
  { rolled }: RolledSeries,
  convert: Convert | undefined,
): RolledSeries {
  if (rolled === undefined) return alias;
  const { labels, timestamps, values, stale } = alias;
  const isStored = (_: number, i: number): boolean => Number.isInteger(timestamps[i]);
  const kept = new Set(timestamps.filter((timeMs, i) => !isStored(timeMs, i) && stale?.[i] !== 1));
  const rollups = rolled.rollups.filter((rollup) => kept.has(placeholderMs(rollup)));
  return {
    labels,
    timestamps: timestamps.filter(isStored),
    values: values.filter(isStored),
    stale: stale?.filter(isStored),
    rolled: { ...rolled, rollups: convert ? rollups.map((rollup) => converted(rollup, convert)) : rollups },
  };
}

/** Stored timestamps are whole milliseconds. */
function placeholderMs({ firstMs }: Rollup): number {
  return hourStartMs(firstMs) + HOUR_MS / 2 + 0.5;
}

/** Conversions are linear in the value and in the time, and do not decrease. */
function converted(rollup: Rollup, convert: Convert): Rollup {
  const { firstMs, lastMs, count, first, last, min, max, sum, loss } = rollup;
  return {
    ...rollup,
    first: convert(first, firstMs),
    last: convert(last, lastMs),
    min: convert(min, firstMs),
    max: convert(max, lastMs),
    sum: count * convert(sum / count, (firstMs + lastMs) / 2),
    loss: convert(loss, 0),
  };
}
