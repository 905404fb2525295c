/**
 * The blocks of all partitions of one broker, and the lifetime of the local objects. Readers also see the
 * blocks in shared buckets, which the partitions' logs list.
 *
 * 1. A block that leaves the catalogue is deleted after the reads that began before have ended.
 * 2. An object that no catalogue lists is deleted only after the catalogue has been stored again.
 */
import { randomUUID } from 'node:crypto';
import { xxh32 } from '@ringwatch/hash-ring';
import {
  BlockReader,
  deleteBlock,
  minuteBlockOf,
  ownerNameOf,
  parseBlockName,
  PARTIAL_SUFFIX,
  type BlockOrigin,
  type BlockView,
  type Bucket,
  type BucketMap,
  type Catalogue,
  type CatalogueChange,
  type LiveBlock,
  type Tombstone,
} from '@ringwatch/history-blocks';
import { TimeSlices, toFault, type Clock } from '@ringwatch/kernel';
import type { BlockHint, BlockMark } from '@ringwatch/metrics';
import type { CatalogueReplica } from './replica-ports.ts';
import { mayHaveHosts } from './block-hosts.ts';
import { ExpiredWrites } from './expired-writes.ts';
import { NO_POLICIES, type RetentionPolicies } from './retention/retention-policy.ts';

/** For the reads on the main thread. The query thread has a cache of its own. */
const INDEX_CACHE_BYTES = 32 * 1024 * 1024;

export interface SealedHistoryOptions {
  readonly bucket: Bucket;
  readonly partitionCount: number;
  /** By partition. Empty with Redis, which has no local blocks. */
  readonly catalogues: readonly Catalogue[];
  readonly clock: Clock;
}

export class SealedHistory {
  readonly reader: BlockReader;
  readonly clock: Clock;
  readonly partitions: readonly number[];
  /** The names of the blocks that are being copied from another broker. */
  readonly arriving = new Set<string>();
  readonly expiredWrites = new ExpiredWrites();
  retention: RetentionPolicies = NO_POLICIES;
  /** Returns the time before which a shortened retention lets hourly blocks go, in Unix milliseconds. */
  deletableRollupsMs = async (_nowMs: number): Promise<number> => 0;
  /** Lets another thread open the blocks. */
  addresses: BucketMap = { folders: {} };
  /** By partition. The memory of a replica must return when its partition is dropped. */
  readonly #shared = new Map<number, { replica: WeakRef<CatalogueReplica>; blocks: readonly LiveBlock[] }>();
  readonly #owner = randomUUID();
  /** Rises with every change of any catalogue. */
  #generation = 0;
  /** By partition: the blocks as of {@link #generation}. */
  readonly #listed: (readonly LiveBlock[])[];
  /** By name: the generation that listed or retired a block. The blocks of an earlier process have 0. */
  readonly #listedAt = new Map<string, number>();
  readonly #retiredAt = new Map<string, number>();
  readonly #holds = new Set<{ readonly generation: number }>();
  readonly #writes = new Set<Promise<unknown>>();
  /** By partition. It rises when windows have been deleted. */
  readonly #deletions: number[];
  #usesLocal: boolean;

  constructor(private readonly options: SealedHistoryOptions) {
    this.reader = new BlockReader(options.bucket, INDEX_CACHE_BYTES);
    this.clock = options.clock;
    this.#usesLocal = options.catalogues.length > 0;
    this.partitions = Array.from({ length: options.partitionCount }, (_, partition) => partition);
    this.#listed = options.catalogues.map(({ blocks }) => blocks);
    this.#deletions = this.partitions.map(() => 0);
  }

  get mark(): BlockMark {
    return { owner: this.#owner, generation: this.#generation };
  }

  /** False with Redis until a partition of this broker has used a bucket. */
  get hasBucket(): boolean {
    const { local, folders } = this.addresses;
    return (this.#usesLocal && local !== undefined) || Object.keys(folders).length > 0;
  }

  get rawBlocks(): LiveBlock[] {
    return this.#listed.flatMap((blocks) => blocks.filter(({ resolution }) => resolution === 'raw'));
  }

  /** The blocks that have left the catalogue, and whose objects still exist. */
  get retiredCount(): number {
    return this.#retiredAt.size;
  }

  partitionOf(hostId: string): number {
    return xxh32(hostId) % this.partitions.length;
  }

  replicaOf(partition: number): CatalogueReplica | undefined {
    return this.#shared.get(partition)?.replica.deref();
  }

  /** Whether the partition has, or may get, blocks in a shared bucket. */
  usesBuckets(partition: number): boolean {
    const state = this.replicaOf(partition)?.state;
    return state !== undefined && (state.catalogue.folders.length > 0 || state.routes.buckets.length > 0);
  }

  /**
   * Returns the hosts in the partition's readable blocks, each with the time of its last row in Unix ms.
   * @throws {Fault} `unavailable` if a bucket is.
   */
  async listHosts(partition: number, origin: BlockOrigin): Promise<Map<string, number>> {
    const lastTimesMs = new Map<string, number>();
    const release = this.hold();
    try {
      for (const block of this.readableOf(partition)) {
        const hosts = await this.reader.hosts(block).catch((error: unknown) => {
          if (toFault(error).code === 'unavailable') throw error;
        });
        for (const [hostId, { lastMs }] of hosts?.[origin] ?? [])
          lastTimesMs.set(hostId, Math.max(lastMs, lastTimesMs.get(hostId) ?? 0));
      }
    } finally {
      release();
    }
    return lastTimesMs;
  }

  /** Replaces the shared blocks of a partition. */
  share(partition: number, replica: CatalogueReplica, blocks: readonly LiveBlock[]): void {
    const gone = new Set(this.#shared.get(partition)?.blocks.map(({ name }) => name));
    this.#generation++;
    this.#shared.set(partition, { replica: new WeakRef(replica), blocks });
    for (const { name } of blocks) {
      if (!gone.has(name)) this.#listedAt.set(name, this.#generation);
      gone.delete(name);
    }
    for (const name of gone) {
      this.#listedAt.delete(name);
      this.reader.forget(name);
    }
  }

  /** Excludes the local blocks from reads and deletions, once Redis has their history. Their files stay. */
  ignoreLocalBlocks(): void {
    this.#usesLocal = false;
    this.#generation++;
  }

  viewOf(partition: number): Pick<BlockView, 'buckets' | 'blocks' | 'mark'> {
    return { buckets: this.addresses, blocks: this.readableOf(partition), mark: this.mark };
  }

  /** Returns the local blocks. */
  blocksOf(partition: number): readonly LiveBlock[] {
    return this.#listed[partition] ?? [];
  }

  /** Returns the local and the shared blocks. The mark of another process skips nothing. */
  readableOf(partition: number, skips?: BlockHint['skips']): readonly LiveBlock[] {
    const shared = this.#shared.get(partition)?.blocks ?? [];
    const local = this.#usesLocal ? this.blocksOf(partition) : [];
    const blocks = shared.length === 0 ? local : [...shared, ...local];
    if (skips === 'all') return [];
    if (skips?.owner !== this.#owner) return blocks;
    return blocks.filter(({ name }) => (this.#listedAt.get(name) ?? 0) > skips.generation);
  }

  isListed({ partition, name }: Pick<LiveBlock, 'partition' | 'name'>): boolean {
    return this.blocksOf(partition).some((block) => block.name === name);
  }

  nextRank(partition: number): number {
    return this.blocksOf(partition).reduce((highest, { rank }) => Math.max(highest, rank), 0) + 1;
  }

  /** Keeps the objects of all blocks that are listed from now on, until the returned function is called. */
  hold(): () => void {
    const hold = { generation: this.#generation };
    this.#holds.add(hold);
    return () => void this.#holds.delete(hold);
  }

  /** Whether a read that began before the generation is still running. */
  isHeld(generation: number): boolean {
    return [...this.#holds].some((hold) => hold.generation < generation);
  }

  async commit(partition: number, change: CatalogueChange): Promise<void> {
    const catalogue = this.options.catalogues[partition] as Catalogue;
    await catalogue.commit(change);
    this.#generation++;
    const before = new Set(this.blocksOf(partition).map(({ name }) => name));
    const after = new Set(catalogue.blocks.map(({ name }) => name));
    this.#listed[partition] = catalogue.blocks;
    for (const name of after) if (!before.has(name)) this.#listedAt.set(name, this.#generation);
    const outputs = change.kind === 'merge' || change.kind === 'roll-up' ? change.outputs : [];
    for (const name of [...before, ...outputs.map((block) => block.name)]) {
      if (after.has(name)) continue;
      this.#listedAt.delete(name);
      this.#retiredAt.set(name, this.#generation);
    }
  }

  /** Deletes the objects of the retired blocks that no read holds. */
  async deleteRetired(): Promise<void> {
    for (const [name, generation] of this.#retiredAt) {
      if (this.isHeld(generation)) return;
      await deleteBlock(this.options.bucket, name);
      this.#retiredAt.delete(name);
      this.reader.forget(name);
    }
  }

  /** Deletes what a crash or a failed job has left. No job may be running. */
  async deleteUnlisted(partition: number): Promise<void> {
    const { bucket } = this.options;
    const all = await bucket.list(String(partition));
    const objects = all.filter(({ name }) => !this.arriving.has(name.replace(PARTIAL_SUFFIX, '')));
    const blocks = this.blocksOf(partition).flatMap((block) => [block, minuteBlockOf(block) ?? block]);
    const listed = new Set(blocks.map(({ name }) => name));
    const unlisted = objects.filter(({ name }) => {
      const owner = ownerNameOf(name);
      return parseBlockName(owner) && !listed.has(name) && !this.#retiredAt.has(owner);
    });
    for (const { name } of objects) if (name.endsWith(`.block${PARTIAL_SUFFIX}`)) await bucket.delete(name);
    if (unlisted.length > 0) await this.commit(partition, { kind: 'remove', names: [] });
    for (const { name } of unlisted) await bucket.delete(name);
  }

  /** Runs a write that checks the blocks first and the windows afterwards. */
  writing<T>(write: () => Promise<T>): Promise<T> {
    const running = write();
    this.#writes.add(running);
    return running.finally(() => this.#writes.delete(running));
  }

  /** A sealed window must stay until the writes that have not seen its block have ended. */
  async awaitWrites(): Promise<void> {
    await Promise.allSettled(this.#writes);
  }

  /** Returns a function that tells whether a deletion has touched the partition since this call. */
  watchDeletions(partition: number): () => boolean {
    const count = this.#deletions[partition];
    return () => this.#deletions[partition] !== count;
  }

  /**
   * Deletes data from the windows, and then hides it in local blocks. The caller must not write the partition
   * meanwhile, and must repeat the call after a failure.
   */
  async delete(
    partition: number,
    tombstones: readonly Tombstone[],
    deleteWindows: () => Promise<void>,
  ): Promise<void> {
    await deleteWindows();
    if (!this.#usesLocal) return;
    await this.#stopSealing(partition);
    for (const tombstone of tombstones) {
      const unaffected = await this.#findUnaffected(partition, tombstone);
      if (this.blocksOf(partition).every(({ name }) => unaffected.has(name))) continue;
      await this.commit(partition, { kind: 'delete', tombstone, unaffected: [...unaffected] });
    }
  }

  /** Removes all blocks of a partition whose windows have been deleted. */
  async drop(partition: number): Promise<void> {
    await this.#stopSealing(partition);
    // A running job may replace some of the names.
    while (this.blocksOf(partition).length > 0)
      await this.commit(partition, {
        kind: 'remove',
        names: this.blocksOf(partition).map(({ name }) => name),
      });
    await this.deleteRetired();
  }

  /** Voids the seals that have read windows, and waits for a seal that is being committed. */
  async #stopSealing(partition: number): Promise<void> {
    (this.#deletions[partition] as number)++;
    await this.commit(partition, { kind: 'remove', names: [] });
  }

  async #findUnaffected(partition: number, { hostIds }: Tombstone): Promise<Set<string>> {
    const unaffected = new Set<string>();
    const slices = new TimeSlices(this.clock, () => true);
    for (const block of hostIds === undefined ? [] : this.blocksOf(partition)) {
      if (!(await mayHaveHosts(this.reader, block, hostIds))) unaffected.add(block.name);
      await slices.pause();
    }
    return unaffected;
  }
}
