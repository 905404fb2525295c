/** The listings of the Prometheus API: series, label names and label values. */
import type { SeriesKey } from '@ringwatch/metrics';
import { compareText, formatLabels, METRIC_NAME, sortByLabels, type Labels } from '@ringwatch/promql';
import { INSTANCE, seriesLabels } from '../port/host-labels.ts';
import type { QueryContext } from '../query-context.ts';
import type { SeriesIndex, Sources } from './series-index.ts';

const LABELS_WORK = 100;

/** Stops after `limit` + 1 series, which tells the caller that the list is truncated. */
export async function listSeries(
  index: SeriesIndex,
  context: QueryContext,
  limit: number,
): Promise<Labels[]> {
  const series = new Map<string, Labels>();
  for await (const host of index.hosts()) {
    const all = 'imported' in host ? host.imported : host.keys.map((key) => seriesLabels(host.target, key));
    for (const labels of all) {
      const key = formatLabels(labels);
      if (series.has(key) || series.size > limit) continue;
      context.countSeries(1);
      series.set(key, labels);
    }
    if (series.size > limit) break;
    await context.checkpoint(all.length * LABELS_WORK);
  }
  return sortByLabels([...series.values()], (labels) => labels);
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

export async function listMetricNames(index: SeriesIndex, sources: Sources): Promise<Set<string>> {
  const names = new Set<string>();
  await forEachDistinct(index, (labels) => names.add(labels[METRIC_NAME] ?? ''), sources);
  names.delete('');
  return names;
}

/**
 * Visits enough series to see every label of every series. The labels that a key contributes depend only on
 * the names of the host's labels, so a key is visited once for all hosts that have the same names.
 */
async function forEachDistinct(
  index: SeriesIndex,
  visit: (labels: Labels) => void,
  sources?: Sources,
): Promise<void> {
  const seenByNames = new Map<string, Set<SeriesKey>>();
  for await (const host of index.hosts(sources)) {
    if ('imported' in host) {
      for (const labels of host.imported) visit(labels);
      continue;
    }
    const { target, keys } = host;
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
