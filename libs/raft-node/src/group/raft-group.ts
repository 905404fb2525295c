/**
 * One Raft group of this process: its core, log, state machine and pending requests.
 *
 * 1. Work happens in turns (multi-raft.ts). Input is accepted at any time and processed in the next turn, so
 *    that all groups share one disk write, and one packet per peer.
 * 2. A message that depends on a write is sent after a sync that started after that write. Storage responses
 *    reach the core in write order, and those for a snapshot only after it is restored.
 * 3. Only the leader accepts proposals. Other nodes reject them with the leader's id and never forward them,
 *    so the caller always knows whether a proposal was accepted.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import {
  APPEND_THREAD,
  encodedBytes,
  NONE,
  RawNode,
  type ConfChange,
  type ConfChangeV2,
  type Entry,
  type Message,
  type NodeId,
  type Ready,
  type Snapshot,
  type SoftState,
  type Status,
} from '@ringwatch/raft';
import { ApplyQueue } from './apply-queue.ts';
import { coreOptions, FIRST_INDEX, settingsOf } from './group-options.ts';
import type { GroupOptions, GroupSettings } from './group-options.ts';
import type { GroupContext, GroupStats, TurnTaker } from './group-context.ts';
import { applyMembership, forceRemoveVoters } from './apply-membership.ts';
import { firstNeeded } from './followers.ts';
import { GroupIntake } from './group-intake.ts';
import type { GroupSnapshots } from './group-snapshots.ts';
import { GroupStorage } from './group-storage.ts';
import type { GroupLog } from '../wal/group-log.ts';
import { GroupSender } from './group-sender.ts';
import { GroupWriter } from './group-writer.ts';
import type { GroupId, SnapshotSink, SnapshotSource } from '../peers/peer-transport.ts';
import type { LogPosition, Proposal } from './proposals.ts';
import type { Reader } from './reads.ts';
import { readApplied } from './read-applied.ts';
import { SnapshotTaker } from './snapshot-taker.ts';
import { quietTicksOf } from '../timing.ts';

export class RaftGroup implements TurnTaker {
  readonly id: GroupId;
  readonly #options: GroupSettings;
  readonly #context: GroupContext;
  readonly #log: GroupLog;
  readonly #node: RawNode;
  readonly #applies: ApplyQueue;
  readonly #snapshots: GroupSnapshots;
  readonly #taker: SnapshotTaker;
  readonly #intake: GroupIntake;
  #applied: number;
  #appliedTerm: number;
  readonly #writer: GroupWriter;
  readonly #sender: GroupSender;
  #failed: Fault | undefined;
  /** A MsgTimeoutNow deferred until all is applied: the core ignores it while a change is unapplied. */
  #deferredTimeoutNow: Message | undefined;
  #refusedTerm = 0;
  #elections = 0;
  #snapshotsReceived = 0;

  /** Called by `MultiRaft.open`. */
  constructor(log: GroupLog, options: GroupOptions, snapshots: GroupSnapshots, context: GroupContext) {
    this.id = options.id;
    this.#options = settingsOf(options);
    this.#context = context;
    this.#log = log;
    this.#snapshots = snapshots;
    this.#applies = new ApplyQueue(options.machine);
    const meta = log.snapshotMeta;
    this.#applied = meta?.index ?? 0;
    this.#appliedTerm = meta?.term ?? 0;
    this.#taker = new SnapshotTaker({
      log,
      snapshots,
      applies: this.#applies,
      settings: this.#options,
      applied: () => ({ index: this.#applied, term: this.#appliedTerm }),
      confState: () => this.#node.status().confState,
      needed: () => firstNeeded(this.#node.status().progress),
      wake: () => context.wake(this),
      afterDurable: (run) => context.afterDurable(run),
    });
    this.#writer = new GroupWriter({
      log,
      snapshots,
      applies: this.#applies,
      afterDurable: (run) => context.afterDurable(run),
      deliver: (responses) => this.#deliver(responses),
      restored: (snapshot) => this.#restored(snapshot),
    });
    const reportSnapshot = (peer: NodeId, taken: boolean): void =>
      this.#guarded(() => this.#node.reportSnapshot(peer, taken));
    this.#sender = new GroupSender({
      group: this.id,
      process: context,
      snapshots,
      reportSnapshot,
      lastIndex: () => this.lastIndex,
    });
    const { timing, nodeId } = context;
    const storage = new GroupStorage(log, () => this.#taker.canSend());
    this.#node = new RawNode(coreOptions(this.#options, { nodeId, timing, storage, applied: this.#applied }));
    const wake = (): void => context.wake(this);
    this.#intake = new GroupIntake({ node: this.#node, log, settings: this.#options, timing, wake });
    if (meta !== undefined && meta.index > FIRST_INDEX) {
      const open = (): SnapshotSource => snapshots.open(meta);
      this.#applies.restore(meta.index, open, () => undefined);
    }
  }

  /**
   * Appends `data` to the log. Set `relieves` if the entry lets the application free log space: a full log
   * then still accepts it, although only up to 4 KiB once the log is 50 % over its limit.
   * @returns the entry's position, once it is committed and applied on this node.
   * @throws {Fault} `unavailable` if not accepted (`not_leader`, naming the leader; a leadership transfer; a
   * full queue or log), `aborted` if it will never commit, `deadline_exceeded` if the outcome is unknown.
   */
  propose(data: Uint8Array, relieves = false): Promise<LogPosition> {
    return new Promise((resolve, reject) => this.proposeTo({ data, relieves, resolve, reject }));
  }

  /** Like {@link RaftGroup.propose}, with callbacks. */
  proposeTo(proposal: Proposal): void {
    this.#intake.propose(proposal);
  }

  /** Changes the membership, and resolves once applied. See {@link RaftGroup.propose} for the faults. */
  changeMembers(change: ConfChange | ConfChangeV2): Promise<LogPosition> {
    return this.#intake.changeMembers(change);
  }

  /**
   * Resolves once this node has applied every entry acknowledged before the call, so that a read of the state
   * machine is then linearizable. Works on any member. Returns the read index.
   * @throws {Fault} `unavailable` if no quorum confirmed a leader in time.
   */
  readIndex(): Promise<number> {
    return new Promise((resolve, reject) => this.readTo({ resolve, reject }));
  }

  /** Like {@link RaftGroup.readIndex}, with callbacks. */
  readTo(reader: Reader): void {
    this.#intake.read(reader);
  }

  /** Starts a leadership transfer to `to`. Watch the role to see whether it succeeded. */
  transferLeadership(to: NodeId): void {
    this.#guarded(() => this.#node.transferLeadership(to));
  }

  /** Transfers leadership to the most up-to-date follower. Returns false if there is no such target. */
  handOver(): boolean {
    const { successor } = this.#node;
    if (successor === NONE) return false;
    this.transferLeadership(successor);
    return true;
  }

  /** Starts an election with pre-vote. `without` lists permanently lost voters: {@link forceRemoveVoters}. */
  campaign(without: readonly NodeId[] = []): void {
    this.#guarded(() => {
      if (without.length > 0) forceRemoveVoters(this.#node, without, this.#options);
      this.#node.campaign();
    });
  }

  /** Requests a snapshot, after which the log is compacted as far as the retention policy allows. */
  takeSnapshot(): void {
    this.#taker.want();
  }

  /** Compacts the log up to `index`, but not beyond the latest snapshot or the applied index. */
  compact(index: number): void {
    const covered = Math.min(index, this.#log.snapshotMeta?.index ?? 0, this.#applied);
    if (covered > this.#log.firstIndex - 1) this.#log.compact(covered);
  }

  /** Declares that the application needs only the entries from `index` on. See {@link GroupOptions.holds}. */
  hold(index: number): void {
    this.#taker.hold(index);
  }

  /** Returns applied entries, see {@link readApplied}. @throws {Fault} `out_of_range`, `data_loss`. */
  read(from: number, bytesMax: number): readonly Entry[] {
    return readApplied(this.#log, from, this.#applied, bytesMax);
  }

  status(): Status {
    return this.#node.status();
  }

  stats(): GroupStats {
    const { lead, role } = this.#node.softState;
    return {
      role,
      lead,
      term: this.#node.term,
      committed: this.#node.committed,
      applied: this.#applied,
      elections: this.#elections,
      proposals: this.#intake.accepted,
      snapshotsTaken: this.#taker.taken,
      snapshotsReceived: this.#snapshotsReceived,
      isSnapshotFailing: this.#snapshots.isFailing,
    };
  }

  get isLeader(): boolean {
    return this.#node.isLeader;
  }

  get lead(): NodeId {
    return this.#node.softState.lead;
  }

  get term(): number {
    return this.#node.term;
  }

  /** Highest index known to be committed. */
  get committed(): number {
    return this.#node.committed;
  }

  /** Last index of the log, which may not be durable yet. */
  get lastIndex(): number {
    return this.#node.lastIndex;
  }

  /** Returns the term of the entry at `index`, or undefined if it is compacted or does not exist. */
  entryTerm(index: number): number | undefined {
    return this.#node.entryTerm(index);
  }

  /** Last index applied to the state machine. */
  get applied(): number {
    return this.#applied;
  }

  /** True if proposals are rejected until compaction: the log is full and this group pins its oldest part. */
  get isLogFull(): boolean {
    return this.#log.pinsOldest;
  }

  /** The fault that permanently stopped the group on this node, if any. */
  get failed(): Fault | undefined {
    return this.#failed;
  }

  /** For MultiRaft: the most ticks that one timer may cover. */
  get restTicksMax(): number {
    const { timing } = this.#context;
    if (this.isLogFull || this.#snapshots.isFailing) return 1;
    if (this.#node.isAlone) return timing.electionTicks;
    const quietTicks = quietTicksOf(timing);
    if (this.isLeader || quietTicks === 1) return quietTicks;
    // The heartbeats wake a follower, so its own timer only has to notice their absence.
    return Math.max(1, Math.min(2 * quietTicks, this.#node.leaseTicks - 1));
  }

  /** For MultiRaft: whether a request or a follower may need a retry or a timeout. */
  get isWaiting(): boolean {
    return this.#intake.isWaiting || this.#node.isReplicating;
  }

  /** Called by MultiRaft with the number of ticks that have passed. Returns a leader that has timed out. */
  tick(count: number): NodeId {
    const followed = this.isLeader ? NONE : this.lead;
    this.#guarded(() => {
      for (let i = 0; i < count; i++) this.#node.tick();
    });
    const hasTimedOut = followed !== NONE && this.#node.leaseTicks === 0;
    if (hasTimedOut) this.#guarded(() => this.#node.forgetLeader());
    for (let i = 0; i < count; i++) this.#intake.tick();
    this.#taker.tick();
    if (this.isLogFull) this.#taker.relieve();
    return hasTimedOut ? followed : NONE;
  }

  /** Called by MultiRaft when the heartbeats of quiet groups are due. */
  beat(): void {
    this.#sender.beat(this.#failed === undefined && this.isLeader);
  }

  /** Called by MultiRaft for each message from a peer. */
  step(message: Message): void {
    // Drop entries that the log has no capacity for. The leader resends them later.
    if (message.type === 'MsgApp' && message.entries.length > 0 && this.#log.refusesLeader) return;
    if (message.type === 'MsgVoteResp' && message.reject) this.#refusedTerm = message.term;
    if (message.type === 'MsgTimeoutNow' && this.#applied < this.#node.committed)
      this.#deferredTimeoutNow = message;
    else this.#guarded(() => this.#node.step(message));
  }

  /** Called by MultiRaft when a snapshot starts to arrive. Returns undefined to decline it. */
  receive(message: Message): SnapshotSink | undefined {
    const { snapshot } = message;
    if (snapshot === undefined || this.#failed !== undefined) return undefined;
    if (snapshot.index <= this.#node.committed) {
      // Decline it, but let the core report its commit index, or the leader would resend it forever.
      this.step(message);
      return undefined;
    }
    return this.#snapshots.receive(snapshot, () => {
      this.#snapshotsReceived++;
      this.step(message);
    });
  }

  /** Called by MultiRaft when messages to `peer` were probably lost. */
  reportUnreachable(peer: NodeId): void {
    if (this.#node.isLeader) this.#guarded(() => this.#node.reportUnreachable(peer));
  }

  /**
   * Called by MultiRaft when the connection to `peer` was reset. If `peer` is the leader, its process has
   * exited, so it is forgotten without waiting for an election timeout. Returns true in that case.
   */
  leaderReset(peer: NodeId): boolean {
    if (this.#node.softState.lead !== peer) return false;
    this.#guarded(() => this.#node.forgetLeader());
    return true;
  }

  /** For MultiRaft: the term of the latest election in which a voter refused this node, or 0. */
  get refusedTerm(): number {
    return this.#refusedTerm;
  }

  /** Called by MultiRaft to process the pending input. */
  turn(): void {
    if (this.#failed !== undefined) return;
    try {
      this.#intake.turn();
      if (this.#node.hasReady()) this.#handle(this.#node.ready());
      if (!this.#writer.isRestoring) this.#taker.turn();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.fail(error);
    }
  }

  /** True if the group needs another turn even without new input. */
  get hasWork(): boolean {
    if (this.#failed !== undefined) return false;
    return this.#node.hasReady() || this.#snapshots.busy;
  }

  /** Permanently stops the group on this node, and rejects its pending requests. */
  fail(fault: Fault): void {
    if (this.#failed !== undefined) return;
    this.#failed = fault;
    this.#applies.clear();
    this.#snapshots.stop();
    this.#intake.fail(fault);
    if (fault.reason !== 'group_stopped') this.#options.onFailed(fault);
  }

  #handle(ready: Ready): void {
    if (ready.softState !== undefined) this.#roleChanged(ready.softState);
    this.#intake.confirmed(ready.readStates, this.#applied);
    for (const message of ready.messages) {
      switch (message.type) {
        case 'MsgStorageAppend':
          this.#writer.write(message, ready.mustSync);
          break;
        case 'MsgStorageApply':
          this.#apply(message);
          break;
        default:
          this.#sender.send(message);
      }
    }
    if ((ready.softState?.lead ?? NONE) !== NONE) this.#guarded(() => this.#intake.retryReads());
  }

  #deliver(responses: readonly Message[]): void {
    if (this.#failed !== undefined) return;
    for (const message of responses) {
      const isOwn = message.from === APPEND_THREAD || message.to === this.#context.nodeId;
      if (isOwn) this.#guarded(() => this.#node.step(message));
      else this.#context.transport.send(message.to, this.id, message);
    }
    if (this.hasWork) this.#context.wake(this);
  }

  #restored({ index, term }: Snapshot): void {
    this.#applied = index;
    this.#appliedTerm = term;
    this.#taker.restored();
    this.#options.onMembers(this.#node.status().confState);
    this.#intake.restored(index);
    this.#context.wake(this);
  }

  #apply({ entries, responses }: Message): void {
    this.#applies.apply(entries, () => {
      for (const entry of entries) applyMembership(this.#node, entry, this.#options);
      const last = entries.at(-1) as Entry;
      this.#applied = last.index;
      this.#appliedTerm = last.term;
      this.#taker.applied(encodedBytes(entries));
      this.#intake.applied(entries);
      this.#options.onApplied(last.index);
      this.#guarded(() => {
        for (const response of responses) this.#node.step(response);
      });
      this.#stepDeferred();
    });
  }

  #stepDeferred(): void {
    const deferred = this.#deferredTimeoutNow;
    if (deferred === undefined || this.#applied < this.#node.committed) return;
    this.#deferredTimeoutNow = undefined;
    this.#guarded(() => this.#node.step(deferred));
  }

  #roleChanged(soft: SoftState): void {
    if (soft.role === 'StateCandidate') this.#elections++;
    this.#options.onRole(soft, this.#node.term);
  }

  /** Calls the core. A `data_loss` fault means lost durable state, and stops only this group. */
  #guarded(work: () => void): void {
    if (this.#failed !== undefined) return;
    try {
      work();
    } catch (error) {
      const fault = toFault(error);
      if (fault.code !== 'data_loss') throw error;
      this.fail(fault);
    }
    if (this.hasWork) this.#context.wake(this);
  }
}
