/** Hours and days in Unix seconds. */
import { firstMsFrom } from '@ringwatch/samples';
import type { TimeSpan } from '@ringwatch/series-index';

export const HOUR_SECONDS = 3_600;
export const DAY_SECONDS = 86_400;
/** The retention of hourly rollups. */
export const ROLLUP_SECONDS = 400 * DAY_SECONDS;

export function floorHour(seconds: number): number {
  return Math.floor(seconds / HOUR_SECONDS) * HOUR_SECONDS;
}

export function ceilHour(seconds: number): number {
  return Math.ceil(seconds / HOUR_SECONDS) * HOUR_SECONDS;
}

/** The whole milliseconds of a range in seconds that excludes its end. */
export function toSpan({ start, end }: { readonly start: number; readonly end: number }): TimeSpan {
  return { startMs: firstMsFrom(start), endMs: firstMsFrom(end) - 1 };
}
