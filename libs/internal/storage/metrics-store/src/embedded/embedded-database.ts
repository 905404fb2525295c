/** The lmdb file of an embedded store: its handle, its transactions and its notes. */
import { silentLogger, type Clock, type Logger } from '@ringwatch/kernel';
import type { RootDatabase } from 'lmdb';
import { expiryClock } from '../expiry-clock.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { isFull } from './lmdb-failure.ts';
import { LmdbTransactions } from './lmdb-transactions.ts';
import { WaitingNotes } from './waiting-notes.ts';

export type Root = RootDatabase<string, string>;

const NOTE = 'note/';

export class EmbeddedDatabase {
  readonly folder: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly transactions: LmdbTransactions;
  readonly notes = new WaitingNotes((key, note) => this.root.putSync(NOTE + key, note));
  /** Compaction replaces the handle, so callers must not keep it across an `await`. */
  root: Root;
  #fileUser: Promise<unknown> = Promise.resolve();

  constructor(options: EmbeddedStoreOptions, root: Root) {
    const { folder, clock = expiryClock(), logger = silentLogger, onBroken = () => undefined } = options;
    this.folder = folder;
    this.clock = clock;
    this.logger = logger;
    this.root = root;
    this.transactions = new LmdbTransactions({
      root: { transaction: (work) => this.root.transaction(work) },
      clock,
      isFull: () => isFull(folder),
      onBroken,
    });
  }

  /** Runs work that needs the database file to stay open, such as a copy, after all earlier such work. */
  withFile<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#fileUser.then(work);
    this.#fileUser = done.catch(() => undefined);
    return done;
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

  /**
   * lmdb aborts its read transaction at once, but refuses reads only after the last sync. A read in between
   * starts a timer that throws, so this clears the address by which lmdb recognises a closed file.
   */
  close(): Promise<void> {
    const closeIdle = async (): Promise<void> => {
      await Promise.allSettled([this.root.flushed]);
      const closing = this.root.close();
      (this.root as Root & { readonly env: { address: number } }).env.address = 0;
      await closing;
    };
    return this.withFile(() => this.transactions.pause(closeIdle));
  }
}
