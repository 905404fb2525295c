/**
 * Decides when a host was last known to be running. That is the arrival of its last report, unless its
 * reports are old, as in an import. Old timestamps that advance in real time come from a running host whose
 * clock is behind.
 *
 * The arrivals of old reports are not replicated: snapshots omit them, and they do not affect how entries
 * are applied. Tested by host.spec.ts.
 */

/** A report that is older than this on arrival does not show by itself that its host is running. */
const DELIVERY_LAG_MS_MAX = 60_000;

interface SeenHost {
  readonly lastSeenMs: number;
  readonly latestTimestamp: number;
  readonly samples?: { readonly reportedMs: number } | undefined;
  oldArrivals?: OldArrivals | undefined;
}

/** Unix milliseconds. Of several reports that arrive together, the last one counts. */
interface Arrival {
  readonly seenMs: number;
  readonly datedMs: number;
}

/** The last two arrivals of old reports. */
export interface OldArrivals {
  readonly last: Arrival;
  readonly previous: Arrival | undefined;
}

/** Records a report that arrived at `host.lastSeenMs`. `timestamp` is in Unix seconds. */
export function recordArrival(host: SeenHost, timestamp: number): void {
  const { lastSeenMs: seenMs } = host;
  const datedMs = timestamp * 1_000;
  if (seenMs - datedMs <= DELIVERY_LAG_MS_MAX) return;
  const known = host.oldArrivals;
  const previous = known?.last.seenMs === seenMs ? known.previous : known?.last;
  host.oldArrivals = { last: { seenMs, datedMs }, previous };
}

/** Returns when a report last showed that the host was running, in Unix milliseconds. */
export function runningAtMs(host: SeenHost): number {
  const latestMs = host.latestTimestamp * 1_000;
  const seenMs = host.samples?.reportedMs ?? host.lastSeenMs;
  const isRecent = seenMs - latestMs <= DELIVERY_LAG_MS_MAX;
  return isRecent || advancesInRealTime(host, seenMs) ? seenMs : latestMs;
}

/** Returns when a sample that arrived at `seenMs` shows its host running. All times are Unix milliseconds. */
export function sampleAliveAtMs(datedMs: number, seenMs: number): number {
  return seenMs - datedMs <= DELIVERY_LAG_MS_MAX ? seenMs : datedMs;
}

/** A scraper keeps sending `up` = 0, its `scrape_` series and `ALERTS` for a target that is down. */
export function showsRunning(key: string, value: number): boolean {
  if (key.startsWith('scrape_') || key.startsWith('ALERTS')) return false;
  return value !== 0 || !(key === 'up' || key.startsWith('up{'));
}

function advancesInRealTime(host: SeenHost, seenMs: number): boolean {
  const { last, previous } = host.oldArrivals ?? {};
  if (last?.seenMs !== seenMs || previous === undefined) return false;
  const elapsedMs = last.seenMs - previous.seenMs;
  return Math.abs(last.datedMs - previous.datedMs - elapsedMs) <= elapsedMs / 2;
}
