/** The times at which a series is present, and the removal of such times from another series. */
import type { Series } from '@ringwatch/promql';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { RolledSeries } from '../../model/rolled-series.ts';

/** Unix milliseconds: fromMs <= time < toMs. */
export interface Span {
  readonly fromMs: number;
  toMs: number;
}

/** A sample counts for `lookbackMs` despite a staleness marker, so that a failed scrape leaves no hole. */
export function presenceOf({ timestamps, stale, rolled }: RolledSeries, lookbackMs: number): Span[] {
  const spans: Span[] = [];
  for (let i = 0; i < timestamps.length; i++) {
    const timeMs = timestamps[i] as number;
    const last = spans.at(-1);
    if (stale?.[i] === 1) continue;
    if (last !== undefined && timeMs <= last.toMs) last.toMs = timeMs + lookbackMs;
    else spans.push({ fromMs: timeMs, toMs: timeMs + lookbackMs });
  }
  if (rolled === undefined) return spans;
  // A rollup hides its hour, but no sample that is still stored.
  const untilMs = Math.floor(Math.max(...rolled.expired.map(({ end }) => end)) * 1_000);
  const hours = rolled.rollups.map(({ firstMs }) => hourStartMs(firstMs));
  return unionOf(
    spans,
    hours.map((fromMs) => ({ fromMs, toMs: Math.min(fromMs + HOUR_MS, untilMs) })),
  );
}

/** Returns disjoint spans in time order. */
export function unionOf(a: readonly Span[], b: readonly Span[]): Span[] {
  const union: Span[] = [];
  for (const { fromMs, toMs } of [...a, ...b].sort((x, y) => x.fromMs - y.fromMs)) {
    const last = union.at(-1);
    if (last !== undefined && fromMs <= last.toMs) last.toMs = Math.max(last.toMs, toMs);
    else union.push({ fromMs, toMs });
  }
  return union;
}

/** Both arguments have disjoint spans in time order. */
export function intersectSpans(a: readonly Span[], b: readonly Span[]): Span[] {
  const shared: Span[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length && j < b.length) {
    const left = a[i] as Span;
    const right = b[j] as Span;
    const fromMs = Math.max(left.fromMs, right.fromMs);
    const toMs = Math.min(left.toMs, right.toMs);
    if (fromMs < toMs) shared.push({ fromMs, toMs });
    if (left.toMs < right.toMs) i++;
    else j++;
  }
  return shared;
}

/**
 * Replaces the samples in each span with a staleness marker at its start.
 * @param spans in time order.
 */
export function withoutSpans(series: Series, spans: readonly Span[]): Series {
  if (spans.length === 0) return series;
  const capacity = series.timestamps.length + spans.length;
  const timestamps = new Float64Array(capacity);
  const values = new Float64Array(capacity).fill(Number.NaN);
  const stale = new Uint8Array(capacity);
  let count = 0;
  let next = 0;
  const copyBefore = (endMs: number): void => {
    for (; (series.timestamps[next] ?? Infinity) < endMs; next++) {
      timestamps[count] = series.timestamps[next] as number;
      values[count] = series.values[next] as number;
      stale[count] = series.stale?.[next] ?? 0;
      count++;
    }
  };
  for (const { fromMs, toMs } of spans) {
    copyBefore(fromMs);
    while ((series.timestamps[next] ?? Infinity) < toMs) next++;
    if (count === 0 || stale[count - 1] === 1) continue;
    timestamps[count] = fromMs;
    stale[count] = 1;
    count++;
  }
  copyBefore(Infinity);
  return {
    labels: series.labels,
    timestamps: timestamps.subarray(0, count),
    values: values.subarray(0, count),
    stale: stale.subarray(0, count),
  };
}
