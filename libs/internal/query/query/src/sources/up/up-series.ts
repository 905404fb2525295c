/**
 * The series `up` of a host, computed from its past: 1 until three intervals after a report, and then 0 until
 * the next report or a retirement. Its samples are evenly spaced. No 0 lies in the future, because the next
 * report may still arrive. Reports that have a metric `up` get no computed 1.
 */
import { isSystemHost } from '@ringwatch/kernel';
import { downMsOf, findRun, type Run } from '@ringwatch/partition';
import type { Labels, Series } from '@ringwatch/promql';
import type { TimeSpan } from '@ringwatch/series-index';
import { findLabelSpans, type Past } from '../../model/past.ts';
import type { SeriesRequest } from '../source.ts';

/** Every lookback finds a sample, and their number is bounded. */
const SPACING_MS = { min: 1_000, max: 60_000 };
/** A reported `up` keeps its value for the default lookback. */
const REPORTED_MS = 300_000;
/** A process of ringwatch cannot be retired, and its successor may have another id. */
const SYSTEM_DOWN_MS = 86_400_000;

/** A time with one value. NaN stands for the reported `up`. */
export interface Stretch extends TimeSpan {
  readonly value: number;
  readonly spacingMs: number;
  /** The samples lie at multiples of the spacing from this time. */
  readonly anchorMs: number;
  /** True if the series ends after it. */
  readonly isLast: boolean;
}

/** Returns the stretches that reach into the span, by the labels that the host had. */
export function findStretches(past: Past, span: TimeSpan, nowMs: number): Map<Labels, Stretch[]> {
  const all = listStretches(past, span, nowMs);
  const byTarget = new Map<Labels, Stretch[]>();
  let next = 0;
  for (const { startMs, endMs, target } of findLabelSpans(past, { ...span, startMs: span.startMs - 1 })) {
    while ((all[next]?.endMs ?? Infinity) < startMs) next++;
    for (let i = next; (all[i]?.startMs ?? Infinity) <= endMs; i++) {
      const whole = all[i] as Stretch;
      const isLast = endMs < span.endMs && endMs <= whole.endMs ? true : whole.isLast;
      const clipped = { startMs: Math.max(startMs, whole.startMs), endMs: Math.min(endMs, whole.endMs) };
      byTarget.getOrInsert(target, []).push({ ...whole, ...clipped, isLast });
    }
  }
  return byTarget;
}

function listStretches({ hostId, runs, endsMs }: Past, span: TimeSpan, nowMs: number): Stretch[] {
  const stretches: Stretch[] = [];
  for (
    let i = Math.max(0, findRun(runs, span.startMs - 1));
    (runs[i]?.firstMs ?? Infinity) <= span.endMs;
    i++
  ) {
    const run = runs[i] as Run;
    const nextMs = runs[i + 1]?.firstMs ?? Infinity;
    const downMs = Math.max(downMsOf(run), run.hasUp ? run.lastMs + REPORTED_MS : 0);
    // One report without an interval does not promise another.
    const isLone = run.source === 'assumed' && run.firstMs === run.lastMs;
    const limitMs = isLone ? downMs : downMs + (isSystemHost(hostId) ? SYSTEM_DOWN_MS : Infinity);
    const retiredMs = endsMs.find((timeMs) => timeMs >= run.lastMs) ?? Infinity;
    const untilMs = Math.min(limitMs, Math.max(retiredMs, run.lastMs + 1), nextMs);
    const spacingMs = Math.min(Math.max(run.intervalMs, SPACING_MS.min), SPACING_MS.max);
    const add = (value: number, startMs: number, beforeMs: number): void => {
      const isLast = beforeMs === untilMs && untilMs < nextMs && !Number.isNaN(value);
      if (startMs < beforeMs)
        stretches.push({ startMs, endMs: beforeMs - 1, value, spacingMs, anchorMs: startMs, isLast });
    };
    add(run.hasUp ? Number.NaN : 1, run.firstMs, Math.min(downMs, untilMs));
    add(0, downMs, Math.min(untilMs, Math.floor(nowMs) + 1));
  }
  return stretches;
}

/** Returns the samples and staleness markers of the stretches that lie in the request's range. */
export function upSamples(
  stretches: readonly Stretch[],
  request: Pick<SeriesRequest, 'startMs' | 'endMs' | 'firstInstantMs' | 'instantStepMs'>,
): Omit<Series, 'labels'> {
  const timestamps: number[] = [];
  const values: number[] = [];
  const add = (timeMs: number, value: number): void => {
    if (timeMs < request.startMs || timeMs > request.endMs || timeMs <= (timestamps.at(-1) ?? -1)) return;
    timestamps.push(timeMs);
    values.push(value);
  };
  for (const stretch of stretches) {
    const { startMs, endMs, value, spacingMs, anchorMs, isLast } = stretch;
    const sampleUntil = (timeMs: number): number => timeMs - ((timeMs - anchorMs) % spacingMs);
    if (!Number.isNaN(value)) {
      // A series with new labels begins between two samples.
      add(startMs, value);
      for (let timeMs = sampleUntil(startMs); timeMs <= endMs; timeMs += spacingMs) {
        timeMs = Math.max(timeMs, sampleUntil(Math.min(endMs, findStepFrom(request, timeMs))));
        if (timeMs > startMs) add(timeMs, value);
      }
    }
    if (isLast) add(endMs + 1, Number.NaN);
  }
  const stale = values.includes(Number.NaN)
    ? Uint8Array.from(values, (one) => Number(Number.isNaN(one)))
    : undefined;
  return { timestamps: Float64Array.from(timestamps), values: Float64Array.from(values), stale };
}

/** Returns the first time from `timeMs` on at which the request needs the newest sample. */
function findStepFrom(
  { firstInstantMs = -Infinity, instantStepMs = 0 }: Pick<SeriesRequest, 'firstInstantMs' | 'instantStepMs'>,
  timeMs: number,
): number {
  if (timeMs <= firstInstantMs) return firstInstantMs;
  if (firstInstantMs === -Infinity || instantStepMs === 0) return timeMs;
  return firstInstantMs + Math.ceil((timeMs - firstInstantMs) / instantStepMs) * instantStepMs;
}

/** An upper bound of the number of {@link upSamples}. */
export function countUpSamples(stretches: readonly Stretch[], request: SeriesRequest): number {
  const { firstInstantMs, instantStepMs = 0 } = request;
  return stretches.reduce((sum, { startMs, endMs, spacingMs }) => {
    const lengthMs = Math.max(0, endMs - Math.max(startMs, firstInstantMs ?? startMs));
    return (
      sum + 1 + Math.floor(lengthMs / Math.max(spacingMs, firstInstantMs === undefined ? 0 : instantStepMs))
    );
  }, 0);
}
