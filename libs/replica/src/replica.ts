/**
 * A running replica of a partition. The log and the stores are injected (ports.ts).
 *
 *     every replica   apply → retained log, hosts, feed, queries; its own target
 *     the leader      submit → log → apply → acknowledge; shared targets (targets.ts); watermarks,
 *                     trims (leader.ts)
 *
 * 1. When `submit` resolves, its reports are committed and applied. It never waits for a target.
 * 2. `lead`, `follow` and `stop` are safe at any moment, and nothing runs after `stop`.
 * 3. The log pins all retained entries, and may truncate the trimmed ones.
 *
 * Tested by the simulation in libs/testing/src/replica-simulation.
 */
import { checkIntegers, Fault } from '@ringwatch/kernel';
import { DEFAULT_LIMITS, type Report, type Selection } from '@ringwatch/metrics';
import { MAIN_CLUSTER, type AppliedEntry, type HostRecord, type PartitionState } from '@ringwatch/partition';
import type { CatalogueEntry } from '@ringwatch/partition/internal';
import type { RetireHost } from '@ringwatch/partition/internal';
import type { DeleteSeries, Tombstone } from '@ringwatch/partition/internal/tombstones';
import { checkRetirement } from './check-retirement.ts';
import { checkDeletion } from './deletion/deletion-checks.ts';
import { RollupMaker } from './flush/rollup-maker.ts';
import { admit, admitSamples, FILL_MAX, logFull, paced } from './log/admission.ts';
import { Feed } from './read/feed.ts';
import { FleetQuery } from './read/fleet-query.ts';
import type { Flusher } from './flush/flusher.ts';
import { HostRollups } from './read/host-rollups.ts';
import { HourQuery } from './read/hour-query.ts';
import { LateReports } from './log/late-reports.ts';
import { HostRetention } from './host-retention.ts';
import { Leader } from './leader.ts';
import { LeaderClock } from './log/leader-clock.ts';
import { LoggedSpans } from './log/logged-spans.ts';
import type { History, StorageTarget } from './ports.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { scanSamples, type SamplePart, type SampleScan } from './read/sample-scan.ts';
import type { SampleOutcome, SampleWrite } from './log/sample-submissions.ts';
import { scanReports } from './read/partition-scan.ts';
import type { Scan, ScanPart } from './read/scan.ts';
import { RecentQuery, type RecentQueryOptions } from './read/recent-query.ts';
import { StoreStartup } from './read/store-startup.ts';
import { WindowRevisions } from './read/window-revisions.ts';
import { RefusedReports } from './flush/refused-reports.ts';
import { deletedHosts, RetainedLog, type RetainedEntry } from './log/retained-log.ts';
import type { Outcome } from './log/submissions.ts';
import { SummaryMaker } from './flush/summary-maker.ts';
import { windowsOf } from './flush/summary-scan.ts';
import { Targets } from './flush/targets.ts';

const RETAINED_MS = 15 * 60_000;

export class Replica {
  readonly feed: Feed;
  readonly hostRetention: HostRetention;
  readonly #startup: StoreStartup;
  readonly query: RecentQuery;
  readonly fleet: FleetQuery;
  readonly hours: HourQuery;
  readonly rollups: HostRollups;
  /** For ringwatch's own packages: it carries no compatibility promise. */
  readonly revisions: WindowRevisions;
  readonly #options: ReplicaOptions;
  readonly #retained: RetainedLog;
  readonly #sources: RecentQueryOptions;
  readonly #late = new LateReports();
  readonly #logged: LoggedSpans;
  /** The reports that a target rejected while this replica was flushing to it. */
  readonly refused = new RefusedReports();
  readonly targets: Targets;
  readonly #summaries: SummaryMaker;
  readonly #rollupMaker: RollupMaker;
  readonly #listeners = new Set<(entry: RetainedEntry) => void>();
  #hasStaleSummaries = false;
  #leader: Leader | undefined;
  /** Set by `stop`. Later submissions are rejected with this fault. */
  #stopFault: Fault | undefined;

  constructor(options: ReplicaOptions) {
    checkIntegers(options, { retainedMs: { min: 1 }, hostRetentionMs: { min: 1 } });
    this.#options = options;
    const { clock, random, logger, log, state, target, otherTarget, cache } = options;
    this.#retained = new RetainedLog(state, log, cache);
    const nowMs = (): number => this.nowMs;
    const historyMsOf = (hostId: string): number => this.retentionMsOf(hostId);
    this.hostRetention = new HostRetention({
      state,
      explicitMs: options.hostRetentionMs,
      shortLivedHostsMax: options.shortLivedHostsMax,
      pastRetentionsOf: options.pastRetentionsOf,
      historyMsOf,
      nowMs,
    });
    const { listedMs } = this.hostRetention;
    this.feed = new Feed({ clock, logId: log.logId, retained: this.#retained, state, listedMs, nowMs });
    this.#startup = new StoreStartup(clock);
    this.targets = new Targets({
      clock,
      random,
      logger,
      outages: options.outages,
      state,
      logId: log.logId,
      main: target,
      others: otherTarget,
      retained: this.#retained,
      refused: this.refused,
      nowMs: () => this.certainMs,
      batchTimeMs: () => this.#agreedMs,
      onWritten: (...written) => this.#summaries.written(...written),
      onSamplesWritten: (...written) => this.#rollupMaker.written(...written),
      onSeriesDeleted: (...deleted) => this.#rebuildDerived(...deleted),
    });
    const guardedMs = (): number => this.#guard(this.nowMs);
    this.#summaries = new SummaryMaker({ clock, logger, state, retained: this.#retained, nowMs, guardedMs });
    const historiesOf = (hostId: string): readonly History[] => this.targets.historiesOf(hostId);
    this.#sources = { state, retained: this.#retained, late: this.#late, historiesOf };
    this.query = new RecentQuery(this.#sources);
    this.#logged = new LoggedSpans(state.appliedIndex);
    this.revisions = new WindowRevisions(state.appliedIndex);
    const summarised = {
      placeOf: (hostId: string) => this.targets.soleHistoryOf(hostId),
      logged: this.#logged,
      nowMs,
    };
    this.fleet = new FleetQuery({ ...summarised, query: this.query, defer: options.defer });
    this.hours = new HourQuery({ ...summarised, forgotten: state.forgotten });
    const { allowsSampleRollups = () => false } = options;
    this.rollups = new HostRollups({
      historiesOf,
      forgotten: state.forgotten,
      nowMs,
      allowsSampleRollups,
      awaitStores: () => this.awaitStores(),
      isDeletingSeries: (hostId) =>
        state.seriesDeletions
          .pendingTombstones(this.targets.deletedIndex, hostId)
          .some((one) => !one.isRefill),
    });
    const isActive = (): boolean => this.isFlushing && !this.#stopFault && allowsSampleRollups();
    this.#rollupMaker = new RollupMaker({ ...options, logId: log.logId, historiesOf, isActive, nowMs });
  }

  get state(): PartitionState {
    return this.#options.state;
  }

  /** The flusher of the main target. */
  get flusher(): Flusher {
    return this.targets.main;
  }

  /** The storage clusters to which this replica currently fails to write, with their flushers. */
  get failing(): readonly (readonly [cluster: string, flusher: Flusher])[] {
    return this.isFlushing ? this.targets.failing : [];
  }

  /** Call it before a query. Just after a start, it waits a limited time until the stores can be read. */
  awaitStores(): Promise<void> {
    return this.#startup.wait(this.targets.histories);
  }

  get isLeading(): boolean {
    return this.#leader !== undefined;
  }

  /** The time against which hosts' last-seen times are compared, in Unix ms. On a leader it does not jump. */
  get nowMs(): number {
    return this.#leader?.nowMs ?? this.#options.clock.nowMs();
  }

  /** The time by which stored reports expire. A clock that has jumped ahead cannot advance it. */
  get certainMs(): number {
    return this.#guard(this.#agreedMs);
  }

  #guard(timeMs: number): number {
    return Math.min(timeMs, this.#options.guardedClock?.nowMs() ?? Infinity);
  }

  /** This broker's time, unless that is ahead of the senders or of the log. */
  get #agreedMs(): number {
    return this.#leader?.certainMs ?? Math.min(this.#options.clock.nowMs(), this.state.timeMs);
  }

  /** Bytes of the log that are retained. */
  get retainedBytes(): number {
    return this.#retained.ledger.bytes;
  }

  /**
   * The age of the oldest retained entry in milliseconds, which is how much a lost store can recover from the
   * log. Infinity if nothing has been trimmed.
   */
  get reachMs(): number {
    const { firstMs } = this.#retained.ledger;
    return this.state.firstIndex === 1 || firstMs === undefined ? Infinity : this.nowMs - firstMs;
  }

  /** True if this replica writes its targets: always for a local one, and as leader for shared ones. */
  get isFlushing(): boolean {
    return this.isLeading || !this.targets.isShared;
  }

  /** The log bytes that this replica has yet to flush. */
  get unflushedBytes(): number {
    return this.isFlushing ? this.targets.waitingBytes : 0;
  }

  /** Up to this index, every report is flushed or has a later copy in the log. */
  get flushed(): number {
    return this.targets.flushed;
  }

  /** The local target lacks reports dated up to this time (Unix seconds). Other replicas may have them. */
  get lostUntil(): number | undefined {
    return this.targets.isShared ? undefined : this.flusher.mark?.lostUntil;
  }

  /** True from a trim that passes the local target until the flusher has recorded {@link lostUntil}. */
  get isTargetBehind(): boolean {
    return !this.targets.isShared && (this.flusher.position ?? Infinity) + 1 < this.state.firstIndex;
  }

  /** True once the local target's progress is known. Always true for a shared target. */
  get knowsTarget(): boolean {
    return this.targets.isShared || this.flusher.mark !== undefined;
  }

  /** The unflushed entries have no data before this time, in Unix seconds. It is 0 until the start. */
  get unflushedFrom(): number {
    return this.knowsTarget ? this.revisions.oldestAfter(this.flusher.flushed) : 0;
  }

  /** Returns the retention of a host's reports, in milliseconds from their timestamps. */
  retentionMsOf(hostId: string): number {
    return Math.max(...this.targets.historiesOf(hostId).map(({ target }) => target.retentionMs(hostId)));
  }

  /** Reads many hosts for a query. For ringwatch's own packages: it carries no compatibility promise. */
  scan(scan: Scan): AsyncGenerator<ScanPart, void, undefined> {
    return scanReports(this.#sources, scan);
  }

  /** Like {@link scan}, for imported samples. */
  scanSamples(scan: SampleScan): AsyncGenerator<SamplePart, void, undefined> {
    return scanSamples(this.#sources, scan);
  }

  /**
   * Calls `listener` with each entry after it is applied and before it is acknowledged. For ringwatch's own
   * packages: it carries no compatibility promise. @returns a function that removes the listener.
   */
  onApplied(listener: (entry: RetainedEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Backfills the target with older reports of one host, unless the host has been deleted meanwhile. */
  async fill({ hostId, sinceIndex }: HostRecord, reports: readonly Report[]): Promise<void> {
    const { target, state } = this.#options;
    const { turn = (work) => work() } = target;
    await turn(async () => {
      if (state.hosts.get(hostId)?.sinceIndex !== sinceIndex) return;
      const options = { retentionMs: target.retentionMs, nowMs: this.certainMs };
      await target.write(reports, options).finally(() => this.revisions.backfilled(reports));
      this.#summaries.written(target, reports);
    });
  }

  /** See {@link Flusher.filled}. The summaries that the backfill invalidated are then rebuilt. */
  filled(lostUntil: number, stillUntil?: number): Promise<void> {
    this.#summaries.reset();
    this.#rollupMaker.reset();
    return this.flusher.filled(lostUntil, stillUntil);
  }

  /**
   * Invalidates the caches and summaries that lack history which has bypassed the log. For ringwatch's own
   * packages: it carries no compatibility promise. @param reportedHours their starts, in Unix seconds.
   */
  async adopted(reportedHours: readonly number[]): Promise<void> {
    for (const { target } of this.isFlushing ? this.targets.written : []) {
      const { summaries } = target;
      for (const hour of reportedHours)
        await summaries?.invalidate?.(windowsOf(hour, summaries.windowSeconds));
    }
    this.#summaries.reset();
    this.revisions.adopted();
  }

  /** True while the main target's backlog is so large that its reports are refused. */
  get isFull(): boolean {
    return this.isFlushing && this.targets.fillOf(MAIN_CLUSTER) > FILL_MAX;
  }

  /** Applies a committed entry. The log driver calls it in order. @throws {Fault} if it is unreadable. */
  apply(index: number, data: Buffer): AppliedEntry {
    const { state, log } = this.#options;
    const applied = state.apply(index, data);
    const entry = this.#retained.add(applied, data.length);
    if (state.seriesDeletions.lastIndex === index)
      this.#late.delete(state.seriesDeletions.tombstonesAfter(index - 1));
    this.#late.add(entry);
    this.#logged.add(entry);
    this.revisions.add(entry);
    for (const hostId of deletedHosts(applied)) {
      this.#late.forget(hostId);
      this.refused.forget(hostId);
    }
    if (applied.entry.kind === 'trim') {
      this.#late.trim(state.firstIndex, index);
      this.#logged.trim(state.firstIndex);
      this.revisions.trim(state.firstIndex);
      log.hold(state.firstIndex);
    }
    this.targets.applied(applied);
    this.feed.wake();
    for (const listener of this.#listeners) listener(entry);
    return applied;
  }

  /**
   * Starts flushing a local target once the previous replica has stopped (`after`). Call it after applying
   * all entries that the log held at startup.
   */
  start(after?: Promise<void>): void {
    this.targets.start(after);
  }

  /** Starts accepting reports. All entries from before this node's election must have been applied. */
  lead(): void {
    if (this.#leader !== undefined || this.#stopFault !== undefined) return;
    const { clock, state, log, target, logger, defer, settings, cache } = this.#options;
    const { retainedMs = RETAINED_MS, seriesLimits = () => DEFAULT_LIMITS } = this.#options;
    this.#leader = new Leader({
      logger,
      state,
      log,
      defer,
      allocate: (bytes) => cache.allocate(bytes),
      settings,
      seriesLimits,
      seriesBudget: this.#options.seriesBudget,
      onSampleConflict: this.#options.onSampleConflict,
      retainedMs,
      hostRetention: this.hostRetention,
      retained: this.#retained,
      clock: new LeaderClock(clock, state.timeMs),
      guard: (timeMs) => this.#guard(timeMs),
      targets: this.targets,
      sharedTarget: this.targets.isShared ? target.id : undefined,
    });
    this.targets.lead(this.#leader);
    if (this.targets.isShared) this.#summaries.reset();
    if (this.targets.isShared) this.#rollupMaker.reset();
    // Propose the settings now, so that the first reports of a new partition already follow its routes.
    void this.#leader.maintain(this.targets.shareBytes);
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
    this.#stopFault ??= new Fault('unavailable', 'this partition was stopped here', { reason: 'stopped' });
    this.feed.end();
    await this.#resign(this.#stopFault, drainMs);
    await this.targets.stop(drainMs);
    this.#summaries.stop();
  }

  async #resign(why: Fault, drainMs: number): Promise<void> {
    const leader = this.#leader;
    if (leader === undefined) return;
    this.#leader = undefined;
    leader.submissions.stop(why);
    leader.samples.stop(why);
    await this.targets.resign(drainMs);
  }

  /**
   * Stores reports, and resolves when they are committed and applied.
   * @throws {Fault} `unavailable` with reason `not_leader`, or `log_full` if the targets of all the reports
   * are too far behind; or the log's own fault.
   */
  submit(selection: Selection): Promise<Outcome> {
    if (this.#leader === undefined) return Promise.reject(this.#stopFault ?? notLeader());
    const { taken, fill, outcomeOf } = admit(selection, this.state.routes, (cluster) =>
      this.targets.fillOf(cluster),
    );
    if (taken === undefined) return Promise.reject(logFull(this.#options.random));
    const submitted = this.#leader.submit(taken);
    return paced(outcomeOf === undefined ? submitted : submitted.then(outcomeOf), fill, this.#options.clock);
  }

  /**
   * Stores imported samples, and resolves when they are committed and applied. The cluster version must allow
   * samples. @throws {Fault} as {@link submit}. A part may have been stored, and a retry is idempotent.
   */
  submitSamples(write: SampleWrite): Promise<SampleOutcome> {
    const leader = this.#leader;
    if (leader === undefined) return Promise.reject(this.#stopFault ?? notLeader());
    const fillOf = (hostId: string): number =>
      this.targets.fillOf(this.state.routes.clusterAt(hostId, Infinity));
    return admitSamples(write, fillOf, (admitted) => leader.samples.submit(admitted), this.#options);
  }

  /**
   * Deletes a host on a client's request. Its record and recent reports go immediately, and its history when
   * the flusher reaches the entry. Resolves with the log index.
   * @param by the client's name.
   * @throws {Fault} `not_found` / `host_not_found`.
   */
  async deleteHost(hostId: string, by = ''): Promise<number> {
    if (this.#leader === undefined) throw this.#stopFault ?? notLeader();
    if (this.state.hosts.get(hostId) === undefined) throw hostNotFound(hostId);
    return this.#leader.propose('forget', { hostIds: [hostId], by });
  }

  /**
   * Retires a host, and resolves with the log index. The cluster version must allow it. It is idempotent.
   * @throws {Fault} `not_found` / `host_not_found`, or as {@link checkRetirement}.
   */
  async retireHost(request: RetireHost): Promise<number> {
    if (this.#leader === undefined) throw this.#stopFault ?? notLeader();
    const host = this.state.hosts.get(request.hostId);
    if (host === undefined) throw hostNotFound(request.hostId);
    checkRetirement(host, request);
    return this.#leader.propose('retire', request);
  }

  /**
   * Deletes series. They are hidden when it resolves with the log index, and removed later. The
   * cluster version must allow it. For ringwatch's own packages: it carries no compatibility promise.
   * @throws {Fault} as {@link checkDeletion}, or `unavailable` / `not_leader`. A retry is idempotent.
   */
  async deleteSeries(deletion: DeleteSeries): Promise<number> {
    if (this.#leader === undefined) throw this.#stopFault ?? notLeader();
    if (this.#options.target.deleteSeries === undefined)
      throw new Fault('unimplemented', 'cannot delete series: the store does not support it');
    const { seriesDeletions, firstIndex } = this.state;
    checkDeletion(seriesDeletions, deletion, Math.min(firstIndex, this.targets.deletedIndex + 1));
    return this.#leader.propose('delete-series', deletion);
  }

  /** Resolves with the entry's index. For ringwatch's own packages: it carries no compatibility promise. */
  async changeCatalogue(entry: CatalogueEntry): Promise<number> {
    if (this.#leader === undefined) throw this.#stopFault ?? notLeader();
    return this.#leader.propose('catalogue', entry);
  }

  /** True until all targets have applied all series deletions. */
  get isDeletingSeries(): boolean {
    return this.state.seriesDeletions.isPending(this.targets.deletedIndex);
  }

  /** Schedules the rollups that a step has removed. Summaries wait for the last step. */
  #rebuildDerived(target: StorageTarget, tombstones: readonly Tombstone[]): void {
    for (const { origin, hostIds = [] } of tombstones) {
      this.#hasStaleSummaries ||= origin === 'reported';
      const hosts =
        origin === 'imported' ? hostIds.flatMap((hostId) => this.state.hosts.get(hostId) ?? []) : [];
      for (const host of hosts) this.#rollupMaker.written(target, host, 0);
    }
  }

  /** Runs periodic maintenance; call it every second. `shareBytes` is the partition's share of the log. */
  async maintain(shareBytes: number): Promise<void> {
    this.targets.shareBytes = shareBytes;
    if (!this.targets.isShared) this.#retained.uncacheFlushed(this.targets.flushed, this.nowMs);
    if (this.#hasStaleSummaries && !this.isDeletingSeries) {
      this.#hasStaleSummaries = false;
      this.#summaries.reset();
    }
    if (this.isFlushing) void this.#summaries.look(this.targets.written);
    void this.#rollupMaker.run();
    await this.#leader?.maintain(shareBytes);
  }
}

function notLeader(): Fault {
  return new Fault('unavailable', 'this node does not lead the partition', { reason: 'not_leader' });
}

function hostNotFound(hostId: string): Fault {
  return new Fault('not_found', `no host ${JSON.stringify(hostId)} has reported`, {
    reason: 'host_not_found',
  });
}
