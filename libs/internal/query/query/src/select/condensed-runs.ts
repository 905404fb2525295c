/** Orders the condensed runs of a series among its samples. */
import type { Series } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import type { Condensed } from '@ringwatch/top-k';
import { SamplesNeeded } from '../sources/claim-lost.ts';

/** Without `counts`, each sample stands for itself. */
export type Run = Omit<Condensed, 'counts'> & Partial<Condensed>;

/**
 * Returns the condensed runs and the samples between them, in time order.
 * @param msPerUnit of the series' timestamps. Those of condensed runs are always milliseconds.
 * @throws {SamplesNeeded} if a condensed run overlaps other data of the series.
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
  let reachedMs = -Infinity;
  for (const run of condensed) {
    const firstMs = run.timestamps[0] as number;
    const lastMs = run.timestamps.at(-1) as number;
    // A time in seconds may lie up to a millisecond after the time of its run.
    const until = firstAbove(timestamps, (lastMs + 0.999) / msPerUnit);
    const overlaps = firstMs <= reachedMs || (timestamps[until - 1] ?? -Infinity) >= firstMs / msPerUnit;
    if (overlaps) throw new SamplesNeeded();
    if (next < until) addSamples(next, until);
    runs.push(run);
    next = until;
    reachedMs = lastMs;
  }
  if (next < timestamps.length) addSamples(next, timestamps.length);
  return runs;
}
