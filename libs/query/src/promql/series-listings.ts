/** The listings of the Prometheus API: series, label names, label values and metadata. */
import { isCounter, type SeriesKey } from '@ringwatch/metrics';
import { compareText, METRIC_NAME, sortByLabels, type Labels } from '@ringwatch/promql';
import { INSTANCE, seriesLabels } from '../port/host-labels.ts';
import type { QueryContext } from '../query-context.ts';
import type { SeriesIndex } from './series-index.ts';

const LABELS_WORK = 100;

/** Stops after `limit` + 1 series, which tells the caller that the list is truncated. */
export async function listSeries(
  index: SeriesIndex,
  context: QueryContext,
  limit: number,
): Promise<Labels[]> {
  const [series, seen] = [[] as Labels[], new Map<string, Set<SeriesKey>>()];
  for await (const { target, keys } of index.hosts()) {
    const known = seen.get(target[INSTANCE] as string) ?? new Set();
    seen.set(target[INSTANCE] as string, known);
    for (const key of keys) {
      if (known.has(key) || series.length > limit) continue;
      known.add(key);
      context.countSeries(1);
      series.push(seriesLabels(target, key));
    }
    if (series.length > limit) break;
    await context.checkpoint(keys.length * LABELS_WORK);
  }
  return sortByLabels(series, (labels) => labels);
}

export async function listLabelNames(index: SeriesIndex): Promise<string[]> {
  const names = new Set<string>();
  await forEachDistinct(index, (labels) => {
    for (const name in labels) names.add(name);
  });
  return [...names].sort(compareText);
}

export async function listLabelValues(index: SeriesIndex, name: string): Promise<string[]> {
  if (name === INSTANCE) return [...(await index.instances())].sort(compareText);
  const values = new Set<string>();
  await forEachDistinct(index, (labels) => values.add(labels[name] ?? ''));
  values.delete('');
  return [...values].sort(compareText);
}

/** Reports carry no help text or unit. The type follows from the name. */
export async function listMetadata(index: SeriesIndex): Promise<[string, object[]][]> {
  const names = await listLabelValues(index, METRIC_NAME);
  return names.map((name) => [name, [{ type: isCounter(name) ? 'counter' : 'gauge', help: '', unit: '' }]]);
}

/**
 * Visits enough series to see every label of every series. The labels that a key contributes depend only on
 * the names of the host's labels, so a key is visited once for all hosts that have the same names.
 */
async function forEachDistinct(index: SeriesIndex, visit: (labels: Labels) => void): Promise<void> {
  const seenByNames = new Map<string, Set<SeriesKey>>();
  for await (const { target, keys } of index.hosts()) {
    const names = JSON.stringify(Object.keys(target));
    const seen = seenByNames.get(names) ?? new Set();
    seenByNames.set(names, seen);
    visit(target);
    for (const key of keys) {
      if (seen.has(key)) continue;
      seen.add(key);
      visit(seriesLabels(target, key));
    }
  }
}
