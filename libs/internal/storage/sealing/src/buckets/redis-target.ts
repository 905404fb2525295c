/** Supplies a tier of Redis and the partition's shared blocks as the parts of one storage target. */
import type { BlockView, Tombstone } from '@ringwatch/history-blocks';
import { Fault, sleep, wallMsOf } from '@ringwatch/kernel';
import { targetOf, type StorageClusters, type TargetScope } from '@ringwatch/metrics-store';
import { clusterOf } from '@ringwatch/partition';
import { logNameOf } from '@ringwatch/replica';
import { HOUR_MS } from '@ringwatch/samples';
import type { CatalogueReplica } from '../replica-ports.ts';
import type { SealedHistory } from '../sealed-history.ts';
import type { TargetParts } from '../target/build-target.ts';

/** No window of this age is sealed, even by a leader whose clock is half an hour ahead. */
const UNSETTLED_MS = HOUR_MS;
const CATALOGUE_WAIT = { ms: 2_000, pollMs: 10 };

/** The log itself deletes data from shared blocks. @param history undefined for a target without blocks. */
export function redisTargetParts(
  history: SealedHistory | undefined,
  clusters: StorageClusters,
  tier: string,
  scope: TargetScope,
): TargetParts {
  const opened = clusters.get(tier);
  const { store } = opened;
  if (!store.isPacked) return { windows: targetOf(opened, scope) };
  const summaries = { store, scope };
  if (history === undefined) return { windows: targetOf(opened, scope), summaries };
  const { partition, partitions, clusterId, settings } = scope;
  const replica = (): CatalogueReplica | undefined =>
    history.usesBuckets(partition) ? history.replicaOf(partition) : undefined;
  const deleteSealed: TargetScope['deleteSealed'] = async (tombstones, deleteWindows) => {
    await deleteWindows();
    if (replica() === undefined) return;
    // Redis keeps the summaries of the windows that it no longer has.
    const windows = listSummarised(tombstones, history, scope, store.windowSeconds);
    await store.summariesOf(partition, `${clusterId}/${partitions}`).changedAt(windows);
  };
  const awaitCatalogue = async (hostId: string, start: number): Promise<void> => {
    const own = replica();
    if (own === undefined || start * 1_000 > wallMsOf(history.clock) - UNSETTLED_MS) return;
    const log = logNameOf(clusterId, own.targets.markOf(tier)?.ends ?? 0);
    await awaitIndex(history, partition, await store.settled.readListedIndex(hostId, log));
  };
  const isSealing = (hostId: string): boolean =>
    history.replicaOf(partition)?.state.routes.bucketOf(hostId) !== undefined;
  const viewBlocks = (): BlockView | undefined => {
    const { catalogue, routes } = replica()?.state ?? {};
    if (catalogue === undefined || routes === undefined) return undefined;
    const hasOldRawReports = (hostId: string): boolean =>
      settings.rawRetentionMsOf(hostId) > UNSETTLED_MS &&
      routes.historiesOf(hostId).some((one) => one === clusterOf(one));
    return {
      ...history.viewOf(partition),
      // A restore writes rollups without the log.
      unsealedFrom: (resolution) => (resolution === 'raw' ? catalogue.unsealedFrom : 0),
      isSealed: (hostId) => isSealing(hostId) && !hasOldRawReports(hostId),
      unrolledFrom: Infinity,
      keptSince: 0,
    };
  };
  return {
    windows: targetOf(opened, { ...scope, deleteSealed }),
    summaries,
    blocks: { history, partition, viewBlocks, isSealing, afterRead: awaitCatalogue },
  };
}

/** The leader may have removed a window whose block this replica does not list yet. */
async function awaitIndex(history: SealedHistory, partition: number, index: number): Promise<void> {
  const { clock } = history;
  const untilMs = clock.monotonicMs() + CATALOGUE_WAIT.ms;
  while ((history.replicaOf(partition)?.state.appliedIndex ?? 0) < index) {
    if (clock.monotonicMs() >= untilMs)
      throw new Fault(
        'unavailable',
        `this broker does not list the latest history blocks of partition ${partition} yet; retry`,
      );
    await sleep(clock, CATALOGUE_WAIT.pollMs);
  }
}

/** Returns the starts of the windows whose summaries may have deleted reports. */
function listSummarised(
  tombstones: readonly Tombstone[],
  history: SealedHistory,
  { partition, settings }: TargetScope,
  windowSeconds: number,
): number[] {
  const nowMs = wallMsOf(history.clock);
  const windowMs = windowSeconds * 1_000;
  const raw = history.readableOf(partition).filter(({ resolution }) => resolution === 'raw');
  const windows = new Set<number>();
  for (const { origin, hostIds = [], startMs = 0, endMs = nowMs } of tombstones) {
    if (origin === 'imported') continue;
    const retentionMs = Math.max(0, ...hostIds.map((hostId) => settings.historyRetentionMsOf(hostId)));
    const oldestMs = Math.min(history.clock.nowMs() - retentionMs, ...raw.map((block) => block.startMs));
    const firstMs = Math.floor(Math.max(startMs, oldestMs) / windowMs) * windowMs;
    for (let timeMs = firstMs; timeMs <= Math.min(endMs, nowMs); timeMs += windowMs)
      windows.add(timeMs / 1_000);
  }
  return [...windows];
}
