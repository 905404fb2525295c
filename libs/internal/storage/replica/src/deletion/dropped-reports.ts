/**
 * Finds the reports that a store has dropped, by expiry or eviction, while the retained log still has them.
 * Ingest counts such a report as a duplicate, and no flush writes it again.
 */
import { justAfter, type Report } from '@ringwatch/metrics';
import type { ReplicaReader } from '../replica-reader.ts';

/**
 * @param reports of one host, oldest first.
 * @param limit no store has more reports in their range.
 * @throws {Fault} if a store cannot be read.
 */
export async function findDropped(
  { state, targets, nowMs }: Pick<ReplicaReader, 'state' | 'targets' | 'nowMs'>,
  hostId: string,
  reports: readonly Report[],
  limit: number,
): Promise<Report[]> {
  const histories = targets.historiesOf(hostId);
  const flushed = Math.min(...histories.map(({ mark }) => mark()?.flushed ?? 0));
  const keptSince = (nowMs - (histories.at(-1)?.target.retentionMs(hostId) ?? 0)) / 1_000;
  let dropped = reports.filter(({ timestamp }) => {
    const [location] = state.locationsOf(hostId, timestamp, justAfter(timestamp), 1);
    return location !== undefined && location.index <= flushed && timestamp > keptSince;
  });
  // A query may serve the log's copy, so the stores are read directly.
  for (const { target } of histories) {
    const first = dropped[0];
    const last = dropped.at(-1);
    if (first === undefined || last === undefined) break;
    const stored = await target.range(hostId, first.timestamp, justAfter(last.timestamp), limit);
    const timestamps = new Set(stored.reports.map(({ timestamp }) => timestamp));
    dropped = dropped.filter(({ timestamp }) => !timestamps.has(timestamp));
  }
  return dropped;
}
