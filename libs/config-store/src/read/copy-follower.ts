/**
 * Follows families in the Redis copy, and decides whether the copy is confirmed for `redis-first`.
 *
 * 1. A notification fetches only the document that it names.
 * 2. Notifications can be lost. Every family is read as a whole after a reconnect. Otherwise the shared
 * families are read every 5 s, and a query family when its revision shows a gap.
 * 3. The copy is confirmed while it responds, has a recent confirmation for `redis-first`, and holds the
 * confirmed state of every family without a hold or an unreadable document.
 *
 * Tested by config-reader.spec.ts, query-families.spec.ts and redis-first.spec.ts.
 */
import { toFault, type Clock } from '@ringwatch/kernel';
import type { ConfigCopy, CopyState } from '../config-copy.ts';
import { familyFaults } from '../families.ts';
import {
  CONFIRM_INTERVAL_MS,
  ConfirmationSerials,
  CONFIRMED_MS,
  covers,
  decodeConfirmation,
  type Confirmation,
} from '../mode/confirmation.ts';
import type { Namespace } from '../namespace.ts';
import { Wakeup } from '../wakeup.ts';
import { CopyView } from './copy-view.ts';
import type { ViewListener } from './family-view.ts';
import type { SourceState } from './source-state.ts';

const REFRESH_MS = 5_000;
/** A query family is read this often, to drop the tombstones that were purged. */
const RELIST_MS = 600_000;
/** How long a starting reader waits for the mode, and then for a new confirmation, before it uses Consul. */
const MODE_WAIT_MS = 1_500;
const CONFIRMATION_WAIT_MS = 4_000;

export interface CopyFollowerOptions {
  readonly namespace: Namespace;
  readonly copy: ConfigCopy;
  readonly state: SourceState;
  readonly onView: ViewListener;
  /** Called after each successful read. */
  readonly onLoaded: () => void;
  /** Called when {@link CopyFollower.standbyMs} or {@link CopyFollower.isConfirmed} may have changed. */
  readonly onStandby: () => void;
  readonly clock: Clock;
}

export class CopyFollower {
  readonly #views: readonly CopyView[];
  readonly #wakeup: Wakeup;
  readonly #serials = new ConfirmationSerials();
  readonly #faults = new Map<string, string>();
  /** These times are monotonic. */
  #pollAtMs = -Infinity;
  #refreshAtMs = -Infinity;
  #confirmedUntilMs = -Infinity;
  #awaitedUntilMs = -Infinity;
  #isFirstPoll = true;
  #hasExisted = false;

  constructor(
    families: readonly string[],
    private readonly options: CopyFollowerOptions,
  ) {
    this.#views = families.map((family) => new CopyView(options.namespace, family));
    this.#wakeup = new Wakeup(options.clock);
  }

  /** True once the copy has shown a document or a confirmation, which proves that it has had a writer. */
  get hasExisted(): boolean {
    return this.#hasExisted;
  }

  /** Invariant 3. */
  get isConfirmed(): boolean {
    return this.#confirmedUntilMs > this.options.clock.monotonicMs();
  }

  /** How much longer Consul is not needed: the copy is confirmed, or a first confirmation is awaited. */
  get standbyMs(): number {
    return Math.max(
      0,
      Math.max(this.#confirmedUntilMs, this.#awaitedUntilMs) - this.options.clock.monotonicMs(),
    );
  }

  /** Follows until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { copy, clock } = this.options;
    if (copy.readState !== undefined) this.#awaitedUntilMs = clock.monotonicMs() + MODE_WAIT_MS;
    const pollNow = (): void => {
      this.#pollAtMs = -Infinity;
      this.#wakeup.wake();
    };
    const unsubscribe = copy.subscribe({
      onMessage: (message) => {
        if (this.#views.find(({ family }) => family === message.family)?.notify(message)) this.#wakeup.wake();
      },
      onSubscribed: () => {
        for (const view of this.#views) view.needsListing = true;
        pollNow();
      },
      onDisconnected: pollNow,
    });
    while (!signal.aborted) {
      await this.#read();
      await this.#wakeup.wait(Math.max(0, Math.ceil(this.#pollAtMs - clock.monotonicMs())), signal);
    }
    unsubscribe();
  }

  async #read(): Promise<void> {
    const { state, clock, onLoaded } = this.options;
    try {
      if (clock.monotonicMs() >= this.#pollAtMs) await this.#poll();
      else for (const view of this.#views) await this.#update(view);
      const healthy = this.#views.map(({ family }) => family).filter((family) => !this.#faults.has(family));
      state.recordContact('', healthy, clock.nowMs());
      if (this.#faults.size > 0) state.recordFault('', familyFaults(this.#faults));
      onLoaded();
    } catch (error) {
      for (const view of this.#views) view.needsListing = true;
      state.recordFault('', toFault(error).detail);
      this.#serials.clear();
      this.#revoke();
    }
    this.#isFirstPoll = false;
  }

  async #poll(): Promise<void> {
    const { namespace, clock, onView } = this.options;
    const startMs = clock.monotonicMs();
    const hasLarge = this.#views.some(({ family }) => namespace.kindOf(family) === 'query');
    this.#pollAtMs = startMs + (hasLarge ? CONFIRM_INTERVAL_MS : REFRESH_MS);
    const revisions = this.#views.map(({ revision }) => revision);
    const stored = await this.#readState();
    if (stored?.confirmation !== undefined) this.#hasExisted = true;
    const confirmation = decodeConfirmation(stored?.confirmation);
    const isRedisFirst = confirmation?.mode === 'redis-first';
    if (isRedisFirst) this.#pollAtMs = Math.min(this.#pollAtMs, startMs + CONFIRM_INTERVAL_MS);
    if (isRedisFirst) this.#awaitFirstConfirmation();
    else this.#revoke();
    const isRefresh = startMs >= this.#refreshAtMs;
    if (isRefresh) this.#refreshAtMs = startMs + REFRESH_MS;
    for (const [at, view] of this.#views.entries()) {
      const isNumbered = stored !== undefined && namespace.kindOf(view.family) === 'query';
      if (isNumbered) view.checkRevision(stored.revisions[view.family] ?? 0, revisions[at] ?? 0);
      if (isNumbered ? startMs - view.listedAtMs >= RELIST_MS : isRefresh) view.needsListing = true;
      const isUnchanged = !view.needsListing;
      await this.#update(view);
      if (isRefresh && isUnchanged && !this.#faults.has(view.family)) onView(view); // Confirms the documents.
    }
    if (isRedisFirst) await this.#judge(confirmation, startMs);
  }

  /** A state that cannot be read, for example because of its type, only disables what depends on it. */
  async #readState(): Promise<CopyState | undefined> {
    try {
      return await this.options.copy.readState?.();
    } catch (error) {
      if (toFault(error).code === 'unavailable') throw error;
      return undefined;
    }
  }

  /** Reads the changes of one family. @throws {Fault} `unavailable`. Other faults affect only the family. */
  async #update(view: CopyView): Promise<void> {
    const { copy, clock, onView } = this.options;
    const { family } = view;
    const keys = view.takePending();
    if (keys.length === 0 && !view.needsListing) return;
    try {
      if (view.needsListing || copy.readDocuments === undefined) {
        view.beginListing(clock.monotonicMs());
        view.replace(await copy.read(family));
        if (view.documents.size > 0) this.#hasExisted = true;
        onView(view);
      } else {
        const read = new Map((await copy.readDocuments(family, keys)).map((one) => [one.key, one]));
        for (const key of keys) view.set(key, read.get(key));
        if (read.size > 0) this.#hasExisted = true;
        onView(
          view,
          keys.flatMap((key) => view.documents.get(key) ?? []),
        );
      }
      this.#faults.delete(family);
    } catch (error) {
      const { code, detail } = toFault(error);
      if (code === 'unavailable') throw error;
      view.needsListing = true;
      this.#faults.set(family, detail);
    }
  }

  async #judge(confirmation: Confirmation, requestedAtMs: number): Promise<void> {
    const { state, clock, onStandby } = this.options;
    const writtenAtMs = this.#serials.observe(confirmation, requestedAtMs);
    if (writtenAtMs === 'regressed' || this.#faults.size > 0 || state.held.size > 0) return this.#revoke();
    for (const view of this.#views) {
      const isCovered = (): boolean => covers(view.documents.values(), view.family, confirmation);
      if (view.unreadable.size > 0) return this.#revoke();
      const isSummarized = view.family in confirmation.families;
      // A confirmation may omit this family, which is harmless while it is empty.
      if (!isSummarized && view.family === 'buckets' && view.documents.size === 0) continue;
      if (!isSummarized) return this.#revoke();
      if (isCovered()) continue;
      if (typeof writtenAtMs === 'number' && clock.monotonicMs() - view.listedAtMs >= REFRESH_MS)
        view.needsListing = true;
      await this.#update(view);
      if (!isCovered()) return this.#revoke();
    }
    if (typeof writtenAtMs === 'number') this.#confirmedUntilMs = writtenAtMs + CONFIRMED_MS;
    this.#awaitFirstConfirmation();
    onStandby();
  }

  #awaitFirstConfirmation(): void {
    if (this.#isFirstPoll) this.#awaitedUntilMs = this.options.clock.monotonicMs() + CONFIRMATION_WAIT_MS;
  }

  #revoke(): void {
    this.#confirmedUntilMs = -Infinity;
    this.#awaitedUntilMs = -Infinity;
    this.options.onStandby();
  }
}
