/**
 * Commits the settings while this broker leads the control group. A difference between the leader's copy of
 * the configuration and the committed table starts a pass; settings-changes.ts decides what the pass commits.
 */
import { SettingsTable, type ControlEntry } from '@ringwatch/cluster';
import { abbreviateList, type Family, type SourceOfTruth } from '@ringwatch/config-store';
import { familyOfId, Wakeup, type AuthorityState } from '@ringwatch/config-store/internal';
import { alignedDelayMs, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { changesOf, differs, type SettingsSources } from './settings-changes.ts';
import {
  byId,
  isSettingsFamily,
  keyOfId,
  settingsOf,
  type SettingsDocuments,
  type SettingsLog,
} from './settings-documents.ts';

export interface SettingsControl extends SettingsLog {
  /** Undefined unless this broker leads. */
  readonly leaderTerm: number | undefined;
  readonly group: { readIndex(): Promise<unknown> };
  proposeHere(entry: ControlEntry): Promise<void>;
}

export interface SettingsCommitterOptions {
  readonly documents: SettingsDocuments;
  readonly control: SettingsControl;
  /** Absent if this broker has no Consul. */
  readonly sourceOfTruth: Pick<SourceOfTruth, 'list'> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Leadership and new epochs raise no event, so they are polled. */
const POLL_MS = 250;
/** The interval while nothing is uncommitted. A change of the configuration ends the wait. */
const SETTLED_POLL_MS = 1_000;
/** The interval between passes while a difference remains that no pass can remove. */
const RETRY_MS = 2_000;
/** After this time without a listing from Consul, the Redis copy is used. */
const LISTING_MS_MAX = 5_000;
/** The limit for a first attempt while the Redis copy is up, so that a hung Consul delays a change little. */
const LISTING_WITH_COPY_MS_MAX = 500;
/** How long a document that this broker has read may stay uncommitted before that is a problem. */
const COMMIT_MS_MAX = 10_000;

export class SettingsCommitter {
  readonly #options: SettingsCommitterOptions;
  readonly #wakeup: Wakeup;
  #retryAtMs = -Infinity;
  /** Monotonic times: when this broker caught up with the control log, and when nothing was uncommitted. */
  #caughtUpMs: number | undefined;
  #settledMs: number;
  #fault: string | undefined;
  #wasListingLate = false;

  constructor(options: SettingsCommitterOptions) {
    this.#options = options;
    this.#wakeup = new Wakeup(options.clock);
    this.#settledMs = options.clock.monotonicMs();
  }

  /** Describes the documents that this broker has read but the cluster has not committed in time. */
  get problem(): string | undefined {
    const { documents, clock } = this.#options;
    if (this.#fault !== undefined) return this.#fault;
    const { uncommitted } = documents;
    if (uncommitted.length === 0 || clock.monotonicMs() - this.#settledMs < COMMIT_MS_MAX) return undefined;
    const remedy = 'check that the control group has a leader, and that the leader can read Consul';
    return `not committed: ${abbreviateList(uncommitted)}; ${remedy}`;
  }

  /** Runs until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { documents, clock, logger } = this.#options;
    const unsubscribe = documents.reader.onChange(({ family }) => {
      if (!isSettingsFamily(family)) return;
      this.#retryAtMs = -Infinity;
      this.#wasListingLate = false;
      this.#wakeup.wake();
    });
    const catchingUp = this.#catchUp(signal);
    while (!signal.aborted) {
      await this.#commit(signal).catch((error: unknown) => {
        const { reason, detail } = toFault(error);
        if (reason === 'settings_too_large') this.#fault = detail;
        else this.#retryAtMs = clock.monotonicMs() + POLL_MS;
        logger.debug({ detail }, 'cannot commit the settings; retrying');
      });
      const nowMs = clock.monotonicMs();
      const isSettled = documents.uncommitted.length === 0;
      if (isSettled) this.#settledMs = nowMs;
      // The wait keeps a change that was made while the cluster was down from being undone for a moment.
      if (this.#caughtUpMs !== undefined && (isSettled || nowMs - this.#caughtUpMs >= COMMIT_MS_MAX))
        documents.endStartup();
      const isAtRest = isSettled && this.#caughtUpMs !== undefined;
      await this.#wakeup.wait(isAtRest ? alignedDelayMs(clock, SETTLED_POLL_MS) : POLL_MS, signal);
    }
    unsubscribe();
    await catchingUp;
  }

  async #catchUp(signal: AbortSignal): Promise<void> {
    const { control, clock } = this.#options;
    while (!signal.aborted && this.#caughtUpMs === undefined) {
      try {
        await control.group.readIndex();
        this.#caughtUpMs = clock.monotonicMs();
      } catch {
        await sleep(clock, POLL_MS, signal);
      }
    }
  }

  async #commit(signal: AbortSignal): Promise<void> {
    const { control, documents, clock, logger } = this.#options;
    const { clusterId, settings } = control.state;
    const isLeading = control.leaderTerm !== undefined;
    if (!isLeading) this.#fault = undefined;
    if (!isLeading || clock.monotonicMs() < this.#retryAtMs) return;
    this.#fault = undefined;
    const isOwnTable = settings.clusterId === clusterId;
    const committed = byId(isOwnTable ? settings.documents : []);
    const isFirst = !(isOwnTable && settings.isComplete);
    const own = settingsOf(documents.reader.documents);
    if (!own.some((one) => isFirst || differs(one, committed.get(one.id)))) return;
    this.#retryAtMs = clock.monotonicMs() + RETRY_MS;
    let base = settings.revision;
    for (const change of changesOf(committed, isFirst, await this.#readSources(signal))) {
      const entry = { kind: 'settings', clusterId, base, ...change } as const;
      // A trial keeps an entry that would be refused out of the log.
      const refusal = new SettingsTable(control.state.settings).apply(base + 1, entry);
      if (refusal !== undefined) throw refusal;
      await control.proposeHere(entry);
      base = control.state.settings.revision;
      const ids = abbreviateList(change.set.map(({ id }) => id));
      logger.info({ position: base, documents: ids }, 'committed settings');
    }
  }

  async #readSources(signal: AbortSignal): Promise<SettingsSources> {
    const { reader } = this.#options.documents;
    const listing = await this.#list(signal);
    const own = settingsOf(reader.documents);
    const sourceOf = (id: string): string => reader.get(familyOfId(id) as Family, keyOfId(id)).source;
    // A held family of the Redis copy does not affect a listing of Consul.
    const used = listing === undefined ? 'redis' : 'authority';
    return {
      own,
      copied: own.filter(({ id }) => sourceOf(id) === 'redis'),
      listed: listing && settingsOf(listing.documents),
      held: reader.sources.flatMap(({ source, held }) =>
        source === used ? held.filter(isSettingsFamily) : [],
      ),
      unreadable: (listing?.unreadable ?? [])
        .map(({ id }) => id)
        .filter((id) => isSettingsFamily(familyOfId(id))),
    };
  }

  /** Returns undefined if the source of truth fails or does not respond in time. */
  async #list(signal: AbortSignal): Promise<AuthorityState | undefined> {
    const { sourceOfTruth, documents, clock } = this.#options;
    if (sourceOfTruth === undefined) return undefined;
    const hasCopy = documents.reader.copyConnection?.isUp === true;
    const done = new AbortController();
    const limitMs = hasCopy && !this.#wasListingLate ? LISTING_WITH_COPY_MS_MAX : LISTING_MS_MAX;
    const timeout = sleep(clock, limitMs, AbortSignal.any([signal, done.signal])).then(() => 'late' as const);
    const listing = await Promise.race([sourceOfTruth.list().catch(() => undefined), timeout]);
    done.abort();
    this.#wasListingLate = listing === 'late' && limitMs < LISTING_MS_MAX;
    return listing === 'late' ? undefined : listing;
  }
}
