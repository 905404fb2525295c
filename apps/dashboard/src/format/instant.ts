/**
 * Formats Unix timestamps (such as `process_start_time_seconds`) in the viewer's time zone. A metric named
 * `*_time_seconds` may also be a duration, so values before 1973 are treated as durations.
 */

export const INSTANT_MIN_SECONDS = 1e8;
/** The last second of the year 9999. */
export const INSTANT_MAX_SECONDS = 253_402_300_799;

/** Returns true if `seconds` is a plausible Unix timestamp. */
export function isInstant(seconds: number): boolean {
  return seconds >= INSTANT_MIN_SECONDS && seconds <= INSTANT_MAX_SECONDS;
}

/** `2026-11-29 06:32:08` */
export function formatInstant(seconds: number): string {
  return `${dateOf(seconds)} ${clockOf(seconds)}`;
}

/** Formats `06:32:08`, or `11-29 06:32:08` if the `first` of the displayed times is not from today. */
export function formatTimeAmong(seconds: number, first: number, nowSeconds: number): string {
  return dateOf(first) === dateOf(nowSeconds) ? clockOf(seconds) : `${dayOf(seconds)} ${clockOf(seconds)}`;
}

/** Formats a time axis tick: `06:32`, `06:32:08` for steps below a minute, or `11-29` at midnight. */
export function formatTimeTick(seconds: number, stepSeconds: number): string {
  const clock = clockOf(seconds);
  if (clock === '00:00:00') return dayOf(seconds);
  return stepSeconds < 60 ? clock : clock.slice(0, '06:32'.length);
}

/** Label formats for a timestamp axis, from coarsest to finest. */
const LEVELS: readonly ((seconds: number) => string)[] = [
  dateOf,
  (seconds) => `${dayOf(seconds)} ${clockOf(seconds).slice(0, '06:32'.length)}`,
  clockOf,
  (seconds) => `${clockOf(seconds)}.${pad(new Date(seconds * 1000).getMilliseconds(), 3)}`,
];

/** Returns the shortest labels that distinguish `ticks`, or undefined if no date format does. */
export function instantTicks(ticks: readonly number[]): readonly string[] | undefined {
  if (!ticks.every(isInstant)) return undefined;
  const different = new Set(ticks).size;
  for (const level of LEVELS) {
    const labels = ticks.map(level);
    if (new Set(labels).size === different) return labels;
  }
  return undefined;
}

function dateOf(seconds: number): string {
  const date = new Date(seconds * 1000);
  return `${date.getFullYear()}-${pad(date.getMonth() + 1, 2)}-${pad(date.getDate(), 2)}`;
}

/** `11-29` */
function dayOf(seconds: number): string {
  return dateOf(seconds).slice('2026-'.length);
}

function clockOf(seconds: number): string {
  return new Date(seconds * 1000).toTimeString().slice(0, '06:32:08'.length);
}

function pad(number: number, digits: number): string {
  return String(number).padStart(digits, '0');
}
