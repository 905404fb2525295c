/**
 * Schedules the window summaries and hourly rollups of the storage targets that this replica writes. A window
 * is summarised once it has ended and every entry logged before its end is flushed, and again after late
 * reports. The rollup of an hour follows its windows.
 *
 * 1. Every stored hour is summarised before its reports expire. The schedule is only a cache: a scan of the
 *    whole retention rebuilds it at the start, after a leader change and every hour.
 * 2. Hours that expire soon go first, oldest first. All others go newest first, since queries favour them.
 * 3. A window summary outlives its reports for as long as the rollup of its hour needs it.
 *
 * Tested by summary-maker.spec.ts.
 */
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import { HOUR_SECONDS } from '../ports.ts';
import type { RetainedLog } from '../log/retained-log.ts';
import { hourOf, unsummarisedHours, windowsOf } from './summary-scan.ts';
import type { HistoryTarget, SummaryStore } from '../target.ts';

/** Time budget of one pass; the next pass continues. */
const PASS_MS = 500;
/** Covers reports that are dated ahead, and windows that have partly expired. */
const EXPIRY_MARGIN_MS = 86_400_000;
const SCAN_EVERY_MS = 3_600_000;
/** An hour is urgent when its first reports expire within this time. */
const URGENT_MS = 86_400_000;
/** The time allowed for a rollup after its last window summary. */
const ROLLUP_GRACE_MS = 600_000;
/** A failed attempt is retried with exponential backoff between these delays. */
const RETRY_MS = 1_000;
const RETRY_MS_MAX = 600_000;

/** A storage target that this replica writes. */
export interface WrittenTier {
  readonly target: HistoryTarget;
  /** The target has the log up to this index. */
  readonly flushed: number;
}

/** A tier whose `flushed` follows the flusher: a pass may outlast several writes. */
export function writtenTier(target: HistoryTarget, flusher: Pick<WrittenTier, 'flushed'>): WrittenTier {
  return {
    target,
    get flushed() {
      return flusher.flushed;
    },
  };
}

export interface SummaryMakerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly state: Pick<PartitionState, 'hosts' | 'appliedIndex' | 'forgotten'>;
  readonly retained: Pick<RetainedLog, 'ledger'>;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
  /** The time by which the stores expire reports. Default: `nowMs`. */
  readonly guardedMs?: () => number;
}

/** The number of failed attempts, and the monotonic time of the next one. */
interface Attempts {
  readonly count: number;
  readonly atMs: number;
}

const AT_ONCE: Attempts = { count: 0, atMs: Number.NEGATIVE_INFINITY };

/** The pending work of one target. Times are Unix seconds. */
interface Schedule {
  /** Starts of the hours that may lack a window summary or their rollup. */
  readonly hours: Map<number, Attempts>;
  /** Windows that begin before this time have ended and were scheduled. */
  next: number;
  scan: Attempts;
}

export class SummaryMaker {
  /** By target id. */
  readonly #schedules = new Map<string, Schedule>();
  #isRunning = false;
  #isStopped = false;

  constructor(private readonly options: SummaryMakerOptions) {}

  /** Schedules the hours of reports that were written to a target after their window had ended. */
  written({ id, summaries }: HistoryTarget, reports: readonly Report[]): void {
    const schedule = this.#schedules.get(id);
    if (summaries === undefined || schedule === undefined) return;
    for (const { timestamp } of reports)
      if (timestamp < schedule.next) schedule.hours.set(hourOf(timestamp, summaries.windowSeconds), AT_ONCE);
  }

  /** Drops all schedules, because another replica may have written the targets. */
  reset(): void {
    this.#schedules.clear();
  }

  /** Ends a running pass after its current hour, which may fail because the target closes. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Runs one pass over `tiers`, and drops the schedules of all other targets. Never rejects. */
  async look(tiers: readonly WrittenTier[]): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const ids = new Set(tiers.map(({ target }) => target.id));
    for (const id of this.#schedules.keys()) if (!ids.has(id)) this.#schedules.delete(id);
    for (const tier of tiers) {
      const { summaries } = tier.target;
      if (summaries === undefined || this.options.state.hosts.size === 0) continue;
      await this.#attempt(tier, () => this.#runPass(tier, summaries).then(() => true));
    }
    this.#isRunning = false;
  }

  async #runPass(tier: WrittenTier, summaries: SummaryStore): Promise<void> {
    const { clock, nowMs } = this.options;
    const { windowSeconds } = summaries;
    const windowAt = (timeMs: number): number => Math.floor(timeMs / 1_000 / windowSeconds) * windowSeconds;
    const next = windowAt(nowMs());
    const hasClockGoneBack = next < (this.#schedules.get(tier.target.id)?.next ?? next);
    if (hasClockGoneBack) this.#schedules.delete(tier.target.id);
    // The schedule exists before its scan begins, so it records the writes that the scan misses.
    const schedule = this.#schedules.get(tier.target.id) ?? { hours: new Map(), next, scan: AT_ONCE };
    this.#schedules.set(tier.target.id, schedule);
    const isIdle = schedule.hours.size === 0 && schedule.next >= next;
    if (isIdle && schedule.scan.atMs > clock.monotonicMs()) return;
    const retentionMs = this.#retentionMsOf(tier.target);
    const oldest = windowAt(Math.max(0, nowMs() - retentionMs));
    schedule.next = Math.max(schedule.next, oldest);
    for (; schedule.next < next; schedule.next += windowSeconds)
      schedule.hours.set(hourOf(schedule.next, windowSeconds), AT_ONCE);
    if (schedule.scan.atMs <= clock.monotonicMs()) await this.#scan(tier, summaries, schedule, oldest);
    const untilMs = clock.monotonicMs() + PASS_MS;
    for (const [hour, attempts] of this.#dueHours(schedule, retentionMs)) {
      if (this.#isStopped || clock.monotonicMs() >= untilMs) return;
      const end = Math.min(hour + HOUR_SECONDS + windowSeconds, schedule.next);
      if (tier.flushed < this.#lastBefore(end * 1_000)) continue;
      // A write from now on schedules the hour again.
      schedule.hours.delete(hour);
      const isMade = await this.#attempt(tier, () => this.#make(tier, summaries, hour, schedule.next));
      if (!isMade && !schedule.hours.has(hour)) schedule.hours.set(hour, this.#afterFailure(attempts));
    }
  }

  /** Invariant 1. */
  async #scan(tier: WrittenTier, summaries: SummaryStore, schedule: Schedule, start: number): Promise<void> {
    const { clock } = this.options;
    const { target } = tier;
    const isDone = await this.#attempt(tier, async () => {
      const scan = { target, summaries, hostIds: this.#hostIds(target), start, end: schedule.next, clock };
      for (const hour of await unsummarisedHours(scan)) schedule.hours.set(hour, AT_ONCE);
      return true;
    });
    const nextScan = { count: 0, atMs: clock.monotonicMs() + SCAN_EVERY_MS };
    schedule.scan = isDone ? nextScan : this.#afterFailure(schedule.scan);
  }

  /** Invariant 2. The newest hours precede even the urgent ones, so that a backlog does not delay them. */
  #dueHours({ hours, next }: Schedule, retentionMs: number): [number, Attempts][] {
    const { clock, nowMs } = this.options;
    const due = [...hours].filter(([, { atMs }]) => atMs <= clock.monotonicMs()).sort(([a], [b]) => b - a);
    const urgentBefore = Math.min((nowMs() - retentionMs + URGENT_MS) / 1_000, next - HOUR_SECONDS);
    return [
      ...due.filter(([hour]) => hour >= next - HOUR_SECONDS),
      ...due.filter(([hour]) => hour < urgentBefore).reverse(),
      ...due.filter(([hour]) => hour >= urgentBefore && hour < next - HOUR_SECONDS),
    ];
  }

  /** Summarises the windows of an hour that begin before `next`, then the hour. True when none is missing. */
  async #make(tier: WrittenTier, summaries: SummaryStore, hour: number, next: number): Promise<boolean> {
    const { windowSeconds } = summaries;
    const { state, nowMs } = this.options;
    // Invariant 3. The last window is flushed up to one window after its end.
    const rollupMs = Math.max(nowMs(), (hour + HOUR_SECONDS + 2 * windowSeconds) * 1_000) + ROLLUP_GRACE_MS;
    const lifetimeMs = Math.max(this.#retentionMsOf(tier.target), rollupMs - (hour + windowSeconds) * 1_000);
    const windows = windowsOf(hour, windowSeconds).filter((window) => window < next);
    const indexNow = (): number => this.#lastBeforePendingDeletion(tier.flushed);
    let isMade = true;
    for (const window of await summaries.missing(windows)) {
      const made = {
        window,
        lifetimeMs,
        hostIds: () => this.#hostIds(tier.target),
        get index() {
          return indexNow();
        },
      };
      isMade = (await summaries.make(made)) && isMade;
    }
    if (!isMade || windows.length * windowSeconds !== HOUR_SECONDS) return isMade;
    if ((await summaries.missingHours([hour])).length === 0) return true;
    const isKnown = (hostId: string, at: number): boolean =>
      (state.hosts.get(hostId)?.sinceIndex ?? Infinity) <= at;
    return summaries.makeHour({ hour, isKnown, lifetimeMs });
  }

  /**
   * See `WindowSummaryRequest.index`. `flushed` itself would be too low: a new host may be written while
   * the summary waits for its slot, and readers would mistake its row for that of a deleted host.
   */
  #lastBeforePendingDeletion(flushed: number): number {
    const { forgotten, appliedIndex } = this.options.state;
    for (const index of forgotten.values()) if (index > flushed) return index - 1;
    return appliedIndex;
  }

  /** Index of the last entry that was logged before `timeMs`. */
  #lastBefore(timeMs: number): number {
    const next = this.options.retained.ledger.since(timeMs);
    return next === undefined ? this.options.state.appliedIndex : next - 1;
  }

  /** The hosts that may have reports in `target`. Hosts whose reports have all expired are not read. */
  #hostIds(target: HistoryTarget): string[] {
    const nowMs = this.options.guardedMs?.() ?? this.options.nowMs();
    return [...this.options.state.hosts.values()]
      .filter(
        ({ hostId, lastSeenMs }) => !(nowMs - lastSeenMs > target.retentionMs(hostId) + EXPIRY_MARGIN_MS),
      )
      .map(({ hostId }) => hostId);
  }

  /** The longest retention of any host. */
  #retentionMsOf(target: HistoryTarget): number {
    return this.#hostIds(target).reduce((most, hostId) => Math.max(most, target.retentionMs(hostId)), 0);
  }

  /** @returns the result of `work`; false when it rejects. */
  #attempt({ target }: WrittenTier, work: () => Promise<boolean>): Promise<boolean> {
    return work().catch((error: unknown) => {
      // The flusher logs an outage once.
      const isOutage = ['unavailable', 'deadline_exceeded'].includes(toFault(error).code);
      const level = isOutage || this.#isStopped ? 'debug' : 'warn';
      this.options.logger[level]({ target: target.id, error: String(error) }, 'summarising failed; retrying');
      return false;
    });
  }

  #afterFailure({ count }: Attempts): Attempts {
    const delayMs = Math.min(RETRY_MS * 2 ** count, RETRY_MS_MAX);
    return { count: count + 1, atMs: this.options.clock.monotonicMs() + delayMs };
  }
}
