/**
 * Serves configuration to a process from memory, even during outages. It is kept current from Redis and
 * Consul, and backed by a snapshot on disk.
 *
 * 1. Every reading has its source, version and age. Versions never decrease.
 * 2. Each source is followed independently, so either can be down at startup or later. Consul is watched.
 * Redis is read on each pub/sub message (only a hint), on each reconnect, and every 5 s.
 * 3. A document that is unreadable or fails this process's schemas is reported and ignored, and the last good
 * version stays. A failure of one family in Redis does not affect the others.
 * 4. A process that has ever loaded configuration starts from its snapshot when all sources are down.
 */
import { watchPrefix, type KvListing, type KvStore } from '@ringwatch/consul-client';
import { silentLogger, sleep, toFault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { verifiedListing } from './config-listing.ts';
import { CONFIG_PREFIX, decodeListing, idOf, type AuthorityState, type ConfigDocument } from './document.ts';
import { DocumentTable, type Source } from './document-table.ts';
import type { ConfigCopy } from './config-copy.ts';
import {
  checkValue,
  COPIED_FAMILIES,
  FAMILIES,
  familyFaults,
  valueOf,
  type Family,
  type FamilyValue,
} from './families.ts';
import { readSnapshot, writeSnapshot } from './snapshot-file.ts';
import type { SourceStatus } from './source-status.ts';
import { compareVersions, isNoVersion, NO_VERSION, type ConfigVersion } from './version.ts';
import { Wakeup } from './wakeup.ts';

const COPY_POLL_MS = 5_000;
const SNAPSHOT_DELAY_MS = 200;
const SNAPSHOT_REFRESH_MS = 60_000;
const START_WAIT_MS = 5_000;

export interface ConfigReaderOptions {
  /** The source of truth. If absent, it is not followed. */
  readonly kv?: KvStore;
  /** The Redis copy. If absent, it is not followed. */
  readonly copy?: ConfigCopy;
  /** The path of the snapshot. If absent, no snapshot is kept. */
  readonly snapshotPath?: string;
  /** Called after the reader has stopped, to close the sources' connections. */
  readonly onClosed?: () => void;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** One document as this process currently knows it. */
export interface ConfigReading<F extends Family = Family> {
  readonly family: F;
  readonly key: string;
  /** Undefined if the document does not exist or was deleted. */
  readonly value: FamilyValue<F> | undefined;
  /** {@link NO_VERSION} if the document is unknown. */
  readonly version: ConfigVersion;
  readonly hash: string;
  /** The source that last confirmed the document, or 'none' if it is unknown. */
  readonly source: Source | 'none';
  /** The time since that source last responded, in milliseconds. Infinity if none ever has. */
  readonly ageMs: number;
  /** The time of the write in Unix milliseconds, and its author, if known. */
  readonly atMs?: number;
  readonly by?: string;
}

interface Contact {
  fault: string | undefined;
  errors: number;
  atMs: number | undefined;
  readonly held: Set<Family>;
  /** The error of each unreadable document, by ID. */
  unreadable: ReadonlyMap<string, string>;
}

/** Follows all families from {@link ConfigReader.start} to {@link ConfigReader.close}. */
export class ConfigReader {
  readonly #options: ConfigReaderOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #table = new DocumentTable();
  readonly #contacts = new Map<Source, Contact>();
  readonly #listeners = new Set<(document: ConfigDocument) => void>();
  readonly #end = new AbortController();
  readonly #copyWakeup: Wakeup;
  readonly #snapshotWakeup: Wakeup;
  #running: Promise<unknown> = Promise.resolve();
  #snapshotAtMs: number | undefined;
  #learnt: () => void = () => undefined;

  constructor(options: ConfigReaderOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#logger = options.logger ?? silentLogger;
    this.#copyWakeup = new Wakeup(this.#clock);
    this.#snapshotWakeup = new Wakeup(this.#clock);
    if (options.kv !== undefined) this.#contacts.set('authority', noContact());
    if (options.copy !== undefined) this.#contacts.set('redis', noContact());
  }

  /** Starts following the sources. Resolves once any source has been read, or after 5 s. Never rejects. */
  async start(): Promise<void> {
    const learnt = new Promise<void>((resolve) => (this.#learnt = resolve));
    await this.#loadSnapshot();
    const { kv, copy, snapshotPath } = this.#options;
    this.#running = Promise.all([
      kv === undefined ? undefined : this.#followConsul(kv),
      copy === undefined ? undefined : this.#followCopy(copy),
      snapshotPath === undefined ? undefined : this.#keepSnapshot(snapshotPath),
    ]);
    const patience = new AbortController();
    await Promise.race([learnt, sleep(this.#clock, START_WAIT_MS, patience.signal)]);
    patience.abort();
  }

  /** Returns the current state of a document. */
  get<F extends Family>(family: F, key: string): ConfigReading<F> {
    const known = this.#table.get(family, key);
    if (known !== undefined) return this.#reading(family, known.document, known.source);
    const ageMs = this.#ageMs(this.#confirmedAtMs());
    return { family, key, value: undefined, version: NO_VERSION, hash: '', source: 'none', ageMs };
  }

  /** Returns the documents of a family that are not deleted, sorted by key. */
  list<F extends Family>(family: F): readonly ConfigReading<F>[] {
    const live = this.#table.list(family).filter(({ document }) => document.text !== undefined);
    return live.map(({ document, source }) => this.#reading(family, document, source));
  }

  /** Calls `listener` after each change of a document, until the returned function is called. */
  onChange(listener: (document: ConfigDocument) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The status of each configured source. */
  get sources(): readonly SourceStatus[] {
    return [...this.#contacts].flatMap(([source, { fault, held, unreadable }]) =>
      source === 'snapshot' ? [] : [{ source, fault, held: [...held], unreadable: [...unreadable.values()] }],
    );
  }

  /** Whether the last read of the Redis copy succeeded, and how many failed. Undefined without a copy. */
  get copyConnection(): { readonly isUp: boolean; readonly errors: number } | undefined {
    const contact = this.#contacts.get('redis');
    return contact && { isUp: contact.fault === undefined, errors: contact.errors };
  }

  /** All known documents, including tombstones. */
  get documents(): readonly ConfigDocument[] {
    return this.#table.documents;
  }

  /** Writes the snapshot and stops following the sources. */
  async close(): Promise<void> {
    this.#end.abort();
    await this.#running;
    this.#options.onClosed?.();
  }

  async #followConsul(kv: KvStore): Promise<void> {
    const { random = systemRandom } = this.#options;
    let state: AuthorityState | undefined;
    const take = (): void => {
      if (state === undefined) return;
      const unreadable = new Map(state.unreadable.map(({ id, fault }) => [id, fault.detail]));
      this.#recordUnreadable('authority', unreadable);
      for (const family of FAMILIES) {
        this.#merge(family, ofFamily(state.documents, family), 'authority', [...unreadable.keys()]);
      }
    };
    const listener = {
      onContact: (): void => {
        this.#contacted('authority');
        take(); // A response without changes still confirms the known documents.
      },
      onListing: (listing: KvListing): void => {
        state = decodeListing(listing);
        take();
        this.#learnt();
      },
      onFault: ({ detail }: { readonly detail: string }): void => this.#lost('authority', detail),
    };
    const options = { signal: this.#end.signal, clock: this.#clock, random };
    await watchPrefix(verifiedListing(kv), CONFIG_PREFIX, listener, options);
  }

  async #followCopy(copy: ConfigCopy): Promise<void> {
    const { signal } = this.#end;
    const unsubscribe = copy.subscribe({
      onMessage: ({ family, key, version }) => {
        const known = FAMILIES.find((one) => one === family);
        const have =
          known === undefined ? version : (this.#table.get(known, key)?.document.version ?? NO_VERSION);
        if (compareVersions(version, have) > 0) this.#copyWakeup.wake();
      },
      onSubscribed: () => this.#copyWakeup.wake(),
    });
    while (!signal.aborted) {
      await this.#readCopy(copy);
      await this.#copyWakeup.wait(COPY_POLL_MS, signal);
    }
    unsubscribe();
  }

  async #readCopy(copy: ConfigCopy): Promise<void> {
    const faults = new Map<Family, string>();
    const unreadable = new Map<string, string>();
    for (const family of COPIED_FAMILIES) {
      try {
        const documents = await copy.read(family);
        for (const document of documents) {
          const why = whyUnreadable(document);
          if (why !== undefined) unreadable.set(idOf(document), `${idOf(document)} in the copy: ${why}`);
        }
        const readable = documents.filter((document) => !unreadable.has(idOf(document)));
        this.#merge(family, readable, 'redis', [...unreadable.keys()]);
      } catch (error) {
        const { code, detail } = toFault(error);
        if (code === 'unavailable') return this.#lost('redis', detail);
        faults.set(family, detail);
      }
    }
    this.#recordUnreadable('redis', unreadable);
    this.#contacted('redis');
    if (faults.size > 0) this.#lost('redis', familyFaults(faults));
    this.#learnt();
  }

  /** Records the unreadable documents, and logs each new error once. */
  #recordUnreadable(source: Source, unreadable: ReadonlyMap<string, string>): void {
    const contact = this.#contacts.get(source);
    if (contact === undefined) return;
    for (const [id, detail] of unreadable) {
      if (contact.unreadable.get(id) !== detail)
        this.#logger.warn({ source, document: id, detail }, 'unreadable document');
    }
    contact.unreadable = unreadable;
  }

  #merge(
    family: Family,
    listing: readonly ConfigDocument[],
    source: Source,
    unreadable: readonly string[] = [],
  ): void {
    const prefix = `${family}/`;
    const keys = unreadable.flatMap((id) => (id.startsWith(prefix) ? [id.slice(prefix.length)] : []));
    const { changed, held } = this.#table.merge(family, listing, source, keys);
    const contact = this.#contacts.get(source);
    if (held && contact?.held.has(family) === false) {
      this.#logger.warn(
        { family, source },
        'ignoring a listing that lacks too many documents; keeping the last good copy',
      );
    }
    if (held) contact?.held.add(family);
    else contact?.held.delete(family);
    for (const document of changed) for (const listener of this.#listeners) listener(document);
    if (changed.length > 0) this.#snapshotWakeup.wake();
  }

  #contacted(source: Source): void {
    const contact = this.#contacts.get(source);
    if (contact === undefined) return;
    contact.fault = undefined;
    contact.atMs = this.#clock.nowMs();
  }

  #lost(source: Source, detail: string): void {
    const contact = this.#contacts.get(source);
    if (contact === undefined) return;
    contact.fault = detail;
    contact.errors++;
  }

  /** The time at which a live source last responded, in Unix ms. Falls back to the snapshot's time. */
  #confirmedAtMs(): number | undefined {
    const times = [...this.#contacts.values()].map(({ atMs }) => atMs).filter((atMs) => atMs !== undefined);
    return times.length > 0 ? Math.max(...times) : this.#snapshotAtMs;
  }

  #ageMs(confirmedAtMs: number | undefined): number {
    return confirmedAtMs === undefined ? Infinity : Math.max(0, this.#clock.nowMs() - confirmedAtMs);
  }

  #reading<F extends Family>(family: F, document: ConfigDocument, source: Source): ConfigReading<F> {
    const { key, version, hash, text, atMs, by } = document;
    const value = text === undefined ? undefined : valueOf(family, text);
    const confirmedAtMs = source === 'snapshot' ? this.#snapshotAtMs : this.#contacts.get(source)?.atMs;
    // The Redis copy stores neither the time nor the author of a write.
    const written = { ...(atMs > 0 && { atMs }), ...(by !== undefined && { by }) };
    return { family, key, value, version, hash, source, ageMs: this.#ageMs(confirmedAtMs), ...written };
  }

  async #loadSnapshot(): Promise<void> {
    if (this.#options.snapshotPath === undefined) return;
    try {
      const snapshot = await readSnapshot(this.#options.snapshotPath);
      if (snapshot === undefined) return;
      this.#snapshotAtMs = snapshot.confirmedAtMs;
      const documents = snapshot.documents.filter((document) => whyUnreadable(document) === undefined);
      for (const family of FAMILIES) this.#merge(family, ofFamily(documents, family), 'snapshot');
      if (documents.length > 0) this.#learnt();
    } catch (error) {
      this.#logger.warn({ detail: toFault(error).detail }, 'cannot read the configuration snapshot');
    }
  }

  /** Writes the snapshot soon after each change, and periodically so that its age stays accurate. */
  async #keepSnapshot(path: string): Promise<void> {
    const { signal } = this.#end;
    let savedAtMs = this.#snapshotAtMs;
    do {
      await this.#snapshotWakeup.wait(SNAPSHOT_REFRESH_MS, signal);
      await sleep(this.#clock, SNAPSHOT_DELAY_MS, signal); // Debounces bursts of changes.
      const confirmedAtMs = this.#confirmedAtMs();
      const { documents } = this.#table;
      if (confirmedAtMs === undefined || confirmedAtMs === savedAtMs || documents.length === 0) continue;
      try {
        await writeSnapshot(path, { confirmedAtMs, documents });
        savedAtMs = confirmedAtMs;
      } catch (error) {
        this.#logger.warn({ detail: toFault(error).detail }, 'cannot write the configuration snapshot');
      }
    } while (!signal.aborted);
  }
}

function noContact(): Contact {
  return {
    fault: 'has not answered yet',
    errors: 0,
    atMs: undefined,
    held: new Set(),
    unreadable: new Map(),
  };
}

/** Returns why a document from the copy or a snapshot is rejected, or undefined if it is valid. */
function whyUnreadable({ family, version, text }: ConfigDocument): string | undefined {
  if (isNoVersion(version)) return 'its version is not a valid epoch-index pair';
  try {
    if (text !== undefined) checkValue(family, JSON.parse(text));
    return undefined;
  } catch (error) {
    return toFault(error).detail;
  }
}

function ofFamily(documents: readonly ConfigDocument[], family: Family): readonly ConfigDocument[] {
  return documents.filter((document) => document.family === family);
}
