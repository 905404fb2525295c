/** The replicas of one simulated process: the ports that hosting, routing and reads need. */
import type { ControlState, InitialCluster } from '@ringwatch/cluster';
import {
  bootstrapMembers,
  groupIdOf,
  isServing,
  type PartitionHistory,
  type ReplicaHost,
} from '@ringwatch/cluster-node';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { ThreadGroup } from '@ringwatch/raft-node';
import { KeyValueMachine } from '../raft-simulation/key-value-machine.ts';
import type { RaftInvariants } from '../raft-simulation/raft-invariants.ts';
import type { SimulatedBroker, RunningProcess } from './simulated-broker.ts';
import { copyPage, HistoryCopy } from './simulated-history.ts';
import type { SimulatedThread } from './simulated-thread.ts';

export interface SimulatedReplica {
  readonly group: ThreadGroup;
  readonly copy: HistoryCopy;
  readonly logBytes: number;
  readonly hasGap: boolean;
  hasCaughtUp: boolean;
}

interface PeerProcess extends RunningProcess {
  readonly replicas: SimulatedReplicas;
}

export interface ReplicasOptions {
  readonly broker: SimulatedBroker<PeerProcess>;
  readonly founding: InitialCluster;
  readonly thread: SimulatedThread;
  readonly state: () => ControlState;
  readonly clock: Clock;
}

const COPY_EVERY_MS = 500;
/** A crash can fall between the steps of a drop. */
const DROP_MS = 300;

export class SimulatedReplicas implements ReplicaHost, PartitionHistory {
  readonly local = new Map<number, SimulatedReplica>();

  constructor(private readonly options: ReplicasOptions) {
    this.#copyHistory();
  }

  get isDiskFull(): boolean {
    return this.options.broker.node.isDiskFull;
  }

  serves(partition: number): boolean {
    const { broker, state } = this.options;
    const replica = this.local.get(partition);
    if (replica === undefined) return false;
    const { voters = [], learners = [] } = replica.group.members ?? {};
    const isInGroup = voters.includes(broker.node.id) || learners.includes(broker.node.id);
    return isServing(state(), partition, broker.member.id, isInGroup);
  }

  async openReplica(partition: number): Promise<void> {
    const { broker, founding, thread } = this.options;
    const members = bootstrapMembers(founding, partition, broker.node.id);
    const copy = this.#copyOf(partition);
    const machine = this.#machineFor(partition, copy);
    const group = await thread.open({ id: groupIdOf(partition), machine, ...(members && { members }) });
    this.local.set(partition, {
      group,
      copy,
      logBytes: 0,
      hasCaughtUp: false,
      get hasGap() {
        return copy.gapUntil > 0;
      },
    });
  }

  stopReplica(partition: number): Promise<void> {
    this.local.delete(partition);
    return this.options.thread.stop(groupIdOf(partition));
  }

  deleteLog(partition: number): Promise<void> {
    return this.options.thread.retire(groupIdOf(partition));
  }

  isComplete(partition: number): boolean {
    const replica = this.local.get(partition);
    const isComplete = replica !== undefined && replica.hasCaughtUp && !replica.hasGap;
    if (isComplete) replica.copy.wasComplete = true;
    return isComplete;
  }

  async drop(partition: number): Promise<void> {
    const { broker, thread, clock } = this.options;
    await thread.run(() => {
      broker.world.copies.drops(broker, partition);
      // A read that is still in flight finds no records, as in the embedded store.
      broker.copies.get(partition)?.records.clear();
      broker.copies.delete(partition);
    });
    await sleep(clock, DROP_MS);
  }

  /** Resolves with true once the replica has applied every entry that was committed before the call. */
  async catchUp(partition: number): Promise<boolean> {
    try {
      return (await this.local.get(partition)?.group.readIndex()) !== undefined;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return false;
    }
  }

  #copyOf(partition: number): HistoryCopy {
    const { broker } = this.options;
    const stored = broker.copies.get(partition);
    if (stored !== undefined) return stored;
    const copy = new HistoryCopy();
    copy.wasComplete = broker.world.copies.committed[partition]?.size === 0;
    broker.copies.set(partition, copy);
    broker.world.copies.opened(broker, partition);
    return copy;
  }

  #machineFor(partition: number, copy: HistoryCopy): KeyValueMachine {
    const { node, world } = this.options.broker;
    const invariants = world.raftInvariants.get(groupIdOf(partition)) as RaftInvariants;
    const onApplied = (index: number, hash: number): void => {
      invariants.applied(node.id, index, hash);
      world.copies.committed[partition]?.add(index);
      copy.store(index);
    };
    const machine = new KeyValueMachine(onApplied, (work) => work());
    const restore = machine.restore.bind(machine);
    machine.restore = (index, source, done) => {
      copy.skipTo(index);
      restore(index, source, done);
    };
    return machine;
  }

  /** Lets each new replica catch up with its leader, and copies one page into each gap. */
  #copyHistory(): void {
    const { broker, clock } = this.options;
    for (const [partition, replica] of this.local) {
      if (!replica.hasCaughtUp && replica.group.lead !== 0)
        void this.catchUp(partition).then((hasCaughtUp) => (replica.hasCaughtUp ||= hasCaughtUp));
      if (!replica.hasGap || this.isDiskFull) continue;
      const sources = [...broker.world.brokers.values()]
        .filter((other) => broker.reaches(other))
        .flatMap((other) => other.process?.replicas.local.get(partition)?.copy ?? []);
      copyPage(replica.copy, sources, broker.world.copies.committed[partition] as Set<number>);
    }
    for (const partition of this.local.keys()) this.isComplete(partition);
    clock.after(COPY_EVERY_MS, () => this.#copyHistory());
  }
}
