/** Chooses the steps and windows of range queries. From a step of a minute on, rollups can serve them. */

/** Unix seconds. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** The evaluation times of a range query, in Unix seconds. Both ends are inclusive. */
export interface Steps extends Span {
  readonly step: number;
}

/** The parameters of `query_range`. */
export interface RangeRequest extends Steps {
  readonly query: string;
}

export const MINUTE = 60;
export const HOUR = 3_600;
const DAY = 86_400;
const POINTS_MAX = 360;
const ROUND_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 43_200];
/** Windows that only touch omit one interval per step. From this many intervals on, that is negligible. */
const TOUCHING_INTERVALS_MIN = 20;

/** Returns the smallest round step that covers a range with at most `points` steps. */
export function stepFor(rangeSeconds: number, points = POINTS_MAX): number {
  const least = rangeSeconds / points;
  return ROUND_STEPS.find((step) => step >= least) ?? Math.ceil(least / DAY) * DAY;
}

/** Returns the smallest round step that divides `step`, is a multiple of `unit`, and is at least `least`. */
export function subdivideStep(step: number, least: number, unit = 1): number {
  return ROUND_STEPS.find((part) => part >= least && step % part === 0 && part % unit === 0) ?? step;
}

/**
 * Returns whether a chart omits a host at the steps at which it is down. A longer step summarises the reports
 * since the previous step, and would lose the last of them.
 */
export function omitsDownAt(stepSeconds: number): boolean {
  return stepSeconds < MINUTE;
}

/** Returns the multiples of `step` within a span. A refresh thus keeps the earlier points. */
export function alignSteps({ start, end }: Span, step: number): Steps {
  const last = Math.floor(end / step) * step;
  return { start: Math.min(last, Math.ceil(start / step) * step), end: last, step };
}

/** Returns the seconds of a window for `rate` that covers a step, a minute and four reporting intervals. */
export function rateWindowSeconds(stepSeconds: number, intervalSeconds = 0): number {
  const least = Math.max(MINUTE, 4 * intervalSeconds);
  if (stepSeconds < MINUTE) return Math.ceil(Math.max(least, stepSeconds + intervalSeconds));
  const overlap = stepSeconds >= TOUCHING_INTERVALS_MIN * intervalSeconds ? 0 : intervalSeconds;
  return Math.ceil(Math.max(least, stepSeconds + overlap) / MINUTE) * MINUTE;
}

/** Like {@link rateWindowSeconds}, as a PromQL duration such as `60s`. */
export function rateWindow(stepSeconds: number, intervalSeconds = 0): string {
  return `${rateWindowSeconds(stepSeconds, intervalSeconds)}s`;
}
