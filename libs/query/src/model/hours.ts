/** Hours and days in Unix seconds. */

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
