/**
 * Carries the embedded configuration over when config-sync first starts with Consul.
 *
 * 1. Only a Consul that ringwatch has never used receives a copy, and only from an installation that has
 *    never run on a Consul. Any other copy could revive a deleted document, such as a revoked token.
 * 2. The rest of config-sync cannot use Consul before the outcome is recorded. Until then it serves its
 *    snapshot, and refuses writes.
 * 3. The last write of a copy is an epoch above the embedded one. Readers then switch all at once.
 * 4. Embedded documents that were not copied cause a warning, until an operator has merged or dismissed them.
 *
 * Tested by carry-over-model.spec.ts and carry-over.contract.spec.ts.
 */
import type { KvStore } from '@ringwatch/consul-client';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { encodeEpoch, idOf, type ConfigDocument } from '../document.ts';
import { META_KEY } from '../layout.ts';
import { SourceOfTruth } from '../source-of-truth.ts';
import { abbreviateList } from '../source-status.ts';
import { compareVersions } from '../version.ts';
import type { CarryOverPhase, CarryOverRecord } from './carry-over-record.ts';
import type { EmbeddedContents } from './embedded-contents.ts';
import { EntryCopy } from './entry-copy.ts';
import { gateKv } from './gated-kv.ts';

const RETRY_MS = 1_000;
/** A request waits this long for a copy in progress, which is enough for an ordinary configuration. */
const GATE_WAIT_MS = 2_000;
const MERGE_REMEDY = 'run "ringwatch config merge" to compare and merge them';

export interface CarryOverOptions {
  readonly consul: KvStore;
  /** @throws {Fault} if the embedded store is unreadable. */
  readonly readEmbedded: () => Promise<EmbeddedContents>;
  /** The documents of config-sync's snapshot, as the previous run left it. */
  readonly snapshot: readonly ConfigDocument[];
  readonly record: CarryOverRecord;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class CarryOver {
  /** Consul, for the rest of config-sync (invariant 2). */
  readonly kv: KvStore;
  readonly #options: CarryOverOptions;
  readonly #opened = new AbortController();
  #phase: CarryOverPhase | undefined;
  /** True from the discovery of an unused Consul until the outcome is recorded. */
  #isCopying = false;
  /** The fault of the last attempt, which requests get while the gate is closed. */
  #fault: Fault | undefined;
  #warning: string | undefined;

  constructor(options: CarryOverOptions) {
    this.#options = options;
    this.kv = gateKv(options.consul, () => this.#admit());
  }

  /** The reason why embedded documents are not in Consul. Undefined if there are no such documents. */
  get problem(): string | undefined {
    if (!this.#isCopying) return this.#warning;
    const cause = this.#fault === undefined ? '' : `, which fails: ${this.#fault.detail}`;
    return `config-sync is copying its embedded configuration to Consul${cause}`;
  }

  /** Retries until the outcome is recorded or the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    this.#phase = await this.#options.record.read();
    const contents = this.#phase === 'done' ? undefined : await this.#readContents();
    if (contents !== undefined) await this.#advanceWithRetries(contents, signal);
    if (!signal.aborted) this.#opened.abort();
  }

  /** The documents of the embedded store, including tombstones. @throws {Fault} if it is unreadable. */
  async readDocuments(): Promise<readonly ConfigDocument[]> {
    await this.#admit();
    return (await this.#options.readEmbedded()).documents;
  }

  /** Ends the warning of invariant 4. @throws {Fault} `unavailable`. */
  async dismiss(): Promise<void> {
    await this.#admit();
    await this.#enter('done');
    this.#warning = undefined;
  }

  /** Returns undefined if there is nothing to carry over. An unreadable file must not prevent a start. */
  async #readContents(): Promise<EmbeddedContents | undefined> {
    try {
      const contents = await this.#options.readEmbedded();
      return contents.documents.length > 0 || this.#phase === 'copying' ? contents : undefined;
    } catch (error) {
      // An incomplete copy must not look complete.
      this.#phase = 'unmerged';
      const remedy = 'repair it and restart config-sync, or run "ringwatch config merge --dismiss"';
      this.#warn(`cannot read the embedded configuration: ${toFault(error).detail}; ${remedy}`);
      return undefined;
    }
  }

  async #advanceWithRetries(contents: EmbeddedContents, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      try {
        return await this.#advance(contents);
      } catch (error) {
        const fault = toFault(error);
        if (this.#isCopying && fault.detail !== this.#fault?.detail)
          logger.warn({ detail: fault.detail }, 'cannot copy the embedded configuration to Consul; retrying');
        this.#fault = fault;
        await sleep(clock, RETRY_MS, signal);
      }
    }
  }

  async #advance(contents: EmbeddedContents): Promise<void> {
    if (this.#phase !== 'unmerged') {
      const isCopied = await this.#copyIfUnused(contents);
      await this.#enter(isCopied ? 'done' : 'unmerged');
    }
    this.#isCopying = false;
    this.#opened.abort();
    if (this.#phase === 'unmerged') await this.#compare(contents);
  }

  /** Invariants 1 and 3. Returns false if it must not copy. */
  async #copyIfUnused(contents: EmbeddedContents): Promise<boolean> {
    const { consul, snapshot, logger } = this.#options;
    if (hasRunElsewhere(snapshot, contents)) return false;
    if ((await consul.get(META_KEY)) !== undefined) return false;
    this.#isCopying = true;
    const copy = new EntryCopy(consul, contents.entries);
    const storedCount = await copy.listDestination();
    if (storedCount > 0 && this.#phase !== 'copying') return false;
    await this.#enter('copying');
    await copy.run();
    const epoch = (contents.epoch ?? 0) + 1;
    if (!(await consul.put(META_KEY, encodeEpoch(epoch), { cas: 0 }))) return false;
    const documents = contents.documents.filter(({ text }) => text !== undefined).length;
    logger.info({ documents, epoch }, 'copied the embedded configuration to Consul');
    return true;
  }

  /** Invariant 4. A tombstone in Consul supersedes the embedded document. */
  async #compare({ documents }: EmbeddedContents): Promise<void> {
    const sourceOfTruth = new SourceOfTruth(this.#options.consul);
    const live = documents.filter(({ text }) => text !== undefined);
    const differing: string[] = [];
    for (const family of new Set(live.map((document) => document.family))) {
      const stored = await sourceOfTruth.readFamily(family).catch((error: unknown) => {
        if (toFault(error).code !== 'permission_denied') throw error;
        return undefined;
      });
      for (const document of live.filter((candidate) => candidate.family === family)) {
        const current = stored?.get(document.key)?.document;
        const isSuperseded = current !== undefined && current.text === undefined;
        if (current?.text !== document.text && !isSuperseded) differing.push(idOf(document));
      }
    }
    if (this.#phase !== 'unmerged') return; // An operator has dismissed the documents meanwhile.
    if (differing.length === 0) return this.#enter('done');
    const found = `the embedded store has documents that are missing or differ in Consul`;
    this.#warn(`${found} (${abbreviateList(differing)}); ${MERGE_REMEDY}`);
  }

  async #enter(phase: CarryOverPhase): Promise<void> {
    await this.#options.record.write(phase);
    this.#phase = phase;
  }

  #warn(warning: string): void {
    this.#warning = warning;
    this.#options.logger.warn({ detail: warning }, 'the embedded configuration was not copied to Consul');
  }

  async #admit(): Promise<void> {
    const { signal } = this.#opened;
    if (!signal.aborted && this.#fault === undefined) await sleep(this.#options.clock, GATE_WAIT_MS, signal);
    if (signal.aborted) return;
    if (!this.#isCopying && this.#fault !== undefined) throw this.#fault;
    const detail = this.problem ?? 'config-sync is checking whether Consul has a configuration';
    throw new Fault('unavailable', `${detail}; retry later`, { reason: 'carry_over_pending' });
  }
}

/**
 * True if the snapshot shows that config-sync has followed another store since it wrote the embedded one.
 * A folder may have no record of that, and its Consul may have been lost since.
 */
function hasRunElsewhere(snapshot: readonly ConfigDocument[], embedded: EmbeddedContents): boolean {
  const stored = new Map(embedded.documents.map((document) => [idOf(document), document]));
  const unreadable = new Set(embedded.unreadable.map(({ id }) => id));
  const isForeign = (saved: ConfigDocument): boolean => {
    if (saved.version.epoch > (embedded.epoch ?? 0)) return true;
    const own = stored.get(idOf(saved));
    if (own !== undefined) return compareVersions(saved.version, own.version) > 0;
    // The embedded store may have purged a tombstone.
    return saved.text !== undefined && saved.version.epoch === embedded.epoch && !unreadable.has(idOf(saved));
  };
  const hasAccess = (documents: readonly ConfigDocument[]): boolean =>
    documents.some(({ family, text }) => family === 'access' && text !== undefined);
  // A deletion leaves no trace once its tombstone is purged.
  return snapshot.some(isForeign) || (hasAccess(embedded.documents) && !hasAccess(snapshot));
}
