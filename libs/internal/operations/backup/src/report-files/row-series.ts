/** Derives the host and the series key of a row from its metric and its labels. */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey, type SeriesKey } from '@ringwatch/metrics';
import { REPORT_JOB } from '@ringwatch/samples';

/**
 * Adds labels to a series key. Without a host id, the label `instance` is the host, as it is in queries.
 * @returns an empty host id if there is none. @throws {Fault} for an invalid key or a conflict of labels.
 */
export function identifySeries(
  hostId: string,
  metric: string,
  added: SeriesKey['labels'],
): { readonly hostId: string; readonly metric: string } {
  if (hostId !== '' && added.length === 0) return { hostId, metric };
  const key = parseSeriesKey(metric);
  const labels = new Map(key.labels);
  for (const [name, value] of added) {
    if (value === '' || labels.getOrInsert(name, value) === value) continue;
    throw new Fault('invalid_argument', `the column "${name}" contradicts this label; rename the column`);
  }
  const instance = hostId === '' ? labels.get('instance') : undefined;
  if (instance !== undefined) {
    // Queries add both labels to the series of a report.
    labels.delete('instance');
    if (labels.get('job') === REPORT_JOB) labels.delete('job');
  }
  return { hostId: instance ?? hostId, metric: formatSeriesKey(key.name, Object.fromEntries(labels)) };
}

/** Whether `text` is empty or has only labels, as the legend of a rate or a sum does. */
export function lacksName(text: string): boolean {
  return text === '' || (text.startsWith('{') && !isSeriesKey(text) && isSeriesKey(`x${text}`));
}

export function isSeriesKey(text: string): boolean {
  try {
    parseSeriesKey(text);
    return true;
  } catch {
    return false;
  }
}
