/** Splits and compares the samples of series. */
import type { SampleSeries } from '../sample-series.ts';
import { firstAfter } from './page.ts';

export function countSamples(series: Iterable<SampleSeries>): number {
  let count = 0;
  for (const { timestamps } of series) count += timestamps.length;
  return count;
}

/** Groups the samples that are newer than `afterMs` by the start of their window. */
export function splitByWindow(
  series: readonly SampleSeries[],
  windowSeconds: number,
  afterMs: number,
): Map<number, SampleSeries[]> {
  const windows = new Map<number, SampleSeries[]>();
  /** The timestamps of the last series that lay in one window, which the next series usually shares. */
  let whole: { readonly timestamps: Float64Array; readonly list: SampleSeries[] } | undefined;
  for (const one of series) {
    const { timestamps } = one;
    if (timestamps === whole?.timestamps) {
      whole.list.push(one);
      continue;
    }
    for (let from = firstAfter(timestamps, Math.max(afterMs, -1)); from < timestamps.length;) {
      const window = windowOf(timestamps[from] as number, windowSeconds);
      const until = Math.max(from + 1, firstAfter(timestamps, (window + windowSeconds) * 1_000 - 1));
      const list = windows.get(window) ?? [];
      if (list.length === 0) windows.set(window, list);
      const isWhole = until - from === timestamps.length;
      if (isWhole) whole = { timestamps, list };
      list.push(isWhole ? one : sliceOf(one, from, until));
      from = until;
    }
  }
  return windows;
}

export function windowOf(timeMs: number, windowSeconds: number): number {
  return Math.floor(timeMs / (windowSeconds * 1_000)) * windowSeconds;
}

function sliceOf(
  { key, timestamps, values, stale }: SampleSeries,
  from: number,
  until: number,
): SampleSeries {
  return {
    key,
    timestamps: timestamps.subarray(from, until),
    values: values.subarray(from, until),
    stale: stale?.subarray(from, until),
  };
}

/** Returns `series` without the timestamps that `stored` has, and counts those samples. */
export function subtractSeries(
  series: SampleSeries,
  stored: SampleSeries,
  counts: { duplicates: number; conflicts: number },
): SampleSeries {
  const { key, timestamps, values, stale } = series;
  if ((stored.timestamps.at(-1) as number) < (timestamps[0] as number)) return series;
  const kept: number[] = [];
  for (let i = 0, at = 0; i < timestamps.length; i++) {
    while ((stored.timestamps[at] as number) < (timestamps[i] as number)) at++;
    if (stored.timestamps[at] !== timestamps[i]) kept.push(i);
    else if (Object.is(stored.values[at], values[i]) && (stored.stale?.[at] ?? 0) === (stale?.[i] ?? 0))
      counts.duplicates++;
    else counts.conflicts++;
  }
  if (kept.length === timestamps.length) return series;
  return {
    key,
    timestamps: Float64Array.from(kept, (i) => timestamps[i] as number),
    values: Float64Array.from(kept, (i) => values[i] as number),
    stale: stale && Uint8Array.from(kept, (i) => stale[i] as number),
  };
}
