/** How a host's id and labels become labels of its series. */
import { isSystemHost } from '@ringwatch/kernel';
import { parseSeriesKey, type Labels as HostLabels, type SeriesKey } from '@ringwatch/metrics';
import { labelsOf, type HostRecord } from '@ringwatch/partition';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { REPORT_JOB, SYSTEM_JOB } from '@ringwatch/samples';

export const INSTANCE = 'instance';
/** Prometheus gives this prefix to a scraped label that clashes with a target label. */
const EXPORTED = 'exported_';

/** Each entry has a copy of the encoded labels, because a host overwrites them in place. */
const decodedLabels = new WeakMap<HostRecord, { readonly bytes: Uint8Array; readonly labels: HostLabels }>();

/** The host's current labels. They are decoded once, not in every scan. */
export function cachedLabelsOf(host: HostRecord): HostLabels {
  const { labelBytes } = host;
  if (labelBytes === undefined) return {};
  const known = decodedLabels.get(host);
  if (known !== undefined && labelBytes.equals(known.bytes)) return known.labels;
  const labels = labelsOf(host) ?? {};
  decodedLabels.set(host, { bytes: new Uint8Array(labelBytes), labels });
  return labels;
}

/** A stored key may not be valid today; it then counts as a plain metric name. */
export function parseStoredKey(key: string): SeriesKey {
  try {
    return parseSeriesKey(key);
  } catch {
    return { name: key, labels: [] };
  }
}

/** The labels that all series of a host carry: `instance`, `job` and the host's own labels. */
export function targetLabels(hostId: string, hostLabels: HostLabels): Labels {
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
