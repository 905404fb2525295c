/**
 * Access to the source of truth for configuration, which identifiers call the "authority": the documents in
 * Consul or the embedded store, under one epoch.
 *
 * 1. Every write is a compare-and-set against the value that was read, so concurrent writers lose no update.
 * 2. The epoch only increases. The first write creates it, and it is raised when the source of truth was
 * rolled back. Only {@link SourceOfTruth.replaceEpoch} overwrites an unreadable epoch.
 *
 * Tested by config-writer.spec.ts and config-relay.spec.ts.
 */
import type { KvEntry, KvStore } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { verifiedListing } from './config-listing.ts';
import {
  decodeEpoch,
  decodeListing,
  type Stamp,
  encodeEpoch,
  EPOCH_UNREADABLE,
  type AuthorityState,
  type ConfigDocument,
} from './document.ts';
import { describeHistoryRemedy, listRecords, versionsOf, type HistoryVersion } from './history/history.ts';
import type { Namespace } from './namespace.ts';
import { RINGWATCH } from './ringwatch-namespace.ts';
import { ABSENT, type Change, type Read } from './write/change.ts';
import { checkCount, countStored, guard } from './write/guards.ts';
import {
  ensureEpoch,
  listFamily,
  readDocuments,
  readFamily,
  type DocumentKv,
  type DocumentMemory,
} from './write/read-documents.ts';
import { Transactions, type Commit } from './write/transaction.ts';

export type { Read };

/** Reads and writes documents in the source of truth. */
export class SourceOfTruth {
  readonly #store: DocumentKv;
  readonly #transactions: Transactions;

  /** @param memory lets reads report the documents that are lost but still in force. */
  constructor(
    kv: KvStore,
    readonly namespace: Namespace = RINGWATCH,
    memory?: DocumentMemory,
  ) {
    this.#store = { kv, namespace, memory };
    this.#transactions = new Transactions(this.#store);
  }

  /** @throws {Fault} `unavailable` while the store cannot be reached. */
  async read(family: string, key: string): Promise<Read> {
    return (await this.readAll([{ family, key }]))[0]?.read ?? ABSENT;
  }

  /** Like {@link read}, for several documents in parallel. */
  readAll<T extends Pick<Change, 'family' | 'key'>>(
    names: readonly T[],
  ): Promise<readonly (T & { readonly read: Read })[]> {
    return readDocuments(this.#store, names);
  }

  /** Like {@link read}, for every stored or lost key of a family. */
  readFamily(family: string): Promise<ReadonlyMap<string, Read>> {
    return readFamily(this.#store, family);
  }

  /**
   * Lists the documents of the shared families, or only those of `family` if that is another family.
   * @throws {Fault} `unavailable` while the store cannot be reached.
   */
  async list(family?: string): Promise<AuthorityState> {
    if (family === undefined || this.namespace.sharedFamilies.includes(family))
      return decodeListing(
        this.namespace,
        await verifiedListing(this.#store).list(this.namespace.layout.configPrefix),
      );
    const { entries, index } = await listFamily(this.#store, family);
    const meta = await this.#store.kv.get(this.namespace.layout.metaKey);
    return decodeListing(this.namespace, {
      entries: meta === undefined ? entries : [meta, ...entries],
      index,
    });
  }

  /**
   * The last versions of a document, newest first, numbered in the current epoch.
   * @throws {Fault} `unavailable` while the store cannot be reached; `permission_denied`.
   */
  async history(family: string, key: string): Promise<readonly HistoryVersion[]> {
    // The document is read first, so that it is never newer than the records.
    const read = await this.read(family, key);
    const document = read.document ?? read.lost;
    const records = await listRecords(this.#store, { family, key }).catch((cause: unknown) => {
      if (toFault(cause).code !== 'permission_denied') throw cause;
      const remedy = describeHistoryRemedy(this.namespace);
      const detail = `Consul denies the history of ${family}/${key}; ${remedy}`;
      throw new Fault('permission_denied', detail, { reason: 'history_denied', cause });
    });
    if (document === undefined && records.length === 0) return [];
    return versionsOf(records, document, document?.version.epoch ?? (await ensureEpoch(this.#store)));
  }

  /**
   * Replaces the document of `read`. Returns undefined if another process has written it since.
   * @throws {Fault} as {@link commit}.
   */
  async write(
    family: string,
    key: string,
    text: string | undefined,
    stamp: Stamp,
    read: Read,
  ): Promise<ConfigDocument | undefined> {
    return (await this.commit([{ family, key, text, read }], stamp))?.documents[0];
  }

  /**
   * Writes changes and their history atomically. Returns undefined if a document has changed since its read.
   * @throws {Fault} `unavailable` while the store cannot be reached (the write may have happened); `aborted`
   * if another writer replaced the document before its version could be read; as {@link check}.
   */
  commit(changes: readonly Change[], stamp: Stamp): Promise<Commit | undefined> {
    return this.#transactions.commit(changes, stamp);
  }

  /** @throws {Fault} if `changes` would overfill a family or leave a query route without its storage. */
  async check(changes: readonly Change[]): Promise<void> {
    await guard(this.#store, changes);
  }

  /** @throws {Fault} `resource_exhausted` if writing the document of `read` would overfill its family. */
  async checkCapacity(family: string, read: Read): Promise<void> {
    if (read.cas === 0) checkCount(this.namespace, family, countStored(await this.readFamily(family)) + 1);
  }

  /**
   * Purges a tombstone and the document's history, unless the document has changed.
   * @throws {Fault} `unavailable` while the store cannot be reached.
   */
  forget(tombstone: ConfigDocument): Promise<void> {
    return this.#transactions.purge(tombstone);
  }

  /**
   * Raises the epoch to at least `epoch`, and returns the result.
   * @throws {Fault} as {@link decodeEpoch}.
   */
  raiseEpoch(epoch: number): Promise<number> {
    return this.#raiseEpoch(epoch, decodeEpoch);
  }

  /** Like {@link raiseEpoch}, but also replaces an unreadable epoch record. */
  replaceEpoch(epoch: number): Promise<number> {
    return this.#raiseEpoch(epoch, (meta) => {
      try {
        return decodeEpoch(meta);
      } catch (error) {
        if (toFault(error).reason === EPOCH_UNREADABLE) return 0;
        throw error;
      }
    });
  }

  async #raiseEpoch(epoch: number, read: (meta: KvEntry) => number): Promise<number> {
    for (;;) {
      const meta = await this.#store.kv.get(this.namespace.layout.metaKey);
      const current = meta === undefined ? 0 : read(meta);
      if (current >= epoch) return current;
      // If the compare-and-set fails, another process raised the epoch. It grows each round, so the loop
      // ends.
      if (
        await this.#store.kv.put(this.namespace.layout.metaKey, encodeEpoch(epoch), {
          cas: meta?.modifyIndex ?? 0,
        })
      )
        return epoch;
    }
  }
}
