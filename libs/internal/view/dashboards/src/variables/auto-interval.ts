/** The value of the option `$__auto`. */
import { formatDuration } from '@ringwatch/promql/internal/notation';
import type { Variable } from '../schema.ts';
import { secondsOf } from './macros.ts';

const DAY_SECONDS = 86_400;
/** An interval below a day is rounded to the nearest of these. */
const SHORT_INTERVALS = '1s 2s 5s 10s 15s 20s 30s 1m 2m 5m 10m 15m 20m 30m 1h 2h 3h 6h 12h';
const LONG_INTERVALS = [
  { fromDays: 42, days: 365 },
  { fromDays: 21, days: 30 },
  { fromDays: 7, days: 7 },
  { fromDays: 1, days: 1 },
];

/** Rounds as Grafana does, so that `increase(m[$interval])` has the same value in both. */
export function autoInterval({ steps, min }: NonNullable<Variable['auto']>, rangeSeconds: number): string {
  return formatDuration(Math.max(roundInterval(rangeSeconds / steps), secondsOf(min) ?? 0) * 1_000);
}

function roundInterval(seconds: number): number {
  const long = LONG_INTERVALS.find(({ fromDays }) => seconds >= fromDays * DAY_SECONDS);
  if (long !== undefined) return long.days * DAY_SECONDS;
  return SHORT_INTERVALS.split(' ')
    .map((interval) => secondsOf(interval) ?? 0)
    .reduce((best, next) => (Math.abs(next - seconds) <= Math.abs(best - seconds) ? next : best));
}
