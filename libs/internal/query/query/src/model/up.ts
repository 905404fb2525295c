/** The name of the computed series `up`, and how long it outlives a report. */
import type { SeriesKey } from '@ringwatch/metrics';

export const UP = 'up';

export const UP_KEY: SeriesKey = { name: UP, labels: [] };

export const UP_INTERVALS = 3;

export const DOWN_MS = 86_400_000;

/** How long a report affects the series. */
export function upReachMs(intervalMs: number): number {
  return UP_INTERVALS * intervalMs + DOWN_MS;
}
