/**
 * Places the hourly rollups of reports within their hours, for an instant selector. A rollup has only a
 * count, so the host's past and the neighbouring hours tell when its series began and ended.
 */
import { findRun, type Run } from '@ringwatch/partition';
import { HOUR_MS, hourStartMs, type Rollup } from '@ringwatch/samples';
import type { Past } from '../../model/past.ts';
import { coverSamples, type KeyedSeries } from '../../model/rolled-series.ts';
import { sourceOf } from './series-ends.ts';

export function placeRollups(series: KeyedSeries, { runs }: Past): KeyedSeries {
  const { rolled, timestamps } = series;
  if (rolled === undefined) return series;
  const hours = new Set(rolled.rollups.map(({ firstMs }) => hourStartMs(firstMs)));
  if (timestamps.length > 0) hours.add(hourStartMs(timestamps[0] as number));
  const hasSubject = sourceOf(series) !== undefined;
  const place = (rollup: Rollup): Rollup => {
    const hourMs = hourStartMs(rollup.firstMs);
    const reported = findReported(runs, hourMs);
    if (reported === undefined || rollup.isWholeHour !== true) return rollup;
    const { firstMs, lastMs, intervalMs } = reported;
    const { isWholeHour: _whole, ...placed } = rollup;
    const lengthMs = (rollup.count - 1) * intervalMs;
    if (hasSubject && rollup.count < reported.count - 1) {
      // A subject that the hour before has is the one that ends.
      if (hours.has(hourMs - HOUR_MS) && !hours.has(hourMs + HOUR_MS))
        return { ...placed, firstMs, lastMs: firstMs + lengthMs, staleMs: firstMs + lengthMs + intervalMs };
      if (!hours.has(hourMs - HOUR_MS)) return { ...placed, firstMs: lastMs - lengthMs, lastMs };
    }
    if (lastMs - firstMs >= HOUR_MS - 2 * intervalMs) return rollup;
    return { ...placed, firstMs: rollup.count > 1 ? firstMs : lastMs, lastMs };
  };
  const rollups = rolled.rollups.map((rollup) => coverSamples(place(rollup), rollup, timestamps));
  return { ...series, rolled: { ...rolled, rollups } };
}

/** The times of the host's first and last report in the hour, and the number of its reports. */
function findReported(
  runs: readonly Run[],
  hourMs: number,
): (Pick<Run, 'firstMs' | 'lastMs' | 'intervalMs'> & { readonly count: number }) | undefined {
  const endMs = hourMs + HOUR_MS - 1;
  const own = runs
    .slice(Math.max(0, findRun(runs, hourMs)), findRun(runs, endMs) + 1)
    .filter(({ lastMs, source }) => lastMs >= hourMs && source !== 'assumed')
    .map((run) => ({ ...run, firstMs: Math.max(run.firstMs, hourMs), lastMs: Math.min(run.lastMs, endMs) }));
  const [first] = own;
  if (first === undefined) return undefined;
  const count = own.reduce(
    (sum, run) => sum + 1 + Math.floor((run.lastMs - run.firstMs) / run.intervalMs),
    0,
  );
  return { firstMs: first.firstMs, lastMs: (own.at(-1) as Run).lastMs, intervalMs: first.intervalMs, count };
}
