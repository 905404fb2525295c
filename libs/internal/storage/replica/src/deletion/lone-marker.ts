import { coversHost, coversKey, coversSpan, type PartitionState } from '@ringwatch/partition';

/** A marker hides only the samples within PromQL's default lookback. */
const LOOKBACK_MS = 300_000;

/**
 * Whether a staleness marker would only return a deleted series or host to the listings.
 * @param key a series that is not active, so that the retained log has no sample of it.
 */
export function isLoneMarker(state: PartitionState, hostId: string, key: string, timeMs: number): boolean {
  const host = state.hosts.get(hostId);
  if (host === undefined) return state.forgotten.has(hostId);
  const { firstMs = 0, lastMs = 0, deletedLastMs } = host.samples ?? {};
  if (deletedLastMs === undefined) return false;
  const hiddenFromMs = Math.max(firstMs, timeMs - LOOKBACK_MS);
  const trimmedMs = state.series.trimmedUntil * 1_000;
  // After a deletion that the log no longer has, the series may have had samples that were trimmed too.
  const mayFollowTrimmed = timeMs - LOOKBACK_MS <= trimmedMs;
  const tombstones = state.seriesDeletions.tombstonesAfter(mayFollowTrimmed ? state.firstIndex - 1 : 0);
  const own = tombstones.filter((one) => coversHost(one, hostId, 'imported') && coversKey(one, key));
  // A deletion of only the newest samples also makes a series inactive.
  if (own.some(({ startMs = 0 }) => startMs > hiddenFromMs)) return false;
  const mayHaveTrimmedLater =
    mayFollowTrimmed && lastMs > deletedLastMs && isDeletedByTrimmed(state, hostId, deletedLastMs);
  const trimmedOfHostMs = mayHaveTrimmedLater ? trimmedMs : Math.min(trimmedMs, deletedLastMs);
  return own.some(({ endMs = Infinity }) => endMs >= trimmedOfHostMs);
}

/** Whether a deletion that the log no longer has covers this time of the host. */
function isDeletedByTrimmed(state: PartitionState, hostId: string, timeMs: number): boolean {
  const all = state.seriesDeletions.tombstonesAfter(0);
  const retained = state.seriesDeletions.tombstonesAfter(state.firstIndex - 1);
  const instant = { firstMs: timeMs, lastMs: timeMs };
  return all
    .slice(0, all.length - retained.length)
    .some((one) => coversHost(one, hostId, 'imported') && coversSpan(one, instant));
}
