import type { PartitionState } from '@ringwatch/partition';
import { coversHost, coversKey } from '@ringwatch/partition/internal/tombstones';

/** A marker hides only the samples within PromQL's default lookback. */
const LOOKBACK_MS = 300_000;

/**
 * Whether a staleness marker would only return a deleted series or host to the listings.
 * @param key a series that is not active, so that the retained log has no sample of it.
 */
export function isLoneMarker(state: PartitionState, hostId: string, key: string, timeMs: number): boolean {
  const host = state.hosts.get(hostId);
  if (host === undefined) return state.forgotten.has(hostId);
  const { firstMs = 0, deletedLastMs } = host.samples ?? {};
  if (deletedLastMs === undefined) return false;
  const hiddenFromMs = Math.max(firstMs, timeMs - LOOKBACK_MS);
  const trimmedMs = state.series.trimmedUntil * 1_000;
  // After a deletion that the log no longer has, the series may have had samples that were trimmed too.
  const mayFollowTrimmed = timeMs - LOOKBACK_MS <= trimmedMs;
  const tombstones = state.seriesDeletions.tombstonesAfter(mayFollowTrimmed ? state.firstIndex - 1 : 0);
  const own = tombstones.filter((one) => coversHost(one, hostId, 'imported') && coversKey(one, key));
  // A deletion of only the newest samples also makes a series inactive.
  if (own.some(({ startMs = 0 }) => startMs > hiddenFromMs)) return false;
  return own.some(({ endMs = Infinity }) => endMs >= Math.min(trimmedMs, deletedLastMs));
}
