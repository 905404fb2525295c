/**
 * Decides when a host was last known to be running. That is the arrival of its last report, unless its
 * reports are old, as in an import. Old timestamps that advance in real time come from a running host whose
 * clock is behind.
 *
 * The arrivals of old reports are kept outside the replicated state: snapshots omit them, and they do not
 * affect how entries are applied. Tested by host.spec.ts.
 */

/** A report that is older than this on arrival does not show by itself that its host is running. */
const DELIVERY_LAG_MS_MAX = 60_000;

interface SeenHost {
  readonly lastSeenMs: number;
  readonly latestTimestamp: number;
}

/** Unix milliseconds. Of several reports that arrive together, the last one counts. */
interface Arrival {
  readonly seenMs: number;
  readonly datedMs: number;
}

/** The last two arrivals of old reports. */
const oldArrivals = new WeakMap<SeenHost, { last: Arrival; previous: Arrival | undefined }>();

/** Records a report that arrived at `host.lastSeenMs`. `timestamp` is in Unix seconds. */
export function recordArrival(host: SeenHost, timestamp: number): void {
  const { lastSeenMs: seenMs } = host;
  const datedMs = timestamp * 1_000;
  if (seenMs - datedMs <= DELIVERY_LAG_MS_MAX) return;
  const known = oldArrivals.get(host);
  const previous = known?.last.seenMs === seenMs ? known.previous : known?.last;
  oldArrivals.set(host, { last: { seenMs, datedMs }, previous });
}

/** Returns when the host was last known to be running, in Unix milliseconds. */
export function runningAtMs(host: SeenHost): number {
  const latestMs = host.latestTimestamp * 1_000;
  const isRecent = host.lastSeenMs - latestMs <= DELIVERY_LAG_MS_MAX;
  return isRecent || advancesInRealTime(host) ? host.lastSeenMs : latestMs;
}

function advancesInRealTime(host: SeenHost): boolean {
  const { last, previous } = oldArrivals.get(host) ?? {};
  if (last?.seenMs !== host.lastSeenMs || previous === undefined) return false;
  const elapsedMs = last.seenMs - previous.seenMs;
  return Math.abs(last.datedMs - previous.datedMs - elapsedMs) <= elapsedMs / 2;
}
