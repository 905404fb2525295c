/**
 * The store inside the process, on lmdb: what a deployment without Redis uses. Reports are packed into chunks
 * (docs/internals/formats/chunk.md), a few for each host and window.
 *
 *     chunks    [window, hostId, serial]      → a chunk; serials grow
 *     unmerged  [window, hostId]              → ''; where there may be several small ones
 *     expiries  [expiry in s, window]         → ''; when some chunk of a window expires
 *     summaries [partition, window, part]     → window summary (docs/internals/formats/summary.md)
 *     rollups   [hostId, day]                 → what a host did in the hours of a day
 *     schemas   hash                          → keys joined by "\n"
 *     hosts     hostId                        → JSON: first, last seen, labels, the newest report
 *     meta      "identity"                    → random, made with the database
 *               "window"                      → width of the windows, seconds
 *               "kept since"                  → there was no room for what is dated before, Unix seconds
 *
 * 1. lmdb works in the event loop: a transaction is short, and what is left goes on after what waits.
 * 2. Expired reports are invisible at once, whether swept or not.
 * 3. A report newer than all that were ever tried of its host cannot be there already, so it is written
 *    without looking.
 * 4. Memory changes after a commit, never before: what a failed one brought is brought again.
 * 5. Windows that are over are merged behind; until then all their chunks are read.
 * 6. Beyond its size the oldest windows go first, and answers say so.
 */
import { randomUUID } from 'node:crypto';
import { type Clock, Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import type { MetricSelection, Report, Schema } from '@ringwatch/metrics';
import { upgradeReport } from '@ringwatch/metrics/internal';
import type { ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import { CHUNK_WINDOW_SECONDS, chunkWindowStart, DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import { open, type Database, type RootDatabase } from 'lmdb';
import { ChunkTree } from './chunk-tree.ts';
import {
  afterReports,
  decodeHost,
  encodeHost,
  finderOf,
  HostMemory,
  type HostDocument,
  type HostEntry,
  type KnownHost,
} from './known-host.ts';
import { expiryClock } from '../expiry-clock.ts';
import { isFull } from './lmdb-failure.ts';
import { checkLmdbFile } from './lmdb-file.ts';
import { LmdbTransactions } from './lmdb-transactions.ts';
import type {
  MetricsStore,
  StoredHost,
  StoredRange,
  StoreIdentity,
  WriteOptions,
  WriteOutcome,
} from '../metrics-store.ts';
import { PackThread } from './pack-thread.ts';
import {
  admitBatch,
  batchesOf,
  lifetimeOf,
  packFresh,
  type Batch,
  type WriteCall,
} from '../packed-reports.ts';
import { packRawReports } from './raw-reports.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { EmbeddedSummaries } from './embedded-summaries.ts';
import { StoredSchemas } from './stored-schemas.ts';
import { Summaries } from '../summaries/summaries.ts';
import { WaitingNotes } from './waiting-notes.ts';

/** What is known once a transaction is committed. */
interface Written {
  /** Batches that are done. */
  readonly until: number;
  readonly hosts: Map<HostEntry, KnownHost>;
  readonly schemas: Set<Schema>;
  /** Windows that are to be merged. */
  readonly marked: Map<HostEntry, number>;
  readonly notesSaved: () => void;
}

const KEPT_SINCE = 'kept since';
const noop = (): void => undefined;
const MAINTAIN_EVERY_MS = 1_000;
const SAVE_EVERY_MS = 10_000;

export class EmbeddedStore implements MetricsStore {
  readonly kind = 'embedded';
  /** See {@link EmbeddedStoreOptions.windowSeconds}. */
  readonly windowSeconds: number;
  readonly #root: RootDatabase<string, string>;
  readonly #summaryValues: EmbeddedSummaries;
  readonly #chunks: ChunkTree;
  readonly #packer: PackThread | undefined;
  readonly #bytesMax: number;
  #keptSince: number;
  readonly #schemas: StoredSchemas;
  readonly #hosts: Database<HostDocument, string>;
  readonly #inMemory = new HostMemory();
  #savedAtMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #identity: string;
  readonly #notes = new WaitingNotes((key, note) => this.#root.putSync(`note/${key}`, note));
  readonly #transactions: LmdbTransactions;
  readonly #writing = new Set<Promise<void>>();
  /** When the deletion that was begun last is over. */
  #deleted: Promise<void> = Promise.resolve();
  #closed = false;
  #cancelMaintenance: (() => void) | undefined;
  #maintaining: Promise<void> = Promise.resolve();

  private constructor(options: EmbeddedStoreOptions, identity: string, root: RootDatabase<string, string>) {
    const { folder, clock = expiryClock(), logger = silentLogger, onBroken = () => undefined } = options;
    this.#bytesMax = options.bytesMax ?? Infinity;
    this.#keptSince = Number(root.get(KEPT_SINCE) ?? Number.NEGATIVE_INFINITY);
    this.#packer = options.workerUrl && new PackThread({ workerUrl: options.workerUrl, clock, logger });
    this.#clock = clock;
    this.#logger = logger;
    this.#transactions = new LmdbTransactions({ root, clock, isFull: () => isFull(folder), onBroken });
    this.#identity = identity;
    this.#root = root;
    this.windowSeconds = Number(root.get('window'));
    this.#schemas = new StoredSchemas(root.openDB({ name: 'schemas', encoding: 'string' }));
    const { windowSeconds } = this;
    this.#summaryValues = new EmbeddedSummaries(root, this.#transactions, this.#schemas);
    this.#chunks = new ChunkTree({ root, clock, schemaOf: (hash) => this.#schemas.get(hash), windowSeconds });
    this.#hosts = root.openDB({ name: 'hosts', encoding: 'json' });
    this.#savedAtMs = clock.monotonicMs();
    for (const { key: hostId, value } of this.#hosts.getRange())
      this.#inMemory.restore(hostId, decodeHost(value));
    this.#scheduleMaintenance();
  }

  /**
   * Opens or creates the database in `options.folder`. @throws {Fault} `data_loss` when it is damaged,
   * `unavailable` when it cannot be opened.
   */
  static async open(options: EmbeddedStoreOptions): Promise<EmbeddedStore> {
    checkLmdbFile(options.folder);
    try {
      // Batches of its own making would have promises that no caller could await; we write in transactions
      // only.
      const root = open<string, string>({
        path: options.folder,
        maxDbs: 10,
        encoding: 'string',
        eventTurnBatching: false,
      });
      const identity = root.get('identity') ?? randomUUID();
      await root.put('identity', identity);
      const { windowSeconds = CHUNK_WINDOW_SECONDS } = options;
      if (root.get('window') === undefined) await root.put('window', String(windowSeconds));
      const window = Number(root.get('window'));
      if (window !== windowSeconds)
        options.logger?.warn({ window, wanted: windowSeconds }, 'the embedded store keeps its windows');
      const store = new EmbeddedStore(options, identity, root);
      await store.#packRawReports();
      return store;
    } catch (error) {
      const detail = `the embedded store in ${options.folder} does not open`;
      throw new Fault('unavailable', detail, { cause: error });
    }
  }

  write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const written = this.#deleted.then(() => this.#write(reports, options));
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
    // What is being written of them goes, too; what comes after it waits.
    const deleted = Promise.all([this.#deleted, ...this.#writing]).then(() => this.#forget(hostIds));
    this.#deleted = deleted.then(noop, noop);
    return deleted;
  }

  async #forget(hostIds: readonly string[]): Promise<void> {
    for (const hostId of hostIds) {
      await this.#transactions.run(() => {
        this.#hosts.removeSync(hostId);
        this.#summaryValues.forget(hostId);
      });
      for (let from: number | undefined = 0; from !== undefined;) {
        const at: number = from;
        from = await this.#transactions.run((isOver) => this.#chunks.forget(hostId, at, isOver));
      }
      this.#inMemory.forget(hostId);
    }
  }

  /** Of what it has packed of a partition; see {@link SummariesOptions}. */
  summariesOf(partition: number, log: string): Summaries {
    const common = { values: this.#summaryValues, store: this, clock: this.#clock };
    return new Summaries({ ...common, windowSeconds: this.windowSeconds, partition, log });
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    const window = this.#chunks.read(hostId, chunkWindowStart(timestamp, this.windowSeconds));
    const found = window.find(timestamp, this.#clock.nowMs());
    if (found === undefined && window.unreadable[0] !== undefined)
      throw new Fault('data_loss', window.unreadable[0]);
    if (found === undefined && timestamp < this.#keptSince)
      throw new Fault('data_loss', 'the store had no room for what is so old');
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
    const keptSince = this.#keptSince;
    return {
      reports: reports.slice(0, limit).map(upgradeReport),
      unreadable,
      ...(start < keptSince && { keptSince }),
    };
  }

  /** Reads one page of a host's packed history without decoding it. */
  async chunks(hostId: string, range: ChunkRange): Promise<StoredChunks> {
    const { chunks, nextStart } = this.#chunks.page(hostId, range);
    const keptSince = this.#keptSince;
    return {
      chunks,
      nextStart,
      schemas: this.#schemas.ofChunks(chunks),
      ...(range.start < keptSince && { keptSince }),
    };
  }

  async host(hostId: string): Promise<StoredHost | undefined> {
    const known = this.#inMemory.get(hostId)?.known;
    return known && { hostId, ...known, latest: this.#schemas.decode(hostId, known.latest) };
  }

  async hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#inMemory.newestFirst().slice(offset, offset + limit);
  }

  async identity(): Promise<StoreIdentity> {
    return { server: 'embedded', data: this.#identity };
  }

  /** What {@link remember} was given under `key`; '' when nothing was. */
  recall(key: string): string {
    return this.#notes.get(key) ?? this.#root.get(`note/${key}`) ?? '';
  }

  /** Keeps a note, which is saved with the next write or soon: never before what was written until now. */
  remember(key: string, note: string): void {
    this.#notes.set(key, note);
  }

  /** Copies the database to a folder that exists, as it is at one moment. */
  async copyTo(folder: string): Promise<void> {
    await this.#saveNotes();
    await this.#root.backup(folder, true);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelMaintenance?.();
    await this.#maintaining;
    // Closing would wait for whatever broke it.
    if (this.#transactions.isBroken) return this.#packer?.end();
    await Promise.all([this.#deleted, ...this.#writing]);
    await this.#packer?.end();
    await this.#saveNotes();
    await this.#root.close();
  }

  /** Deletes expired reports; resolves with their number. */
  async sweep(): Promise<number> {
    let swept = 0;
    for (let isMore = this.#chunks.isSweepDue(); isMore && !this.#closed;) {
      const done = this.#transactions.run((isOver) => this.#chunks.sweep(isOver));
      void done.catch(() => this.#chunks.sweepAnew());
      const step = await done;
      swept += step.swept;
      isMore = step.isMore;
    }
    return swept;
  }

  /** Puts together the chunks of windows that are over. */
  async merge(): Promise<void> {
    for (let isMore = this.#chunks.isMergeDue(); isMore && !this.#closed;)
      isMore = await this.#transactions.run((isOver) => this.#chunks.merge(isOver));
  }

  /** Lets the oldest windows go while there are more bytes than there may be; another call may do so, too. */
  async makeRoom(): Promise<void> {
    while (!this.#closed && this.#chunks.bytes > this.#bytesMax) {
      const next = await this.#transactions.run((isOver) => {
        const dropped = this.#chunks.bytes > this.#bytesMax ? this.#chunks.dropOldest(isOver) : undefined;
        // A late report may have come to a window that had gone already.
        const since = dropped && Math.max(dropped, this.#keptSince);
        if (since !== undefined) this.#root.putSync(KEPT_SINCE, String(since));
        return since;
      });
      if (next === undefined) return;
      if (next > this.#keptSince)
        this.#logger.warn({ keptSince: next }, 'the embedded store is full: its oldest reports go');
      this.#keptSince = next;
    }
  }

  /** What was written before there was packed history lives on as that does. */
  async #packRawReports(): Promise<void> {
    const decode = (hostId: string, columns: Buffer): Report => this.#schemas.decode(hostId, columns);
    const lifetime = { retentionMs: DEFAULT_RETENTION.historyMs };
    const packed = await packRawReports(this.#root, decode, (reports) => this.write(reports, lifetime));
    if (packed > 0) this.#logger.info({ packed }, 'the reports of an earlier release are packed');
  }

  /** In a transaction: batches from `from` on. */
  #writeFrom(call: WriteCall, batches: readonly Batch[], from: number, isOver: () => boolean): Written {
    const hosts = new Map<HostEntry, KnownHost>();
    const schemas = new Set<Schema>();
    const marked = new Map<HostEntry, number>();
    let until = from;
    do {
      const batch = batches[until++] as Batch;
      const host = this.#inMemory.of(batch.hostId);
      const known = hosts.get(host) ?? host.known;
      const { hostId, window } = batch;
      const nowMs = this.#clock.nowMs();
      const find = finderOf(host, () => this.#chunks.read(hostId, window).finder(nowMs));
      const { fresh, stored } = admitBatch(call, batch, nowMs, find);
      if (stored.length === 0) continue;
      for (const { schema } of fresh) {
        if (schemas.has(schema)) continue;
        this.#schemas.write(schema);
        schemas.add(schema);
      }
      this.#chunks.add(hostId, window, packFresh(batch, fresh, lifetimeOf(hostId, call.options, nowMs)));
      // A window that had reports before may have a chunk for each call.
      const isMarked = (marked.get(host) ?? host.unmergedWindow) === window && !this.#chunks.isOver(window);
      if (known !== undefined && known.lastSeen >= window && !isMarked) {
        this.#chunks.markUnmerged(hostId, window);
        marked.set(host, window);
      }
      const now = afterReports(known, stored);
      hosts.set(host, now);
      this.#hosts.putSync(batch.hostId, encodeHost(now));
    } while (until < batches.length && !isOver());
    this.#chunks.noteExpiries();
    return { until, hosts, schemas, marked, notesSaved: this.#notes.save() };
  }

  async #saveNotes(): Promise<void> {
    this.#savedAtMs = this.#clock.monotonicMs();
    if (this.#notes.size === 0) return;
    const notesSaved = await this.#transactions.run(() => this.#notes.save());
    notesSaved();
  }

  #scheduleMaintenance(): void {
    if (this.#closed || this.#transactions.isBroken) return;
    this.#cancelMaintenance = this.#clock.after(MAINTAIN_EVERY_MS, () => {
      this.#maintaining = this.#maintain()
        .catch(async (error: unknown) => {
          this.#logger.warn({ error: String(error) }, 'maintenance of the embedded store failed');
          // Reading tells of a failed disk too, and sooner than a transaction that waits.
          await this.#transactions.look(error);
        })
        .then(() => this.#scheduleMaintenance());
    });
  }

  async #maintain(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#savedAtMs >= SAVE_EVERY_MS) await this.#saveNotes();
    await this.sweep();
    await this.merge();
    await this.makeRoom();
  }
}
