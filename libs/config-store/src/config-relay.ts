/**
 * Reconciles the Redis copy with the source of truth, regardless of who wrote and of any outage.
 *
 * 1. It compares all documents when the copy reconnects, and every 10 s. In between, a change of the
 * shared families compares those, and a change of a query family copies only the changed documents. Repairs
 * go only from the source of truth to the copy. A failure in one family does not block the others.
 * 2. If the copy is ahead, the source of truth was rolled back (restored or wiped). The relay then starts a
 * new epoch, so that the current documents supersede all earlier ones. It reads the source of truth after the
 * copy, because a writer may just have been faster than the watch. An unreadable epoch is replaced too.
 * 3. It confirms the families that match the source of truth, while it is in contact with both stores.
 * 4. One comparison runs at a time. Failures are retried with jittered backoff of at most 2 s.
 */
import { watchPrefix, type KvListener, type KvListing, type KvStore } from '@ringwatch/consul-client';
import { backoffMs, silentLogger, toFault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { ConfigCopy } from './config-copy.ts';
import { verifiedListing } from './config-listing.ts';
import type { ConfigDocument } from './document.ts';
import { DriftLog, type Drift } from './drift.ts';
import { familyFaults } from './families.ts';
import type { FamilySchemas } from './family-schema.ts';
import { headKeyOf } from './layout.ts';
import { CONFIRM_INTERVAL_MS } from './mode/confirmation.ts';
import { decodeMode, type ReadMode } from './mode/read-mode.ts';
import { entryAt } from './read/family-mirror.ts';
import { Confirmer } from './relay/confirmer.ts';
import { OwnFamiliesRelay } from './relay/own-families-relay.ts';
import { QueryFamilyRelay } from './relay/query-family-relay.ts';
import type { RelayContext } from './relay/relay-context.ts';
import { RelayStats, type RelayFigures } from './relay/relay-stats.ts';
import { RINGWATCH, type NamespaceOption } from './ringwatch-namespace.ts';
import { SourceOfTruth } from './source-of-truth.ts';
import { Wakeup } from './wakeup.ts';

const COMPARE_INTERVAL_MS = 10_000;
const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;

export interface ConfigRelayOptions extends NamespaceOption<FamilySchemas> {
  readonly kv: KvStore;
  readonly copy: ConfigCopy;
  /**
   * Returns the documents that this process has seen, for example in its snapshot. They count as a copy for
   * invariant 2. Default: none.
   */
  readonly seen?: () => readonly ConfigDocument[];
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** The result of the last comparison between the source of truth and the copy. */
export interface RelayReport extends Partial<RelayFigures> {
  /** Undefined if the last comparison succeeded. Otherwise it names the families that failed. */
  readonly fault: string | undefined;
  /** The families that lack too many documents in the source of truth. */
  readonly held: readonly string[];
  /** `family/key` of documents that only the copy has. */
  readonly orphans: readonly string[];
  /** The number of documents repaired since startup. */
  readonly repaired: number;
  /** The last 100 changes made outside config-sync since startup, oldest first. */
  readonly drift: readonly Drift[];
  /** The total number of such changes. */
  readonly driftTotal: number;
  /** The read mode that the relay publishes. */
  readonly mode?: ReadMode;
}

/** Runs from {@link ConfigRelay.run} until its signal aborts. */
export class ConfigRelay {
  readonly #context: RelayContext;
  readonly #random: Random;
  readonly #wakeup: Wakeup;
  readonly #own: OwnFamiliesRelay;
  readonly #queries: readonly QueryFamilyRelay[];
  readonly #confirmer: Confirmer;
  /** The monotonic time of the next full comparison. */
  #compareAtMs = -Infinity;
  #waiting: (() => void)[] = [];
  #isRunning = false;
  #fault: string | undefined = 'not compared yet';

  constructor(options: ConfigRelayOptions) {
    const {
      kv,
      copy,
      namespace = RINGWATCH,
      seen = () => [],
      clock = systemClock,
      logger = silentLogger,
    } = options;
    const [drift, stats] = [new DriftLog(clock, logger), new RelayStats(clock)];
    this.#context = {
      kv,
      namespace,
      authority: new SourceOfTruth(kv, namespace),
      copy,
      seen,
      clock,
      logger,
      drift,
      stats,
    };
    this.#random = options.random ?? systemRandom;
    this.#wakeup = new Wakeup(clock);
    this.#own = new OwnFamiliesRelay(this.#context);
    this.#queries = namespace.families
      .filter((family) => namespace.kindOf(family) === 'query')
      .map((family) => new QueryFamilyRelay(family, this.#context));
    this.#confirmer = new Confirmer(this.#context, this.#random);
  }

  get report(): RelayReport {
    const { drift, stats } = this.#context;
    const families = [...this.#own.families, ...this.#queries.map(({ sync }) => sync)];
    const faults = new Map(
      families.flatMap(({ family, fault }) => (fault ? [[family, fault] as const] : [])),
    );
    return {
      fault: this.#fault ?? (faults.size === 0 ? undefined : familyFaults(faults)),
      held: families.filter(({ isHeld }) => isHeld).map(({ family }) => family),
      orphans: families.flatMap(({ orphans }) => orphans),
      repaired: stats.repaired,
      drift: drift.newest,
      driftTotal: drift.total,
      mode: this.#confirmer.mode,
      ...stats.figures,
    };
  }

  /** Resolves after a full comparison that starts after this call, or at once if the relay is stopped. */
  compareNow(): Promise<void> {
    if (!this.#isRunning) return Promise.resolve();
    this.#requestComparison();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Publishes a mode that was just stored, without waiting for the watch. */
  setMode(mode: ReadMode): void {
    this.#confirmer.mode = mode;
    this.#wakeup.wake();
  }

  /** Relays until the signal aborts; never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { copy, clock } = this.#context;
    this.#isRunning = true;
    const unsubscribe = copy.subscribe({
      onMessage: () => undefined,
      onSubscribed: () => this.#requestComparison(),
    });
    const watching = this.#watch(signal);
    let failures = 0;
    while (!signal.aborted) {
      const waiting = this.#waiting.splice(0);
      failures = (await this.#relayOnce()) ? 0 : failures + 1;
      for (const resolve of waiting) resolve();
      const isBusy = this.#confirmer.mode === 'redis-first' || this.#queries.some(({ isBehind }) => isBehind);
      const idleMs = Math.max(0, Math.ceil(this.#compareAtMs - clock.monotonicMs()));
      const pauseMs = Math.min(idleMs, isBusy ? CONFIRM_INTERVAL_MS : Infinity);
      const retryMs = (): number => backoffMs(this.#random, failures, BACKOFF_BASE_MS, BACKOFF_MAX_MS);
      await this.#wakeup.wait(failures === 0 ? pauseMs : retryMs(), signal);
    }
    this.#isRunning = false;
    for (const resolve of this.#waiting.splice(0)) resolve();
    unsubscribe();
    await watching;
  }

  #watch(signal: AbortSignal): Promise<unknown> {
    const { kv, namespace, clock } = this.#context;
    const { configPrefix, modeKey } = namespace.layout;
    const watch = (store: Pick<KvStore, 'list'>, prefix: string, listener: KvListener): Promise<void> => {
      const onListing = async (listing: KvListing): Promise<void> => {
        await listener.onListing(listing);
        this.#wakeup.wake();
      };
      return watchPrefix(store, prefix, { ...listener, onListing }, { signal, clock, random: this.#random });
    };
    const onMode = (listing: KvListing): void => this.setMode(decodeMode(entryAt(listing, modeKey)).mode);
    return Promise.all([
      watch(verifiedListing(this.#context), configPrefix, this.#own.listener),
      watch(kv, modeKey, { onListing: onMode }),
      ...this.#queries.map(({ family, listener }) => watch(kv, headKeyOf(family), listener)),
    ]);
  }

  #requestComparison(): void {
    this.#compareAtMs = -Infinity;
    this.#wakeup.wake();
  }

  /** Relays what is due. Returns false if that failed and should be retried soon. */
  async #relayOnce(): Promise<boolean> {
    const { clock, stats, logger } = this.#context;
    const isFull = clock.monotonicMs() >= this.#compareAtMs || this.#fault !== undefined;
    if (isFull) this.#compareAtMs = clock.monotonicMs() + COMPARE_INTERVAL_MS;
    if (!this.#own.hasListing) return true; // The watch wakes the relay with the first listing.
    try {
      stats.beginPass();
      const hasEpoch = await this.#own.relay(isFull);
      if (hasEpoch) for (const query of this.#queries) await query.relay(this.#own.epoch, isFull);
      this.#fault = undefined;
      if (isFull) stats.comparisons += 1;
      if (!hasEpoch || this.#queries.some(({ isBehind }) => isBehind)) return true;
      stats.endPass();
      const current = [
        ...this.#own.families,
        ...this.#queries.filter((one) => one.isCurrent).map(({ sync }) => sync),
      ];
      if (!this.#own.isWatched) return true;
      const outcome = await this.#confirmer.confirm(this.#own.epoch ?? 0, current, isFull);
      if (outcome === 'copy-lost') this.#requestComparison();
      return true;
    } catch (error) {
      this.#fault = toFault(error).detail;
      logger.debug({ detail: this.#fault }, 'cannot compare the configuration copy');
      return false;
    }
  }
}
