/** Converts a broker's samples to their form in a frame. */
import type { WireSeries } from '../frame.ts';

/** Samples of one series; see `AppliedSeries` of `@ringwatch/contracts`. */
export interface FeedSeries {
  readonly hostId: string;
  readonly key: string;
  readonly timestampsMs: readonly number[];
  readonly values: readonly number[];
  /** The positions of the staleness markers in `values`. */
  readonly stale: readonly number[];
}

/** Generous estimates for the JSON text of a sample, and of a series without its names and samples. */
const SAMPLE_CHARS = 40;
const SERIES_CHARS = 64;

/** Estimates the size of a series in a frame. */
export function seriesChars({ hostId, key, values }: FeedSeries): number {
  return SERIES_CHARS + hostId.length + key.length + values.length * SAMPLE_CHARS;
}

export function toWireSeries({ hostId, key, timestampsMs, values, stale }: FeedSeries): WireSeries {
  const encoded = values.map(encodeValue);
  for (const position of stale) encoded[position] = 'stale';
  return { host: hostId, key, timestampsMs, values: encoded };
}

function encodeValue(value: number): WireSeries['values'][number] {
  if (Number.isFinite(value)) return value;
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '+Inf' : '-Inf';
}
