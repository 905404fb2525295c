/**
 * Finds history in the storage clusters from which hosts were routed away. Queries read it only for one more
 * retention, so its rollups are lost unless `ringwatch store move` moves them.
 */
import { clusterOf, packedTierOf, type HostRecord } from '@ringwatch/partition';
import { sharesKeys, type PartitionReplica, type HistoryTarget } from '@ringwatch/replica';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import type { FoundLoss } from './found-loss.ts';

export class StrandedHistory {
  /** The hosts that have left nothing behind, each with the log index of the routes that were checked. */
  readonly #cleared = new WeakMap<HostRecord, number>();

  /** Returns at most one loss per storage cluster and route change. @throws {Fault} if a store fails. */
  async find({
    state,
    targets,
    nowMs,
  }: Pick<PartitionReplica, 'targets' | 'state' | 'nowMs'>): Promise<FoundLoss[]> {
    const { routes } = state;
    if (!targets.isShared || routes.clusters.length === 1 || routes.periods.length === 1) return [];
    const { since } = routes;
    const isFlushed = targets.flushed >= since;
    const losses: FoundLoss[] = [];
    for (const host of state.hosts.values()) {
      if (this.#cleared.get(host) === since) continue;
      const { hostId } = host;
      let isClear = isFlushed;
      for (const tier of routes.historiesOf(hostId)) {
        const storage = clusterOf(tier);
        const end = routes.endOf(hostId, tier);
        const isFormer = tier === packedTierOf(storage) && storage !== routes.clusterAt(hostId, Infinity);
        if (!isFormer || end === undefined) continue;
        if (sharesKeys(targets, tier, packedTierOf(routes.clusterAt(hostId, Infinity)))) continue;
        const until = end.sinceMs / 1_000;
        if (losses.some((loss) => loss.storage === storage && loss.until >= until)) {
          isClear = false;
        } else if (await hasHistory(targets.targetOf(tier), hostId, nowMs / 1_000)) {
          isClear = false;
          losses.push({
            cause: 'stranded',
            storage,
            until,
            detail: `the history of ${hostId} was not moved`,
          });
        }
      }
      if (isClear) this.#cleared.set(host, since);
    }
    return losses;
  }
}

/**
 * Returns whether the tier's own store has data of the host. Shared blocks belong to no storage cluster.
 * @param now Unix seconds.
 */
export async function hasHistory(tier: HistoryTarget, hostId: string, now: number): Promise<boolean> {
  const target = tier.withoutBlocks ?? tier;
  const { reports } = await target.range(hostId, 0, Infinity, 1);
  if (reports.length > 0) return true;
  const samples = await target.samples?.pages(hostId, { start: 0, end: Infinity, isSchemasOnly: true });
  if (samples !== undefined && samples.pages.length > 0) return true;
  const firstRollupMs = await target.sampleRollups?.firstMs(hostId, now);
  if (Number.isFinite(firstRollupMs)) return true;
  const rollupSchemas = await target.summaries?.hourSchemas(hostId, now - ROLLUP_RETENTION_MS / 1_000, now);
  return rollupSchemas !== undefined && rollupSchemas.length > 0;
}
