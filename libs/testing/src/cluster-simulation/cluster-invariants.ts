/** What has to hold of a simulated cluster beside what holds in each of its Raft groups. */
import {
  dutiesOf,
  type ClusterMember,
  type ControlState,
  type MemberChange,
  type WorkOptions,
} from '@ringwatch/cluster';
import type { PartitionMap } from '@ringwatch/hash-ring';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId, RaftGroup } from '@ringwatch/raft-node';
import { Violation } from '../raft-simulation/raft-invariants.ts';
import type { SimulatedBroker } from './simulated-broker.ts';

export type ClusterSettings = Required<Pick<WorkOptions, 'offlineMs' | 'holdDownMs' | 'forgetMs' | 'lagMax'>>;

export interface InvariantsWorld {
  readonly settings: ClusterSettings;
  readonly control: GroupId;
  readonly partitions: readonly GroupId[];
  readonly brokers: ReadonlyMap<NodeId, SimulatedBroker>;
  /** The newest state that any broker has. */
  readonly state: () => ControlState;
  readonly nowMs: () => number;
}

/** No member of the control group loses its vote while fewer others have one. */
const VOTERS_MIN = 3;
const REPLICAS = 3;
/** An entry that was on its way for longer says nothing of what is now. */
const ENTRY_MS = 500;
/** Entries that may be committed between a look and the change that follows from it. */
const LAG_SLACK = 3;

export class ClusterInvariants {
  /** Kept, not thrown: it is found within the code under test. */
  violation: Violation | undefined;
  promotions = 0;
  /** Nodes whose machines are gone. They may stay members, as long as they are down and have no vote. */
  readonly destroyed = new Set<NodeId>();
  /** By epoch. */
  readonly #maps: string[] = [];
  /** Time of the last entry by which a broker was found to be down. */
  #downMs = 0;

  constructor(private readonly world: InvariantsWorld) {}

  /** The leader of a group is about to change its members. */
  changes(raft: RaftGroup, { type, nodeId }: MemberChange): void {
    const { voters } = raft.status().confState;
    if (type !== 'ConfChangeAddNode') {
      const left = voters.filter((id) => id !== nodeId).length;
      // Fewer are wanted while fewer are there.
      const { partitions, state } = this.world;
      const wanted = state().map.replicas[partitions.indexOf(raft.id)]?.length ?? VOTERS_MIN;
      if (left < Math.min(wanted, voters.length))
        this.#fail(`${nodeId} loses its vote in group ${raft.id}, and ${left} are left`);
      return;
    }
    this.promotions++;
    const learner = this.world.brokers.get(nodeId)?.node.group(raft.id);
    const lag = raft.committed - (learner?.lastIndex ?? raft.committed);
    if (lag > this.world.settings.lagMax + LAG_SLACK)
      this.#fail(`${nodeId} gets a vote in group ${raft.id}, and lacks ${lag} entries`);
  }

  /** A broker has applied that another one is down. */
  isDown({ id, sinceMs }: ClusterMember): void {
    const { brokers, state, settings, nowMs } = this.world;
    // Others apply it later; and it may have come back while the entry was on its way.
    if (sinceMs <= this.#downMs || nowMs() - sinceMs > ENTRY_MS) return;
    this.#downMs = sinceMs;
    const others = Array.from(state().members.keys()).filter((other) => other !== id);
    const hearing = Array.from(brokers.values()).filter(({ member, silentMs }) => {
      return others.includes(member.id) && (silentMs.get(id) ?? Infinity) < settings.offlineMs / 2;
    });
    if (hearing.length > others.length / 2) this.#fail(`${id} is said to be down, and most others hear it`);
  }

  /** A broker has applied that another one is forgotten: it does not connect to it any more. */
  isForgotten({ id, nodeId, state }: ClusterMember): void {
    const { control, partitions } = this.world;
    // The votes of one that was down are missed already.
    for (const group of state === 'leaving' ? [control, ...partitions] : partitions) {
      const groups = Array.from(this.world.brokers.values()).flatMap(({ node }) => node.group(group) ?? []);
      // An older one that is cut off does not know that it was deposed.
      const [leader] = groups.filter(({ isLeader }) => isLeader).toSorted((a, b) => b.term - a.term);
      if (leader?.status().confState.voters.includes(nodeId) === true)
        this.#fail(`${id} is forgotten, and has a vote in group ${group}`);
    }
  }

  /** A broker is about to propose a map that follows from `state`. */
  isPlanned({ replicas }: Pick<PartitionMap, 'replicas'>, { members }: ControlState): void {
    const able = Array.from(members.values()).filter(({ state }) => state === 'active').length;
    const short = replicas.findIndex((ids) => ids.length < Math.min(able, REPLICAS));
    if (short >= 0)
      this.#fail(`partition ${short} gets too few replicas, and ${able} brokers could hold one`);
  }

  /** A broker has this map now. */
  isMapped({ epoch, replicas }: PartitionMap): void {
    const text = JSON.stringify(replicas);
    this.#maps[epoch] ??= text;
    if (this.#maps[epoch] !== text) this.#fail(`there are two maps of epoch ${epoch}`);
  }

  /** Why the cluster has not come to rest; undefined when it has. */
  unrest(): string | undefined {
    const { brokers, partitions, settings, nowMs } = this.world;
    const state = this.world.state();
    const { members, map, places } = state;
    for (const { id, nodeId, state: present } of members.values()) {
      const isUp = brokers.get(nodeId)?.node.isUp === true;
      if (this.destroyed.has(nodeId) && present === 'down') continue;
      if (!isUp || present !== 'active') return `${id} is ${present}, and ${isUp ? 'up' : 'not up'}`;
    }
    // Some are only due when members have stayed for a while.
    if (dutiesOf(state, [], nowMs() + settings.holdDownMs, settings).length > 0)
      return 'there is something to propose';
    const nodesOf = (ids: readonly string[] = []): string =>
      sorted(ids.map((id) => members.get(id)?.nodeId ?? 0));
    for (const [partition, group] of partitions.entries()) {
      const groups = Array.from(brokers.values(), ({ node }) => node.group(group));
      const leader = groups.find((raft) => raft?.isLeader === true);
      if (leader === undefined) return `group ${group} has no leader`;
      const wanted = nodesOf(map.replicas[partition]);
      const { voters, learners } = leader.status().confState;
      if (sorted(voters) !== wanted) return `group ${group} is on ${voters.join()}, not ${wanted}`;
      const able = (map.replicas[partition] ?? []).flatMap((id) => members.get(id) ?? []);
      const first = (able.find(({ inMaintenance }) => inMaintenance !== true) ?? able[0])?.nodeId;
      if (leader.lead !== first) return `group ${group} is led by ${leader.lead}, not by ${first}`;
      if (voters.length + learners.length !== members.size) return `group ${group} has not all members`;
      if (nodesOf(places[partition]?.replicas) !== wanted) return `where group ${group} is has not been told`;
    }
    return this.#controlUnrest();
  }

  /** The control group is at rest when it would survive the loss of any one more machine. */
  #controlUnrest(): string | undefined {
    const { brokers, control } = this.world;
    const groups = Array.from(brokers.values()).flatMap(({ node }) => node.group(control) ?? []);
    const [leader] = groups.filter(({ isLeader }) => isLeader).toSorted((a, b) => b.term - a.term);
    if (leader === undefined) return 'the control group has no leader';
    const dead = leader.status().confState.voters.find((id) => this.destroyed.has(id));
    return dead === undefined
      ? undefined
      : `node ${dead} is destroyed and still a voter of the control group`;
  }

  #fail(message: string): void {
    this.violation ??= new Violation(message);
  }
}

function sorted(nodes: readonly NodeId[]): string {
  return nodes.toSorted((a, b) => a - b).join();
}
