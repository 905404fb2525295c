/**
 * One partition on this broker: its Raft group, and a replica that follows the group's role.
 *
 * 1. A replica leads only after it has applied every entry that the log held at the election.
 * 2. The embedded store is written only after the log has caught up with the store.
 * 3. An unreadable entry or snapshot stops only this partition, and only on this broker.
 */
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { PartitionSettings, PartitionState } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread, ThreadGroup, ThreadGroupOptions } from '@ringwatch/raft-node';
import { ReplicaMachine, type Missing, type PartitionReplica } from '@ringwatch/replica';
import { GroupReplicaLog } from './group-replica-log.ts';

export interface HostedPartitionOptions {
  readonly partition: number;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly settings: PartitionSettings;
  readonly group: Omit<ThreadGroupOptions, 'machine' | 'onRole' | 'onMembers' | 'onFailed'>;
  readonly replicaOf: (state: PartitionState, log: GroupReplicaLog) => PartitionReplica;
  readonly onFailed: (fault: Fault) => void;
  /** This broker dropped the partition earlier, so its log may replay a configuration that is long gone. */
  readonly isRejoining?: boolean;
  /** Called when the group's membership changes. */
  readonly onChange?: () => void;
}

const APPLIED_POLL_MS = 5;
/** Transient reasons for a rejected read, during an election or while the log is applied. */
const TRANSIENT_REASONS = new Set(['no_leader', 'not_leader', 'raft_busy']);
/** Timeout of a leadership transfer, after which the next member is tried. */
const HAND_OVER_MS = 500;

export class HostedPartition {
  /** The fault that stopped the partition on this broker. */
  failed: Fault | undefined;
  readonly #options: HostedPartitionOptions;
  readonly #log: GroupReplicaLog;
  readonly #machine: ReplicaMachine;
  #replica!: PartitionReplica;
  #group: ThreadGroup | undefined;
  #isStarted = false;
  #isStopped = false;

  private constructor(options: HostedPartitionOptions) {
    this.#options = options;
    this.#log = new GroupReplicaLog(options.clusterId);
    this.#machine = new ReplicaMachine(options.settings, this.#fail, (state) => this.#replace(state));
  }

  /** Opens the group. When this resolves, a sole voter is the leader and has applied its whole log. */
  static async open(raft: RaftThread, options: HostedPartitionOptions): Promise<HostedPartition> {
    const partition = new HostedPartition(options);
    const group = await raft.open({
      ...options.group,
      machine: partition.#machine,
      // This fails only if the group has stopped.
      onRole: () => void partition.#applyRole().catch(() => undefined),
      onMembers: () => options.onChange?.(),
      onFailed: partition.#fail,
    });
    partition.#group = group;
    partition.#log.group = group;
    if (partition.#isSoleVoter && options.isRejoining !== true) {
      // A sole voter need not wait for an election timeout.
      await group.campaign();
      await applied(group, options.clock, () => partition.failed !== undefined || !partition.#isSoleVoter);
    }
    const following = partition.#applyRole();
    // Replaying the log may have added voters, and the start must not wait for their quorum.
    if (partition.#isSoleVoter && options.isRejoining !== true) await following;
    else following.catch(() => undefined);
    return partition;
  }

  get replica(): PartitionReplica {
    return this.#replica;
  }

  get log(): GroupReplicaLog {
    return this.#log;
  }

  /** The last known leader, or 0 if there is none. */
  get leader(): NodeId {
    return this.#group?.lead ?? 0;
  }

  get snapshotBytes(): number {
    return this.#machine.snapshotBytes;
  }

  get appliedBytes(): number {
    return this.#machine.appliedBytes;
  }

  get group(): ThreadGroup {
    return this.#group as ThreadGroup;
  }

  /** Whether the replica runs, and its own configuration lists this broker. */
  get isInGroup(): boolean {
    const { voters = [], learners = [] } = this.#group?.members ?? {};
    const { nodeId } = this.#options;
    return this.failed === undefined && (voters.includes(nodeId) || learners.includes(nodeId));
  }

  /** Whether the replica has applied all committed entries at some time since it was opened. */
  get hasCaughtUp(): boolean {
    return this.#isStarted && this.failed === undefined;
  }

  /** See `FlushStatus.unflushedFrom`. The entries that are not applied yet may have data of any time. */
  get unflushedFrom(): number {
    return this.hasCaughtUp ? this.#replica.flush.unflushedFrom : 0;
  }

  get hasGap(): boolean {
    return this.#replica.flush.lostUntil !== undefined;
  }

  get logBytes(): number {
    return this.#replica.flush.retainedBytes;
  }

  /** A sole voter is always up to date. */
  get isCurrent(): boolean {
    return this.failed === undefined && this.#isSoleVoter && this.#options.isRejoining !== true;
  }

  get #isSoleVoter(): boolean {
    const voters = this.#group?.members?.voters;
    return voters?.length === 1 && voters[0] === this.#options.nodeId;
  }

  /** Flushes for at most `drainMs`, then stops the replica for good. The Raft group keeps running. */
  stop(drainMs: number): Promise<void> {
    this.#isStopped = true;
    return this.#replica.stop(drainMs);
  }

  /** Waits until all acknowledged entries are applied. Returns a gap if that cannot be confirmed. */
  async catchUp(): Promise<Missing | undefined> {
    const { partition } = this.#options;
    if (this.failed !== undefined)
      return {
        what: 'recent',
        why: `partition ${partition} has stopped: ${this.failed.detail}`,
        cause: 'unavailable',
      };
    if (this.isCurrent) return undefined;
    try {
      await this.#group?.readIndex();
      return undefined;
    } catch (error) {
      const why = `this broker may be behind in partition ${partition}: ${toFault(error).detail}`;
      return { what: 'recent', why, cause: 'behind' };
    }
  }

  /** Transfers leadership to an active member, if this broker is the leader. */
  async handOver(): Promise<void> {
    const { nodeId, clock } = this.#options;
    const group = this.#group;
    if (group?.lead !== nodeId || group.members?.voters.length === 1) return;
    // A member that has just restarted may still be unreachable, so try each in turn.
    for (const id of await this.#findSuccessors(group)) {
      await group.transferLeadership(id);
      const untilMs = clock.monotonicMs() + HAND_OVER_MS;
      while (group.lead === nodeId && clock.monotonicMs() < untilMs) await sleep(clock, APPLIED_POLL_MS);
      if (group.lead !== nodeId) return;
    }
  }

  /**
   * Returns the other active members, longest log first. Each quorum check marks all members as inactive
   * until their next response, so an empty result is read again.
   */
  async #findSuccessors(group: ThreadGroup): Promise<NodeId[]> {
    const { nodeId, clock } = this.#options;
    const untilMs = clock.monotonicMs() + HAND_OVER_MS;
    for (;;) {
      const { progress } = await group.status();
      const others = progress.filter(({ id, isActive }) => id !== nodeId && isActive);
      if (others.length > 0 || group.lead !== nodeId || clock.monotonicMs() >= untilMs)
        return others.toSorted((a, b) => b.match - a.match).map(({ id }) => id);
      await sleep(clock, APPLIED_POLL_MS);
    }
  }

  readonly #fail = (fault: Fault): void => {
    this.failed ??= fault;
    this.#options.onFailed(fault);
  };

  /** Creates the replica for the initial state, or for a snapshot that the leader sent. */
  #replace(state: PartitionState): PartitionReplica {
    const before = this.#replica as PartitionReplica | undefined;
    this.#replica = this.#options.replicaOf(state, this.#log);
    const ended = before?.stop(0);
    if (this.#isStarted && !this.#isStopped) this.#replica.start(ended);
    return this.#replica;
  }

  /** Makes the replica follow or lead, according to the group's current role. */
  async #applyRole(): Promise<void> {
    const group = this.#group;
    if (group === undefined) return;
    const { term, lead } = group;
    const isLeading = lead === this.#options.nodeId;
    if (!isLeading) void this.#replica.follow();
    if (lead === 0) return;
    const isOver = (): boolean =>
      this.#isStopped || this.failed !== undefined || group.term !== term || group.lead !== lead;
    await applied(group, this.#options.clock, isOver);
    // A replica must not write to a log that it cannot read.
    if (isOver()) return;
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#replica.start();
      this.#log.hold(this.#replica.state.firstIndex);
    }
    if (isLeading) this.#replica.lead();
  }
}

/**
 * Waits until this node has applied all committed entries, or until `isOver`. It retries, because applying a
 * full log takes longer than the timeout of one read.
 */
export async function applied(
  group: Pick<ThreadGroup, 'readIndex'>,
  clock: Clock,
  isOver: () => boolean,
): Promise<void> {
  while (!isOver()) {
    try {
      await group.readIndex();
      return;
    } catch (error) {
      if (isOver()) return;
      if (!(error instanceof Fault && TRANSIENT_REASONS.has(error.reason))) throw error;
      await sleep(clock, APPLIED_POLL_MS);
    }
  }
}
