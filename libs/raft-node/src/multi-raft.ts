/**
 * Runs many Raft groups in one process, sharing one log, one set of connections and one clock. It runs on a
 * single thread, ideally a dedicated one (raft-worker.ts), in iterations called turns.
 *
 * 1. Input is batched between turns. A turn feeds it to the groups, sends the messages that depend on no
 *    write, writes and syncs all groups' changes together, and then sends and applies the dependent work.
 * 2. A tick is processed only after the network has been polled. After a process pause, expired timers fire
 *    before the heartbeats waiting in the sockets are read, which would start needless elections.
 * 3. Ticks missed during a pause are not made up for, because the process was not listening then.
 * 4. A failed sync is fatal: nothing is acknowledged any more, and the process should exit.
 * 5. While its disk is full, a node transfers its leaderships and continues as a follower. It logs this once.
 * 6. A node without work rests: one timer covers the ticks before the next heartbeat, and never the tick at
 *    which a leader could time out. A turn that changes these limits shortens the rest.
 * 7. A turn starts no further group after TURN_MS_MAX, so that peers are served while a log is replayed. The
 *    remaining groups go first in the next turn.
 *
 * Tested by hand-over.spec.ts, lost-leader.spec.ts, group/full-disk.spec.ts and the simulations in
 * libs/internal/testing/src/raft-simulation.
 */
import { Fault, silentLogger, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { NONE, type NodeId } from '@ringwatch/raft';
import { EarlyCampaigns } from './early-campaigns.ts';
import type { GroupContext, TurnTaker } from './group/group-context.ts';
import { checkGroupOptions, FIRST_INDEX, type GroupOptions } from './group/group-options.ts';
import { groupStopped } from './group/group-refusals.ts';
import { GroupSnapshots } from './group/group-snapshots.ts';
import type { GroupId, GroupMessage, PeerTransport, SnapshotSink } from './peers/peer-transport.ts';
import { RaftGroup } from './group/raft-group.ts';
import type { SnapshotFiles } from './group/snapshot-files.ts';
import { resumeFromTombstone, storedGroups, writeTombstone, type StoredGroups } from './group/tombstone.ts';
import { TickTimer } from './tick-timer.ts';
import { quietTicksOf, timingOf, type Timing, type TimingOptions } from './timing.ts';
import type { Wal } from './wal/wal.ts';

export interface MultiRaftOptions extends TimingOptions {
  /** This node's id in all of its groups: a positive integer that is never reused for another node. */
  readonly nodeId: NodeId;
  readonly wal: Wal;
  readonly snapshots: SnapshotFiles;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly random: Random;
  /** Calls `run` after the event loop has polled the network once, like `setImmediate`. */
  readonly defer: (run: () => void) => void;
  readonly logger?: Logger;
  /** Called once if the log fails permanently. The process should then exit. */
  readonly onBroken: (fault: Fault) => void;
  /** Called after each turn with the time until the next tick, and before each sync with 0. */
  readonly onPulse?: (restMs: number) => void;
}

/**
 * Election timeouts between leadership transfers caused by a full disk, since the peers may be full too. Also
 * how long the disk must have free space before its recovery is logged.
 */
const DISK_FULL_PAUSE_TIMEOUTS = 10;
const FIRST_TERM = 1;
const SOON_MS = 1;
const TURN_MS_MAX = 50;

export class MultiRaft implements GroupContext {
  readonly nodeId: NodeId;
  readonly transport: PeerTransport;
  readonly timing: Timing;
  readonly #options: MultiRaftOptions;
  readonly #logger: Logger;
  readonly #groups = new Map<GroupId, RaftGroup>();
  readonly #awake = new Set<TurnTaker>();
  readonly #campaigns: EarlyCampaigns;
  readonly #timer: TickTimer;
  /** Callbacks queued by `soon`. */
  #soon: (() => void)[] = [];
  /** Callbacks that wait for the next sync. */
  #waiting: (() => void)[] = [];
  /** The reject functions of the group removals that are not durable yet. */
  readonly #removals = new Set<(fault: Fault) => void>();
  #flushing = false;
  /** The time since which a flush has been waiting for the disk, or for free space. */
  #unsyncedSinceMs: number | undefined;
  /** True if the last flush failed because the disk was full. */
  #isStuckFull = false;
  /** When the disk was last seen full. Reset to undefined once the recovery is logged. */
  #fullAtMs: number | undefined;
  #handOverAtMs = 0;
  #scheduled = false;
  #tickDue = false;
  #ticksSinceBeat = 0;
  /** True if the last tick found log space to free, which continues on the next tick. */
  #isReclaiming = false;
  #broken: Fault | undefined;
  #closed = false;

  constructor(options: MultiRaftOptions) {
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
    this.nodeId = options.nodeId;
    this.transport = options.transport;
    this.timing = timingOf(options, options.random);
    const isRunning = (): boolean => !this.#closed && this.#broken === undefined;
    this.#campaigns = new EarlyCampaigns({ ...options, timing: this.timing, isRunning });
    this.#timer = new TickTimer(options.clock, this.timing.tickMs, () => this.#timerExpired());
    options.transport.start({
      onMessages: (_from, messages) => this.#receive(messages),
      onUnreachable: (peer, reset) => this.#unreachable(peer, reset),
      onReachable: () => this.#reachable(),
      onSnapshot: (_from, snapshot) => this.#receiveSnapshot(snapshot),
    });
    // A crash during a removal leaves snapshot files behind.
    const { logs, retired } = this.stored;
    for (const id of retired) if (!logs.includes(id)) options.snapshots.remove(id, () => true);
    this.#timer.start(1);
  }

  get stored(): StoredGroups {
    return storedGroups(this.#options.wal);
  }

  /**
   * Starts a group on this node: bootstraps it, resumes it from the log, or waits to be added to it.
   * @throws {Fault} `already_exists`, `invalid_argument`, or `data_loss` if its log or snapshot is corrupt.
   */
  open(options: GroupOptions): RaftGroup {
    checkGroupOptions(options);
    if (this.#groups.has(options.id))
      throw new Fault('already_exists', `group ${options.id} is already open`);
    const log = this.#options.wal.group(options.id);
    const deletedLog = resumeFromTombstone(this.#options.wal, options.id);
    if (deletedLog === undefined && log.snapshotMeta === undefined && options.members !== undefined) {
      log.applySnapshot({ index: FIRST_INDEX, term: FIRST_TERM, confState: options.members });
      log.setHardState({ term: FIRST_TERM, vote: NONE, commit: FIRST_INDEX }, true);
    }
    const logger = options.logger ?? this.#logger;
    const snapshots = new GroupSnapshots(options.id, this.#options.snapshots, logger, log.snapshotMeta);
    const group = new RaftGroup(log, { ...options, logger, deletedLog }, snapshots, this);
    this.#groups.set(options.id, group);
    this.wake(group);
    return group;
  }

  group(id: GroupId): RaftGroup | undefined {
    return this.#groups.get(id);
  }

  groups(): IterableIterator<RaftGroup> {
    return this.#groups.values();
  }

  /** Stops a group on this node, and keeps its log. */
  stop(id: GroupId): void {
    const group = this.#groups.get(id);
    this.#groups.delete(id);
    if (group === undefined) return;
    this.#awake.delete(group);
    group.fail(groupStopped(id));
  }

  /**
   * Stops a group and permanently deletes its data on this node. Only for a node that is no longer a member,
   * because the node would have lost its votes if it rejoined under the same id.
   * @returns once the removal is durable. Rejects if Raft is closed or fails first.
   */
  remove(id: GroupId): Promise<void> {
    if (this.#closed || this.#broken !== undefined) return Promise.reject(this.#broken ?? closedFault());
    this.stop(id);
    const { wal, snapshots } = this.#options;
    wal.removeGroup(id);
    return new Promise((resolve, reject) => {
      this.#removals.add(reject);
      this.afterDurable(() => {
        this.#removals.delete(reject);
        snapshots.remove(id, () => true);
        resolve();
      });
      this.#schedule();
    });
  }

  /** Like {@link remove}, but leaves a tombstone, so that the node may rejoin the group under the same id. */
  retire(id: GroupId): Promise<void> {
    if (!this.#closed && this.#broken === undefined) writeTombstone(this.#options.wal, id);
    return this.remove(id);
  }

  /** Stops all groups. Unsynced writes are lost, which is safe because they were never acknowledged. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#timer.stop();
    for (const id of this.#groups.keys()) this.stop(id);
    this.#failRemovals(closedFault());
    await this.transport.close();
    this.#options.wal.close();
  }

  /** The fault that made the log fail permanently, if any. */
  get broken(): Fault | undefined {
    return this.#broken;
  }

  wake(group: TurnTaker): void {
    this.#awake.add(group);
    this.#schedule();
  }

  soon(run: () => void): void {
    if (this.#soon.length === 0) this.#options.clock.after(SOON_MS, () => this.#runSoonCallbacks());
    this.#soon.push(run);
  }

  afterDurable(run: () => void): void {
    this.#waiting.push(run);
  }

  get diskStalled(): boolean {
    const since = this.#unsyncedSinceMs;
    return since !== undefined && this.#options.clock.monotonicMs() - since > this.timing.stalledMs;
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed || this.#broken !== undefined) return;
    this.#scheduled = true;
    this.#options.defer(() => this.#turn());
  }

  #turn(): void {
    this.#scheduled = false;
    if (this.#closed || this.#broken !== undefined) return;
    if (this.#tickDue) this.#tick();
    else this.#tickGroups(this.#timer.takePassed());
    const groups = this.#turnGroups();
    if (this.#ticksSinceBeat + this.#timer.ticksLeft > quietTicksOf(this.timing)) this.#beat();
    this.transport.flush();
    this.#makeDurable(groups);
    for (const group of groups) if (group.hasWork) this.wake(group);
    this.#options.wal.prepare();
    this.#limitRest();
    this.#options.onPulse?.(this.#timer.msLeft);
  }

  /** Invariant 7. Returns the groups that had their turn. */
  #turnGroups(): TurnTaker[] {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + TURN_MS_MAX;
    const groups = [...this.#awake];
    for (const [i, group] of groups.entries()) {
      if (i > 0 && clock.monotonicMs() > endMs) {
        this.#schedule();
        return groups.slice(0, i);
      }
      this.#awake.delete(group);
      group.turn();
    }
    return groups;
  }

  /** Invariant 6. */
  #limitRest(): void {
    if (this.#timer.ticksLeft === 1 || this.#broken !== undefined) return;
    const ticksMax = this.#restTicksMax();
    if (ticksMax < this.#timer.ticksLeft) this.#timer.start(ticksMax);
  }

  #restTicksMax(): number {
    if (this.#groups.size === 0 || this.#isStuckFull || this.isDiskFull || this.#isReclaiming) return 1;
    let ticks = Infinity;
    for (const group of this.#groups.values()) ticks = Math.min(ticks, group.restTicksMax);
    return ticks;
  }

  /** Flushes all groups with one write and one sync, if needed, and then runs the waiting callbacks. */
  #makeDurable(groups: readonly TurnTaker[]): void {
    if (this.#flushing) return;
    const { wal, clock } = this.#options;
    const waiting = this.#waiting;
    this.#waiting = [];
    if (!wal.needsFlush) {
      for (const run of waiting) run();
      this.transport.flush();
      return;
    }
    this.#flushing = true;
    this.#unsyncedSinceMs ??= clock.monotonicMs();
    this.#options.onPulse?.(0);
    wal.flush((fault) => {
      this.#flushing = false;
      if (this.#closed) return;
      if (fault?.reason === 'disk_full') {
        // The changes are still staged, and the next tick retries the flush.
        this.#isStuckFull = true;
        this.#waiting = [...waiting, ...this.#waiting];
        this.#limitRest();
        return;
      }
      if (fault !== undefined) {
        this.#break(fault);
        return;
      }
      this.#unsyncedSinceMs = undefined;
      this.#isStuckFull = false;
      for (const run of waiting) run();
      this.transport.flush();
      for (const group of groups) if (group.hasWork) this.wake(group);
      // Changes staged during this flush need another one.
      if (wal.needsFlush || this.#waiting.length > 0) this.#schedule();
    });
  }

  #runSoonCallbacks(): void {
    const runs = this.#soon;
    this.#soon = [];
    if (this.#closed || this.#broken !== undefined) return;
    for (const run of runs) run();
    this.transport.flush();
  }

  #break(fault: Fault): void {
    if (this.#broken !== undefined) return;
    this.#broken = fault;
    this.#timer.stop();
    for (const group of this.#groups.values()) group.fail(fault);
    this.#failRemovals(fault);
    this.#options.onBroken(fault);
  }

  #failRemovals(fault: Fault): void {
    for (const reject of this.#removals) reject(fault);
    this.#removals.clear();
  }

  #receive(messages: readonly GroupMessage[]): void {
    this.#tickGroups(this.#timer.takePassed());
    for (const { group: id, message } of messages) this.#groups.get(id)?.step(message);
  }

  #receiveSnapshot({ group, message }: GroupMessage): SnapshotSink | undefined {
    return this.#groups.get(group)?.receive(message);
  }

  #unreachable(peer: NodeId, reset: boolean): void {
    for (const group of this.#groups.values()) {
      group.reportUnreachable(peer);
      if (reset && group.leaderReset(peer)) this.#campaigns.afterLoss(group, peer);
    }
  }

  #reachable(): void {
    for (const group of this.#groups.values()) this.#campaigns.afterReturn(group);
  }

  #timerExpired(): void {
    if (this.#closed || this.#broken !== undefined) return;
    this.#options.defer(() => {
      this.#tickDue = true;
      this.#schedule();
    });
    // Requests do not end a rest, because nearly all of them complete without a tick.
    const isWaiting = this.#groups.values().some((group) => group.isWaiting);
    this.#timer.start(isWaiting ? 1 : this.#restTicksMax());
  }

  #tick(): void {
    this.#tickDue = false;
    this.#options.wal.reclaim();
    this.#isReclaiming = this.#options.wal.needsFlush;
    this.#tickGroups(this.#timer.takePassed() + 1);
    this.#checkDiskSpace();
  }

  #tickGroups(count: number): void {
    if (count === 0) return;
    this.#ticksSinceBeat += count;
    for (const group of this.#groups.values()) {
      const lost = group.tick(count);
      if (lost !== NONE) this.#campaigns.afterLoss(group, lost);
    }
  }

  #beat(): void {
    this.#ticksSinceBeat = 0;
    for (const group of this.#groups.values()) group.beat();
  }

  /** True if the log's disk is full, or was full recently. */
  get isDiskFull(): boolean {
    return this.#fullAtMs !== undefined;
  }

  #checkDiskSpace(): void {
    const { wal, clock } = this.#options;
    const isFull = this.#isStuckFull || wal.isDiskFull;
    const nowMs = clock.monotonicMs();
    const pauseMs = DISK_FULL_PAUSE_TIMEOUTS * this.timing.electionTicks * this.timing.tickMs;
    this.#logDiskState(isFull, nowMs, pauseMs);
    if (!isFull || nowMs < this.#handOverAtMs) return;
    let hasTransferred = false;
    for (const group of this.#groups.values()) if (group.isLeader && group.handOver()) hasTransferred = true;
    if (hasTransferred) this.#handOverAtMs = nowMs + pauseMs;
  }

  /** Logs a full disk and its recovery, ignoring the brief recoveries that segment recycling causes. */
  #logDiskState(isFull: boolean, nowMs: number, pauseMs: number): void {
    const fields = { nodeId: this.nodeId, logBytes: this.#options.wal.sizeBytes };
    if (isFull) {
      if (this.#fullAtMs === undefined)
        this.#logger.error(fields, 'the disk is full: transferring leadership of all groups');
      this.#fullAtMs = nowMs;
    } else if (this.#fullAtMs !== undefined && nowMs - this.#fullAtMs > pauseMs) {
      this.#fullAtMs = undefined;
      this.#logger.info(fields, 'the disk has free space again');
    }
  }
}

function closedFault(): Fault {
  return new Fault('unavailable', 'Raft was closed', { reason: 'closed' });
}
