/**
 * The background work of an embedded store with blocks, one task at a time.
 *
 * 1. Expired windows are swept only when no settled window waits, so every sample gets its rollups.
 * 2. The size limit applies after sealing, which shrinks the history. So a conversion evicts nothing.
 * 3. While sealing is not allowed, or fails, the store keeps its windows as it does without blocks.
 * 4. After a start, an expired block waits for the rest of its hours, which may still be in the log.
 * 5. A block that waits for a shared bucket is not evicted, and makes no other block go.
 * 6. Expiry follows the guarded time. Sealing, rollups and the size limit follow the wall clock.
 * 7. Minute blocks use only the room that raw history leaves.
 */
import {
  planEviction,
  planMinutes,
  settledUntilMs,
  totalBytes,
  totalMinuteBytes,
  type BlockJob,
  type JobResult,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault, toFault, wallMsOf } from '@ringwatch/kernel';
import {
  clampEviction,
  compact,
  misdatedFromMs,
  recordEviction,
  type EmbeddedStore,
  type StoreParts,
} from '@ringwatch/metrics-store';
import { hourStartMs } from '@ringwatch/samples';
import type { EmbeddedWindows } from '../embedded-windows.ts';
import { Compactor } from './compactor.ts';
import { planDiskLimit, type DiskShare } from './disk-limit.ts';
import type { JobRunner } from './job-thread.ts';
import { MinuteBuilder } from './minute-builder.ts';
import { Scrubber } from './scrubber.ts';
import { Sealer, type JobContext } from './sealer.ts';
import { WindowScrubber } from './window-scrubber.ts';
import { BlockRetention } from '../retention/block-retention.ts';

const PASS_EVERY_MS = 10_000;
/** While every pass finds windows, as during a backfill, blocks are compacted only this often. */
const COMPACT_EVERY_MS = 600_000;
/** A block has at most this size, and this part of its partition's share of the size limit. */
const BLOCK_MAX = { bytes: 512 * 1024 * 1024, part: 0.1 };
/** Sealing an hour frees less of the database file than this. A conversion or a backfill frees more. */
const FREE_MIN = { fraction: 0.5, bytes: 2 * 1024 * 1024 };
/** A pass that starts further behind logs its progress. */
const CONVERSION_SECONDS = 86_400;
/** A flush of the default window takes less. The limit frees the disk of a broker that cannot flush. */
const AWAIT_LOG_MS_MAX = 1_800_000;

export interface MaintenanceOptions extends Omit<JobContext, 'run'> {
  readonly store: EmbeddedStore;
  readonly windows: EmbeddedWindows;
  readonly runner: JobRunner;
  readonly isAllowed: () => boolean;
  /** The partition's log has no unflushed data before the returned time, in Unix seconds. */
  readonly unflushedFrom: (partition: number) => number;
  readonly retentionMs: (hostId: string) => number;
  readonly awaitsUpload: (block: LiveBlock) => Promise<boolean>;
  /** The disk space that blocks may use. */
  readonly spareBytes: () => Promise<number>;
  /** If set, the store's size limit follows the disk. */
  readonly measureDisk: (() => Promise<DiskShare>) | undefined;
}

export class Maintenance {
  /** The first fault of the latest pass. */
  problem: Fault | undefined;
  readonly #scrubber: Scrubber;
  readonly #windowScrubber: WindowScrubber;
  readonly #parts: StoreParts;
  readonly #sealer: Sealer;
  readonly #compactor: Compactor;
  readonly #minutes: MinuteBuilder;
  readonly #retention: BlockRetention;
  /** Monotonic times. */
  readonly #startedMs: number;
  #passedMs = -Infinity;
  #compactedMs: number;
  /** The size of the history that no eviction undercuts. */
  #historyBytesMin = 0;
  #canSeal = true;
  #hasLeftovers = true;
  #hasFreePages = true;
  readonly #stop = new AbortController();

  constructor(private readonly options: MaintenanceOptions) {
    const context: JobContext = { ...options, run: (job, bytes) => this.#run(job, bytes) };
    this.#parts = options.store.parts;
    this.#minutes = new MinuteBuilder(context);
    this.#scrubber = new Scrubber(context, this.#minutes);
    this.#windowScrubber = new WindowScrubber(context, this.#parts, options.windows, options.retentionMs);
    this.#sealer = new Sealer(context, options.windows, (...corrupt) =>
      this.#windowScrubber.quarantine(...corrupt),
    );
    this.#compactor = new Compactor(context, options.store.windowSeconds);
    this.#retention = new BlockRetention({
      ...context,
      policyOf: (partition) => options.history.retention.policyOf(partition),
    });
    this.#startedMs = this.#parts.database.clock.monotonicMs();
    this.#compactedMs = this.#startedMs;
  }

  /** The windows that end by this time are settled. Unix seconds. */
  get settledUntil(): number {
    return settledUntilMs(wallMsOf(this.#parts.database.clock)) / 1_000;
  }

  /** Whether settled windows wait for a pass that is expected to seal them. */
  get hasBacklog(): boolean {
    const { chunks, oldestWindow, windowSeconds } = this.#parts.tables;
    // A store that has been sealing continues as soon as the broker has read its cluster version.
    const isSealing = this.options.isAllowed() || chunks.checkedSerial < Infinity;
    return isSealing && this.#canSeal && oldestWindow + windowSeconds <= this.settledUntil;
  }

  get isDue(): boolean {
    const isUrgent = this.problem === undefined && (this.#isOverLimit || !this.options.isAllowed());
    return isUrgent || this.#parts.database.clock.monotonicMs() - this.#passedMs >= PASS_EVERY_MS;
  }

  /** Runs each task once, also after a failed one, because a later task may free space. Never rejects. */
  async pass(): Promise<void> {
    const { store, history, runner, logger } = this.options;
    const faults: Fault[] = [];
    const attempt = async <T>(task: () => Promise<T>): Promise<T | undefined> => {
      if (this.#stop.signal.aborted || this.#parts.database.transactions.isBroken) return undefined;
      try {
        return await task();
      } catch (error) {
        faults.push(toFault(error));
        this.#hasLeftovers = true;
        // A failed read also reveals a disk failure, and sooner than a transaction that hangs.
        if (!(error instanceof Fault)) await this.#parts.database.transactions.checkFailure(error);
        return undefined;
      }
    };
    await attempt(() => this.#deleteLeftovers());
    await attempt(() => this.#followDisk());
    const forgetExpiredWrites = history.expiredWrites.watch();
    const hasSealed = await attempt(() => this.#sealSettled());
    this.#canSeal = hasSealed !== undefined;
    await attempt(() => this.#retainBlocks('apply'));
    await attempt(async () => {
      await this.#compactor.rollUpExpiring();
      if (this.#canSeal) forgetExpiredWrites();
    });
    // The rollups of late rows need the other blocks of their hours, so expiry comes after them.
    await attempt(() =>
      this.#compactor.expire((block) => this.#awaitsLog(block) || this.#retention.isPending(block)),
    );
    await attempt(() => this.#compactor.expireRollups(history.clock.nowMs()));
    // A long pass has changed both the store and the free space.
    await attempt(() => this.#followDisk());
    await attempt(() => this.#enforceLimit());
    await attempt(() => this.#retainBlocks('split'));
    await attempt(() => this.#scrubber.scrub());
    if (hasSealed !== true && !this.#mayKeepWindowsLonger) {
      await attempt(() => store.sweep(this.#stop.signal));
      await attempt(() => store.merge(this.#stop.signal));
    }
    if (hasSealed !== true) {
      await attempt(() => this.#compact());
      await attempt(() => this.#shrinkDatabase());
      await attempt(() => this.#buildMinutes());
      await runner.release();
    }
    if (faults[0] !== undefined && faults[0].reason !== this.problem?.reason && !this.#stop.signal.aborted)
      logger.warn({ error: faults[0].message }, 'maintenance of the embedded store failed; retrying');
    this.problem = faults[0];
    this.#passedMs = this.#parts.database.clock.monotonicMs();
  }

  /** Never rejects: the first pass repeats a failed check. */
  async checkAtStart(): Promise<void> {
    const checks = [this.#windowScrubber.scrubAtStart(), this.#followDisk()];
    for (const check of await Promise.allSettled(checks))
      if (check.status === 'rejected') this.problem = toFault(check.reason);
  }

  /** Makes the next pass verify the block that a description of corrupt data names, or else the windows. */
  suspect(finding: string): void {
    if (!this.#scrubber.suspect(finding)) this.#windowScrubber.suspect();
  }

  /** Makes a pass due that rewrites these blocks. */
  hasten(blocks: readonly LiveBlock[]): void {
    this.#compactor.hasten(blocks);
    if (this.problem === undefined) this.#passedMs = -Infinity;
  }

  /** No pass may be running. */
  dropHosts(block: LiveBlock, hostIds: readonly string[]): Promise<unknown> {
    return this.#compactor.dropHosts(block, hostIds);
  }

  /** Makes a running pass end soon. */
  async interrupt(): Promise<void> {
    this.#stop.abort();
    await this.options.runner.interrupt();
  }

  /** Minute blocks give way to history, so the store's own size omits them. */
  get #bytesWithMinutes(): number {
    return this.#parts.retention.historyBytes + totalMinuteBytes(this.options.history.rawBlocks);
  }

  get #isOverLimit(): boolean {
    return this.#parts.retention.historyBytes > this.#parts.retention.bytesMax;
  }

  /** The time that holds about {@link BLOCK_MAX} of the size limit, because eviction removes whole blocks. */
  get #blockSecondsMax(): number {
    const { oldestRaw, bytesMax, historyBytes } = this.#parts.retention;
    const storedSeconds = wallMsOf(this.#parts.database.clock) / 1_000 - oldestRaw;
    return (BLOCK_MAX.part * storedSeconds * bytesMax) / historyBytes;
  }

  #awaitsLog({ partition, resolution, endMs }: LiveBlock): boolean {
    if (
      resolution !== 'raw' ||
      this.#parts.database.clock.monotonicMs() - this.#startedMs >= AWAIT_LOG_MS_MAX
    )
      return false;
    const { history, unflushedFrom } = this.options;
    const awaitedFrom = Math.min(unflushedFrom(partition), history.expiredWrites.rangeOf(partition).start);
    return hourStartMs(awaitedFrom * 1_000) < endMs;
  }

  /** The part of a log that a starting replica lacks may apply a longer retention. */
  get #mayKeepWindowsLonger(): boolean {
    const { history, unflushedFrom } = this.options;
    const isStarting = this.#parts.database.clock.monotonicMs() - this.#startedMs < AWAIT_LOG_MS_MAX;
    const lacksLog = history.partitions.some((partition) => unflushedFrom(partition) === 0);
    return (isStarting && lacksLog) || history.retention.hasPendingWindows;
  }

  async #retainBlocks(step: 'apply' | 'split'): Promise<void> {
    const { history } = this.options;
    for (const partition of history.partitions) {
      const hasChanged = await this.#retention[step](partition);
      if (hasChanged) history.replicaOf(partition)?.reader.revisions.adopted();
    }
  }

  async #followDisk(): Promise<void> {
    const { measureDisk, history } = this.options;
    if (measureDisk === undefined) return;
    const disk = await measureDisk();
    const { database, retention } = this.#parts;
    const blocks = history.partitions.flatMap((partition) => history.blocksOf(partition));
    const rollupBytes = totalBytes(blocks.filter(({ resolution }) => resolution === 'hourly'));
    const size = { historyBytes: retention.historyBytes, rollupBytes, keptBytes: retention.keptBytes };
    const { bytesMax, bytesMin, keptBytes } = planDiskLimit(disk, size, BLOCK_MAX.part);
    retention.bytesMax = bytesMax;
    this.#historyBytesMin = bytesMin;
    if (keptBytes !== size.keptBytes)
      await database.transactions.run(() => (retention.keptBytes = keptBytes));
  }

  async #deleteLeftovers(): Promise<void> {
    const { history } = this.options;
    if (this.#hasLeftovers)
      for (const partition of history.partitions) await history.deleteUnlisted(partition);
    this.#hasLeftovers = false;
  }

  /** @returns whether there was anything to seal. */
  async #sealSettled(): Promise<boolean> {
    const { windows, logger, isAllowed } = this.options;
    const end = this.settledUntil;
    let hasSealed = false;
    if (isAllowed())
      await this.#windowScrubber.scrub({ start: end, end: Number.MAX_SAFE_INTEGER }, this.#stop.signal);
    for (const resolution of isAllowed() ? (['hourly', 'raw'] as const) : []) {
      const start = windows.oldest(resolution);
      for await (const reached of this.#sealer.seal(resolution, end, this.#blockSecondsMax)) {
        hasSealed = true;
        this.#hasFreePages = true;
        if (resolution === 'raw' && end - start > CONVERSION_SECONDS) {
          const percent = Math.round((100 * (reached - start)) / (end - start));
          logger.info(
            { until: new Date(reached * 1_000).toISOString(), percent },
            'converting history into blocks',
          );
        }
        await this.#compactor.rollUpExpiring();
        if (this.#parts.database.clock.monotonicMs() - this.#compactedMs >= COMPACT_EVERY_MS)
          await this.#compact();
      }
    }
    return hasSealed;
  }

  async #compact(): Promise<void> {
    const { history, spareBytes } = this.options;
    const { clock } = this.#parts.database;
    const { bytesMax } = this.#parts.retention;
    const shareBytes = (BLOCK_MAX.part * bytesMax) / history.partitions.length;
    const blockBytesMax = Math.min(BLOCK_MAX.bytes, shareBytes, (await spareBytes()) / 2);
    this.#compactedMs = clock.monotonicMs();
    await this.#compactor.compact({
      nowMs: wallMsOf(clock),
      sealedUntilMs: this.settledUntil * 1_000,
      blockBytesMax,
    });
  }

  /** Leaves a margin below the size limit, so that new blocks are not dropped again at once. */
  async #buildMinutes(): Promise<void> {
    const { history, spareBytes } = this.options;
    if (planMinutes(history.rawBlocks).length === 0) return;
    const bytesMax = Math.min(
      (1 - BLOCK_MAX.part / 2) * this.#parts.retention.bytesMax,
      this.#bytesWithMinutes + (await spareBytes()) / 2,
    );
    await this.#minutes.build(() => bytesMax - this.#bytesWithMinutes);
  }

  /**
   * Drops minute blocks, and then evicts the oldest raw blocks. Without any, windows are sealed early, so
   * that they get rollups.
   */
  async #enforceLimit(): Promise<void> {
    const { history, store, awaitsUpload } = this.options;
    await clampEviction(this.#parts);
    await this.#minutes.dropOldest(this.#bytesWithMinutes - this.#parts.retention.bytesMax);
    while (this.#isOverLimit && !this.#stop.signal.aborted) {
      const { bytesMax } = this.#parts.retention;
      const waiting = new Set<LiveBlock>();
      for (const block of history.rawBlocks) if (await awaitsUpload(block)) waiting.add(block);
      const historyBytes = this.#parts.retention.historyBytes - totalBytes([...waiting]);
      if (historyBytes <= bytesMax) return;
      const names = new Set(Array.from(waiting, ({ name }) => name));
      const evictable = history.rawBlocks.filter(({ name }) => !names.has(name));
      if (await this.#evictMisdated(evictable)) continue;
      // The margin keeps a block from being rewritten for each new hour.
      const leftBytes = Math.max(this.#historyBytesMin, (1 - BLOCK_MAX.part) * bytesMax);
      const eviction = planEviction(evictable, historyBytes - leftBytes);
      if (eviction !== undefined)
        await this.#compactor.evict(eviction, (untilMs) => recordEviction(this.#parts, untilMs / 1_000));
      else if (!(await this.#sealEarly())) return store.makeRoom();
    }
  }

  /** Removes a block from the future, which would otherwise outlast all real history. */
  async #evictMisdated(blocks: readonly LiveBlock[]): Promise<boolean> {
    const { history, logger } = this.options;
    const fromMs = misdatedFromMs(this.#parts.database.clock);
    const block = blocks.find(({ startMs }) => startMs >= fromMs);
    if (block === undefined) return false;
    logger.warn(
      { block: block.name },
      'the embedded store is full; dropping data that is dated in the future',
    );
    await history.commit(block.partition, { kind: 'remove', names: [block.name] });
    await history.deleteRetired();
    return true;
  }

  async #sealEarly(): Promise<boolean> {
    if (!this.options.isAllowed() || this.problem !== undefined) return false;
    const spans = this.#sealer.seal(
      'raw',
      wallMsOf(this.#parts.database.clock) / 1_000,
      this.#blockSecondsMax,
    );
    const { done = false } = await spans.next();
    this.#hasFreePages = true;
    return !done;
  }

  async #shrinkDatabase(): Promise<void> {
    const { isAllowed, spareBytes } = this.options;
    if (!this.#hasFreePages || !isAllowed()) return;
    await compact(this.#parts, spareBytes, FREE_MIN);
    this.#hasFreePages = false;
  }

  async #run(job: BlockJob, bytes: number): Promise<JobResult> {
    const shortBytes = Math.ceil(bytes - (await this.options.spareBytes()));
    if (this.#stop.signal.aborted) throw new Fault('cancelled', 'the broker is stopping');
    if (bytes > 0 && shortBytes > 0) {
      const detail =
        `cannot write a history block in ${this.#parts.database.folder}: ` +
        `free more than ${shortBytes} bytes of its disk`;
      throw new Fault('resource_exhausted', detail, { reason: 'disk_full' });
    }
    return this.options.runner.run(job);
  }
}
