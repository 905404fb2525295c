/**
 * The background work of a broker on shared buckets (docs/internals/history-blocks.md). It has a thread and a
 * schedule of its own, so a bucket that hangs delays no local work. Without a bucket, it sets no timer.
 */
import {
  runBlockJob,
  settledUntilMs,
  VERSIONING_WARNING,
  type Bucket,
  type BucketAddress,
  type BucketSet,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault, Semaphore, toFault, wallMsOf } from '@ringwatch/kernel';
import { ownBucketOf, ownerOfBucket, type BucketFolder } from '@ringwatch/partition';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { CatalogueReplica } from '../replica-ports.ts';
import { JobThread } from '../jobs/job-thread.ts';
import { adoptFolders, releaseFolders } from './adoption.ts';
import { detachBuckets, moveBlocks, type BlockMove } from './block-mover.ts';
import { BucketProbes, type BucketLocation } from './bucket-probes.ts';
import { Claim } from './claim.ts';
import { liveBlocksOf } from './folder-blocks.ts';
import type { HistorySupply, PartitionPass } from './history-supply.ts';
import { awaitsAdoption, followOwnBucket, isUnsettled } from './own-buckets.ts';
import { OwnerChallenges } from './owner-challenges.ts';
import { locate, PartitionWriter, type SharedImport } from './partition-writer.ts';
import type { SharedContext } from './shared-context.ts';

const PASS_EVERY_MS = 10_000;
/** An operator checks the health right after a start, or after choosing a bucket. */
const FIRST_PASS_MS = 1_000;

export interface SharedHistoryOptions extends Omit<SharedContext, 'probes' | 'run'> {
  /** The buckets that `history` reads. */
  readonly buckets: BucketSet;
  readonly supply: HistorySupply;
  readonly addressOf: (location: BucketLocation) => BucketAddress;
  /** A module that imports `@ringwatch/sealing/worker`. Without it, jobs run on the calling thread. */
  readonly workerUrl?: URL;
}

export interface BucketStatus {
  problem: Fault | undefined;
  /** The folders of this broker's partitions that wait for an adoption. */
  unadopted: number;
}

export class SharedHistory {
  /** By the name of each bucket in use: its state in the latest pass. */
  statuses: ReadonlyMap<string, Readonly<BucketStatus>> = new Map();
  /** How much settled history waits for a bucket. It falls only at the end of a pass. */
  backlogSeconds = 0;
  readonly #context: SharedContext;
  readonly #challenges: OwnerChallenges;
  /** The names of the buckets whose versioning was logged. */
  readonly #versioned = new Set<string>();
  readonly #thread: JobThread | undefined;
  /** By partition. */
  readonly #turns: readonly Semaphore[];
  readonly #writers = new Map<number, PartitionWriter>();
  /** Undefined until the start. */
  #isRunning: ((partition: number) => boolean) | undefined;
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  constructor(private readonly options: SharedHistoryOptions) {
    const { history, buckets, addressOf, workerUrl } = options;
    const thread = workerUrl && new JobThread(workerUrl, () => history.addresses);
    const run: SharedContext['run'] = async (job) => {
      if (this.#isStopped) throw new Fault('cancelled', 'the broker is stopping');
      return thread?.run(job) ?? runBlockJob(buckets, job);
    };
    this.#thread = thread;
    this.#context = { ...options, run, probes: new BucketProbes(buckets, addressOf, history.clock) };
    this.#turns = history.partitions.map(() => new Semaphore(1));
    const listOwned = (): Set<Bucket> =>
      new Set(this.#ownedFolders.map((folder) => this.#context.probes.open(folder)));
    this.#challenges = new OwnerChallenges({ ...options, clock: history.clock, listOwned });
  }

  /** The fault of the first failing bucket. */
  get problem(): Fault | undefined {
    return [...this.statuses.values()].find(({ problem }) => problem !== undefined)?.problem;
  }

  /** The shared blocks of the partitions that this broker leads, so that a sum counts each block once. */
  get ledBlocks(): LiveBlock[] {
    const { history } = this.options;
    const replicas = history.partitions.flatMap((partition) => history.replicaOf(partition) ?? []);
    return replicas.flatMap(({ isLeading, state }) =>
      isLeading ? state.catalogue.folders.flatMap(liveBlocksOf) : [],
    );
  }

  /** Call it with each new replica, before that replica reads or writes its targets. */
  attach(partition: number, replica: CatalogueReplica): void {
    const { history, logger } = this.options;
    let { folders } = replica.state.catalogue;
    const follow = (): void => {
      folders = replica.state.catalogue.folders;
      history.share(partition, replica, folders.flatMap(liveBlocksOf));
      this.#resolveAddresses(replica);
      this.#schedule();
    };
    follow();
    replica.reader.onApplied(({ entry }) => {
      if (entry.kind === 'settings') this.#schedule();
      const current = replica.state.catalogue.folders;
      if (current === folders) return;
      if (hasNewLifetimes(folders, current)) replica.reader.revisions.adopted();
      const released = folders.filter(({ id }) => !current.some((one) => one.id === id));
      const adopted = current.filter(
        ({ id, bucket, owner }) =>
          ownerOfBucket(bucket) !== undefined && folders.some((one) => one.id === id && one.owner !== owner),
      );
      const changed = [...released, ...adopted].flatMap(liveBlocksOf);
      follow();
      if (changed.length === 0) return;
      // Caches and summaries still have the history from before the change.
      replica.backfill.adopted(listRawHours(changed)).catch((error: unknown) => {
        logger.warn(
          { partition, error: toFault(error).message },
          'cannot remove the summaries of released or adopted blocks',
        );
      });
    });
  }

  /** @param isRunning whether this broker hosts the partition, and has applied its log. */
  start(isRunning: (partition: number) => boolean): void {
    this.#isRunning = isRunning;
    this.#schedule();
  }

  /** It does not wait for a pass, because a bucket may hang. An interrupted pass is like a crash. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelTimer?.();
    this.#challenges.stop();
    await this.#thread?.interrupt();
  }

  /** Runs one pass over all partitions. Never rejects. */
  async maintain(): Promise<void> {
    const { history, logger, probes } = this.#context;
    const statuses = new Map<string, BucketStatus>();
    let waitingFrom = Infinity;
    probes.expire();
    for (const [partition, { claim }] of this.#writers) if (!claim.isValid) this.#writers.delete(partition);
    for (const partition of history.partitions) {
      if (this.#isStopped || !history.usesBuckets(partition) || !(this.#isRunning?.(partition) ?? true))
        continue;
      try {
        waitingFrom = Math.min(
          waitingFrom,
          await this.#inTurn(partition, () => this.#pass(partition, statuses)),
        );
      } catch (error) {
        logger.debug(
          { partition, error: toFault(error).message },
          'cannot maintain the shared blocks; retrying',
        );
      }
    }
    for (const [bucket, { problem }] of this.#isStopped ? [] : statuses) {
      const wasFailing = this.statuses.get(bucket)?.problem !== undefined;
      if (problem && !wasFailing)
        logger.warn({ bucket, error: problem.detail }, 'a history bucket is failing; retrying');
      if (!problem && wasFailing) logger.info({ bucket }, 'a history bucket works again');
    }
    this.statuses = statuses;
    this.#warnOfVersioning();
    this.backlogSeconds = this.#secondsSettledSince(waitingFrom);
    await this.#thread?.release();
  }

  /** See `PartitionWriter.import`. @throws {Fault} `unavailable` / `not_leader`, as the next two methods. */
  importBlock(request: SharedImport): Promise<void> {
    return this.#asLeader(request.block.partition, (writer) => writer.import(request));
  }

  adopt(partition: number, bucket: string, isForced = false): Promise<LiveBlock[]> {
    const adoption = { bucket, isForced, challenges: this.#challenges };
    return this.#asLeader(partition, (writer) => adoptFolders(writer, adoption));
  }

  release(partition: number, bucket: string): Promise<LiveBlock[]> {
    return this.#asLeader(partition, (writer) => releaseFolders(writer, bucket));
  }

  /** See `moveBlocks`. */
  move(partition: number, move: BlockMove): Promise<number> {
    return this.#asLeader(partition, (writer) => moveBlocks(writer, move));
  }

  /** See `detachBuckets`. */
  async detach(partition: number): Promise<void> {
    if (this.options.history.usesBuckets(partition)) await this.#asLeader(partition, detachBuckets);
  }

  /** Resolves if the partition lists all blocks of its storage clusters. A leader adopts the missing ones. */
  async takeOver(partition: number): Promise<void> {
    const replica = this.options.history.replicaOf(partition) as CatalogueReplica;
    for (const bucket of replica.state.routes.clusters.map(ownBucketOf)) {
      this.#context.probes.expire();
      if (!(await awaitsAdoption(this.#context, partition, bucket))) continue;
      if (!replica.isLeading || (await isUnsettled(replica, bucket)))
        throw new Fault('unavailable', `partition ${partition} has not adopted its history blocks; retry`);
      await this.adopt(partition, bucket, true);
    }
  }

  /** Makes the next pass rewrite the blocks that have deleted rows. @returns their number. */
  rewriteDeleted(): number {
    const blocks = this.ledBlocks.filter(
      ({ tombstones, corruption }) => tombstones.length > 0 && corruption === undefined,
    );
    for (const writer of this.#writers.values())
      for (const { id } of writer.state.catalogue.folders) writer.writerOf(id).compactor.hasten(blocks);
    return blocks.length;
  }

  get #ownedFolders(): BucketFolder[] {
    const { history, clusterId } = this.options;
    const folders = history.partitions.flatMap((at) => history.replicaOf(at)?.state.catalogue.folders ?? []);
    return folders.filter(({ owner }) => owner === clusterId);
  }

  #warnOfVersioning(): void {
    const { probes, logger } = this.#context;
    for (const folder of this.#ownedFolders) {
      const { bucket } = folder;
      const { keepsVersions = false } = probes.open(folder);
      if (!keepsVersions || this.#versioned.has(bucket)) continue;
      this.#versioned.add(bucket);
      logger.warn({ bucket }, VERSIONING_WARNING);
    }
  }

  async #pass(partition: number, statuses: Map<string, BucketStatus>): Promise<number> {
    const context = this.#context;
    const replica = context.history.replicaOf(partition) as CatalogueReplica;
    this.#resolveAddresses(replica);
    const writer = replica.isLeading ? await this.#writerOf(partition) : undefined;
    const statusOf = (bucket: string): BucketStatus => {
      const status = statuses.getOrInsertComputed(bucket, () => ({ problem: undefined, unadopted: 0 }));
      return status;
    };
    const { routes, catalogue } = replica.state;
    const buckets = new Set([...routes.buckets, ...catalogue.folders.map(({ bucket }) => bucket)]);
    const skipped = new Set<string>();
    for (const bucket of buckets) if (await isUnsettled(replica, bucket)) skipped.add(bucket);
    const failed = new Set<string>();
    const record = async <T>(bucket: string, work: () => Promise<T>): Promise<T | undefined> => {
      const status = statusOf(bucket);
      if (skipped.has(bucket)) return undefined;
      try {
        return await work();
      } catch (error) {
        // A change of the leader is no fault of the bucket.
        if (writer !== undefined && !writer.claim.isValid) throw error;
        status.problem ??= toFault(error);
        failed.add(bucket);
        return undefined;
      }
    };
    const attempt: PartitionPass['attempt'] = async (bucket, work) =>
      failed.has(bucket) ? undefined : record(bucket, work);
    if (writer !== undefined)
      for (const bucket of buckets)
        await record(bucket, () => followOwnBucket(writer, bucket, this.#challenges));
    for (const bucket of replica.state.routes.buckets) {
      const found = (await record(bucket, async () => context.probes.check(locate(context, bucket)))) ?? [];
      const own = found.filter((folder) => folder.partition % this.#turns.length === partition);
      const unknown = own.filter(
        ({ id }) => !replica.state.catalogue.folders.some((known) => known.id === id),
      );
      if (writer !== undefined) statusOf(bucket).unadopted += unknown.length;
    }
    const onBacklog = (time: number): void => {
      this.backlogSeconds = Math.max(this.backlogSeconds, this.#secondsSettledSince(time));
    };
    const pass = { context, partition, replica, writer, attempt, onBacklog };
    const waitingFrom = await this.options.supply.transfer(pass);
    for (const folder of replica.state.catalogue.folders) {
      if (writer === undefined) await record(folder.bucket, () => context.probes.check(folder));
      else await record(folder.bucket, () => writer.maintain(folder));
      if (writer !== undefined && folder.owner !== context.clusterId) statusOf(folder.bucket).unadopted++;
    }
    return waitingFrom;
  }

  #secondsSettledSince(time: number): number {
    return Math.max(0, settledUntilMs(wallMsOf(this.options.history.clock)) / 1_000 - time);
  }

  #inTurn<T>(partition: number, work: () => Promise<T>): Promise<T> {
    return (this.#turns[partition] as Semaphore).run(work);
  }

  #asLeader<T>(partition: number, work: (writer: PartitionWriter) => Promise<T>): Promise<T> {
    this.#context.probes.expire();
    return this.#inTurn(partition, async () => work(await this.#writerOf(partition)));
  }

  async #writerOf(partition: number): Promise<PartitionWriter> {
    const known = this.#writers.get(partition);
    if (known?.claim.isValid) return known;
    const replica = this.options.history.replicaOf(partition);
    if (replica === undefined)
      throw new Fault('unavailable', `this broker does not lead partition ${partition}`, {
        reason: 'not_leader',
      });
    const writer = new PartitionWriter(this.#context, partition, await Claim.acquire(replica));
    this.#writers.set(partition, writer);
    return writer;
  }

  #resolveAddresses({ state }: CatalogueReplica): void {
    const { history, buckets, addressOf } = this.options;
    if (state.catalogue.folders.length === 0) return;
    const folders = { ...history.addresses.folders };
    for (const folder of state.catalogue.folders) folders[folder.id] = addressOf(folder);
    history.addresses = { ...history.addresses, folders };
    buckets.update(history.addresses);
  }

  #schedule(): void {
    const { history } = this.options;
    if (this.#isRunning === undefined || this.#isStopped || this.#cancelTimer !== undefined) return;
    if (this.statuses.size === 0 && !history.partitions.some((partition) => history.usesBuckets(partition)))
      return;
    this.#challenges.start();
    const pass = async (): Promise<void> => {
      await this.maintain();
      this.#cancelTimer = undefined;
      this.#schedule();
    };
    const delayMs = this.statuses.size === 0 ? FIRST_PASS_MS : PASS_EVERY_MS;
    this.#cancelTimer = history.clock.after(delayMs, () => void pass());
  }
}

/** Whether a block has got another retention, which cached results do not reflect. */
function hasNewLifetimes(before: readonly BucketFolder[], after: readonly BucketFolder[]): boolean {
  const known = new Map(before.flatMap(liveBlocksOf).map((block) => [block.name, block.lifetimeSeconds]));
  return after
    .flatMap(liveBlocksOf)
    .some(({ name, lifetimeSeconds }) => (known.get(name) ?? lifetimeSeconds) !== lifetimeSeconds);
}

/** Returns the starts of the hours of raw blocks, in Unix seconds. */
function listRawHours(blocks: readonly LiveBlock[]): number[] {
  const hours = new Set<number>();
  for (const { startMs, endMs } of blocks.filter(({ resolution }) => resolution === 'raw'))
    for (let ms = hourStartMs(startMs); ms < endMs; ms += HOUR_MS) hours.add(ms / 1_000);
  return [...hours];
}
