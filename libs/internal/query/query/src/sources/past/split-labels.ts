/** Divides a series of reports at the changes of its host's labels. */
import { firstAbove } from '@ringwatch/promql/internal';
import { mergeSeries, type Rollup } from '@ringwatch/samples';
import type { TimeSpan } from '@ringwatch/series-index';
import { parseStoredKey, seriesLabels } from '../../model/host-labels.ts';
import type { LabelSpan } from '../../model/past.ts';
import { coverSamples, type KeyedSeries } from '../../model/rolled-series.ts';
import { addMarkers } from './series-ends.ts';

/**
 * Returns a series for each target that has data.
 * @param whole the time that the spans divide. Its ends are no changes.
 */
export function splitSeries(
  series: KeyedSeries,
  spans: readonly LabelSpan[],
  whole: TimeSpan,
  marksEnds: boolean,
): KeyedSeries[] {
  const { key, timestamps, values, stale, rolled } = series;
  const parsed = parseStoredKey(key);
  return [...Map.groupBy(spans, ({ target }) => target)].flatMap(([target, own]) => {
    const open = own.map(({ startMs, endMs }) => ({
      startMs: startMs === whole.startMs ? -Infinity : startMs,
      endMs: endMs === whole.endMs ? Infinity : endMs,
    }));
    const parts = open.map(({ startMs, endMs }) => {
      const rows = [firstAbove(timestamps, startMs - 1), firstAbove(timestamps, endMs)] as const;
      const times = timestamps.subarray(...rows);
      return { key, timestamps: times, values: values.subarray(...rows), stale: stale?.subarray(...rows) };
    });
    const rollups = parts.flatMap((part, i) =>
      (rolled?.rollups ?? []).flatMap((rollup) =>
        cutRollup(rollup, open[i] as TimeSpan).map((cut) => coverSamples(cut, rollup, part.timestamps)),
      ),
    );
    const samples = mergeSeries(parts);
    if (rollups.length === 0 && samples.values.every(Number.isNaN)) return [];
    const labels = seriesLabels(target, parsed);
    const part = {
      ...samples,
      labels,
      rolled: rolled && rollups.length > 0 ? { ...rolled, rollups } : undefined,
    };
    const endsMs = open.map(({ endMs }) => endMs + 1).filter((timeMs) => marksEnds && timeMs < Infinity);
    return addMarkers(part, endsMs);
  });
}

/** The samples of a rollup count as evenly spaced, with its mean, its extremes and a constant rate. */
function cutRollup(rollup: Rollup, { startMs, endMs }: TimeSpan): Rollup[] {
  const { firstMs, lastMs, count, first, last, loss } = rollup;
  if (lastMs < startMs || firstMs > endMs) return [];
  if (startMs <= firstMs && lastMs <= endMs) return [rollup];
  const intervalMs = (lastMs - firstMs) / (count - 1);
  const from = Math.max(0, Math.ceil((startMs - firstMs) / intervalMs));
  const to = Math.min(count - 1, Math.floor((endMs - firstMs) / intervalMs));
  if (!(from <= to)) return [];
  const valueAt = (row: number): number => first + ((last - first + loss) * row) / (count - 1);
  const { isWholeHour: _whole, ...placed } = rollup;
  const isEnd = to === count - 1;
  return [
    {
      ...placed,
      firstMs: firstMs + Math.round(from * intervalMs),
      lastMs: firstMs + Math.round(to * intervalMs),
      count: to - from + 1,
      first: valueAt(from),
      last: isEnd ? last : valueAt(to),
      sum: (rollup.sum * (to - from + 1)) / count,
      loss: isEnd ? loss : 0,
    },
  ];
}
