/**
 * A running replica of a partition. This class wires its parts and runs their life cycle. The log (ports.ts)
 * and the stores (target.ts) are injected.
 *
 *     every replica   apply → retained log, hosts, feed, queries; its own target
 *     the leader      submit → log → apply → acknowledge; shared targets (targets.ts); watermarks,
 *                     trims (leader.ts)
 *
 * 1. When `submit` resolves, its reports are committed and applied. It never waits for a target.
 * 2. `lead`, `follow` and `stop` are safe at any moment, and nothing runs after `stop`.
 * 3. The log pins all retained entries, and may truncate the trimmed ones.
 *
 * Tested by the simulation in libs/internal/testing/src/replica-simulation.
 */
import { checkIntegers, Fault } from '@ringwatch/kernel';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { MAIN_CLUSTER, type AppliedEntry, type PartitionState } from '@ringwatch/partition';
import { Leader } from './leader.ts';
import { LeaderClock } from './log/leader-clock.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { SwitchingTargets, type NextStore } from './flush/switching-targets.ts';
import type { Target } from './target.ts';
import type { TargetsOptions } from './flush/targets-options.ts';
import { Leadership, notLeader } from './leadership.ts';
import { ReplicaWriter } from './replica-writer.ts';
import { FlushStatus } from './flush/flush-status.ts';
import { DerivedHistory } from './flush/derived-history.ts';
import { findFormerRetention } from './flush/accepted-retention.ts';
import { Backfill } from './flush/backfill.ts';
import { AppliedLog } from './log/applied-log.ts';
import { createReader, type ReplicaReader } from './replica-reader.ts';

const RETAINED_MS = 15 * 60_000;

export class PartitionReplica {
  readonly state: PartitionState;
  readonly writer: ReplicaWriter;
  readonly reader: ReplicaReader;
  readonly flush: FlushStatus;
  readonly backfill: Backfill;
  readonly targets: SwitchingTargets;
  readonly #options: ReplicaOptions;
  readonly #leadership: Leadership;
  readonly #applied: AppliedLog;
  readonly #derived: DerivedHistory;

  constructor(options: ReplicaOptions, nextStore?: NextStore) {
    checkIntegers(options, { retainedMs: { min: 1 }, hostRetentionMs: { min: 1 } });
    const { clock, random, logger, outages, log, state, target, otherTarget } = options;
    const leadership = new Leadership(options);
    const applied = new AppliedLog(options, (entry) => {
      this.targets.applied(entry);
      this.reader.feed.wake();
    });
    const { retained, refused, revisions } = applied;
    const targetsOptions: TargetsOptions = {
      clock,
      random,
      logger,
      outages,
      state,
      retained,
      refused,
      logId: log.logId,
      main: target,
      others: otherTarget,
      maskTarget: options.maskTarget,
      nowMs: () => this.certainMs,
      batchTimeMs: () => leadership.agreedMs,
      formerRetentionAt: (acceptedMs) => findFormerRetention(options, acceptedMs),
      onWritten: (...written) => this.#derived.reportsWritten(...written),
      onSamplesWritten: (...written) => this.#derived.samplesWritten(...written),
      onSeriesDeleted: (...deleted) => this.#derived.seriesDeleted(...deleted),
    };
    const targets = new SwitchingTargets(targetsOptions, nextStore);
    const flush = new FlushStatus(state, applied, targets, leadership);
    this.#options = options;
    this.#leadership = leadership;
    this.#applied = applied;
    this.#derived = new DerivedHistory({ ...options, retained, targets, flush, leadership });
    this.state = state;
    this.targets = targets;
    this.flush = flush;
    this.writer = new ReplicaWriter(options, leadership, targets);
    this.reader = createReader(options, { applied, targets, flush, nowMs: () => leadership.nowMs });
    this.backfill = new Backfill({ state, target, targets, revisions, derived: this.#derived, leadership });
  }

  get isLeading(): boolean {
    return this.#leadership.isLeading;
  }

  /** See {@link Leadership.nowMs}. */
  get nowMs(): number {
    return this.#leadership.nowMs;
  }

  /** See {@link Leadership.certainMs}. */
  get certainMs(): number {
    return this.#leadership.certainMs;
  }

  /** Applies a committed entry. The log driver calls it in order. @throws {Fault} if it is unreadable. */
  apply(index: number, data: Buffer): AppliedEntry {
    return this.#applied.apply(index, data);
  }

  /**
   * Starts flushing a local target once the previous replica has stopped (`after`). Call it after applying
   * all entries that the log held at startup.
   */
  start(after?: Promise<void>): void {
    this.#applied.isStarted = true;
    this.targets.start(after);
  }

  /** Starts accepting reports. All entries from before this node's election must have been applied. */
  lead(): void {
    if (this.#leadership.leader !== undefined || this.#leadership.stopFault !== undefined) return;
    const { clock, state, log, logger, defer, settings } = this.#options;
    const { retainedMs = RETAINED_MS, seriesLimits = () => DEFAULT_LIMITS } = this.#options;
    const leader = new Leader({
      logger,
      state,
      log,
      defer,
      settings,
      seriesLimits,
      seriesBudget: this.#options.seriesBudget,
      onSampleConflict: this.#options.onSampleConflict,
      retainedMs,
      hostRetention: this.reader.hostRetention,
      retained: this.#applied.retained,
      clock: new LeaderClock(clock, state.timeMs),
      guard: (timeMs) => this.#leadership.guard(timeMs),
      targets: this.targets,
      sharedTarget: () =>
        this.targets.isShared ? this.targets.targetOf(MAIN_CLUSTER).id : state.storeSwitch?.target,
    });
    this.#leadership.leader = leader;
    this.targets.lead(leader);
    if (this.targets.isShared) this.#derived.reset();
    // Propose the settings now, so that the first reports of a new partition already follow its routes.
    void leader.maintain(this.targets.shareBytes);
  }

  /** See {@link SwitchingTargets.cutOver}. */
  async cutOver(targetOf: (tier: string) => Target): Promise<void> {
    const ended = this.targets.cutOver(targetOf);
    this.#applied.revisions.adopted();
    await ended;
    // The last local write may have scheduled builds.
    this.#derived.reset();
  }

  /** Call when group members were lost permanently, and possibly the tail of the log with them. */
  lostEnd(): void {
    this.targets.lostEnd();
  }

  /** Stops accepting reports, because this node is no longer the leader. */
  async follow(): Promise<void> {
    await this.#resign(notLeader(), 0);
  }

  /** Flushes for at most `drainMs`, then stops all work. */
  async stop(drainMs: number): Promise<void> {
    this.#leadership.stopFault ??= new Fault('unavailable', 'this partition was stopped here', {
      reason: 'stopped',
    });
    this.reader.feed.end();
    await this.#resign(this.#leadership.stopFault, drainMs);
    await this.targets.stop(drainMs);
    this.#derived.stop();
  }

  async #resign(why: Fault, drainMs: number): Promise<void> {
    const { leader } = this.#leadership;
    if (leader === undefined) return;
    this.#leadership.leader = undefined;
    leader.submissions.stop(why);
    leader.samples.stop(why);
    await this.targets.resign(drainMs);
  }

  /** Runs periodic maintenance; call it every second. `shareBytes` is the partition's share of the log. */
  async maintain(shareBytes: number): Promise<void> {
    this.targets.setShare(shareBytes);
    // Queries prefer the log to a shared store, also for flushed entries.
    this.#applied.retained.uncacheFlushed(this.targets.isShared ? 0 : this.targets.flushed, this.nowMs);
    this.#derived.maintain();
    await this.#leadership.leader?.maintain(shareBytes);
  }
}
