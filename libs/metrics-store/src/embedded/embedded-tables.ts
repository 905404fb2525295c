/** The tables of an embedded store, which its reads, writes, partition moves and compaction share. */
import { silentLogger, type Clock, type Logger } from '@ringwatch/kernel';
import { DAY_MS, type RollupStore } from '@ringwatch/samples/internal';
import type { Database, RootDatabase } from 'lmdb';
import { expiryClock } from '../expiry-clock.ts';
import { ChunkTree } from './chunk-tree.ts';
import { EmbeddedPages } from './embedded-pages.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { EmbeddedSummaries } from './embedded-summaries.ts';
import { decodeHost, HostMemory, type HostDocument } from './known-host.ts';
import { isFull } from './lmdb-failure.ts';
import { LmdbTransactions } from './lmdb-transactions.ts';
import { PageTree, ROLLUP_TABLES } from './page-tree.ts';
import { PartitionFences } from './partition-fences.ts';
import { StoredSchemas } from './stored-schemas.ts';
import { WaitingNotes } from './waiting-notes.ts';

type Root = RootDatabase<string, string>;

const KEPT_SINCE = 'kept since';
const NOTE = 'note/';
const TABLES = new WeakMap<object, EmbeddedTables>();

/** Returns the tables of an `EmbeddedStore`. They are not a member, which would make them public API. */
export function tablesOf(store: { readonly kind: 'embedded' }): EmbeddedTables {
  return TABLES.get(store) as EmbeddedTables;
}

/** The history blocks beside a store. */
export interface SealedTier {
  /** The size of the raw blocks, and their oldest time in Unix seconds. */
  readonly rawBytes: number;
  readonly oldest: number;
  /** True while settled windows wait to be sealed. Their expired rows must stay, to get rollups. */
  readonly hasBacklog: boolean;
  /** The size of all blocks of a partition. */
  bytesOf(partition: number): number;
  drop(partition: number): Promise<void>;
  /** Adds the blocks to a copy of the store. */
  copyTo(folder: string): Promise<void>;
}

export class EmbeddedTables {
  readonly folder: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly bytesMax: number;
  readonly windowSeconds: number;
  readonly transactions: LmdbTransactions;
  readonly schemas: StoredSchemas;
  readonly summaries: EmbeddedSummaries;
  readonly chunks: ChunkTree;
  readonly pages: PageTree;
  readonly samples: EmbeddedPages;
  readonly rollupPages: PageTree;
  readonly rollupDays: EmbeddedPages;
  readonly sampleRollups: RollupStore;
  readonly inMemory = new HostMemory();
  readonly fences = new PartitionFences();
  readonly notes = new WaitingNotes((key, note) => this.root.putSync(NOTE + key, note));
  /** Compaction replaces both handles, so callers must not keep them across an `await`. */
  root: Root;
  hosts: Database<HostDocument, string>;
  /** Older reports and samples were dropped for lack of space, in Unix seconds. */
  keptSince: number;
  /** The time of this process's latest eviction, in Unix milliseconds. */
  evictedAtMs = -Infinity;
  /** The monotonic time before which expired samples are not removed. See `holdExpiredSamples`. */
  samplesHeldUntilMs = -Infinity;
  sealed: SealedTier | undefined;
  /** False if the owner of the blocks schedules the sweeps, merges and evictions. */
  isMaintained = true;
  #fileUser: Promise<unknown> = Promise.resolve();

  constructor(store: { readonly kind: 'embedded' }, options: EmbeddedStoreOptions, root: Root) {
    const { folder, clock = expiryClock(), logger = silentLogger, onBroken = () => undefined } = options;
    this.folder = folder;
    this.clock = clock;
    this.logger = logger;
    this.root = root;
    this.bytesMax = options.bytesMax ?? Infinity;
    this.keptSince = Number(root.get(KEPT_SINCE) ?? Number.NEGATIVE_INFINITY);
    const windowSeconds = (this.windowSeconds = Number(root.get('window')));
    this.transactions = new LmdbTransactions({
      root: { transaction: (work) => this.root.transaction(work) },
      clock,
      isFull: () => isFull(folder),
      onBroken,
    });
    this.schemas = new StoredSchemas(root);
    this.summaries = new EmbeddedSummaries(root, this.transactions, this.schemas);
    this.chunks = new ChunkTree({ root, clock, schemaOf: (hash) => this.schemas.get(hash), windowSeconds });
    this.pages = new PageTree(root, windowSeconds);
    this.samples = new EmbeddedPages({
      tree: this.pages,
      transactions: this.transactions,
      clock,
      windowSeconds,
    });
    this.rollupPages = new PageTree(root, DAY_MS / 1_000, ROLLUP_TABLES);
    this.rollupDays = new EmbeddedPages({
      tree: this.rollupPages,
      transactions: this.transactions,
      clock,
      windowSeconds: DAY_MS / 1_000,
    });
    this.sampleRollups = this.samples.openRollups(this.rollupDays);
    this.hosts = openHosts(root);
    for (const { key: hostId, value } of this.hosts.getRange())
      this.inMemory.restore(hostId, decodeHost(value));
    TABLES.set(store, this);
  }

  /** The disk space of the raw history in windows and in blocks, which {@link bytesMax} limits. */
  get historyBytes(): number {
    return this.chunks.bytes + this.pages.bytes + (this.sealed?.rawBytes ?? 0);
  }

  /** Unix seconds; Infinity if there is no window. */
  get oldestWindow(): number {
    return Math.min(this.chunks.oldestWindow ?? Infinity, this.pages.oldestWindow ?? Infinity);
  }

  /** Switches to another database with the same content. No transaction may be running. */
  switchTo(root: Root): void {
    this.root = root;
    this.hosts = openHosts(root);
    for (const table of [this.schemas, this.summaries, this.chunks, this.pages, this.rollupPages])
      table.switchTo(root);
  }

  /** Runs work that needs the database file to stay open, such as a copy, after all earlier such work. */
  withFile<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#fileUser.then(work);
    this.#fileUser = done.catch(() => undefined);
    return done;
  }

  /** Persists {@link keptSince}. Must run inside a transaction. */
  putKeptSince(since: number): void {
    this.root.putSync(KEPT_SINCE, String(since));
  }

  /** Returns a note, or '' if there is none. */
  recall(key: string): string {
    return this.notes.get(key) ?? this.root.get(NOTE + key) ?? '';
  }

  /** Returns the keys of the notes that begin with `prefix`. */
  noteKeys(prefix: string): string[] {
    const stored = this.root.getKeys({ start: NOTE + prefix, end: `${NOTE}${prefix}\u{10ffff}` });
    const keys = new Set([...Array.from(stored, (key) => key.slice(NOTE.length)), ...this.notes.keys()]);
    return [...keys].filter((key) => key.startsWith(prefix) && this.recall(key) !== '');
  }

  async saveNotes(): Promise<void> {
    if (this.notes.size === 0) return;
    const notesSaved = await this.transactions.run(() => this.notes.save());
    notesSaved();
  }

  /** Resolves when all notes and committed transactions are on disk. lmdb syncs after a commit resolves. */
  async sync(): Promise<void> {
    // A transaction that succeeds makes `flushed` forget one that failed earlier.
    this.notes.set('synced', String(this.clock.nowMs()));
    const notesSaved = await this.transactions.runExpress(() => this.notes.save());
    notesSaved();
    await this.root.flushed;
  }
}

function openHosts(root: Root): Database<HostDocument, string> {
  return root.openDB({ name: 'hosts', encoding: 'json' });
}
