/**
 * Reconciles the Redis copy with the source of truth, regardless of who wrote and of any outage.
 *
 * 1. It compares all documents when the source of truth changes, when the copy reconnects, and every 10 s.
 * Repairs go only from the source of truth to the copy. A failure in one family does not block the others.
 * 2. A document that only the copy has is an orphan, which is reported and never deleted. A document that is
 * unreadable in the source of truth is reported, and the copy keeps its last good content.
 * 3. If the copy is ahead, the source of truth was rolled back (restored or wiped). The relay then starts a
 * new epoch, so that the current documents supersede all earlier ones. It rereads the source of truth first,
 * because a writer may just have been faster than the watch. An unreadable epoch is replaced the same way.
 * 4. A family that lacks too many documents is held: its copy is left unchanged.
 * 5. A tombstone is kept for 24 h. It is then purged from the source of truth once the copy has it, and after
 * that from the copy. Deleted documents therefore never reappear, and tombstones do not accumulate.
 * 6. One comparison runs at a time. Failures are retried with jittered backoff of at most 2 s.
 */
import { watchPrefix, type KvListing, type KvStore } from '@ringwatch/consul-client';
import {
  backoffMs,
  silentLogger,
  toFault,
  type Clock,
  type Fault,
  type Logger,
  type Random,
} from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { SourceOfTruth } from './source-of-truth.ts';
import { verifiedListing } from './config-listing.ts';
import { driftOf, DriftLog, type Drift } from './drift.ts';
import {
  CONFIG_PREFIX,
  decodeListing,
  EPOCH_UNREADABLE,
  idOf,
  type AuthorityState,
  type ConfigDocument,
} from './document.ts';
import type { ConfigCopy } from './config-copy.ts';
import { COPIED_FAMILIES, familyFaults, type Family } from './families.ts';
import { shrinksTooMuch } from './shrink-guard.ts';
import { compareVersions, isNoVersion } from './version.ts';
import { Wakeup } from './wakeup.ts';

const COMPARE_INTERVAL_MS = 10_000;
/** How long a tombstone is kept. */
const TOMBSTONE_KEPT_MS = 24 * 3_600_000;
const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;

export interface ConfigRelayOptions {
  readonly kv: KvStore;
  readonly copy: ConfigCopy;
  /**
   * Returns the documents that this process has seen, for example in its snapshot. They count as a copy for
   * invariant 3. Default: none.
   */
  readonly seen?: () => readonly ConfigDocument[];
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** The result of the last comparison between the source of truth and the copy. */
export interface RelayReport {
  /** Undefined if the last comparison succeeded. Otherwise it names the families that failed. */
  readonly fault: string | undefined;
  /** The families that lack too many documents in the source of truth. */
  readonly held: readonly Family[];
  /** `family/key` of documents that only the copy has. */
  readonly orphans: readonly string[];
  /** The number of documents repaired since startup. */
  readonly repaired: number;
  /** The last 100 changes made outside config-sync since startup, oldest first. */
  readonly drift: readonly Drift[];
  /** The total number of such changes. */
  readonly driftTotal: number;
}

/** The result of comparing one family. */
interface Comparison {
  readonly held: boolean;
  readonly orphans: readonly string[];
  readonly repaired: number;
  readonly fault?: Fault;
}

/** Runs from {@link ConfigRelay.run} until its signal aborts. */
export class ConfigRelay {
  readonly #kv: KvStore;
  readonly #authority: SourceOfTruth;
  readonly #copy: ConfigCopy;
  readonly #seen: () => readonly ConfigDocument[];
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #logger: Logger;
  readonly #wakeup: Wakeup;
  readonly #drift: DriftLog;
  #state: AuthorityState | Fault | undefined;
  #report: Omit<RelayReport, 'drift' | 'driftTotal'> = {
    fault: 'not compared yet',
    held: [],
    orphans: [],
    repaired: 0,
  };

  constructor(options: ConfigRelayOptions) {
    this.#kv = options.kv;
    this.#authority = new SourceOfTruth(options.kv);
    this.#copy = options.copy;
    this.#seen = options.seen ?? (() => []);
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? systemRandom;
    this.#logger = options.logger ?? silentLogger;
    this.#wakeup = new Wakeup(this.#clock);
    this.#drift = new DriftLog(this.#clock, this.#logger);
  }

  get report(): RelayReport {
    return { ...this.#report, drift: this.#drift.newest, driftTotal: this.#drift.total };
  }

  /** Relays until the signal aborts; never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const unsubscribe = this.#copy.subscribe({
      onMessage: () => undefined,
      onSubscribed: () => this.#wakeup.wake(),
    });
    const listener = {
      onListing: (listing: KvListing): void => {
        this.#state = decoded(listing);
        this.#wakeup.wake();
      },
    };
    const watching = watchPrefix(verifiedListing(this.#kv), CONFIG_PREFIX, listener, {
      signal,
      clock: this.#clock,
      random: this.#random,
    });
    let failures = 0;
    while (!signal.aborted) {
      const compared = await this.#compareOnce();
      failures = compared ? 0 : failures + 1;
      const pauseMs = compared
        ? COMPARE_INTERVAL_MS
        : backoffMs(this.#random, failures, BACKOFF_BASE_MS, BACKOFF_MAX_MS);
      await this.#wakeup.wait(pauseMs, signal);
    }
    unsubscribe();
    await watching;
  }

  /** Runs one comparison. Returns false if it failed and should be retried soon. */
  async #compareOnce(): Promise<boolean> {
    if (this.#state === undefined) return true; // The watch wakes us with the first listing.
    try {
      await this.#compare(this.#state);
      return true;
    } catch (error) {
      this.#report = { ...this.#report, fault: toFault(error).detail };
      this.#logger.debug({ detail: this.#report.fault }, 'cannot compare the configuration copy');
      return false;
    }
  }

  async #compare(state: AuthorityState | Fault): Promise<void> {
    const copies = new Map<Family, readonly ConfigDocument[] | Fault>();
    for (const family of COPIED_FAMILIES)
      copies.set(family, await unlessUnavailable(() => this.#copy.read(family)));
    const seen = [...copies.values(), this.#seen()].flatMap((read) => (isListing(read) ? read : []));
    if (!('documents' in state)) return this.#replaceEpoch(seen, state);
    if (isAhead(seen, state)) {
      // Invariant 3: a fresh read includes everything seen before it, unless there was a rollback.
      const now = await this.#authority.list();
      if (isAhead(seen, now)) await this.#beginEpoch(seen, now);
      this.#report = { ...this.#report, fault: undefined, held: [], orphans: [] };
      return; // The watch triggers the next comparison.
    }
    const results = new Map<Family, Comparison>();
    for (const [family, read] of copies) results.set(family, await this.#compareFamily(family, read, state));
    const faults = new Map(
      [...results].flatMap(([family, { fault }]) => (fault === undefined ? [] : [[family, fault.detail]])),
    );
    this.#report = {
      fault: faults.size === 0 ? undefined : familyFaults(faults),
      held: [...results].flatMap(([family, { held }]) => (held ? [family] : [])),
      orphans: [...results.values()].flatMap(({ orphans }) => orphans),
      repaired: [...results.values()].reduce((sum, one) => sum + one.repaired, this.#report.repaired),
    };
  }

  async #compareFamily(
    family: Family,
    copied: readonly ConfigDocument[] | Fault,
    state: AuthorityState,
  ): Promise<Comparison> {
    if (!isListing(copied)) return { held: false, orphans: [], repaired: 0, fault: copied };
    const truth = new Map(
      state.documents.filter((one) => one.family === family).map((one) => [one.key, one]),
    );
    const unreadable = new Set(state.unreadable.map(({ id }) => id));
    const live = copied.filter(({ text }) => text !== undefined);
    const missing = live.filter((one) => !truth.has(one.key) && !unreadable.has(idOf(one)));
    const found = { held: shrinksTooMuch(live.length, missing.length), orphans: missing.map(idOf) };
    if (found.held) return { ...found, repaired: 0 };
    const repaired = await unlessUnavailable(async () => {
      const count = await this.#repair(copied, truth.values());
      await this.#purgeTombstones(copied, truth);
      return count;
    });
    return typeof repaired === 'number' ? { ...found, repaired } : { ...found, repaired: 0, fault: repaired };
  }

  async #repair(copied: readonly ConfigDocument[], truth: Iterable<ConfigDocument>): Promise<number> {
    const byKey = new Map(copied.map((one) => [one.key, one]));
    let repaired = 0;
    for (const document of truth) {
      const stored = byKey.get(document.key);
      const same = stored !== undefined && compareVersions(stored.version, document.version) === 0;
      if (same && stored.text === document.text) continue;
      const what = driftOf(stored, document);
      if ((await this.#copy.apply(document)) === 'applied') repaired += 1;
      if (what !== undefined) this.#drift.add(idOf(document), what);
    }
    return repaired;
  }

  /** Purges old tombstones (invariant 5). */
  async #purgeTombstones(
    copied: readonly ConfigDocument[],
    truth: ReadonlyMap<string, ConfigDocument>,
  ): Promise<void> {
    const oldestMs = this.#clock.nowMs() - TOMBSTONE_KEPT_MS;
    for (const document of copied) {
      if (document.text !== undefined || document.atMs > oldestMs || isNoVersion(document.version)) continue;
      const known = truth.get(document.key);
      if (known === undefined) await this.#copy.forget(document);
      else if (known.text === undefined && compareVersions(known.version, document.version) === 0) {
        await this.#authority.forget(known);
      }
    }
  }

  async #beginEpoch(seen: readonly ConfigDocument[], state: AuthorityState): Promise<void> {
    const epoch = await this.#authority.raiseEpoch(greatestEpoch(seen, state.epoch) + 1);
    this.#logger.warn({ epoch }, 'the configuration store was rolled back; starting a new epoch');
  }

  async #replaceEpoch(seen: readonly ConfigDocument[], fault: Fault): Promise<void> {
    if (fault.reason !== EPOCH_UNREADABLE) throw fault;
    const epoch = await this.#authority.replaceEpoch(greatestEpoch(seen, 0) + 1);
    this.#drift.add('.meta', `the epoch could not be read; epoch ${epoch} begins`);
  }
}

function greatestEpoch(seen: readonly ConfigDocument[], own: number | undefined): number {
  return seen.reduce((max, { version }) => Math.max(max, version.epoch), own ?? 0);
}

/** Decodes a listing, or returns the fault that prevents it. */
function decoded(listing: KvListing): AuthorityState | Fault {
  try {
    return decodeListing(listing);
  } catch (error) {
    return toFault(error);
  }
}

function isListing(read: readonly ConfigDocument[] | Fault): read is readonly ConfigDocument[] {
  return Array.isArray(read);
}

/** Returns a fault that affects one family, but rethrows `unavailable`, which fails the whole comparison. */
async function unlessUnavailable<T>(call: () => Promise<T>): Promise<T | Fault> {
  try {
    return await call();
  } catch (error) {
    const fault = toFault(error);
    if (fault.code === 'unavailable') throw error;
    return fault;
  }
}

/** True if any document seen is newer than its version in the source of truth. */
function isAhead(seen: readonly ConfigDocument[], state: AuthorityState): boolean {
  const epoch = state.epoch ?? 0;
  const truth = new Map(state.documents.map((one) => [idOf(one), one.version]));
  return seen.some((one) => {
    const known = truth.get(idOf(one));
    return one.version.epoch > epoch || (known !== undefined && compareVersions(one.version, known) > 0);
  });
}
