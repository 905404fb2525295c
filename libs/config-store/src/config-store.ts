/**
 * The documents of one namespace: one writer, one reader, and the relay between the stores.
 *
 * 1. Reads go to the source of truth while it is available, which gives read-after-write consistency.
 * Otherwise they are served from memory, with their source and age, or fail if nothing was ever loaded.
 * 2. A document that is unreadable in the source of truth (after a manual edit) is served in its last known
 * version, and is marked as such. So is a document that it has lost, which can then be changed or deleted.
 * 3. Dashboards are followed only to detect and repair their loss. Their reads fail while the source of truth
 * is unavailable, so that a gateway serves its copy as read-only.
 */
import type { KvStore } from '@ringwatch/consul-client';
import { Fault, silentLogger, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { FamilyOf, FamilySchemas, InputOf } from './family-schema.ts';
import type { Namespace } from './namespace.ts';
import { RINGWATCH, type NamespaceOption, type RingwatchSchemas } from './ringwatch-namespace.ts';
import { SourceOfTruth } from './source-of-truth.ts';
import { ConfigReader } from './config-reader.ts';
import { ConfigRelay, type RelayReport } from './config-relay.ts';
import {
  ConfigWriter,
  missing,
  type AlertRuleChecks,
  type WriteOptions,
  type WriteResult,
} from './config-writer.ts';
import { purgeDashboards } from './dashboards/purge-dashboards.ts';
import { idOf, type ConfigDocument } from './document.ts';
import type { Source } from './document-table.ts';
import { MemoryCopy, type ConfigCopy } from './config-copy.ts';
import type { HistoryVersion } from './history/history.ts';
import { ModeSwitch } from './mode/mode-switch.ts';
import type { ApplyRequest, ApplyResult } from './plan/apply.ts';
import type { Plan, PlanRequest } from './plan/plan.ts';
import { repeatRevocations } from './repeat-revocations.ts';
import type { SourceStatus } from './source-status.ts';
import type { ConfigVersion } from './version.ts';

export interface ConfigStoreOptions<S extends FamilySchemas = RingwatchSchemas> extends NamespaceOption<S> {
  /** The source of truth. */
  readonly kv: KvStore;
  /** The Redis copy, if there is one. */
  readonly copy?: ConfigCopy;
  /** The path of the snapshot. If absent, no snapshot is kept. */
  readonly snapshotPath?: string;
  /** Called after the store has stopped, to close the connections of `kv` and `copy`. */
  readonly onClosed?: () => void;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
  /** If absent, only the schema is checked. */
  readonly alertRules?: AlertRuleChecks | undefined;
  /** Throws a `Fault` for an invalid dashboard. If absent, only its title, tags and size are checked. */
  readonly checkDashboard?: ((value: unknown) => unknown) | undefined;
}

/** A document that is not deleted, with its source and age. */
export interface StoredDocument<Value = unknown> {
  readonly family: string;
  readonly key: string;
  /** The value as it was written, without the defaults of its schema. */
  readonly value: Value;
  readonly version: ConfigVersion;
  readonly hash: string;
  readonly source: Source;
  readonly ageMs: number;
  /** The time of the write in Unix milliseconds, and its author, if the source of truth has them. */
  readonly atMs?: number;
  readonly by?: string;
  /** Why the document is unreadable in the source of truth. `value` is then the last good one. */
  readonly unreadable?: string;
  /** Set if the source of truth has lost the document. It stays in force until it is deleted. */
  readonly missing?: true;
}

/** The documents of a family that are not deleted, sorted by key. */
export interface FamilyListing<Value = unknown> {
  readonly documents: readonly StoredDocument<Value>[];
  /** One message per document that is unreadable in the source of truth. */
  readonly unreadable: readonly string[];
  /**
   * The documents that the source of truth has lost without a deletion. Readers keep them in force. Absent if
   * there are none.
   */
  readonly missing?: readonly StoredDocument<Value>[];
}

export class ConfigStore<S extends FamilySchemas = RingwatchSchemas> {
  /** Reads and switches the read mode. */
  readonly mode: ModeSwitch;
  readonly #namespace: Namespace;
  readonly #authority: SourceOfTruth;
  readonly #writer: ConfigWriter;
  readonly #reader: ConfigReader<S>;
  readonly #relay: ConfigRelay;
  readonly #copy: ConfigCopy | undefined;
  readonly #end = new AbortController();
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onClosed: (() => void) | undefined;
  #relaying: Promise<void> = Promise.resolve();
  #purging: Promise<void> = Promise.resolve();
  #revoking: Promise<void> = Promise.resolve();

  constructor({ onClosed, ...options }: ConfigStoreOptions<S>) {
    const { kv, copy, clock = systemClock, logger = silentLogger } = options;
    const namespace: Namespace = options.namespace ?? RINGWATCH;
    this.#namespace = namespace;
    this.#onClosed = onClosed;
    this.#clock = clock;
    this.#logger = logger;
    this.#reader = new ConfigReader<S>({ ...options, families: namespace.families, alwaysDual: true });
    this.#authority = new SourceOfTruth(kv, namespace, this.#reader);
    this.#writer = new ConfigWriter({
      authority: this.#authority,
      clock,
      alertRules: options.alertRules,
      checkDashboard: options.checkDashboard,
      ...(copy === undefined ? {} : { copy }),
    });
    const seen = (): readonly ConfigDocument[] => this.#reader.documents;
    // Without a copy, the relay still detects a rollback by comparing with the reader's documents.
    this.#relay = new ConfigRelay({ ...options, copy: copy ?? new MemoryCopy(), seen });
    this.#copy = copy;
    this.mode = new ModeSwitch({ kv, namespace }, copy && this.#relay, clock);
  }

  /** Starts the reader and the relay. Resolves once any source has been read, or after 5 s. Never rejects. */
  async start(): Promise<void> {
    await this.#reader.start();
    const { signal } = this.#end;
    if (this.#namespace === RINGWATCH) {
      const reader = this.#reader as unknown as ConfigReader;
      const parts = { reader, writer: this.#writer, clock: this.#clock, logger: this.#logger };
      this.#revoking = repeatRevocations(parts, signal);
      this.#purging = purgeDashboards(this.#authority, this.#clock, this.#logger, signal);
    }
    this.#relaying = this.#relay.run(signal);
  }

  /** As {@link ConfigWriter.put}. */
  put<F extends FamilyOf<S>>(
    family: F,
    key: string,
    value: InputOf<S[F]>,
    options: WriteOptions = {},
  ): Promise<WriteResult> {
    return this.#writer.putJson(family, key, value, options);
  }

  /** As {@link ConfigWriter.putJson}. */
  putJson(family: string, key: string, value: unknown, options: WriteOptions = {}): Promise<WriteResult> {
    return this.#writer.putJson(family, key, value, options);
  }

  /** As {@link ConfigWriter.delete}. */
  delete(family: string, key: string, options: WriteOptions = {}): Promise<WriteResult> {
    return this.#writer.delete(family, key, options);
  }

  /** As {@link ConfigWriter.history}. */
  history(family: string, key: string): Promise<readonly HistoryVersion[]> {
    return this.#writer.history(family, key);
  }

  /** As {@link ConfigWriter.rollback}. */
  rollback(
    family: string,
    key: string,
    version: ConfigVersion,
    options: WriteOptions = {},
  ): Promise<WriteResult> {
    return this.#writer.rollback(family, key, version, options);
  }

  /** As {@link ConfigWriter.plan}. */
  plan(request: PlanRequest): Promise<Plan> {
    return this.#writer.plan(request);
  }

  /** As {@link ConfigWriter.apply}. */
  apply(request: ApplyRequest): Promise<ApplyResult> {
    return this.#writer.apply(request);
  }

  /**
   * @throws {Fault} `not_found` for an unknown family or document; `invalid_argument` for an invalid key;
   * `failed_precondition` (`document_unreadable`) if the document is unreadable and has no known good
   * version.
   */
  get<F extends FamilyOf<S>>(family: F, key: string): Promise<StoredDocument<InputOf<S[F]>>>;
  get(family: string, key: string): Promise<StoredDocument>;
  async get(family: string, key: string): Promise<StoredDocument> {
    const known = this.#namespace.checkFamily(family);
    this.#namespace.checkKey(known, key);
    const read = await this.#unlessUnavailable(() => this.#authority.read(known, key), known);
    const lastKnown = (): StoredDocument | undefined =>
      this.#remembered(known).find((one) => one.key === key);
    if (read !== 'unavailable' && read.unreadable !== undefined) {
      const { detail } = read.unreadable;
      const found = lastKnown();
      if (found !== undefined) return { ...found, unreadable: detail };
      throw new Fault('failed_precondition', detail, { reason: 'document_unreadable' });
    }
    const lost = read === 'unavailable' || read.lost === undefined ? undefined : lastKnown();
    if (lost !== undefined) return { ...lost, missing: true };
    const found = read === 'unavailable' ? lastKnown() : liveOf(read.document);
    if (found === undefined) throw missing(known, key);
    return found;
  }

  /** @throws {Fault} `not_found` when there is no such family. */
  list<F extends FamilyOf<S>>(family: F): Promise<FamilyListing<InputOf<S[F]>>>;
  list(family: string): Promise<FamilyListing>;
  async list(family: string): Promise<FamilyListing> {
    const known = this.#namespace.checkFamily(family);
    // Memory is read first, so that a concurrent write cannot look like a loss.
    const remembered = this.#remembered(known);
    const state = await this.#unlessUnavailable(() => this.#authority.list(known), known);
    if (state === 'unavailable') return { documents: this.#remembered(known), unreadable: [] };
    const live = state.documents
      .filter((document) => document.family === known)
      .flatMap((one) => liveOf(one) ?? []);
    const broken = state.unreadable.filter(({ id }) => id.startsWith(`${known}/`));
    const lastGood = broken.flatMap(({ id, fault }) =>
      this.#remembered(known)
        .filter((one) => idOf(one) === id)
        .map((one) => ({ ...one, unreadable: fault.detail })),
    );
    const documents = [...live, ...lastGood].sort((a, b) => (a.key < b.key ? -1 : 1));
    const present = new Set([...state.documents.map(idOf), ...state.unreadable.map(({ id }) => id)]);
    const lost = remembered
      .filter((document) => !present.has(idOf(document)))
      .map((document) => ({ ...document, missing: true as const }));
    const unreadable = broken.map(({ fault }) => fault.detail);
    return { documents, unreadable, ...(lost.length > 0 && { missing: lost }) };
  }

  /**
   * Writes tombstones for the documents that are missing from the source of truth, and returns their keys.
   * This releases a held family, here and in every reader.
   * @throws {Fault} `not_found` for an unknown family; `unavailable` if the source of truth is down;
   * `resource_exhausted` if the family is full.
   */
  async release(family: string): Promise<readonly string[]> {
    const known = this.#namespace.checkFamily(family);
    const state = await this.#authority.list(known);
    const present = new Set([...state.documents.map(idOf), ...state.unreadable.map(({ id }) => id)]);
    const copied = this.#copy === undefined ? [] : await this.#copy.read(known);
    const live = [...copied, ...this.#reader.list(known).map((one) => ({ ...one, text: '' }))].filter(
      (one) => one.text !== undefined && !present.has(idOf(one)),
    );
    const released: string[] = [];
    for (const key of new Set(live.map((one) => one.key))) {
      if (await this.#writer.deleteMissing(known, key)) released.push(key);
    }
    return released.sort();
  }

  /** The documents of the families that brokers and gateways follow, including tombstones. */
  async currentDocuments(): Promise<readonly ConfigDocument[]> {
    const state = await this.#unlessUnavailable(() => this.#authority.list());
    return state === 'unavailable' ? this.#reader.documents : state.documents;
  }

  /** The documents in memory, for tasks that follow changes. */
  get reader(): Pick<ConfigReader<S>, 'get' | 'list' | 'onChange' | 'documents' | 'isLoaded'> {
    return this.#reader;
  }

  /** See {@link ConfigReader.lostDocuments}. */
  get lostDocuments(): readonly ConfigDocument[] {
    return this.#reader.lostDocuments;
  }

  /** The status of each source. */
  get sources(): readonly SourceStatus[] {
    return this.#reader.sources;
  }

  /** See {@link ConfigReader.copyConnection}. */
  get copyConnection(): ConfigReader['copyConnection'] {
    return this.#reader.copyConnection;
  }

  /** The result of the relay's last comparison, or undefined if there is no copy. */
  get relayReport(): RelayReport | undefined {
    return this.#copy === undefined ? undefined : this.#relay.report;
  }

  /** Stops the reader and the relay. */
  async close(): Promise<void> {
    this.#end.abort();
    await Promise.all([this.#reader.close(), this.#relaying, this.#purging, this.#revoking]);
    this.#onClosed?.();
  }

  async #unlessUnavailable<T>(read: () => Promise<T>, family?: string): Promise<T | 'unavailable'> {
    try {
      return await read();
    } catch (error) {
      // An empty memory would report existing documents as absent.
      if (family !== undefined && (this.#namespace.kindOf(family) === 'dashboards' || !this.#reader.isLoaded))
        throw error;
      if (error instanceof Fault && error.code === 'unavailable') return 'unavailable';
      throw error;
    }
  }

  #remembered(family: string): readonly StoredDocument[] {
    return this.#reader.list(family).flatMap(({ source, ...reading }) => {
      const text = this.#reader.findDocument(family, reading.key)?.text;
      if (source === 'none' || text === undefined) return [];
      return [{ ...reading, value: JSON.parse(text) as unknown, source }];
    });
  }
}

function liveOf(document: ConfigDocument | undefined): StoredDocument | undefined {
  if (document?.text === undefined) return undefined;
  const { text, ...known } = document;
  return { ...known, value: JSON.parse(text) as unknown, source: 'authority', ageMs: 0 };
}
