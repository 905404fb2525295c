/**
 * The leader's duties in a partition: accepting reports and samples, and proposing trims, watermarks and host
 * deletions. Every entry is validated again when it is applied, so the state does not depend on who leads.
 *
 * 1. The log is trimmed by age up to the target's `believed` index. Beyond its share, it is trimmed by size
 * up to the target's `flushed` index.
 * 2. An irreversible change is proposed only when the age that justifies it is certain
 * (`LeaderClock.isOlder`), and has been reached by the guarded time.
 * 3. An entry refers to a schema by hash only if the applied state has it and no trim in flight can drop it.
 * 4. Reports are rounded by the routes in effect at their log position, so they wait for a settings change
 * that is in flight.
 */
import { describeDuration, Fault, type Logger } from '@ringwatch/kernel';
import type { Selection } from '@ringwatch/metrics';
import {
  carriedEntry,
  controlEntry,
  gatheredEntry,
  PERIODS_MAX,
  roundReports,
  type ControlBodies,
  type ControlKind,
  type PartitionSettings,
  type PartitionState,
  type SampleGroup,
  type Watermark,
} from '@ringwatch/partition';
import type { HostRetention } from './host-retention.ts';
import { CLOCK_JUMP_MS, type LeaderClock } from './log/leader-clock.ts';
import type { ReplicaLog } from './ports.ts';
import type { RetainedLog } from './log/retained-log.ts';
import { SampleProposer } from './log/sample-proposer.ts';
import { SampleSubmissions } from './log/sample-submissions.ts';
import type { OnConflict } from './log/conflict-detector.ts';
import type { SeriesBudget } from './quota/series-budget.ts';
import type { SeriesLimits } from './quota/series-limits.ts';
import { Submissions, type Outcome } from './log/submissions.ts';
import type { Targets } from './flush/targets.ts';

export interface LeaderOptions {
  readonly logger: Logger;
  readonly state: PartitionState;
  readonly log: ReplicaLog;
  readonly retained: RetainedLog;
  readonly clock: LeaderClock;
  /** Limits a time to the guarded time, by which data may be deleted. */
  readonly guard: (timeMs: number) => number;
  /** The flush progress that limits trimming. */
  readonly targets: Pick<Targets, 'trimMax' | 'watermarks' | 'storesSamples' | 'deletedIndex'>;
  /** Returns the ID of the main shared target in the log, or undefined if there is only a local target. */
  readonly sharedTarget: () => string | undefined;
  readonly defer: (run: () => void) => void;
  readonly settings: (logged: PartitionSettings) => PartitionSettings;
  readonly seriesLimits: () => SeriesLimits;
  readonly seriesBudget?: SeriesBudget | undefined;
  readonly onSampleConflict?: OnConflict | undefined;
  /** The retention of the log, in milliseconds. */
  readonly retainedMs: number;
  readonly hostRetention: Pick<HostRetention, 'keptMs' | 'listedMs' | 'isExpired' | 'findSurplus'>;
}

/** The minimum intervals between watermark entries, and between scans for silent hosts. */
const WATERMARK_EVERY_MS = 5_000;
const FORGET_EVERY_MS = 60_000;
/** Replaces FORGET_EVERY_MS while more hosts are due than one entry deletes. */
const FORGET_BACKLOG_EVERY_MS = 10_000;
/** A trim must free at least 1/16 of the retained log, which keeps trim entries rare. */
const TRIM_PART = 16;
/** The reasons with which a change of the leader rejects a proposal. The next leader repeats the work. */
const LEADER_CHANGE_REASONS = new Set<unknown>([
  'not_leader',
  'no_leader',
  'proposal_dropped',
  'proposal_superseded',
]);
/** One submission in this many gives the leader clock a sample of its sender's time. */
const HEARD_EVERY = 8;
/** The maximum number of hosts that one entry deletes. */
const FORGET_HOSTS_MAX = 1_000;
/** The maximum number of deleted hosts that one log line names. */
const LOGGED_HOSTS_MAX = 100;
/** The hosts of one step of a series deletion. A local store rewrites only its unsealed history. */
const STEP_HOSTS = { shared: 8, local: 32 };

export class Leader {
  readonly submissions: Submissions;
  readonly samples: SampleSubmissions;
  readonly #options: LeaderOptions;
  readonly #proposer: SampleProposer;
  #submitted = 0;
  /** The first retained index once all trims in flight are applied. */
  #trimmingTo = 0;
  #watermarkAtMs = Number.NEGATIVE_INFINITY;
  #hostsAtMs = Number.NEGATIVE_INFINITY;
  #maintaining = false;
  /** How far the leader's time is ahead of the guarded time, and the guarded time of its last change. */
  #hold = { aheadMs: 0, sinceMs: 0 };
  /** The settings change in flight, if any. */
  #changing: Promise<unknown> | undefined;

  constructor(options: LeaderOptions) {
    this.#options = options;
    this.submissions = new Submissions({
      store: (selections) => this.#store(selections),
      defer: options.defer,
    });
    this.#proposer = new SampleProposer({
      ...options,
      nowMs: () => this.nowMs,
      storesSamples: (hostId) => options.targets.storesSamples(hostId),
      areRoutesChanging: () => this.#areSettingsDue(),
    });
    this.samples = new SampleSubmissions({
      store: async (slices, metadata) => {
        for (const { samples, from } of slices)
          options.clock.heard(undefined, samples.timesMs[from] as number);
        // A host's route decides whether its samples can be stored.
        await this.#changing;
        return this.#proposer.store(slices, metadata);
      },
      defer: options.defer,
    });
  }

  /** The time with which entries are stamped, in Unix milliseconds. */
  get nowMs(): number {
    return this.#options.clock.nowMs();
  }

  /** See {@link LeaderClock.certainMs}. */
  get certainMs(): number {
    return this.#options.clock.certainMs();
  }

  submit(selection: Selection): Promise<Outcome> {
    const { block, records } = selection;
    const newest = records.at(-1);
    if (newest !== undefined) {
      const hostId = this.#submitted % HEARD_EVERY === 0 ? block.hostIdAt(newest) : undefined;
      this.#options.clock.heard(hostId, block.timestampAt(newest) * 1_000);
      this.#submitted++;
    }
    return this.submissions.submit(selection);
  }

  propose<K extends ControlKind>(kind: K, body: ControlBodies[K]): Promise<number> {
    const { log, clock } = this.#options;
    return log.propose(controlEntry(kind, body, clock.nowMs()), true);
  }

  /** Appends copies of reports whose hosts existed at index `asOf`. */
  carry(selections: readonly Selection[], asOf: number): Promise<number> {
    const { log, clock } = this.#options;
    const knows = (hash: string): boolean => this.#isKnown(hash);
    return log.propose(carriedEntry(selections, asOf, clock.nowMs(), { knows }), true);
  }

  /** See {@link SampleProposer.carry}. */
  carrySamples(groups: readonly SampleGroup[], asOf: number, copiedFrom: number): Promise<void> {
    return this.#proposer.carry(groups, asOf, copiedFrom);
  }

  async #store(selections: readonly Selection[]): Promise<Outcome> {
    const { log, clock, retained, state } = this.#options;
    // Invariant 4.
    if (this.#changing !== undefined) await this.#changing;
    const knows = (hash: string): boolean => this.#isKnown(hash);
    const entry = gatheredEntry(selections, clock.nowMs(), { knows });
    roundReports(entry, state);
    const index = await log.propose(entry);
    const count = selections.reduce((sum, { records }) => sum + records.length, 0);
    return { index, statuses: retained.statusesOf(index) ?? new Uint8Array(count) };
  }

  /** Invariant 3. */
  #isKnown(hash: string): boolean {
    const schema = this.#options.state.schemas.get(hash);
    return schema !== undefined && schema.lastIndex >= this.#trimmingTo;
  }

  /** Proposes the entries that are due. `shareBytes` is the partition's log share. Never rejects. */
  async maintain(shareBytes: number): Promise<void> {
    if (this.#maintaining) return;
    this.#maintaining = true;
    try {
      await this.#maintain(shareBytes);
    } catch (error) {
      const level = error instanceof Fault && LEADER_CHANGE_REASONS.has(error.reason) ? 'debug' : 'warn';
      this.#options.logger[level](
        { error: String(error) },
        'maintenance of a partition failed; trying again',
      );
    } finally {
      this.#maintaining = false;
    }
  }

  async #maintain(shareBytes: number): Promise<void> {
    const { state, clock } = this.#options;
    const nowMs = clock.nowMs();
    if (nowMs < state.timeMs - CLOCK_JUMP_MS) await this.propose('clock', {});
    if (this.#areSettingsDue()) await this.#change();
    await this.#logWatermarks(nowMs);
    await this.#trim(nowMs, shareBytes);
    await this.#forgetSilentHosts(nowMs);
    await this.#continueDeletions();
  }

  /** A step follows when the targets have applied the previous one, so flushes continue between the steps. */
  async #continueDeletions(): Promise<void> {
    const { state, targets, sharedTarget } = this.#options;
    const { hasWaiting, lastStepIndex } = state.seriesDeletions;
    if (!hasWaiting || targets.deletedIndex < lastStepIndex) return;
    await this.propose('deletion-step', {
      hosts: STEP_HOSTS[sharedTarget() === undefined ? 'local' : 'shared'],
    });
  }

  /** Resolves when the log has the settings in force. */
  async logSettings(): Promise<void> {
    await this.#changing;
    if (this.#changing === undefined && this.#areSettingsDue()) await this.#change();
  }

  #areSettingsDue(): boolean {
    const { state } = this.#options;
    const settings = this.#options.settings(state.settings);
    // A broker that has yet to learn of the switch would replace the routes of Redis by local ones.
    if (state.storeSwitch !== undefined && settings.storage?.layout === undefined) return false;
    // Each route change is kept for a while, and their number is limited.
    const isTaken = state.routes.periods.length < PERIODS_MAX;
    return isTaken && JSON.stringify(settings) !== JSON.stringify(state.settings);
  }

  async #change(): Promise<void> {
    const change = this.propose('settings', this.#options.settings(this.#options.state.settings));
    this.#changing = change.catch(() => undefined);
    try {
      await change;
    } finally {
      this.#changing = undefined;
    }
  }

  async #logWatermarks(nowMs: number): Promise<void> {
    const { targets, state } = this.#options;
    if (Math.abs(nowMs - this.#watermarkAtMs) < WATERMARK_EVERY_MS) return;
    for (let i = 0; i < targets.watermarks.length; i++) {
      // Reread the list each time, because a watermark may advance while another is being logged.
      const mark = targets.watermarks[i] as Watermark;
      const known = state.targets.get(mark.target);
      if (known?.flushed === mark.flushed && known.believed === mark.believed) continue;
      this.#watermarkAtMs = nowMs;
      await this.propose('watermark', mark);
    }
  }

  /** Returns the time before which entries have outlived the log's retention. */
  #findTrimTime(nowMs: number): number {
    const { guard, retainedMs } = this.#options;
    const guardedMs = guard(nowMs);
    const aheadMs = nowMs - guardedMs;
    if (Math.abs(aheadMs - this.#hold.aheadMs) > CLOCK_JUMP_MS) this.#hold = { aheadMs, sinceMs: guardedMs };
    // One retention after a jump, all entries from before it are old by either time.
    const isJumpRecent = guardedMs - this.#hold.sinceMs < retainedMs;
    return (isJumpRecent ? guardedMs : nowMs) - retainedMs;
  }

  async #trim(nowMs: number, shareBytes: number): Promise<void> {
    const { state, clock, guard, retainedMs, targets } = this.#options;
    const sharedTarget = this.#options.sharedTarget();
    const { ledger } = this.#options.retained;
    const { trimMax } = targets;
    const trimTimeMs = this.#findTrimTime(nowMs);
    const old = clock.isOlder(retainedMs) ? (ledger.since(trimTimeMs) ?? Infinity) : 0;
    const surplus = ledger.bytes > shareBytes ? (ledger.newest(shareBytes) ?? Infinity) : 0;
    const byAge = Math.min(old, trimMax.byAge);
    const bySize = Math.min(surplus, trimMax.bySize);
    const before = Math.min(Math.max(byAge, bySize), state.trimMax(sharedTarget));
    const freedBytes = ledger.bytes - ledger.bytesAfter(before - 1);
    if (before <= state.firstIndex || freedBytes < ledger.bytes / TRIM_PART) return;
    this.#trimmingTo = before;
    const { historyMs = 0 } = state.settings.storage ?? {};
    // The clock may have gone back since the check in `#maintain`, and routes expire by the log's time.
    const entryMs = Math.max(state.timeMs, clock.nowMs());
    const isTimeCertain = clock.isOlder(historyMs) && entryMs <= guard(clock.nowMs()) + CLOCK_JUMP_MS;
    await this.propose('trim', {
      before,
      ...(sharedTarget !== undefined && { target: sharedTarget }),
      ...(!isTimeCertain && { keepsRoutes: true }),
    });
  }

  /** Proposes the deletion of a batch of hosts that have been silent for too long. */
  async #forgetSilentHosts(nowMs: number): Promise<void> {
    const { state, clock, guard, hostRetention, logger } = this.#options;
    if (Math.abs(nowMs - this.#hostsAtMs) < FORGET_EVERY_MS) return;
    const isFirstScan = this.#hostsAtMs === Number.NEGATIVE_INFINITY;
    this.#hostsAtMs = nowMs;
    // An explicit retention may be a mistake, so the warning at the start must precede its first deletion.
    const isExplicit = hostRetention.listedMs === Infinity;
    if (isFirstScan && isExplicit) return;
    const guardedMs = guard(nowMs);
    const isAgeCertain = clock.isOlder(hostRetention.keptMs);
    const surplus = hostRetention.findSurplus(guard(clock.certainMs())).slice(0, FORGET_HOSTS_MAX);
    if (surplus.length > 0)
      logger.warn(
        { count: surplus.length },
        'the partition has too many short-lived hosts; deleting the rollups of the oldest',
      );
    const due = new Set(surplus.map(({ hostId }) => hostId));
    const silentBeforeMs = Math.max(
      guardedMs - hostRetention.keptMs,
      ...surplus.map((host) => host.lastSeenMs + 1),
    );
    for (const host of isAgeCertain ? state.hosts.values() : []) {
      if (due.size === FORGET_HOSTS_MAX) break;
      if (hostRetention.isExpired(host, guardedMs)) due.add(host.hostId);
    }
    const hostIds = [...due];
    if (hostIds.length === FORGET_HOSTS_MAX) this.#hostsAtMs -= FORGET_EVERY_MS - FORGET_BACKLOG_EVERY_MS;
    if (hostIds.length === 0) return;
    await this.propose('forget', { hostIds, silentBeforeMs });
    const deleted = hostIds.filter((hostId) => state.hosts.get(hostId) === undefined);
    if (deleted.length === 0) return;
    const retention = isExplicit ? describeDuration(hostRetention.keptMs) : 'default';
    logger[isExplicit ? 'warn' : 'info'](
      { count: deleted.length, hosts: deleted.slice(0, LOGGED_HOSTS_MAX).join(', '), retention },
      'deleted silent hosts with all their history; see --host-retention-ms (RINGWATCH_HOST_RETENTION_MS)',
    );
  }
}
