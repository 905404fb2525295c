/** Orders the condensed runs of a series among its samples. */
import type { Series } from '@ringwatch/promql';
import type { Condensed } from '@ringwatch/top-k';
import { firstAfterRun } from '../model/rolled-series.ts';

/** Without `counts`, each sample stands for itself. */
export type Run = Omit<Condensed, 'counts'> & Partial<Condensed>;

/**
 * Returns the condensed runs and the samples between them, in time order. `select` has ruled out overlaps.
 * @param msPerUnit of the series' timestamps. Those of condensed runs are always milliseconds.
 */
export function interleave(
  { timestamps, values }: Omit<Series, 'labels'>,
  condensed: readonly Condensed[],
  msPerUnit = 1,
): Run[] {
  const runs: Run[] = [];
  const addSamples = (from: number, to: number): void => {
    // A condenser recognises the timestamps of a host by their array.
    if (from === 0 && to === timestamps.length) runs.push({ timestamps, values });
    else runs.push({ timestamps: timestamps.subarray(from, to), values: values.subarray(from, to) });
  };
  let next = 0;
  for (const run of condensed) {
    const until = firstAfterRun(timestamps, run, msPerUnit);
    if (next < until) addSamples(next, until);
    runs.push(run);
    next = until;
  }
  if (next < timestamps.length) addSamples(next, timestamps.length);
  return runs;
}
