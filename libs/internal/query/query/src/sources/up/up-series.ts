/**
 * The series `up` of a host, computed from the times of its reports: 1 for three intervals after a report,
 * then 0 for 24 hours, then absent. A report that contains `up` contributes that sample and no computed
 * samples. No computed 0 lies in the future, because the next report may still arrive.
 */
import type { Labels, Series } from '@ringwatch/promql';
import { DOWN_MS, UP_INTERVALS } from '../../model/up.ts';

/** Computed samples are at most this far apart, so that every lookback finds one. */
const SPACING_MS_MAX = 60_000;
/** And at least this far, to bound their number. */
const SPACING_MS_MIN = 1_000;

export interface UpReport {
  readonly timeMs: number;
  readonly intervalMs: number;
  /** The reported value of `up`, or NaN. */
  readonly reported: number;
}

/** The samples from `startMs` to `endMs`, both inclusive. `reports` must be in time order. */
export function upSeries(
  labels: Labels,
  reports: readonly UpReport[],
  startMs: number,
  endMs: number,
  nowMs = Infinity,
): Series {
  const [timestamps, values] = [[] as number[], [] as number[]];
  const markers: number[] = [];
  /** Adds a sample at `fromMs` and then one per `everyMs`, before `toMs`. */
  const fill = (value: number, fromMs: number, toMs: number, everyMs: number): void => {
    const skipped = Math.max(0, Math.ceil((startMs - fromMs) / everyMs));
    for (let timeMs = fromMs + skipped * everyMs; timeMs < toMs && timeMs <= endMs; timeMs += everyMs) {
      if (Number.isNaN(value)) markers.push(values.length);
      timestamps.push(timeMs);
      values.push(value);
    }
  };
  for (const [i, { timeMs, intervalMs, reported }] of reports.entries()) {
    const nextMs = reports[i + 1]?.timeMs ?? Infinity;
    if (!Number.isNaN(reported)) {
      fill(reported, timeMs, Math.min(timeMs + 1, nextMs), 1);
      continue;
    }
    const downMs = timeMs + UP_INTERVALS * intervalMs;
    const absentMs = downMs + DOWN_MS;
    const spacingMs = Math.min(Math.max(intervalMs, SPACING_MS_MIN), SPACING_MS_MAX);
    // A punctual host has exactly one sample per report.
    fill(
      1,
      timeMs,
      Math.min(downMs, nextMs),
      intervalMs > SPACING_MS_MAX ? SPACING_MS_MAX : UP_INTERVALS * intervalMs,
    );
    fill(0, downMs, Math.min(absentMs, nextMs, nowMs + 1), spacingMs);
    fill(Number.NaN, absentMs, Math.min(absentMs + 1, nextMs), 1);
  }
  const stale = markers.length === 0 ? undefined : new Uint8Array(values.length);
  for (const marker of markers) (stale as Uint8Array)[marker] = 1;
  return { labels, timestamps: Float64Array.from(timestamps), values: Float64Array.from(values), stale };
}
