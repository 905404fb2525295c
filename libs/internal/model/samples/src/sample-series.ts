/** Series as columns, which is how samples are flushed, stored and read. */

/** The arrays may be shared between series, and must not be modified. */
export interface SampleSeries {
  /** The canonical series key, with all labels. */
  readonly key: string;
  /** Unix milliseconds, strictly ascending. */
  readonly timestamps: Float64Array;
  readonly values: Float64Array;
  /** 1 for each staleness marker, whose value is NaN. Undefined if the series has no marker. */
  readonly stale?: Uint8Array | undefined;
}

/** Series of one host, with distinct keys. */
export interface HostSeries {
  readonly hostId: string;
  readonly series: readonly SampleSeries[];
}

/** Joins one or more parts of one series. The first part that has a timestamp wins. */
export function mergeSeries(parts: readonly SampleSeries[]): SampleSeries {
  const [first] = parts as [SampleSeries];
  if (parts.length === 1) return first;
  const size = parts.reduce((sum, { timestamps }) => sum + timestamps.length, 0);
  const [timestamps, values] = [new Float64Array(size), new Float64Array(size)];
  const stale = parts.some((part) => part.stale !== undefined) ? new Uint8Array(size) : undefined;
  let at = 0;
  for (const part of parts) {
    timestamps.set(part.timestamps, at);
    values.set(part.values, at);
    if (part.stale !== undefined) stale?.set(part.stale, at);
    at += part.timestamps.length;
  }
  return inTimeOrder({ key: first.key, timestamps, values, stale });
}

/** Sorts samples that are in arrival order by time, and keeps the first sample of each timestamp. */
export function inTimeOrder(series: SampleSeries): SampleSeries {
  const { key, timestamps, values, stale } = series;
  if (isAscending(timestamps)) return series;
  const timeAt = (position: number | undefined): number => timestamps[position ?? -1] as number;
  const sorted = Array.from(timestamps.keys()).sort((a, b) => timeAt(a) - timeAt(b));
  const kept = sorted.filter((position, i) => timeAt(position) !== timeAt(sorted[i - 1]));
  return {
    key,
    timestamps: Float64Array.from(kept, timeAt),
    values: Float64Array.from(kept, (position) => values[position] as number),
    stale: stale && Uint8Array.from(kept, (position) => stale[position] as number),
  };
}

function isAscending(timestamps: Float64Array): boolean {
  for (let i = 1; i < timestamps.length; i++)
    if ((timestamps[i] as number) <= (timestamps[i - 1] as number)) return false;
  return true;
}

/** Returns the first whole millisecond that is not before `seconds`. The product alone may be rounded. */
export function firstMsFrom(seconds: number): number {
  const nearest = Math.round(seconds * 1_000);
  return nearest / 1_000 < seconds ? nearest + 1 : nearest;
}

/** Returns undefined if the series has no sample in [startMs, endMs). */
export function samplesWithin(
  { key, timestamps, values, stale }: SampleSeries,
  { startMs, endMs }: { readonly startMs: number; readonly endMs: number },
): SampleSeries | undefined {
  const from = timestamps.findIndex((timeMs) => timeMs >= startMs);
  const to = timestamps.findLastIndex((timeMs) => timeMs < endMs) + 1;
  if (from < 0 || to <= from) return undefined;
  return {
    key,
    timestamps: timestamps.subarray(from, to),
    values: values.subarray(from, to),
    stale: stale?.subarray(from, to),
  };
}
