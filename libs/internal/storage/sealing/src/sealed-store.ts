/** An embedded store with its history blocks, which lie in the store's folder. */
import { join } from 'node:path';
import {
  BucketSet,
  openBucket,
  runBlockJob,
  totalBytes,
  totalMinuteBytes,
  type BlockView,
  type Bucket,
  type BucketAddress,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { alignedDelayMs, Fault, Semaphore } from '@ringwatch/kernel';
import {
  spareBytesIn,
  targetOf,
  type EmbeddedDatabase,
  type EmbeddedStore,
  type RetentionState,
  type TargetScope,
} from '@ringwatch/metrics-store';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { BlockTransfer } from './block-transfer.ts';
import { EmbeddedWindows } from './embedded-windows.ts';
import { JobThread, type JobRunner } from './jobs/job-thread.ts';
import { Maintenance, type MaintenanceOptions } from './jobs/maintenance.ts';
import { openCatalogues } from './open-catalogues.ts';
import { SealedHistory } from './sealed-history.ts';
import { BlockUploader } from './buckets/block-uploader.ts';
import { sealedEndMs } from './target/host-blocks.ts';
import type { SealedParts } from './target/build-target.ts';

export const BLOCKS_FOLDER = 'blocks';
const TICK_MS = 1_000;

/** The facts from the broker's logs that decide whether history may be sealed or deleted. */
export interface SealingGuards {
  /** Whether new blocks may be written. */
  isAllowed(): boolean;
  /** The partition's log has no unflushed data before the returned time, in Unix seconds. 0 if unknown. */
  unflushedFrom(partition: number): number;
  /** False while a starting replica may have a route with a bucket in the part of its log that it lacks. */
  knowsRoutes(partition: number): boolean;
}

export interface SealedStoreOptions {
  readonly store: EmbeddedStore;
  readonly partitionCount: number;
  readonly guards: SealingGuards;
  /** A module that imports `@ringwatch/sealing/worker`. Without it, jobs run on the calling thread. */
  readonly workerUrl?: URL;
  /** The retention of a host's history, for which a loss is reported. Default: that of rollups. */
  readonly retentionMs?: (hostId: string) => number;
  readonly onCorrupt?: (detail: string) => void;
  /** Default: the free space of the disk, less a reserve for the log. */
  readonly spareBytes?: () => Promise<number>;
  /** If set, the store's size limit follows the disk. */
  readonly measureDisk?: MaintenanceOptions['measureDisk'];
  /** Lets tests inject faults. */
  readonly wrapBucket?: (bucket: Bucket, address: BucketAddress) => Bucket;
}

export class SealedStore {
  /** While a shared bucket fails, a store above its size limit refuses writes. */
  isBucketFailing = (): boolean => false;
  readonly uploader: BlockUploader;
  readonly transfer: BlockTransfer;
  readonly #database: EmbeddedDatabase;
  readonly #retention: RetentionState;
  readonly #windows: EmbeddedWindows;
  readonly #maintenance: Maintenance;
  readonly #turn = new Semaphore(1);
  readonly #pauses = new Set<{ readonly partition: number }>();
  #cancelTick: (() => void) | undefined;
  #isStopped = false;

  private constructor(
    private readonly options: SealedStoreOptions,
    readonly buckets: BucketSet,
    readonly history: SealedHistory,
  ) {
    const { store, guards, workerUrl, onCorrupt = () => undefined } = options;
    const { database, tables, retention } = store.parts;
    const inline: JobRunner = {
      run: (job) => runBlockJob(history.reader.bucket, job),
      release: async () => undefined,
      interrupt: async () => undefined,
    };
    const runner = workerUrl === undefined ? inline : new JobThread(workerUrl, () => history.addresses);
    this.transfer = new BlockTransfer(history, join(database.folder, BLOCKS_FOLDER), (job) =>
      runner.run(job),
    );
    this.uploader = new BlockUploader(this, (partition) => guards.knowsRoutes(partition));
    this.#database = database;
    this.#retention = retention;
    this.#windows = new EmbeddedWindows(tables);
    const maintenance = new Maintenance({
      store,
      history,
      onCorrupt,
      windows: this.#windows,
      logger: database.logger,
      runner,
      spareBytes: options.spareBytes ?? (() => spareBytesIn(database.folder)),
      measureDisk: options.measureDisk,
      awaitsUpload: (block) => this.uploader.awaitsUpload(block),
      isAllowed: () => guards.isAllowed(),
      unflushedFrom: (partition) => guards.unflushedFrom(partition),
      retentionMs: options.retentionMs ?? (() => ROLLUP_RETENTION_MS),
      isPaused: (partition) => this.#isPaused(partition),
    });
    this.#maintenance = maintenance;
    retention.sealed = {
      get hasBacklog() {
        return maintenance.hasBacklog;
      },
      get rawBytes() {
        return totalBytes(history.rawBlocks);
      },
      get oldest() {
        return history.rawBlocks.reduce((oldest, { startMs }) => Math.min(oldest, startMs / 1_000), Infinity);
      },
      bytesOf: (partition) => totalBytes(history.blocksOf(partition)),
      drop: (partition) => history.drop(partition),
      copyTo: (folder) => this.transfer.linkInto(join(folder, BLOCKS_FOLDER)),
    };
  }

  /** Call it right after the store has opened. It takes over the store's background work. */
  static async open(options: SealedStoreOptions): Promise<SealedStore> {
    const { database, retention } = options.store.parts;
    const address: BucketAddress = { kind: 'folder', path: join(database.folder, BLOCKS_FOLDER) };
    const { partitionCount, wrapBucket = (plain) => plain } = options;
    const addresses = { local: address, folders: {} };
    const bucket = new BucketSet({ open: (one) => wrapBucket(openBucket(one), one) });
    bucket.update(addresses);
    retention.isMaintained = false;
    const catalogues = await openCatalogues(database, bucket, partitionCount);
    const history = new SealedHistory({ bucket, partitionCount, catalogues, clock: database.clock });
    history.addresses = addresses;
    const sealed = new SealedStore(options, bucket, history);
    await sealed.#maintenance.checkAtStart();
    return sealed;
  }

  /** The fault that keeps the background work from completing. */
  get problem(): Fault | undefined {
    return this.#maintenance.problem;
  }

  get bytes(): number {
    const blocks = this.history.partitions.flatMap((partition) => this.history.blocksOf(partition));
    return totalBytes(blocks) + totalMinuteBytes(blocks);
  }

  /** How much settled history is not sealed yet. */
  get backlogSeconds(): number {
    if (!this.options.guards.isAllowed()) return 0;
    return Math.max(0, this.#maintenance.settledUntil - this.#windows.oldest('raw'));
  }

  /** Returns the end of the raw history, or undefined if there is none. */
  findEndMs(): number | undefined {
    const endMs = Math.max(this.#windows.findEnd() * 1_000, sealedEndMs(this.history.rawBlocks));
    return endMs > 0 ? endMs : undefined;
  }

  /** Returns the parts of a partition's target, for `buildTarget`. */
  targetParts(slots: Semaphore, scope: TargetScope): SealedParts {
    const { history } = this;
    const { store, guards } = this.options;
    const { partition } = scope;
    const deleteSealed: TargetScope['deleteSealed'] = (...deletion) => history.delete(partition, ...deletion);
    const viewBlocks = (): BlockView => ({
      ...history.viewOf(partition),
      unsealedFrom: (resolution) => this.#windows.oldest(resolution),
      unrolledFrom: history.expiredWrites.rangeOf(partition).start,
      keptSince: this.#retention.keptSince,
    });
    return {
      windows: targetOf({ store, slots }, { ...scope, deleteSealed }),
      summaries: { store, scope },
      blocks: {
        history,
        partition,
        viewBlocks,
        isSealing: () => guards.isAllowed(),
        checkCapacity: () => this.#checkCapacity(),
      },
    };
  }

  #checkCapacity(): void {
    const { bytesMax } = this.#retention;
    if (!this.isBucketFailing() || this.#retention.historyBytes <= bytesMax) return;
    const detail =
      `cannot write history: the store has reached its limit of ${bytesMax} bytes while a bucket is ` +
      'failing; repair the bucket, enlarge the disk, raise --store-bytes-max (RINGWATCH_STORE_BYTES_MAX) ' +
      'if it is set, or shorten the retention and run ringwatch retention apply';
    throw new Fault('resource_exhausted', detail);
  }

  /** Removes some hosts from a local block, unless the block has been replaced or is being repaired. */
  dropHosts(block: LiveBlock, hostIds: readonly string[]): Promise<void> {
    return this.#turn.run(async () => {
      if (this.history.isListed(block) && !this.#isPaused(block.partition))
        await this.#maintenance.dropHosts(block, hostIds);
    });
  }

  #isPaused(partition: number): boolean {
    return [...this.#pauses].some((pause) => pause.partition === partition);
  }

  /** Makes the next pass verify the data that a read has found corrupt. */
  suspect(finding: string): void {
    this.#maintenance.suspect(finding);
  }

  /** The readable blocks that still have deleted rows. */
  get tombstonedBlocks(): LiveBlock[] {
    const blocks = this.history.partitions.flatMap((partition) => this.history.blocksOf(partition));
    return blocks.filter(({ tombstones, corruption }) => tombstones.length > 0 && corruption === undefined);
  }

  /** Rewrites those blocks without the usual delay. @returns the number of files with deleted rows. */
  rewriteDeleted(): number {
    const { tombstonedBlocks } = this;
    const count = tombstonedBlocks.length + this.history.retiredCount;
    if (count > 0) this.#maintenance.hasten(tombstonedBlocks);
    return count;
  }

  /** Starts no seal or merge of the partition until the returned function is called. */
  pause(partition: number): () => void {
    const pause = { partition };
    this.#pauses.add(pause);
    return () => void this.#pauses.delete(pause);
  }

  /** Runs one pass of the background work, after a running pass. */
  maintain(): Promise<void> {
    return this.#turn.run(() => this.#maintenance.pass());
  }

  start(): void {
    if (this.#isStopped) return;
    this.#cancelTick = this.#database.clock.after(alignedDelayMs(this.#database.clock, TICK_MS), () => {
      if (this.#database.transactions.isBroken) return;
      if (this.#maintenance.isDue) void this.maintain().then(() => this.start());
      else this.start();
    });
  }

  /** Call it before the store closes. Reads and writes keep working. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelTick?.();
    await this.#maintenance.interrupt();
    await this.#turn.run(async () => undefined);
  }
}
