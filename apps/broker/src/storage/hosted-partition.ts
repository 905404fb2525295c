/**
 * One partition on this broker: its Raft group, and the replica that works in the role that the group has.
 *
 * 1. A replica leads only after everything was applied that the log held when its node was elected.
 * 2. A store of this broker's own is written only once the log is known to have what the store has.
 * 3. An entry or a snapshot that cannot be read stops this partition here, and nothing else.
 */
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { PartitionSettings, PartitionState } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread, ThreadGroup, ThreadGroupOptions } from '@ringwatch/raft-node';
import { PartitionMachine, type Missing, type Replica } from '@ringwatch/replica';
import { GroupReplicaLog } from './group-replica-log.ts';

export interface HostedPartitionOptions {
  readonly partition: number;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly settings: PartitionSettings;
  readonly group: Omit<ThreadGroupOptions, 'machine' | 'onRole' | 'onFailed'>;
  readonly replicaOf: (state: PartitionState, log: GroupReplicaLog) => Replica;
  readonly onFailed: (fault: Fault) => void;
}

const APPLIED_POLL_MS = 5;
/** Why a read is refused while a member is elected, or applies its log. */
const PASSING = new Set(['no_leader', 'not_leader', 'raft_busy']);
/** How long another member may take to lead before the next one is asked. */
const HAND_OVER_MS = 500;

export class HostedPartition {
  /** Why it has stopped here. */
  failed: Fault | undefined;
  readonly #options: HostedPartitionOptions;
  readonly #log: GroupReplicaLog;
  readonly #machine: PartitionMachine;
  #replica!: Replica;
  #group: ThreadGroup | undefined;
  #isStarted = false;

  private constructor(options: HostedPartitionOptions) {
    this.#options = options;
    this.#log = new GroupReplicaLog(options.clusterId);
    this.#machine = new PartitionMachine(options.settings, this.#fail, (state) => this.#replace(state));
  }

  /** Opens the group here. A lone member leads when this resolves, with all that its log holds applied. */
  static async open(raft: RaftThread, options: HostedPartitionOptions): Promise<HostedPartition> {
    const partition = new HostedPartition(options);
    const group = await raft.open({
      ...options.group,
      machine: partition.#machine,
      // Refused only when the group has ended.
      onRole: () => void partition.#play().catch(() => undefined),
      onFailed: partition.#fail,
    });
    partition.#group = group;
    partition.#log.group = group;
    if (group.members?.voters.length === 1) {
      // It need not wait for others to speak.
      await group.campaign();
      await applied(group, options.clock, () => partition.failed !== undefined);
      await partition.#play();
    } else void partition.#play().catch(() => undefined);
    return partition;
  }

  get replica(): Replica {
    return this.#replica;
  }

  /** The node that leads, as far as is known; 0 for none. */
  get leader(): NodeId {
    return this.#group?.lead ?? 0;
  }

  get group(): ThreadGroup {
    return this.#group as ThreadGroup;
  }

  /** See `Partitions.catchUp`. */
  async catchUp(): Promise<Missing | undefined> {
    const { partition } = this.#options;
    if (this.failed !== undefined)
      return { what: 'recent', why: `partition ${partition} has stopped: ${this.failed.detail}` };
    // A lone member has it all.
    if (this.#group?.members?.voters.length === 1) return undefined;
    try {
      await this.#group?.readIndex();
      return undefined;
    } catch (error) {
      const why = `this broker may be behind in partition ${partition}: ${toFault(error).detail}`;
      return { what: 'recent', why };
    }
  }

  /** Has another member lead, if this one does and any is there. */
  async handOver(): Promise<void> {
    const { nodeId, clock } = this.#options;
    const group = this.#group;
    if (group?.lead !== nodeId || group.members?.voters.length === 1) return;
    const { progress } = await group.status();
    const others = progress.filter(({ id, isActive }) => id !== nodeId && isActive);
    // One that has only just come back may not be reached yet.
    for (const { id } of others.toSorted((a, b) => b.match - a.match)) {
      await group.transferLeadership(id);
      const untilMs = clock.monotonicMs() + HAND_OVER_MS;
      while (group.lead === nodeId && clock.monotonicMs() < untilMs) await sleep(clock, APPLIED_POLL_MS);
      if (group.lead !== nodeId) return;
    }
  }

  readonly #fail = (fault: Fault): void => {
    this.failed ??= fault;
    this.#options.onFailed(fault);
  };

  /** Makes the replica of a state: the first one, or that of a snapshot that another node sent. */
  #replace(state: PartitionState): Replica {
    const before = this.#replica as Replica | undefined;
    this.#replica = this.#options.replicaOf(state, this.#log);
    const ended = before?.stop(0);
    if (this.#isStarted) this.#replica.start(ended);
    return this.#replica;
  }

  /** Takes on the role that the group has now. */
  async #play(): Promise<void> {
    const group = this.#group;
    if (group === undefined) return;
    const { term, lead } = group;
    const isLeading = lead === this.#options.nodeId;
    if (!isLeading) void this.#replica.follow();
    if (lead === 0) return;
    const isOver = (): boolean => this.failed !== undefined || group.term !== term || group.lead !== lead;
    await applied(group, this.#options.clock, isOver);
    // It must not write to a log that it cannot read.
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
 * Waits until this node has applied all that is committed now, or `isOver`. A full log takes longer than one
 * read may.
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
      if (!(error instanceof Fault && PASSING.has(error.reason))) throw error;
      await sleep(clock, APPLIED_POLL_MS);
    }
  }
}
