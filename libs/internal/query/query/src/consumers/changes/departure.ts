/**
 * Scores how far one series departed from its baseline. A score has no unit: at about 1, the baseline had
 * an equal departure of its own. Decision 0058 gives the reasons for each term.
 */
import type { Series } from '@ringwatch/promql';
import {
  behavesAsCounter,
  reduceToSteps,
  type ComparedSeries,
  type Periods,
  type StepValues,
} from './step-values.ts';

interface Finding {
  readonly kind: 'rose' | 'fell' | 'stalled' | 'missing' | 'new';
  readonly score: number;
  /** The extreme step of a rise or fall, the repeated value of a stall, or the median of a new series. */
  readonly during?: number | undefined;
}

export interface Departure extends Finding {
  readonly isRate: boolean;
  /** The median of the baseline. */
  readonly before?: number | undefined;
}

const BASELINE_STEPS_MIN = 4;
/** An incident often begins before the selected range, so this share at the baseline's end is ignored. */
const GUARD_SHARE = 0.08;
/** A smaller change, relative to the series' level, is noise even after a constant baseline. */
const LEVEL_SHARE_MIN = 0.0005;
const CEILING = { base: 6, perRootOfSteps: 8 };
/** New series are common where containers come and go, so only new-series.ts scores them higher. */
const NEW_SCORE = 2;
/** Below the score of an `up` that fell, which explains all missing series of its target. */
const PAUSE_SCORE_MAX = 6;
/** Two lost or repeated samples are no pause. */
const PAUSE_TOLERANCE = 2;

/**
 * @param series has only usable samples.
 * @param settledMs later samples may still be in flight, and do not count as missing.
 * @returns undefined if the series has too few samples for a comparison.
 */
export function findDeparture(
  series: ComparedSeries,
  periods: Periods,
  settledMs: number,
): Departure | undefined {
  const isRate = behavesAsCounter(series);
  const steps = reduceToSteps(series, isRate, periods);
  const guardMs = periods.startMs - GUARD_SHARE * (periods.startMs - periods.baselineStartMs);
  if (steps.baseline.length < BASELINE_STEPS_MIN) {
    const isNew = steps.range.length > 0 && (series.timestamps[0] as number) > guardMs;
    return isNew ? { kind: 'new', score: NEW_SCORE, isRate, during: median(steps.range) } : undefined;
  }
  const baseline = steps.baseline.slice(0, Math.ceil(steps.baseline.length * (1 - GUARD_SHARE)));
  const before = median(baseline);
  const times = { guardMs, startMs: periods.startMs };
  const findings = [
    ...findShifts({ ...steps, baseline }, before),
    ...findStall(series, isRate, times),
    ...findAbsence(series, times, Math.min(periods.endMs, settledMs)),
  ];
  const [highest] = findings.filter(({ score }) => Number.isFinite(score)).sort((a, b) => b.score - a.score);
  return highest && { ...highest, isRate, before };
}

/** Compares moving means of 1, 2, 4 … steps: short windows find spikes, and long windows small shifts. */
function findShifts({ baseline, range, resolution }: StepValues, level: number): Finding[] {
  const findings: Finding[] = [];
  const noise = meanDistance(baseline, level);
  for (let width = 1; width <= range.length; width *= 2) {
    const shift = largestShift(range, level, width);
    // A window that covers most of the baseline would hide its variation.
    const usual = largestShift(baseline, level, Math.min(width, Math.ceil(baseline.length / 4)));
    const tolerance = Math.hypot(
      usual,
      noise,
      level * LEVEL_SHARE_MIN,
      resolution / width,
      shift / scoreCeiling(level, shift, width),
    );
    const score = shift === 0 ? 0 : Math.abs(shift) / tolerance;
    if (shift > 0) findings.push({ kind: 'rose', score, during: Math.max(...range) });
    else findings.push({ kind: 'fell', score, during: Math.min(...range) });
  }
  return findings;
}

/** Any shift of a constant is infinitely unusual, so its relative size and its duration decide its rank. */
function scoreCeiling(level: number, shift: number, width: number): number {
  const share = Math.abs(shift) / Math.max(Math.abs(level), Math.abs(level + shift));
  return CEILING.base + CEILING.perRootOfSteps * share * Math.sqrt(width);
}

/** Returns the signed distance from `level` of the moving mean that is furthest from it. */
function largestShift(values: readonly number[], level: number, width: number): number {
  let largest = 0;
  for (let end = width; end <= values.length; end++) {
    // A running sum would keep the rounding error of a huge value after that value has left the window.
    let sum = 0;
    for (let i = end - width; i < end; i++) sum += values[i] as number;
    const shift = sum / width - level;
    if (Math.abs(shift) > Math.abs(largest)) largest = shift;
  }
  return largest;
}

interface PauseTimes {
  readonly guardMs: number;
  readonly startMs: number;
}

/** A stalled series repeats one value, which may be at its usual level. Runs are counted in samples. */
function findStall({ timestamps, values }: Series, isRate: boolean, times: PauseTimes): Finding[] {
  let usual = 1;
  let longest = 1;
  let repeated = 0;
  let run = 0;
  for (let i = 0; i < values.length; i++) {
    const timeMs = timestamps[i] as number;
    run = i > 0 && values[i] === values[i - 1] ? run + 1 : 1;
    if (timeMs <= times.guardMs) usual = Math.max(usual, run);
    // A run from the first sample on is a constant.
    if (timeMs <= times.startMs || run <= longest || run > i) continue;
    longest = run;
    repeated = values[i] as number;
  }
  if (longest <= usual) return [];
  return [{ kind: 'stalled', score: scorePause(longest / usual), during: isRate ? 0 : repeated }];
}

/** Compares the longest time without a sample in the range with that in the baseline. */
function findAbsence({ timestamps }: Series, times: PauseTimes, untilMs: number): Finding[] {
  let usualMs = 0;
  let longestMs = 0;
  for (let i = 0; i < timestamps.length; i++) {
    const timeMs = timestamps[i] as number;
    const nextMs = timestamps[i + 1] ?? untilMs;
    if (timeMs < times.guardMs || nextMs <= times.startMs) usualMs = Math.max(usualMs, nextMs - timeMs);
    else longestMs = Math.max(longestMs, nextMs - timeMs);
  }
  return longestMs > usualMs ? [{ kind: 'missing', score: scorePause(longestMs / usualMs) }] : [];
}

/** Approaches its maximum as a pause becomes a larger multiple of the usual pause. */
function scorePause(multiple: number): number {
  return 1 / Math.hypot(PAUSE_TOLERANCE / multiple, 1 / PAUSE_SCORE_MAX);
}

function meanDistance(values: readonly number[], level: number): number {
  return values.reduce((sum, value) => sum + Math.abs(value - level), 0) / values.length;
}

function median(values: readonly number[]): number {
  return Float64Array.from(values).sort()[Math.floor(values.length / 2)] as number;
}
