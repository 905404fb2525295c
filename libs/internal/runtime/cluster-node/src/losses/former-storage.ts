/**
 * Detaches the storage clusters that a partition's hosts were moved away from (decision 0072).
 *
 * 1. A former tier is detached only when it has received its last write, and has no history of its own.
 *    That includes the blocks in its own bucket.
 * 2. The destination first inherits the gaps of the former tier, and drops the summaries that lack its data.
 */
import { isDeepStrictEqual } from 'node:util';
import { compileGlob, Fault } from '@ringwatch/kernel';
import { clusterOf, type RoutePeriod } from '@ringwatch/partition';
import { recordMovedHistory, sharesKeys, type PartitionReplica } from '@ringwatch/replica';
import type { SharedHistory } from '@ringwatch/sealing';
import { hasHistory } from './stranded-history.ts';

export interface FormerStorageOptions {
  readonly partitions: { replica(partition: number): PartitionReplica };
  readonly shared: Pick<SharedHistory, 'move' | 'detach'>;
}

/** A host with a former and its current history tier. */
interface Rerouting {
  readonly hostId: string;
  readonly from: string;
  readonly to: string;
}

const WINDOWS_PER_REQUEST = 720;

export class FormerStorage {
  constructor(private readonly options: FormerStorageOptions) {}

  /** Lists the hosts that have history in a former tier. @throws {Fault} `unavailable`. */
  async listUnmoved(partition: number): Promise<{ isLeader: boolean; hostIds: string[] }> {
    const replica = this.options.partitions.replica(partition);
    if (!replica.isLeading) return { isLeader: false, hostIds: [] };
    const unmoved = await findUnmoved(replica, listReroutings(replica));
    return { isLeader: true, hostIds: unmoved.map(({ hostId }) => hostId) };
  }

  /** Moves some blocks of the `hosts` that are routed to `cluster`. Repeat it until `blocks` is 0. */
  async moveBlocks(
    partition: number,
    cluster: string,
    hosts: string,
  ): Promise<{ isLeader: boolean; blocks: number }> {
    const { partitions, shared } = this.options;
    const { isLeading, state } = partitions.replica(partition);
    if (!isLeading || state.catalogue.folders.length === 0) return { isLeader: isLeading, blocks: 0 };
    return {
      isLeader: true,
      blocks: await shared.move(partition, { cluster, isSelected: compileGlob(hosts) }),
    };
  }

  /**
   * It is idempotent. @returns the storage clusters that the partition's hosts have left.
   * @throws {Fault} `failed_precondition` (`history_unmoved`), or `unavailable`.
   */
  async detach(partition: number): Promise<{ isLeader: boolean; clusters: string[] }> {
    const replica = this.options.partitions.replica(partition);
    if (!replica.isLeading) return { isLeader: false, clusters: [] };
    const { state, targets, writer, backfill } = replica;
    await writer.logSettings();
    const { since, periods } = state.routes;
    if (!targets.isShared) return { isLeader: true, clusters: [] };
    const reroutings = listReroutings(replica);
    const [unmoved] = await findUnmoved(replica, reroutings);
    if (unmoved !== undefined) throw unmovedFault(unmoved);
    await this.options.shared.detach(partition);
    if (periods.length === 1) return { isLeader: true, clusters: [] };
    for (const tier of new Set(reroutings.map(({ to }) => to))) {
      const arrivals = reroutings.filter(({ to }) => to === tier);
      await adoptHistory(replica, tier, arrivals);
      await dropSummaries(replica, tier, arrivals);
    }
    await writer.detachFormerRoutes(since);
    if (state.routes.since !== since)
      throw new Fault('unavailable', `the routes of partition ${partition} have changed meanwhile; retry`);
    await backfill.adopted([]);
    return { isLeader: true, clusters: [...new Set(reroutings.map(({ from }) => clusterOf(from)))] };
  }
}

function listReroutings({ state, targets }: PartitionReplica): Rerouting[] {
  const { routes, hosts } = state;
  if (!targets.isShared) return [];
  return [...hosts.values()].flatMap(({ hostId, sinceIndex }) => {
    const to = routes.tiersAt(hostId, Infinity).at(-1) as string;
    // A log begins with the raw layout, which ends before the first report of a new cluster.
    const isUnused = (tier: string, end: RoutePeriod): boolean =>
      tier === clusterOf(tier) && end.since <= sinceIndex;
    const former = routes.historiesOf(hostId, isUnused).filter((tier) => tier !== to);
    return former.map((from) => ({ hostId, from, to }));
  });
}

/** Invariant 1. */
async function findUnmoved(replica: PartitionReplica, all: readonly Rerouting[]): Promise<Rerouting[]> {
  const { state, targets } = replica;
  const tiers = new Set(all.flatMap(({ from, to }) => [from, to]));
  const marks = new Map(Array.from(tiers, (tier) => [tier, targets.flusherOf(tier)?.mark]));
  for (const [tier, mark] of marks)
    if (mark === undefined || mark.flushed < state.routes.since) throw unsettledFault(tier);
  const unmoved: Rerouting[] = [];
  for (const rerouting of all) {
    const { hostId, from, to } = rerouting;
    if (sharesKeys(targets, from, to)) continue;
    if (await hasHistory(targets.targetOf(from), hostId, replica.nowMs / 1_000)) unmoved.push(rerouting);
  }
  // A store that was emptied meanwhile looks like a completed move.
  for (const [tier, mark] of marks) {
    const identity = await targets.targetOf(tier).identity(true);
    if (!isDeepStrictEqual(identity, mark?.identity)) throw unsettledFault(tier);
  }
  return unmoved;
}

async function adoptHistory(
  { targets }: PartitionReplica,
  tier: string,
  arrivals: readonly Rerouting[],
): Promise<void> {
  const flusher = targets.flusherOf(tier);
  if (flusher?.mark === undefined) throw unsettledFault(tier);
  const sources = new Set(arrivals.map(({ from }) => from));
  const gapEnds = [tier, ...sources].flatMap((name) => targets.markOf(name)?.lostUntil ?? []);
  await recordMovedHistory(flusher, gapEnds.length === 0 ? undefined : Math.max(...gapEnds));
}

async function dropSummaries(
  { targets, nowMs }: PartitionReplica,
  tier: string,
  arrivals: readonly Rerouting[],
): Promise<void> {
  const { summaries, retentionMs } = targets.targetOf(tier);
  const copied = arrivals.filter(({ from }) => !sharesKeys(targets, from, tier));
  if (summaries === undefined || copied.length === 0) return;
  const { windowSeconds } = summaries;
  const keptMs = copied.reduce((longestMs, { hostId }) => Math.max(longestMs, retentionMs(hostId)), 0);
  const first = Math.max(0, Math.floor((nowMs - keptMs) / 1_000 / windowSeconds) * windowSeconds);
  const windows: number[] = [];
  for (let window = first; window <= nowMs / 1_000; window += windowSeconds) windows.push(window);
  while (windows.length > 0) await summaries.invalidate(windows.splice(0, WINDOWS_PER_REQUEST));
}

function unmovedFault({ hostId, from, to }: Rerouting): Fault {
  const remedy =
    clusterOf(from) === clusterOf(to)
      ? 'its layout has changed, so wait until that history has expired'
      : `run ringwatch store move --cluster ${clusterOf(to)} first`;
  const detail = `cannot detach "${clusterOf(from)}": it still has history of "${hostId}"; ${remedy}`;
  return new Fault('failed_precondition', detail, { reason: 'history_unmoved' });
}

function unsettledFault(tier: string): Fault {
  return new Fault(
    'unavailable',
    `the storage cluster "${clusterOf(tier)}" has not caught up with the log; retry`,
  );
}
