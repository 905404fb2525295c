/** The name of the computed series `up`. */
import type { SeriesKey } from '@ringwatch/metrics';

export const UP = 'up';

export const UP_KEY: SeriesKey = { name: UP, labels: [] };
