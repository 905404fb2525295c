/**
 * Retired hosts (decision 0067). A retirement deletes nothing, and ends when the host runs again:
 *
 * 1. Data that is dated after the retirement ends it. Older data was in flight, buffered or restored.
 * 2. Older data ends it too if its timestamps advance in real time, because a clock was then wrong.
 * 3. A machine returns through the source that determines its status: its agent, or else its node exporter.
 *    Probes and recorded series continue after a machine has gone.
 *
 * Tested against a model in retirement.spec.ts.
 */
import type { RetireHost } from './entry.ts';
import { AGENT_SILENCE_MS_MAX, hasReports, kindOf, type HostRecord } from './host.ts';
import { showsRunning } from './liveness.ts';
import { gatherSeries } from './samples/gather-series.ts';
import { isMachineKey } from './samples/machine-metrics.ts';
import { GroupFlag, type SampleGroup } from './samples/sample-block.ts';
import type { SeriesTable } from './samples/series-table.ts';

/** Rule 2 compares arrivals that are at least this far apart. */
const PACE_PERIOD_MS = 60_000;
/** The fraction by which the timestamps of a running host may deviate from real time. */
const PACE_TOLERANCE = 0.2;

/** @param timeMs the leader's time. */
export function retire(host: HostRecord, { by, stoppedMs }: RetireHost, timeMs: number): void {
  const hasSuccessor = stoppedMs !== undefined && toMs(host.latestTimestamp) > stoppedMs;
  if (hasSuccessor) return;
  host.retirement ??= { by, atMs: timeMs, untilMs: stoppedMs ?? estimateSenderTime(host, timeMs) };
  host.past.addEnd(Math.floor(host.retirement.untilMs));
}

/** The data in flight from a sender whose clock is ahead is dated after the leader's time. */
function estimateSenderTime(host: HostRecord, timeMs: number): number {
  if (!hasReports(host)) return Math.max(timeMs, host.samples?.lastMs ?? 0);
  const aheadMs = toMs(host.latestTimestamp) - reportedMsOf(host);
  return timeMs + Math.max(0, aheadMs);
}

/** @param timestamp the report's, in Unix seconds. */
export function reviveByReport(host: HostRecord, timestamp: number, seenMs: number): void {
  if (host.retirement !== undefined) revive(host, toMs(timestamp), seenMs);
}

/** The table must have applied the group. */
export function reviveBySamples(
  host: HostRecord,
  group: SampleGroup,
  table: SeriesTable,
  seenMs: number,
): void {
  if (host.retirement === undefined || group.has(GroupFlag.derived) || group.has(GroupFlag.down)) return;
  if (hasReports(host) && seenMs - reportedMsOf(host) < AGENT_SILENCE_MS_MAX) return;
  const matchesKey = kindOf(host) === 'machine' ? isMachineKey : () => true;
  const filter = { startMs: -Infinity, endMs: Infinity, matchesKey, isKeysOnly: false };
  let datedMs = -Infinity;
  for (const { key, timestamps, values, stale } of gatherSeries([group], table, filter)) {
    const last = values.findLastIndex((value, i) => stale?.[i] !== 1 && showsRunning(key, value));
    datedMs = Math.max(datedMs, timestamps[last] ?? -Infinity);
  }
  if (datedMs > -Infinity) revive(host, datedMs, seenMs);
}

function revive(host: HostRecord, datedMs: number, seenMs: number): void {
  const retirement = host.retirement as NonNullable<HostRecord['retirement']>;
  if (datedMs > retirement.untilMs) {
    host.retirement = undefined;
    return;
  }
  const { arrival } = retirement;
  const elapsedMs = seenMs - (arrival?.seenMs ?? -Infinity);
  if (elapsedMs < PACE_PERIOD_MS) return;
  const isRealTime =
    arrival !== undefined && Math.abs(datedMs - arrival.datedMs - elapsedMs) <= elapsedMs * PACE_TOLERANCE;
  host.retirement = isRealTime ? undefined : { ...retirement, arrival: { seenMs, datedMs } };
}

/** Moves a retirement back to `timeMs`, after the clock was set back. */
export function clampRetirement(host: HostRecord, timeMs: number): void {
  if (host.retirement === undefined) return;
  const { by, atMs, untilMs } = host.retirement;
  host.retirement = { by, atMs: Math.min(atMs, timeMs), untilMs: Math.min(untilMs, timeMs) };
  host.past.clampEnds(Math.floor(timeMs));
}

function reportedMsOf({ samples, lastSeenMs }: HostRecord): number {
  return samples?.reportedMs ?? lastSeenMs;
}

function toMs(seconds: number): number {
  return Math.round(seconds * 1_000);
}
