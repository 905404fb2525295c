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
  CONFIG_PREFIX,
  decodeEntry,
  decodeEpoch,
  decodeListing,
  encodeEnvelope,
  type Stamp,
  encodeEpoch,
  EPOCH_UNREADABLE,
  kvKeyOf,
  META_KEY,
  type AuthorityState,
  type ConfigDocument,
} from './document.ts';
import { DOCUMENTS_MAX, type Family } from './families.ts';

/** A document as read, with the index for a compare-and-set. */
export interface Read {
  /** Undefined if the key is missing or unreadable. A tombstone counts as a document. */
  readonly document: ConfigDocument | undefined;
  /** The reason why the stored value is unreadable. A write replaces such a value. */
  readonly unreadable?: Fault;
  readonly cas: number;
}

/** Reads and writes documents in the source of truth. */
export class SourceOfTruth {
  readonly #kv: KvStore;

  constructor(kv: KvStore) {
    this.#kv = kv;
  }

  /** @throws {Fault} `unavailable` while the store cannot be reached. */
  async read(family: Family, key: string): Promise<Read> {
    const [meta, entry] = await Promise.all([this.#kv.get(META_KEY), this.#kv.get(kvKeyOf(family, key))]);
    if (entry === undefined) return { document: undefined, cas: 0 };
    const epoch = meta === undefined ? await this.raiseEpoch(1) : decodeEpoch(meta);
    try {
      return { document: decodeEntry(entry, epoch), cas: entry.modifyIndex };
    } catch (error) {
      return { document: undefined, unreadable: toFault(error), cas: entry.modifyIndex };
    }
  }

  /** Lists all documents. @throws {Fault} `unavailable` while the store cannot be reached. */
  async list(): Promise<AuthorityState> {
    return decodeListing(await verifiedListing(this.#kv).list(CONFIG_PREFIX));
  }

  /**
   * Replaces the document of `read`. Returns undefined if another process has written it since.
   * @throws {Fault} `unavailable` while the store cannot be reached (the write may have happened); `aborted`
   * if another writer replaced the document before its version could be read; `resource_exhausted` if the
   * family is full.
   */
  async write(
    family: Family,
    key: string,
    text: string | undefined,
    stamp: Stamp,
    read: Read,
  ): Promise<ConfigDocument | undefined> {
    await this.checkCapacity(family, read);
    const epoch = await this.raiseEpoch(1);
    if (!(await this.#kv.put(kvKeyOf(family, key), encodeEnvelope(text, stamp), { cas: read.cas })))
      return undefined;
    const entry = await this.#kv.get(kvKeyOf(family, key));
    const written = entry === undefined ? undefined : decodeEntry(entry, epoch);
    if (written !== undefined && written.text === text) return written;
    throw new Fault('aborted', 'another writer replaced the document', { reason: 'document_superseded' });
  }

  /** @throws {Fault} `resource_exhausted` if writing the document of `read` would overfill its family. */
  async checkCapacity(family: Family, read: Read): Promise<void> {
    if (read.cas === 0) await this.#checkRoom(family);
  }

  /**
   * Purges a tombstone, unless it has changed.
   * @throws {Fault} `unavailable` while the store cannot be reached.
   */
  async forget({ family, key, version }: ConfigDocument): Promise<void> {
    await this.#kv.delete(kvKeyOf(family, key), { cas: version.index });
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
      const meta = await this.#kv.get(META_KEY);
      const current = meta === undefined ? 0 : read(meta);
      if (current >= epoch) return current;
      // If the compare-and-set fails, another process raised the epoch. It grows each round, so the loop
      // ends.
      if (await this.#kv.put(META_KEY, encodeEpoch(epoch), { cas: meta?.modifyIndex ?? 0 })) return epoch;
    }
  }

  async #checkRoom(family: Family): Promise<void> {
    const { entries } = await this.#kv.list(kvKeyOf(family, ''));
    if (entries.length < DOCUMENTS_MAX) return;
    const detail = `family ${family} is full (limit ${DOCUMENTS_MAX} documents, deleted ones included)`;
    throw new Fault('resource_exhausted', detail, { reason: 'family_full' });
  }
}
