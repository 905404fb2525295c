/**
 * Keeps `HostOffline` from blaming a host whose data ringwatch does not accept. Such a host gets no new
 * alert, and its pending alert is removed. After the outage it therefore has the rule's whole `for` to
 * deliver its buffer. A firing alert continues.
 */
import { mayBeReportJob } from '@ringwatch/samples/internal';
import { retireAlerts, stateOf, type Alert, type Alerts } from '../rule-state.ts';

/** Returns a test for the hosts whose partition accepts no writes, or undefined if all partitions do. */
export type FindBlockedHosts = () => ((hostId: string) => boolean) | undefined;

/** @param before the alerts before the evaluation that gave `after`. */
export function omitBlockedHosts(
  before: Alerts,
  after: Alerts,
  isBlocked: (hostId: string) => boolean,
  timeMs: number,
): Alerts {
  const kept = new Map(after);
  const withdrawn = new Map<string, Alert>();
  for (const [id, { labels }] of after) {
    // A scraper retries its batches in order, so any blocked partition stops the samples of all its targets.
    const isScraped = !mayBeReportJob(labels['job']);
    if (!isScraped && !isBlocked(labels['instance'] ?? '')) continue;
    const known = before.get(id);
    if (known !== undefined && stateOf(known) === 'firing') continue;
    kept.delete(id);
    if (known !== undefined) withdrawn.set(id, known);
  }
  // A withdrawn alert may carry a resolution that is still to be sent.
  return new Map([...kept, ...retireAlerts(withdrawn, timeMs)]);
}
