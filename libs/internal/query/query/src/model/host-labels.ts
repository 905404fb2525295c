/** How a host's id and labels become labels of its series. */
import { isSystemHost } from '@ringwatch/kernel';
import { parseSeriesKey, type Labels as HostLabels, type SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { REPORT_JOB, SYSTEM_JOB } from '@ringwatch/samples';

export const INSTANCE = 'instance';
/** Prometheus gives this prefix to a scraped label that clashes with a target label. */
const EXPORTED = 'exported_';

/** A stored key may not be valid today; it then counts as a plain metric name. */
export function parseStoredKey(key: string): SeriesKey {
  try {
    return parseSeriesKey(key);
  } catch {
    return { name: key, labels: [] };
  }
}

/** The labels that all series of a host carry: `instance`, `job` and the host's own labels. */
export function targetLabels(hostId: string, hostLabels: HostLabels = {}): Labels {
  const labels: Record<string, string> = Object.create(null);
  labels[INSTANCE] = hostId;
  labels['job'] = isSystemHost(hostId) ? SYSTEM_JOB : REPORT_JOB;
  addLabels(labels, Object.entries(hostLabels));
  return labels;
}

/** The labels of one series. A series label that clashes with a target label gets the prefix `exported_`. */
export function seriesLabels(target: Labels, key: SeriesKey): Labels {
  const labels: Record<string, string> = Object.assign(Object.create(null), target);
  labels[METRIC_NAME] = key.name;
  addLabels(labels, key.labels);
  return labels;
}

/** Undoes {@link seriesLabels}. A label that has the prefix for a label of the target counts as renamed. */
export function keyOfLabels(target: Labels, labels: Labels): SeriesKey {
  const own = Object.entries(labels).filter(([name]) => name !== METRIC_NAME && !(name in target));
  const restore = (name: string): string =>
    name.startsWith(EXPORTED) && name.slice(EXPORTED.length) in target ? name.slice(EXPORTED.length) : name;
  return { name: labels[METRIC_NAME] ?? '', labels: own.map(([name, value]) => [restore(name), value]) };
}

/** Whether a label of a series may depend on the labels of its host, if their names are among these. */
export function dependsOnHost(name: string, hostLabelNames: ReadonlySet<string>): boolean {
  if (name === METRIC_NAME || name === INSTANCE || name === 'job') return false;
  return hostLabelNames.has(name) || name.startsWith(EXPORTED);
}

/** One of the {@link seriesLabels}, mostly without building them. */
export function seriesLabel(target: Labels, key: SeriesKey, name: string): string | undefined {
  if (name === METRIC_NAME) return key.name;
  const ofHost = target[name];
  if (ofHost !== undefined) return ofHost;
  if (name.startsWith(EXPORTED)) return seriesLabels(target, key)[name];
  for (const pair of key.labels) if (pair[0] === name && pair[1] !== '') return pair[1];
  return undefined;
}

function addLabels(labels: Record<string, string>, added: SeriesKey['labels']): void {
  let clashing: (typeof added)[number][] | undefined;
  for (const pair of added) {
    if (pair[1] === '') continue;
    if (pair[0] in labels || pair[0] === METRIC_NAME) (clashing ??= []).push(pair);
    else labels[pair[0]] = pair[1];
  }
  for (const [name, value] of clashing ?? []) {
    let renamed = EXPORTED + name;
    while (renamed in labels) renamed = EXPORTED + renamed;
    labels[renamed] = value;
  }
}
