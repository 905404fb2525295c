/** Keeps the past of a host up to date while entries are applied. */
import { isFromFuture } from '@ringwatch/kernel';
import { AGENT_SILENCE_MS_MAX, intervalOf, type HostRecord } from '../host.ts';
import { runningAtMs } from '../liveness.ts';
import type { PastReport, PastTimes } from './host-past.ts';

/** A host that was silent for this long when its history arrived is not expected to report. */
export const DORMANT_AFTER_MS = 86_400_000;

/** The body of the entry `past`, and a line of a backup. Since cluster version 12. */
export interface RestoredPast extends PastTimes, Pick<HostRecord, 'hostId' | 'retirement'> {}

interface Arrival {
  /** The leader's time. */
  readonly seenMs: number;
  readonly index: number;
  readonly isLate: boolean;
  /** True for the host's first report. */
  readonly isFirst: boolean;
}

/** Hot path. Call it after the host has observed the report. */
export function recordReport(host: HostRecord, report: PastReport, arrival: Arrival): void {
  const { past, timeline } = host;
  const { timeMs } = report;
  const { seenMs, index, isLate, isFirst } = arrival;
  // The store may have a report of this time, which wins. Its labels are known, unless it had none.
  if (isLate && past.isWithinRun(timeMs)) {
    if (report.labels !== undefined) past.addMissingLabels(timeMs, report.labels);
    return;
  }
  const findLoggedMs = (): number =>
    Math.round(
      (timeline.range((timeMs + 0.5) / 1_000, Infinity, 1, index)[0]?.timestamp ?? Infinity) * 1_000,
    );
  past.addReport(report, findLoggedMs);
  if (isFromFuture(timeMs, seenMs)) recordEarlyArrival(host, seenMs);
  if (isFirst || past.isDormant) past.isDormant = isLongSilent(host, seenMs);
}

/** A host whose latest report is from the future was also running when that arrived. */
export function recordEarlyArrival(host: HostRecord, seenMs: number): void {
  if (host.latestSchema === undefined) return;
  const hasUp = hasOwnUp(host.latestSchema);
  host.past.addReport({ timeMs: Math.floor(seenMs), intervalMs: intervalOf(host), labels: undefined, hasUp });
}

export function isLongSilent(host: HostRecord, nowMs: number): boolean {
  return host.latestSchema !== undefined && nowMs - runningAtMs(host) >= DORMANT_AFTER_MS;
}

/** Ends the `up` of an agent when node exporter has determined the machine's status in its place. */
export function recordHandover({ past, samples, latestSchema, latestTimestamp }: HostRecord): void {
  if (latestSchema === undefined || samples?.isMachine !== true) return;
  const endMs = Math.round(latestTimestamp * 1_000) + AGENT_SILENCE_MS_MAX;
  if (samples.aliveMs >= Math.max(endMs, samples.reportedMs + AGENT_SILENCE_MS_MAX)) past.addEnd(endMs);
}

/** A host that the restore has retired gets the times of its original retirement. */
export function restorePast(host: HostRecord, restored: RestoredPast): void {
  // A restore adds the host's labels to its last report, but a late report may have had newer ones.
  const lastMs = restored.runs.at(-1)?.lastMs;
  if (lastMs !== undefined && restored.periods.length > 0) host.past.dropLoneLabels(lastMs);
  host.past.merge(restored);
  if (restored.runs.length > 0) host.past.stored = 'none';
  if (host.retirement !== undefined && restored.retirement !== undefined)
    host.retirement = restored.retirement;
}

/** Gives a host from a snapshot without a past that of its latest report. The store has the rest. */
export function beginPast(host: HostRecord): void {
  const { past, latestSchema, intervalMs, labels, retirement } = host;
  if (latestSchema === undefined) return;
  const timeMs = Math.round(host.latestTimestamp * 1_000);
  past.addReport({ timeMs, intervalMs, labels, hasUp: hasOwnUp(latestSchema) });
  if (retirement !== undefined) past.addEnd(Math.floor(retirement.untilMs));
  past.stored = 'has';
}

/** Whether reports of the schema have a metric that replaces the computed `up`. */
export function hasOwnUp({ keys }: { readonly keys: readonly string[] }): boolean {
  return keys.includes('up');
}
