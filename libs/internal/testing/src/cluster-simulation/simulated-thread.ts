/**
 * The Raft thread of one simulated process. Each command reaches the node in an event of its own, as a
 * message to the worker does, and gets no response once the process has exited.
 */
import { Fault } from '@ringwatch/kernel';
import {
  ThreadGroup,
  type GroupId,
  type RaftGroup,
  type RaftThread,
  type ThreadGroupOptions,
  type ThreadStatus,
} from '@ringwatch/raft-node';
import type { MemberChange } from '@ringwatch/cluster';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import type { ProcessLife } from '../raft-simulation/simulated-process.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';

type GroupLink = ConstructorParameters<typeof ThreadGroup>[1];
type Command = Parameters<GroupLink['command']>[0];

export interface SimulatedThreadOptions {
  readonly node: SimulatedNode;
  readonly life: ProcessLife;
  readonly time: VirtualTime;
  /** Called before a group's leader changes its membership. */
  readonly onChange: (group: RaftGroup, change: MemberChange) => void;
}

export class SimulatedThread implements Pick<RaftThread, 'open' | 'stop' | 'retire'> {
  readonly #groups = new Map<GroupId, ThreadGroup>();

  constructor(private readonly options: SimulatedThreadOptions) {}

  open(options: ThreadGroupOptions): Promise<ThreadGroup> {
    const { id, machine, members } = options;
    return this.run(() => {
      const raft: RaftGroup = this.options.node.open({
        id,
        machine,
        ...(members && { members }),
        onRole: (soft, term) => group.roleChanged(soft, term, raft.status().confState),
        onMembers: (confState) => group.membersChanged(confState),
      });
      const group: ThreadGroup = new ThreadGroup(options, this.#linkTo(raft));
      this.#groups.set(id, group);
      group.roleChanged(raft.stats(), raft.term, raft.status().confState);
      return group;
    });
  }

  stop(id: GroupId): Promise<void> {
    this.#end(id);
    return this.run(() => this.options.node.stop(id));
  }

  retire(id: GroupId): Promise<void> {
    this.#end(id);
    return this.run(() => this.options.node.retire(id));
  }

  /** Runs `work` in the process. A fault rejects the result, and any other error ends the run. */
  run<T>(work: () => T | Promise<T>): Promise<T> {
    const { time, life } = this.options;
    return new Promise((resolve, reject) => {
      time.after(0, () =>
        life.enter(() => {
          try {
            resolve(work());
          } catch (error) {
            if (!(error instanceof Fault)) throw error;
            reject(error);
          }
        }),
      );
    });
  }

  #end(id: GroupId): void {
    const why = new Fault('unavailable', `group ${id} was stopped`, { reason: 'group_stopped' });
    this.#groups.get(id)?.ended(why);
    this.#groups.delete(id);
  }

  /** The node applies entries to the state machine itself, so the link carries no entries or snapshots. */
  #linkTo(raft: RaftGroup): GroupLink {
    const unused = (): never => {
      throw new Error('the simulated Raft thread does not transfer entries or snapshots');
    };
    return {
      propose: (data, relieves) => this.run(() => raft.propose(data, relieves)),
      read: () => this.run(() => raft.readIndex()),
      // A status changes nothing, and is by far the most frequent command.
      command: async (command) =>
        command.kind === 'status' ? statusOf(raft) : this.run(() => this.#execute(raft, command)),
      isHeard: () => !this.options.life.isPaused,
      entries: unused,
      hold: unused,
      taken: unused,
      state: unused,
      inTurn: unused,
    };
  }

  #execute(raft: RaftGroup, command: Command): unknown {
    if (command.kind === 'transfer') return raft.transferLeadership(command.to);
    if (command.kind === 'campaign') return raft.campaign(command.without);
    if (command.kind === 'snapshot') return raft.takeSnapshot();
    if (command.kind !== 'change') throw new Error(`the simulated Raft thread lacks ${command.kind}`);
    if (raft.isLeader) this.options.onChange(raft, command.change as MemberChange);
    return raft.changeMembers({ ...command.change, context: new Uint8Array(0) });
  }
}

function statusOf(raft: RaftGroup): ThreadStatus {
  const status = raft.status();
  const progress = Array.from(status.progress, ([id, { match, state, recentActive }]) => {
    return { id, match, state, isActive: recentActive };
  });
  const { lastIndex } = raft;
  return { ...status, progress, lastIndex, lastTerm: raft.entryTerm(lastIndex) ?? 0 };
}
