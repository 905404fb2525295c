/**
 * The in-process store for deployments without Redis, built on lmdb. Reports are packed into chunks
 * (docs/internals/formats/chunk.md), a few for each host and window. For samples, see page-tree.ts.
 *
 *     chunks    [window, hostId, serial]      → a chunk; serials grow
 *     unmerged  [window, hostId]              → ''; the window may have several small chunks
 *     expiries  [expiry in s, window]         → ''; when some chunk of a window expires
 *     summaries [partition, window, part]     → window summary (docs/internals/formats/summary.md)
 *     rollups   [hostId, day]                 → the hourly rollups of a host for one day
 *     schemas   hash                          → keys joined by "\n"
 *     hosts     hostId                        → JSON: first, last seen, labels, the newest report
 *     meta      "identity"                    → random, created with the database
 *               "window"                      → width of the windows, seconds
 *               "checked serial"              → the serials from here on carry a checksum of their key
 *               "kept since"                  → older reports were dropped for space, Unix seconds
 *               "note/…"                      → flush marks, unfinished drops, a pending compaction
 *
 * 1. lmdb runs in the event loop, so transactions are short. Remaining work queues behind waiting work.
 * 2. Expired reports are invisible at once, whether swept or not.
 * 3. A report that is newer than every attempted write of its host cannot be a duplicate, so it is written
 *    without a lookup.
 * 4. In-memory state changes only after a commit, so a retry repeats everything a failed commit wrote.
 * 5. Ended windows are merged in the background. Until then, reads visit all their chunks.
 * 6. Above the size limit the oldest windows are dropped, and query results report it (`keptSince`).
 */
import { alignedDelayMs, Fault, type Clock } from '@ringwatch/kernel';
import {
  upgradeReport,
  type ChunkRange,
  type MetricSelection,
  type Report,
  type Schema,
  type StoredChunks,
} from '@ringwatch/metrics';
import { chunkWindowStart, DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import type { HostSeries, PageRange, SampleCounts, StoredPages } from '@ringwatch/samples';
import type { RootDatabase } from 'lmdb';
import type { ChunkTree } from './chunk-tree.ts';
import type { EmbeddedDatabase } from './embedded-database.ts';
import type { RetentionState } from './retention-state.ts';
import { openParts, type StoreParts } from './store-parts.ts';
import { evictOldest, sweepPages } from './eviction.ts';
import { afterReports, encodeHost, finderOf, type HostEntry, type KnownHost } from './known-host.ts';
import { checkLmdbFile } from './lmdb-file.ts';
import type { LmdbTransactions } from './lmdb-transactions.ts';
import type {
  MetricsStore,
  StoredHost,
  StoredRange,
  StoreIdentity,
  WriteOptions,
  WriteOutcome,
} from '../metrics-store.ts';
import { openDatabase } from './open-database.ts';
import { PackThread } from './pack-thread.ts';
import {
  admitBatch,
  batchesOf,
  lifetimeOf,
  packFresh,
  waitedMsOf,
  type Batch,
  type WriteCall,
} from '../packed-reports.ts';
import { packRawReports } from './raw-reports.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import type { StoredSchemas } from './stored-schemas.ts';
import { Summaries } from '../summaries/summaries.ts';
import type { WindowTables } from './window-tables.ts';

/** The in-memory changes to apply once a transaction has committed. */
interface Written {
  /** The number of batches written so far. */
  readonly until: number;
  readonly hosts: Map<HostEntry, KnownHost>;
  readonly schemas: Set<Schema>;
  /** The windows that were marked for merging. */
  readonly marked: Map<HostEntry, number>;
  readonly notesSaved: () => void;
}

const noop = (): void => undefined;
const MAINTAIN_EVERY_MS = 1_000;
const SAVE_EVERY_MS = 10_000;
/** The hosts whose records one transaction deletes. */
const HOSTS_PER_DELETION = 32;

export class EmbeddedStore implements MetricsStore {
  readonly kind = 'embedded';
  /** See {@link EmbeddedStoreOptions.windowSeconds}. */
  readonly windowSeconds: number;
  readonly parts: StoreParts;
  readonly #database: EmbeddedDatabase;
  readonly #tables: WindowTables;
  readonly #retention: RetentionState;
  readonly #chunks: ChunkTree;
  readonly #packer: PackThread | undefined;
  readonly #schemas: StoredSchemas;
  #savedAtMs: number;
  readonly #clock: Clock;
  readonly #identity: string;
  readonly #transactions: LmdbTransactions;
  readonly #writing = new Set<Promise<void>>();
  /** Resolves when the most recent deletion has finished. */
  #deleted: Promise<void> = Promise.resolve();
  #closed = false;
  #cancelMaintenance: (() => void) | undefined;
  #maintaining: Promise<void> = Promise.resolve();

  private constructor(options: EmbeddedStoreOptions, identity: string, root: RootDatabase<string, string>) {
    this.parts = openParts(options, root);
    const { database, tables, retention } = this.parts;
    const { clock, logger } = database;
    this.#database = database;
    this.#tables = tables;
    this.#retention = retention;
    this.#packer = options.workerUrl && new PackThread({ workerUrl: options.workerUrl, clock, logger });
    this.#clock = clock;
    this.#transactions = tables.transactions;
    this.#identity = identity;
    this.windowSeconds = tables.windowSeconds;
    this.#schemas = tables.schemas;
    this.#chunks = tables.chunks;
    this.#savedAtMs = clock.monotonicMs();
    this.#scheduleMaintenance();
  }

  /** The size of the chunks and pages on disk, which `bytesMax` limits. */
  get historyBytes(): number {
    return this.#retention.historyBytes;
  }

  /**
   * Opens or creates the database in `options.folder`.
   * @throws {Fault} `data_loss` if it is corrupt, `unavailable` if it cannot be opened.
   */
  static async open(options: EmbeddedStoreOptions): Promise<EmbeddedStore> {
    checkLmdbFile(options.folder);
    try {
      const { root, identity } = await openDatabase(options);
      const store = new EmbeddedStore(options, identity, root);
      await store.#packRawReports();
      return store;
    } catch (error) {
      const detail = `cannot open the embedded store in ${options.folder}`;
      throw new Fault('unavailable', detail, { cause: error });
    }
  }

  write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    return this.#afterDeletions(() => this.#write(reports, options));
  }

  /** Writes samples idempotently: the first value of a series and timestamp wins. */
  writeSamples(hosts: readonly HostSeries[], options: WriteOptions): Promise<SampleCounts> {
    return this.#afterDeletions(() => this.#tables.samples.write(hosts, options));
  }

  #afterDeletions<T>(write: () => Promise<T>): Promise<T> {
    const written = this.#deleted.then(write);
    const ended = written.then(noop, noop).then(() => void this.#writing.delete(ended));
    this.#writing.add(ended);
    return written;
  }

  async #write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const call = { reports, options, outcomes: new Array<WriteOutcome>(reports.length) };
    const parted = batchesOf(reports, this.windowSeconds);
    const batches = (await this.#packer?.pack(call, parted)) ?? parted;
    for (let from = 0; from < batches.length;) {
      const work = (isOver: () => boolean): Written => this.#writeFrom(call, batches, from, isOver);
      const written = await this.#transactions.run(work, options.isUrgent ?? (() => true));
      written.notesSaved();
      this.#schemas.committed(written.schemas);
      for (const [host, known] of written.hosts) host.known = known;
      for (const [host, window] of written.marked) host.unmergedWindow = window;
      from = written.until;
    }
    return call.outcomes;
  }

  forget(hostIds: readonly string[]): Promise<void> {
    // The deletion waits for writes in flight, so it covers them. Later writes wait for the deletion.
    const deleted = Promise.all([this.#deleted, ...this.#writing]).then(() => this.#forget(hostIds));
    this.#deleted = deleted.then(noop, noop);
    return deleted;
  }

  async #forget(hostIds: readonly string[]): Promise<void> {
    const { hosts, summaries, inMemory, samples, rollupDays } = this.#tables;
    for (let first = 0; first < hostIds.length; first += HOSTS_PER_DELETION) {
      const some = hostIds.slice(first, first + HOSTS_PER_DELETION);
      // The search visits every window, which a batch of expired hosts without reports cannot afford.
      for (const hostId of some)
        if (hostIds.length === 1 || hosts.doesExist(hostId)) await this.#forgetChunks(hostId);
      await this.#transactions.run(() => {
        for (const hostId of some) {
          hosts.removeSync(hostId);
          summaries.forget(hostId);
        }
      });
      for (const hostId of some) inMemory.forget(hostId);
      await Promise.all(some.flatMap((hostId) => [samples.forget(hostId), rollupDays.forget(hostId)]));
    }
  }

  async #forgetChunks(hostId: string): Promise<void> {
    for (let from: number | undefined = 0; from !== undefined;) {
      const at: number = from;
      from = await this.#transactions.run((isOver) => this.#chunks.forget(hostId, at, isOver));
    }
  }

  /** Returns the summaries of a partition's packed history. See {@link SummariesOptions}. */
  summariesOf(partition: number, log: string): Summaries {
    const common = { values: this.#tables.summaries, store: this, clock: this.#clock };
    return new Summaries({ ...common, windowSeconds: this.windowSeconds, partition, log });
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    const window = this.#chunks.read(hostId, chunkWindowStart(timestamp, this.windowSeconds));
    const found = window.find(timestamp, this.#clock.nowMs());
    if (found === undefined && window.unreadable[0] !== undefined)
      throw new Fault('data_loss', window.unreadable[0]);
    if (found === undefined && timestamp < this.#retention.keptSince)
      throw new Fault(
        'data_loss',
        'the embedded store dropped reports this old to stay within its size limit',
      );
    return found && upgradeReport(found);
  }

  async range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange> {
    const reports: Report[] = [];
    const unreadable: string[] = [];
    const nowMs = this.#clock.nowMs();
    for (const at of this.#chunks.windowsOf(hostId, start, end)) {
      if (reports.length >= limit) break;
      const window = this.#chunks.read(hostId, at);
      unreadable.push(...window.unreadable);
      for (const report of window.reports(start, end, nowMs, select)) reports.push(report);
    }
    const { keptSince } = this.#retention;
    return {
      reports: reports.slice(0, limit).map(upgradeReport),
      unreadable,
      ...(start < keptSince && { keptSince }),
    };
  }

  /** Reads one page of a host's packed history without decoding it. */
  async chunks(hostId: string, range: ChunkRange): Promise<StoredChunks> {
    const { chunks, nextStart } = this.#chunks.page(hostId, range);
    const { keptSince } = this.#retention;
    return {
      chunks,
      nextStart,
      schemas: this.#schemas.ofChunks(chunks),
      ...(range.start < keptSince && { keptSince }),
    };
  }

  /** Reads one part of a host's pages without decoding them. */
  async pages(hostId: string, range: PageRange): Promise<StoredPages> {
    const part = await this.#tables.samples.store.read(hostId, range);
    const { keptSince } = this.#retention;
    return range.start < keptSince ? { ...part, keptSince } : part;
  }

  /** Returns some of the hosts that have pages, and after them those that have rollup pages. */
  async pageHostIds(offset: number, limit: number): Promise<string[]> {
    const { pages, rollupPages } = this.#tables;
    const hostIds = pages.hostIds(offset, limit);
    const skipped = Math.max(0, offset - pages.hostCount);
    return hostIds.length === limit
      ? hostIds
      : [...hostIds, ...rollupPages.hostIds(skipped, limit - hostIds.length)];
  }

  async host(hostId: string): Promise<StoredHost | undefined> {
    const known = this.#tables.inMemory.get(hostId)?.known;
    return known && { hostId, ...known, latest: this.#schemas.decode(hostId, known.latest) };
  }

  async hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#tables.inMemory.newestFirst().slice(offset, offset + limit);
  }

  async identity(): Promise<StoreIdentity> {
    return { server: 'embedded', data: this.#identity };
  }

  /** Returns the note that {@link remember} stored under `key`, or '' if there is none. */
  recall(key: string): string {
    return this.#database.recall(key);
  }

  /** Stores a note. It is persisted with the next write or within seconds, never ahead of earlier writes. */
  remember(key: string, note: string): void {
    this.#database.notes.set(key, note);
  }

  /** Copies a consistent snapshot of the database to an existing folder. */
  async copyTo(folder: string): Promise<void> {
    await this.#saveNotes();
    await this.#database.withFile(() => this.#database.root.backup(folder, true));
    // A window that the copy lacks is in a block by now.
    await this.#retention.sealed?.copyTo(folder);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelMaintenance?.();
    await this.#maintaining;
    // Closing a broken database would hang on the failure that broke it.
    if (this.#transactions.isBroken) return this.#packer?.end();
    await Promise.all([this.#deleted, ...this.#writing]);
    await this.#packer?.end();
    await this.#saveNotes();
    await this.#database.close();
  }

  /** Deletes expired reports and samples; resolves with the number of reports. */
  async sweep(signal?: AbortSignal): Promise<number> {
    let swept = 0;
    for (let isMore = this.#chunks.isSweepDue(); isMore && this.#continues(signal);) {
      const done = this.#transactions.run((isOver) =>
        this.#continues(signal) ? this.#chunks.sweep(isOver) : { swept: 0, isMore: false },
      );
      void done.catch(() => this.#chunks.restartSweep());
      const step = await done;
      swept += step.swept;
      isMore = step.isMore;
    }
    while (this.#continues(signal) && (await sweepPages(this.#tables, this.#retention)));
    return swept;
  }

  /** Merges the chunks and pages of windows that have ended. */
  async merge(signal?: AbortSignal): Promise<void> {
    for (let isMore = this.#chunks.isMergeDue(); isMore && this.#continues(signal);)
      isMore = await this.#transactions.run(
        (isOver) => this.#continues(signal) && this.#chunks.merge(isOver),
      );
    // Merging the pages of a large store takes long, and must not suspend the size limit.
    while (this.#continues(signal) && (await this.#tables.samples.merge())) {
      if (this.#retention.isMaintained) await this.makeRoom();
      else if (this.historyBytes > this.#retention.bytesMax) return;
    }
  }

  /** Drops the oldest windows while the store exceeds its size limit. Safe to call concurrently. */
  async makeRoom(): Promise<void> {
    while (!this.#closed && (await evictOldest(this.parts)));
  }

  /** Migrates the raw reports of an old store to packed history, with the history retention. */
  async #packRawReports(): Promise<void> {
    const decode = (hostId: string, columns: Buffer): Report => this.#schemas.decode(hostId, columns);
    const lifetime = { retentionMs: DEFAULT_RETENTION.historyMs };
    const packed = await packRawReports(this.#database.root, decode, (reports) =>
      this.write(reports, lifetime),
    );
    if (packed > 0) this.#database.logger.info({ packed }, 'packed the raw reports of an earlier release');
  }

  /** Writes batches, starting at index `from`. Must run inside a transaction. */
  #writeFrom(call: WriteCall, batches: readonly Batch[], from: number, isOver: () => boolean): Written {
    const hosts = new Map<HostEntry, KnownHost>();
    const schemas = new Set<Schema>();
    const marked = new Map<HostEntry, number>();
    let until = from;
    do {
      const batch = batches[until++] as Batch;
      const host = this.#tables.inMemory.of(batch.hostId);
      const known = hosts.get(host) ?? host.known;
      const { hostId, window } = batch;
      const nowMs = this.#clock.nowMs();
      const find = finderOf(host, () => this.#chunks.read(hostId, window).finder(nowMs));
      const { fresh, stored } = admitBatch(call, batch, nowMs, find, waitedMsOf(call.options));
      if (stored.length === 0) continue;
      for (const { schema } of fresh) {
        if (schemas.has(schema)) continue;
        this.#schemas.write(schema);
        schemas.add(schema);
      }
      this.#chunks.add(hostId, window, packFresh(batch, fresh, lifetimeOf(hostId, call.options, nowMs)));
      // A window that already had reports may now have one chunk per write, so mark it for merging.
      const isMarked = (marked.get(host) ?? host.unmergedWindow) === window && !this.#chunks.isOver(window);
      if (known !== undefined && known.lastSeen >= window && !isMarked) {
        this.#chunks.markUnmerged(hostId, window);
        marked.set(host, window);
      }
      const now = afterReports(known, stored);
      hosts.set(host, now);
      this.#tables.hosts.putSync(batch.hostId, encodeHost(now));
    } while (until < batches.length && !isOver());
    this.#chunks.noteExpiries();
    return { until, hosts, schemas, marked, notesSaved: this.#database.notes.save() };
  }

  /** Sweeps and merges drop expired rows. A write may add such rows up to the start of their transaction. */
  #continues(signal: AbortSignal | undefined): boolean {
    const isAborted = signal?.aborted ?? false;
    const awaitsSealing = this.#retention.sealed?.hasBacklog ?? false;
    return !this.#closed && !isAborted && !awaitsSealing;
  }

  async #saveNotes(): Promise<void> {
    this.#savedAtMs = this.#clock.monotonicMs();
    await this.#database.saveNotes();
  }

  #scheduleMaintenance(): void {
    if (this.#closed || this.#transactions.isBroken) return;
    this.#cancelMaintenance = this.#clock.after(alignedDelayMs(this.#clock, MAINTAIN_EVERY_MS), () => {
      this.#maintaining = this.#maintain()
        .catch(async (error: unknown) => {
          this.#database.logger.warn({ error: String(error) }, 'maintenance of the embedded store failed');
          // A failed read also reveals a disk failure, and sooner than a transaction that hangs.
          await this.#transactions.checkFailure(error);
        })
        .then(() => this.#scheduleMaintenance());
    });
  }

  async #maintain(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#savedAtMs >= SAVE_EVERY_MS) await this.#saveNotes();
    if (!this.#retention.isMaintained) return;
    await this.sweep();
    await this.merge();
    await this.makeRoom();
  }
}
