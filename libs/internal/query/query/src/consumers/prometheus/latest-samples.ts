/** Selects the current sample of each series, with its own timestamp. */
import { formatLabels, sortByLabels, type Labels } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { limitFault } from '../../runtime/query-limits.ts';
import { selectDistinct } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { ListingQuery } from '../listings/series-listings.ts';
import { LOOKBACK_MS } from '../promql/evaluate-stored.ts';

/** The estimated size of the objects of a held sample. */
const SERIES_BYTES = 200;
const SERIES_WORK = 200;

export interface LatestSample {
  readonly labels: Labels;
  readonly timeMs: number;
  readonly value: number;
  /** False for a staleness marker and for a native histogram. */
  readonly isFloat: boolean;
}

/** Returns the last samples within the lookback before `endMs`, in label order, if they are floats. */
export async function selectLatest(
  context: QueryContext,
  { selectors, ...query }: Omit<ListingQuery, 'startMs'>,
): Promise<LatestSample[]> {
  const { endMs } = query;
  const startMs = endMs - LOOKBACK_MS + 1;
  const latest = new Map<string, LatestSample>();
  let bytes = 0;
  for (const matchers of selectors) {
    // A series that several selectors match counts once.
    context.resetSeries();
    for await (const batches of selectDistinct(context, {
      ...query,
      matchers,
      startMs,
      firstInstantMs: endMs,
    })) {
      for (const { labels, timestamps, values, stale, histograms } of batches.flatMap(
        (batch) => batch.series,
      )) {
        await context.checkpoint(SERIES_WORK);
        const row = firstAbove(timestamps, endMs) - 1;
        const timeMs = timestamps[row] ?? -Infinity;
        const key = formatLabels(labels);
        const known = latest.get(key);
        if (timeMs < (known?.timeMs ?? startMs)) continue;
        const isFloat = stale?.[row] !== 1 && histograms?.[row] === undefined;
        latest.set(key, { labels, timeMs, value: values[row] as number, isFloat });
        if (known === undefined) bytes += SERIES_BYTES + 2 * key.length;
        context.checkMemory(bytes);
        if (latest.size > context.limits.seriesMax) throw limitFault(context.limits, 'seriesMax');
      }
    }
  }
  const current = [...latest.values()].filter(({ isFloat }) => isFloat);
  return sortByLabels(current, ({ labels }) => labels);
}
