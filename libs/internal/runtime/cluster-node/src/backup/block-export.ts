/**
 * Serves the blocks of this broker's replicas to an incremental backup. It holds nothing between requests: a
 * backup that misses a replaced block lists the partition again.
 */
import { addTombstones, settledUntilMs, type ByteRange, type LiveBlock } from '@ringwatch/history-blocks';
import { Fault, isSystemHost, TimeSlices, type Clock } from '@ringwatch/kernel';
import { isReadable, type PartitionReplica } from '@ringwatch/replica';
import type { SealedHistory } from '@ringwatch/sealing';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import { UnsealedHistory, type UnsealedHost } from './unsealed-history.ts';

/** A response describes at most this many losses. */
const LOSSES_MAX = 20;

export interface BlockExportOptions {
  readonly partitions: Pick<ReplicaSet, 'replica' | 'serves'>;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly history: SealedHistory;
  readonly clock: Clock;
}

/** All acknowledged history is in `blocks`, in `unsealed`, or from `settledUntil` (Unix seconds) on. */
export interface PartitionListing {
  /** Their tombstones include the deletions that the store has yet to apply. */
  readonly blocks: LiveBlock[];
  readonly unsealed: UnsealedHost[];
  readonly settledUntil: number;
  readonly losses: string[];
}

export class BlockExport {
  constructor(private readonly options: BlockExportOptions) {}

  /** @throws {Fault} `unavailable` if the replica is not up to date, or a store cannot be read. */
  async list(partition: number): Promise<PartitionListing> {
    const { partitions, readIndex, history, clock } = this.options;
    const replica = partitions.replica(partition);
    this.#checkServing(partition, replica);
    const [gap] = await readIndex.catchUp(partition);
    if (gap !== undefined) throw new Fault('unavailable', gap.why);
    const slices = new TimeSlices(clock);
    const settledUntil = settledUntilMs(clock.nowMs()) / 1_000;
    const search = new UnsealedHistory(replica.reader, settledUntil, () => slices.pause());
    const unsealed: (UnsealedHost | undefined)[] = [];
    for (const host of Array.from(replica.state.hosts.values())) {
      if (isSystemHost(host.hostId)) continue;
      if (host.latestSchema !== undefined) unsealed.push(await search.find(host, 'reported'));
      if (host.samples !== undefined) unsealed.push(await search.find(host, 'imported'));
    }
    this.#checkServing(partition, replica);
    return {
      blocks: await this.#listBlocks(partition, replica, slices).finally(history.hold()),
      unsealed: unsealed.filter((host) => host !== undefined),
      settledUntil,
      losses: [...search.losses].slice(0, LOSSES_MAX),
    };
  }

  /** @throws {Fault} `not_found` / `block_replaced`, `failed_precondition` / `block_unreadable`. */
  async read(partition: number, name: string, range: ByteRange): Promise<Uint8Array> {
    const { history } = this.options;
    const block = history.readableOf(partition).find((listed) => listed.name === name);
    if (block === undefined) {
      const detail = `partition ${partition} does not list the requested block; list its blocks again`;
      throw new Fault('not_found', detail, { reason: 'block_replaced' });
    }
    if (range.offset + range.size > block.bytes)
      throw new Fault('out_of_range', `cannot read beyond the ${block.bytes} bytes of ${name}`);
    // Whole blocks would displace the indexes in the cache.
    const [bytes] = await history.reader.bucket
      .read(name, [range])
      .catch(rejectUnreadable)
      .finally(history.hold());
    return bytes as Uint8Array;
  }

  /** With Redis, only the leader knows which windows and deletions the store has. */
  #checkServing(partition: number, replica: Pick<PartitionReplica, 'flush'>): void {
    const { partitions } = this.options;
    if (partitions.serves(partition) && partitions.replica(partition) === replica && replica.flush.isFlushing)
      return;
    throw new Fault('unavailable', `this broker cannot list partition ${partition}; use another replica`);
  }

  /** The catalogue and the pending deletions are read in one tick, so each deletion is in one of them. */
  async #listBlocks(
    partition: number,
    { state, targets }: Pick<PartitionReplica, 'state' | 'targets'>,
    slices: TimeSlices,
  ): Promise<LiveBlock[]> {
    const { history } = this.options;
    const stored = new Set(Array.from(state.hosts.values(), ({ hostId }) => hostId));
    for (const hostId of state.forgotten.keys())
      if (!targets.historiesOf(hostId).every((tier) => isReadable(hostId, tier, state)))
        stored.delete(hostId);
    const { deletedIndex } = targets;
    const pending = [...stored].flatMap((hostId) =>
      state.seriesDeletions.pendingTombstones(deletedIndex, hostId),
    );
    const blocks: LiveBlock[] = [];
    for (const block of history.readableOf(partition)) {
      const hosts = await history.reader.hosts(block).catch((error: unknown) => {
        // The copy of the block reports the fault, unless the backup already has the block.
        if (!(error instanceof Fault)) throw error;
      });
      const all = new Set(
        hosts ? [...hosts.imported.keys(), ...hosts.reported.keys()] : state.forgotten.keys(),
      );
      const hostIds = [...all].filter((hostId) => !stored.has(hostId) && !isSystemHost(hostId));
      blocks.push(...addTombstones([block], hostIds.length === 0 ? pending : [...pending, { hostIds }]));
      await slices.pause();
    }
    return blocks;
  }
}

/** A response would hide the details of `data_loss`, and a bucket's outage would pass for the broker's. */
function rejectUnreadable(error: unknown): never {
  if (!(error instanceof Fault)) throw error;
  throw new Fault('failed_precondition', error.detail, { reason: 'block_unreadable' });
}
