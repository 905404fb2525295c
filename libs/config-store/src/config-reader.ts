/**
 * Serves configuration to a process from memory, even during outages. It is kept current from Redis and
 * Consul, and backed by a snapshot on disk.
 *
 * 1. Every reading has its source, version and age. Versions never decrease.
 * 2. Each source is followed independently, so either can be down at startup or later.
 * 3. A document that is unreadable or fails this process's schemas is reported and ignored, and the last good
 * version stays. A failure of one family in Redis does not affect the others.
 * 4. A process that has ever loaded configuration starts from its snapshot when all sources are down.
 * 5. In `redis-first`, only `access` is followed in Consul while the Redis copy is confirmed.
 */
import type { KvStore } from '@ringwatch/consul-client';
import { silentLogger, sleep, toFault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { ConfigDocument } from './document.ts';
import { DocumentTable, type Source } from './document-table.ts';
import { checkCopyPrefix, type ConfigCopy } from './config-copy.ts';
import type { Family } from './families.ts';
import type { FamilyOf, FamilySchemas, OutputOf } from './family-schema.ts';
import type { ReadMode } from './mode/read-mode.ts';
import type { Namespace } from './namespace.ts';
import { ConsulFollower } from './read/consul-follower.ts';
import { CopyFollower } from './read/copy-follower.ts';
import { whyUnreadable } from './read/copy-view.ts';
import type { FamilyView, ViewListener } from './read/family-view.ts';
import { LossFinder } from './read/loss-finder.ts';
import { SnapshotKeeper } from './read/snapshot-keeper.ts';
import { SourceState } from './read/source-state.ts';
import { RINGWATCH, type NamespaceOption, type RingwatchSchemas } from './ringwatch-namespace.ts';
import { readSnapshot, type Snapshot } from './snapshot-file.ts';
import type { SourceStatus } from './source-status.ts';
import { NO_VERSION, type ConfigVersion } from './version.ts';
import { Wakeup } from './wakeup.ts';

const START_WAIT_MS = 5_000;
const IDLE_MS = 60_000;

export interface ConfigReaderOptions<S extends FamilySchemas = RingwatchSchemas> extends NamespaceOption<S> {
  /** The source of truth. If absent, it is not followed. */
  readonly kv?: KvStore;
  /** The Redis copy. If absent, it is not followed. */
  readonly copy?: ConfigCopy;
  /** The families to follow. Default: all, except ringwatch's query families and dashboards. */
  readonly families?: readonly NoInfer<FamilyOf<S>>[] | undefined;
  /** Follows the source of truth in `redis-first` too. Default false. */
  readonly alwaysDual?: boolean;
  /** The path of the snapshot. If absent, no snapshot is kept. */
  readonly snapshotPath?: string;
  /** Called after the reader has stopped, to close the sources' connections. */
  readonly onClosed?: () => void;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** One document as this process currently knows it. */
export interface ConfigReading<F extends string = Family, S extends FamilySchemas = RingwatchSchemas> {
  readonly family: F;
  readonly key: string;
  /** Undefined if the document does not exist or was deleted. */
  readonly value: OutputOf<S[F]> | undefined;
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

/** Follows its families from {@link ConfigReader.start} to {@link ConfigReader.close}. */
export class ConfigReader<S extends FamilySchemas = RingwatchSchemas> {
  readonly #options: ConfigReaderOptions<S>;
  readonly #namespace: Namespace;
  readonly #families: readonly string[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #table: DocumentTable;
  readonly #states = new Map<Source, SourceState>();
  readonly #losses = new LossFinder();
  readonly #listeners = new Set<(document: ConfigDocument) => void>();
  readonly #end = new AbortController();
  readonly #standbyWakeup: Wakeup;
  readonly #snapshots: SnapshotKeeper;
  readonly #copyFollower: CopyFollower | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #snapshotAtMs: number | undefined;
  #onLoaded: () => void = () => undefined;

  /** @throws {Fault} `not_found` for an unknown family; as {@link checkCopyPrefix}. */
  constructor(options: ConfigReaderOptions<S>) {
    this.#options = options;
    const namespace: Namespace = options.namespace ?? RINGWATCH;
    checkCopyPrefix(namespace, options.copy);
    const families = options.families ?? namespace.sharedFamilies;
    this.#namespace = namespace;
    this.#families = [...new Set(families.map((family) => namespace.checkFamily(family)))];
    this.#table = new DocumentTable(namespace.families);
    this.#clock = options.clock ?? systemClock;
    this.#logger = options.logger ?? silentLogger;
    this.#standbyWakeup = new Wakeup(this.#clock);
    this.#snapshots = new SnapshotKeeper(this.#clock, this.#logger);
    // ringwatch's processes report an outage in their health, and the Redis client logs its own.
    const onOutage = namespace === RINGWATCH ? undefined : (detail?: string) => this.#logOutage(detail);
    if (options.kv !== undefined)
      this.#states.set('authority', new SourceState('authority', this.#logger, onOutage));
    const copied = this.#families.filter((family) => namespace.isCopied(family));
    if (options.copy === undefined || copied.length === 0) return;
    const state = new SourceState('redis', this.#logger);
    this.#states.set('redis', state);
    this.#copyFollower = new CopyFollower(copied, {
      namespace,
      copy: options.copy,
      state,
      clock: this.#clock,
      onView: this.#viewListener('redis', state),
      onStandby: () => this.#standbyWakeup.wake(),
      onLoaded: () => {
        // An empty copy may have been emptied, so the reader waits for Consul too. A ringwatch process, which
        // follows `access`, has defaults and must start without delay.
        const followsAccess = this.#families.some((family) => namespace.kindOf(family) === 'access');
        const isFinal = followsAccess || options.kv === undefined;
        if (isFinal || !this.#table.isEmpty || this.mode === 'redis-first') this.#onLoaded();
      },
    });
  }

  /** Starts following the sources. Resolves once any source has been read, or after 5 s. Never rejects. */
  async start(): Promise<void> {
    const loaded = new Promise<void>((resolve) => (this.#onLoaded = resolve));
    await this.#loadSnapshot();
    const { kv, snapshotPath } = this.#options;
    const { signal } = this.#end;
    const state = this.#states.get('authority');
    this.#running = Promise.all([
      this.#copyFollower?.run(signal),
      kv && state && this.#followConsul(kv, state),
      snapshotPath === undefined
        ? undefined
        : this.#snapshots.run(snapshotPath, () => this.#snapshot(), signal),
    ]);
    const patience = new AbortController();
    await Promise.race([loaded, sleep(this.#clock, START_WAIT_MS, patience.signal)]);
    patience.abort();
  }

  /** Returns the current state of a document. A family that is not followed has no documents. */
  get<F extends FamilyOf<S>>(family: F, key: string): ConfigReading<F, S> {
    const known = this.#table.get(family, key);
    if (known !== undefined) return this.#reading(family, known.document, known.source);
    const ageMs = this.#ageMs(this.#confirmedAtMs());
    return { family, key, value: undefined, version: NO_VERSION, hash: '', source: 'none', ageMs };
  }

  /** Returns the documents of a family that are not deleted, sorted by key. */
  list<F extends FamilyOf<S>>(family: F): readonly ConfigReading<F, S>[] {
    const live = this.#table.list(family).filter(({ document }) => document.text !== undefined);
    return live.map(({ document, source }) => this.#reading(family, document, source));
  }

  /** Returns a document in its stored form, or its tombstone. */
  findDocument(family: FamilyOf<S>, key: string): ConfigDocument | undefined {
    return this.#table.get(family, key)?.document;
  }

  /** Calls `listener` after each change of a document, until the returned function is called. */
  onChange(listener: (document: ConfigDocument<FamilyOf<S>>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The mode in effect: `redis-first` only while the Redis copy is confirmed. */
  get mode(): ReadMode {
    return this.#options.alwaysDual !== true && this.#copyFollower?.isConfirmed ? 'redis-first' : 'dual';
  }

  /** False until Consul, a filled Redis copy or a snapshot has been read. Until then, no document exists. */
  get isLoaded(): boolean {
    const hasReadConsul = this.#states.get('authority')?.contactedAtMs() !== undefined;
    return hasReadConsul || !this.#table.isEmpty || this.#copyFollower?.hasExisted === true;
  }

  /** The status of each configured source. */
  get sources(): readonly SourceStatus[] {
    return [...this.#states.values()].map(({ status }) => status);
  }

  /** Whether the last read of the Redis copy succeeded, and how many failed. Undefined without a copy. */
  get copyConnection(): { readonly isUp: boolean; readonly errors: number } | undefined {
    const state = this.#states.get('redis');
    return state && { isUp: state.status.fault === undefined, errors: state.errors };
  }

  /** All known documents, including tombstones. */
  get documents(): readonly ConfigDocument[] {
    return this.#table.documents;
  }

  /**
   * The documents in force that the source of truth lacked in its latest listing. A reader that
   * stands by has outdated listings, so this requires `alwaysDual`.
   */
  get lostDocuments(): readonly ConfigDocument[] {
    if (this.#states.get('authority')?.status.fault !== undefined) return [];
    const nowMs = this.#clock.nowMs();
    return this.#table.documents.filter((document) => this.#losses.isLost(document, nowMs));
  }

  /** Writes the snapshot and stops following the sources. */
  async close(): Promise<void> {
    this.#end.abort();
    await this.#running;
    this.#options.onClosed?.();
  }

  /** Follows Consul for the families that currently need it (invariant 5). */
  async #followConsul(kv: KvStore, state: SourceState): Promise<void> {
    const { random = systemRandom, alwaysDual = false } = this.#options;
    const onView = this.#viewListener('authority', state);
    const namespace = this.#namespace;
    const options = {
      kv,
      namespace,
      state,
      onView,
      onLoaded: () => this.#onLoaded(),
      clock: this.#clock,
      random,
    };
    const uncopied = this.#families.filter((family) => !namespace.isCopied(family));
    const standbyMs = (): number => {
      // A reader of `access` needs Consul in any case, so it does not wait for a first confirmation.
      const needsConsul = alwaysDual || (uncopied.length > 0 && this.mode === 'dual');
      return needsConsul ? 0 : (this.#copyFollower?.standbyMs ?? 0);
    };
    const { signal } = this.#end;
    while (!signal.aborted) {
      const isStandby = standbyMs() > 0;
      const end = new AbortController();
      const following = new ConsulFollower(isStandby ? uncopied : this.#families, options).run(end.signal);
      while (!signal.aborted && isStandby === standbyMs() > 0) {
        if (this.mode === 'redis-first') state.standBy(uncopied.length === 0 ? [] : ['', ...uncopied]);
        await this.#standbyWakeup.wait(isStandby ? Math.ceil(standbyMs()) : IDLE_MS, signal);
      }
      end.abort();
      await following;
      // The shared watch replaces that of `access`.
      if (isStandby && uncopied.length > 0) state.standBy(['']);
    }
  }

  #viewListener(source: Source, state: SourceState): ViewListener {
    return (view, changes) => {
      const { family, documents, unreadable } = view;
      const nowMs = this.#clock.nowMs();
      state.recordUnreadable(family, unreadable);
      if (source === 'authority') this.#losses.recordListing(family, { documents, unreadable }, nowMs);
      const changed = this.#merge(source, state, view, changes);
      if (source === 'redis') this.#losses.recordCopy(family, changed, nowMs);
      this.#notify(changed);
    };
  }

  /** @returns the documents whose content changed. */
  #merge(
    source: Source,
    state: SourceState,
    { family, documents, unreadable }: FamilyView,
    changes: readonly ConfigDocument[] | undefined,
  ): readonly ConfigDocument[] {
    if (source === 'redis' && this.#isCopyUnused()) return [];
    if (changes !== undefined && !state.held.has(family)) return this.#table.update(family, changes, source);
    const [listing, nowMs] = [[...documents.values()], this.#clock.nowMs()];
    const { changed, held } = this.#table.merge(family, listing, source, [...unreadable.keys()], nowMs);
    if (held && !state.held.has(family)) {
      const message = 'ignoring a listing that lacks too many documents; keeping the last good copy';
      this.#logger.warn({ family, source }, message);
    }
    if (held) state.held.add(family);
    else state.held.delete(family);
    if (source === 'redis' && this.mode === 'redis-first') this.#table.dropExpired(family, documents, nowMs);
    return changed;
  }

  /**
   * True if no config-sync has written to this Redis, whose empty listings are then no loss. Without Consul,
   * the reader's documents came from the copy, so it must have existed.
   */
  #isCopyUnused(): boolean {
    const hasExisted = this.#copyFollower?.hasExisted ?? false;
    return this.#options.kv !== undefined && !hasExisted;
  }

  #logOutage(detail: string | undefined): void {
    if (detail === undefined) this.#logger.info({}, 'Consul responds again');
    else this.#logger.warn({ detail }, 'cannot read the configuration from Consul; retrying');
  }

  #notify(changed: readonly ConfigDocument[]): void {
    if (changed.length > 0) this.#snapshots.markChanged();
    for (const document of changed) {
      for (const listener of this.#listeners) {
        try {
          listener(document);
        } catch (error) {
          this.#logger.warn({ detail: toFault(error).detail }, 'a configuration listener failed');
        }
      }
    }
  }

  /** The time at which a live source last responded, in Unix ms. Falls back to the snapshot's time. */
  #confirmedAtMs(): number | undefined {
    const times = [...this.#states.values()].flatMap((state) => state.contactedAtMs() ?? []);
    return times.length > 0 ? Math.max(...times) : this.#snapshotAtMs;
  }

  #ageMs(confirmedAtMs: number | undefined): number {
    return confirmedAtMs === undefined ? Infinity : Math.max(0, this.#clock.nowMs() - confirmedAtMs);
  }

  #reading<F extends FamilyOf<S>>(family: F, document: ConfigDocument, source: Source): ConfigReading<F, S> {
    const { key, version, hash, text, atMs, by } = document;
    const definition = this.#namespace.definitionOf(family);
    const value = text === undefined ? undefined : definition.toOutput(JSON.parse(text));
    const confirmedAtMs =
      source === 'snapshot' ? this.#snapshotAtMs : this.#states.get(source)?.contactedAtMs(family);
    // The Redis copy stores neither the time nor the author of a write.
    const written = { ...(atMs > 0 && { atMs }), ...(by !== undefined && { by }) };
    return { family, key, value, version, hash, source, ageMs: this.#ageMs(confirmedAtMs), ...written };
  }

  #snapshot(): Snapshot | undefined {
    const confirmedAtMs = this.#confirmedAtMs();
    if (confirmedAtMs === undefined || this.#table.isEmpty) return undefined;
    return { confirmedAtMs, documents: this.#table.documents };
  }

  async #loadSnapshot(): Promise<void> {
    if (this.#options.snapshotPath === undefined) return;
    try {
      const snapshot = await readSnapshot(this.#options.snapshotPath);
      if (snapshot === undefined) return;
      this.#snapshotAtMs = snapshot.confirmedAtMs;
      for (const family of this.#families) {
        const documents = snapshot.documents.filter(
          (one) => one.family === family && !whyUnreadable(this.#namespace, one),
        );
        this.#notify(this.#table.update(family, documents, 'snapshot'));
      }
      if (!this.#table.isEmpty) this.#onLoaded();
    } catch (error) {
      this.#logger.warn({ detail: toFault(error).detail }, 'cannot read the configuration snapshot');
    }
  }
}
