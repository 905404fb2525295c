/** Chooses the resolution of a chart: long ranges are downsampled to as many points as it can show. */
import type { TimeSpan } from '../route.ts';

/** Ranges up to 15 minutes (900 reports at one per second) are not downsampled. */
const POINTS_MAX = 900;
const HOUR = 3_600;
const STEPS_SECONDS = [2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1_800, HOUR];

/** Returns the step in seconds, or 0 for raw reports. */
export function stepFor({ start, end }: TimeSpan): number {
  const least = Math.round(end - start) / POINTS_MAX;
  if (least <= 1) return 0;
  return STEPS_SECONDS.find((step) => step >= least) ?? Math.ceil(least / HOUR) * HOUR;
}
