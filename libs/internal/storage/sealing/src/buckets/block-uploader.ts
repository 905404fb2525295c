/**
 * Moves the local blocks of an embedded store into the shared buckets of their hosts.
 *
 * 1. The leader uploads the series that the buckets lack.
 * 2. A replica drops a host's rows only after it has found every one of them in listed, shared blocks. So it
 *    loses nothing if it is ahead of the leader's store, or if that store has a gap.
 */
import { isCorruption, toLiveBlock, type LiveBlock } from '@ringwatch/history-blocks';
import { overlap } from '../block-transfer.ts';
import type { SealedHistory } from '../sealed-history.ts';
import { liveBlocksOf } from './folder-blocks.ts';
import { hasPendingDeletion, type HistorySupply, type PartitionPass } from './history-supply.ts';

/** The hosts of a local block that have one bucket, and its other hosts. */
interface Share {
  readonly bucket: string;
  readonly hostIds: readonly string[];
  readonly otherHostIds: readonly string[];
}

interface LocalBlocks {
  readonly history: SealedHistory;
  dropHosts(block: LiveBlock, hostIds: readonly string[]): Promise<unknown>;
}

export class BlockUploader implements HistorySupply {
  /** The index of the routes under which no host of a block has a bucket. */
  readonly #unrouted = new WeakMap<LiveBlock, number>();
  /** By bucket: the shared blocks that lacked some rows of a block. */
  readonly #uncovered = new WeakMap<LiveBlock, Map<string, string>>();

  /** @param knowsRoutes see `SealingGuards`. */
  constructor(
    private readonly sealed: LocalBlocks,
    private readonly knowsRoutes: (partition: number) => boolean,
  ) {}

  async transfer(pass: PartitionPass): Promise<number> {
    const { history } = this.sealed;
    let waitingFrom = Infinity;
    for (const block of history.blocksOf(pass.partition).toSorted((a, b) => a.rank - b.rank)) {
      const release = history.hold();
      const isWaiting = await this.#moveBlock(pass, block).finally(release);
      if (isWaiting) waitingFrom = Math.min(waitingFrom, block.startMs / 1_000);
    }
    return waitingFrom;
  }

  /** Whether a local block may have a host with a bucket. */
  async awaitsUpload(block: LiveBlock): Promise<boolean> {
    return !this.knowsRoutes(block.partition) || (await this.#findShares(block)).length > 0;
  }

  async #moveBlock(pass: PartitionPass, block: LiveBlock): Promise<boolean> {
    const shares = await this.#findShares(block);
    if (shares.length > 0) pass.onBacklog(block.startMs / 1_000);
    const moved: Share[] = [];
    for (const share of shares) {
      const work = (): Promise<boolean> =>
        pass.writer ? this.#upload(pass, block, share) : this.isCovered(pass, block, share);
      if (await pass.attempt(share.bucket, work)) moved.push(share);
    }
    const hostIds = moved.flatMap((share) => share.hostIds);
    if (moved[0] !== undefined)
      await pass.attempt(moved[0].bucket, () => this.sealed.dropHosts(block, hostIds));
    return moved.length < shares.length;
  }

  async #upload(pass: PartitionPass, block: LiveBlock, share: Share): Promise<boolean> {
    const folder = await pass.writer?.open(share.bucket);
    if (folder === undefined || !this.isCurrent(pass, block, share)) return false;
    const { blocks } = await folder
      .run({
        kind: 'upload',
        block: narrow(block, share),
        others: findOthers(pass, block, share),
        rank: folder.nextRank(),
      })
      .catch((error: unknown) => {
        if (isCorruption(error)) pass.context.onCorrupt(error.detail);
        throw error;
      });
    if (blocks.length > 0)
      await folder.commit(pass.partition, { kind: 'add', blocks: blocks.map(toLiveBlock) });
    return true;
  }

  /** Invariant 2. */
  async isCovered(pass: PartitionPass, block: LiveBlock, share: Share): Promise<boolean> {
    const others = findOthers(pass, block, share);
    if (others.length === 0 || !this.isCurrent(pass, block, share)) return false;
    if (others.some(({ digest, tombstones }) => digest === block.digest && tombstones.length === 0))
      return true;
    const compared = [pass.replica.state.routes.since, ...others.map(({ name }) => name)].join();
    const uncovered = this.#uncovered.get(block) ?? new Map<string, string>();
    if (uncovered.get(share.bucket) === compared) return false;
    const { isCovered = false } = await pass.context.run({
      kind: 'compare',
      block: narrow(block, share),
      others,
    });
    if (!isCovered) this.#uncovered.set(block, uncovered.set(share.bucket, compared));
    return isCovered;
  }

  /** Whether the block is still listed as it is, and has the tombstones of all deletions of these hosts. */
  isCurrent({ replica, partition }: PartitionPass, block: LiveBlock, { hostIds }: Share): boolean {
    const { mark } = replica.flush.flusher;
    if (mark === undefined || !this.sealed.history.blocksOf(partition).includes(block)) return false;
    return !hostIds.some((hostId) => hasPendingDeletion(replica.state, mark.flushed, hostId));
  }

  async #findShares(block: LiveBlock): Promise<Share[]> {
    const { history } = this.sealed;
    const routes = history.replicaOf(block.partition)?.state.routes;
    if (routes === undefined || routes.buckets.length === 0 || block.corruption !== undefined) return [];
    if (this.#unrouted.get(block) === routes.since) return [];
    // The scrubber reports an unreadable block.
    const hosts = await history.reader.hosts(block).catch(() => undefined);
    if (hosts === undefined) return [];
    const all = [...new Set([...hosts.imported.keys(), ...hosts.reported.keys()])];
    const shares = routes.buckets.flatMap((bucket) => {
      const hostIds = all.filter((hostId) => routes.bucketOf(hostId) === bucket);
      const otherHostIds = all.filter((hostId) => routes.bucketOf(hostId) !== bucket);
      return hostIds.length === 0 ? [] : { bucket, hostIds, otherHostIds };
    });
    if (shares.length === 0) this.#unrouted.set(block, routes.since);
    return shares;
  }
}

function narrow(block: LiveBlock, { otherHostIds }: Share): LiveBlock {
  return otherHostIds.length === 0
    ? block
    : { ...block, tombstones: [...block.tombstones, { hostIds: otherHostIds }] };
}

/** Returns the shared blocks that may stand in for the rows of a local block. */
function findOthers({ replica, context }: PartitionPass, block: LiveBlock, { hostIds }: Share): LiveBlock[] {
  // A replica that doubts its clock adds time to the retention, which the bucket need not match.
  const retentionMs = hostIds.reduce(
    (most, hostId) => Math.max(most, replica.reader.retentionMsOf(hostId)),
    0,
  );
  const lifetimeSeconds = Math.min(block.lifetimeSeconds, Math.floor(retentionMs / 1_000));
  const { catalogue, routes } = replica.state;
  return catalogue.folders
    .filter(
      ({ owner, bucket }) =>
        owner === context.clusterId && (routes.buckets.includes(bucket) || !replica.isLeading),
    )
    .flatMap(liveBlocksOf)
    .filter((other) => overlap(other, block) && other.corruption === undefined)
    .filter((other) => other.lifetimeSeconds >= lifetimeSeconds);
}
