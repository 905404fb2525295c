/**
 * Formats Unix timestamps (such as `process_start_time_seconds`) in the chosen time zone. A metric named
 * `*_time_seconds` may also be a duration, so values before 1973 are treated as durations.
 */
import { presentSeconds } from '../live/server-clock.ts';
import { timeZone } from './time-zone.ts';

export const INSTANT_MIN_SECONDS = 1e8;
/** The last second of the year 9999. */
export const INSTANT_MAX_SECONDS = 253_402_300_799;

/** Returns true if `seconds` is a plausible Unix timestamp. */
export function isInstant(seconds: number): boolean {
  return seconds >= INSTANT_MIN_SECONDS && seconds <= INSTANT_MAX_SECONDS;
}

/** `2026-11-29 06:32:08` */
export function formatInstant(seconds: number): string {
  return `${dateOf(seconds)} ${formatTime(seconds)}`;
}

/** `06:32:08` */
export function formatTime(seconds: number): string {
  const date = new Date(seconds * 1000);
  if (timeZone.value === 'local') return date.toTimeString().slice(0, '06:32:08'.length);
  return `${pad(date.getUTCHours(), 2)}:${pad(date.getUTCMinutes(), 2)}:${pad(date.getUTCSeconds(), 2)}`;
}

/** Converts the value of a `datetime-local` input to Unix seconds. An invalid value yields `NaN`. */
export function parseInstant(text: string): number {
  return Date.parse(timeZone.value === 'utc' ? `${text}Z` : text) / 1000;
}

/** Formats `06:32:08`, or `11-29 06:32:08` if the `first` of the displayed times is not from today. */
export function formatTimeAmong(seconds: number, first: number, nowSeconds: number): string {
  return dateOf(first) === dateOf(nowSeconds)
    ? formatTime(seconds)
    : `${dayOf(seconds)} ${formatTime(seconds)}`;
}

/** Formats `06:32 to 07:32`, with the seconds of a short span, and with the days unless it is today's. */
export function formatSpan({ start, end }: { readonly start: number; readonly end: number }): string {
  const clock = (seconds: number): string => formatTime(seconds).slice(0, end - start < 600 ? undefined : 5);
  const isOneDay = dateOf(start) === dateOf(end);
  const isToday = isOneDay && dateOf(start) === dateOf(presentSeconds());
  const from = isToday ? clock(start) : `${dayOf(start)} ${clock(start)}`;
  return `${from} to ${isOneDay ? clock(end) : `${dayOf(end)} ${clock(end)}`}`;
}

/** Formats a time axis tick: `06:32`, `06:32:08` for steps below a minute, or `11-29` at midnight. */
export function formatTimeTick(seconds: number, stepSeconds: number): string {
  const clock = formatTime(seconds);
  if (clock === '00:00:00') return dayOf(seconds);
  return stepSeconds < 60 ? clock : clock.slice(0, '06:32'.length);
}

/** Label formats for a timestamp axis, from coarsest to finest. */
const LEVELS: readonly ((seconds: number) => string)[] = [
  dateOf,
  (seconds) => `${dayOf(seconds)} ${formatTime(seconds).slice(0, '06:32'.length)}`,
  formatTime,
  (seconds) => `${formatTime(seconds)}.${pad(new Date(seconds * 1000).getMilliseconds(), 3)}`,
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
  if (timeZone.value === 'utc')
    return `${date.getUTCFullYear()}-${pad(date.getUTCMonth() + 1, 2)}-${pad(date.getUTCDate(), 2)}`;
  return `${date.getFullYear()}-${pad(date.getMonth() + 1, 2)}-${pad(date.getDate(), 2)}`;
}

/** `11-29` */
function dayOf(seconds: number): string {
  return dateOf(seconds).slice('2026-'.length);
}

function pad(number: number, digits: number): string {
  return String(number).padStart(digits, '0');
}
