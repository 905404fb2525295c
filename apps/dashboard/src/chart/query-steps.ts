/** Chooses the evaluation times of range queries, and aligns their results with those times. */
import { alignSteps } from '@ringwatch/dashboards';
import { presentSeconds, untilPresent } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import type { Column } from './columns.ts';
import type { Sample, Steps } from './prometheus-api.ts';
import { secondsOfRange, type Range } from './ranges.ts';

const REFRESH_MIN_MS = 5_000;
const REFRESH_MAX_MS = 60_000;

/** Returns the multiples of `step` within a span and up to the present. */
export function stepsWithin(span: TimeSpan, step: number): Steps {
  return alignSteps(untilPresent(span), step);
}

/** Returns the range that ends now. */
export function lastSeconds(seconds: number): TimeSpan {
  const end = Math.floor(presentSeconds());
  return { start: end - seconds, end };
}

/** Returns the time that a page shows: its paused range, or else the range that ends now. */
export function shownSpan({ frozen, range }: { frozen: TimeSpan | undefined; range: Range }): TimeSpan {
  return frozen ?? lastSeconds(secondsOfRange(range));
}

/** Returns the refresh interval of a live query: one step, within limits. */
export function refreshMsFor(step: number): number {
  return Math.min(REFRESH_MAX_MS, Math.max(REFRESH_MIN_MS, step * 1_000));
}

export function timesOf({ start, end, step }: Steps): number[] {
  return Array.from({ length: Math.round((end - start) / step) + 1 }, (_, i) => start + i * step);
}

/** Returns one value per step. `NaN` and infinite values cannot be drawn, so they are missing. */
export function columnOf(samples: readonly Sample[], steps: Steps): Column {
  const column: (number | null)[] = timesOf(steps).map(() => null);
  for (const [seconds, text] of samples) {
    const [at, value] = [Math.round((seconds - steps.start) / steps.step), Number(text)];
    if (at >= 0 && at < column.length && Number.isFinite(value)) column[at] = value;
  }
  return column;
}
