/** The invariants of a simulated cluster, beyond those of its individual Raft groups. */
import {
  CLUSTER_VERSION_MIN,
  dutiesOf,
  type ClusterMember,
  type ControlState,
  type MemberChange,
  type ReconcilerOptions,
  type MemberProfile,
} from '@ringwatch/cluster';
import { xxh32, type PartitionMap } from '@ringwatch/hash-ring';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId, RaftGroup } from '@ringwatch/raft-node';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import type { CopyInvariants } from './copy-invariants.ts';
import { Violation, type RaftInvariants } from '../raft-simulation/raft-invariants.ts';

export type ClusterSettings = Required<
  Pick<ReconcilerOptions, 'offlineMs' | 'holdDownMs' | 'forgetMs' | 'lagMax'>
>;

interface ObservedBroker {
  readonly member: MemberProfile;
  readonly node: SimulatedNode;
  /** The virtual times of the latest heartbeats from each other broker, by id. */
  readonly contacts: ReadonlyMap<string, readonly number[]>;
}

export interface InvariantsWorld {
  readonly settings: ClusterSettings;
  readonly control: GroupId;
  readonly partitions: readonly GroupId[];
  readonly brokers: ReadonlyMap<NodeId, ObservedBroker>;
  readonly controlInvariants: RaftInvariants;
  readonly copies: CopyInvariants;
  /** The newest cluster state that any broker has. */
  readonly state: () => ControlState;
  /** The brokers' wall clock. */
  readonly nowMs: () => number;
  readonly virtualMs: () => number;
}

/** A voter of the control group is not demoted if that would leave fewer voters than this. */
const VOTERS_MIN = 3;
const REPLICAS = 3;
/** An entry that was in flight for longer is too old to compare with the current state. */
const ENTRY_MS = 500;
/** Number of entries that may commit between a lag check and the resulting membership change. */
const LAG_SLACK = 3;
const PARTITIONS_PER_COMPARISON = 8;
/** A heartbeat may need this long to reach the control group's leader in another member's report. */
const REPORT_MS = 2_500;

export class ClusterInvariants {
  /** Stored instead of thrown, because violations are detected inside the code under test. */
  violation: Violation | undefined;
  promotions = 0;
  /** True until the operator finalises a held cluster. */
  isHeld = false;
  /**
   * Nodes whose machines are destroyed. They may remain members if they are marked down and are not voters.
   */
  readonly destroyed = new Set<NodeId>();
  /** Nodes whose machines are destroyed, and which the cluster must remove. */
  readonly lost = new Set<NodeId>();
  /** The serialized partition map of each epoch. */
  readonly #maps: string[] = [];
  /** Time of the last entry that marked a broker down. */
  #downMs = 0;
  /** The time at which each member first joined; 0 for a founder, or if it is unknown. */
  readonly #joinedMs = new Map<string, number>();
  /** The members that the control group has recorded as present or future voters, as `PARTITION ID`. */
  readonly #recordedVoters = new Set<string>();
  #recordedIndex = -1;

  constructor(private readonly world: InvariantsWorld) {}

  /** Called before a group's leader changes its membership. */
  changes(raft: RaftGroup, { type, nodeId }: MemberChange): void {
    const { voters } = raft.status().confState;
    if (type !== 'ConfChangeAddNode') {
      const left = voters.filter((id) => id !== nodeId).length;
      // The map requires fewer voters while the cluster has fewer members.
      const { partitions, state } = this.world;
      const wanted = state().map.replicas[partitions.indexOf(raft.id)]?.length ?? VOTERS_MIN;
      if (left < Math.min(wanted, voters.length))
        this.fail(`demoting ${nodeId} in group ${raft.id} leaves only ${left} voters`);
      return;
    }
    this.promotions++;
    const broker = this.world.brokers.get(nodeId);
    const partition = this.world.partitions.indexOf(raft.id);
    if (partition >= 0 && !this.#recordedVoters.has(`${partition} ${broker?.member.id}`))
      this.fail(`${nodeId} is promoted in group ${raft.id} before the control group has recorded it`);
    const learner = broker?.node.group(raft.id);
    const lag = raft.committed - (learner?.lastIndex ?? raft.committed);
    if (lag > this.world.settings.lagMax + LAG_SLACK)
      this.fail(`${nodeId} is promoted in group ${raft.id} while ${lag} entries behind`);
  }

  /** Called when a broker has applied a batch of control entries. */
  applied(
    node: NodeId,
    before: { members: readonly ClusterMember[]; map: PartitionMap },
    state: ControlState,
  ): void {
    // The states of large clusters are compared at intervals, because each comparison serializes them.
    if (state.appliedIndex % Math.ceil(state.placements.length / PARTITIONS_PER_COMPARISON) === 0)
      this.world.controlInvariants.applied(node, state.appliedIndex, xxh32(JSON.stringify(state.snapshot())));
    this.#record(state);
    if (this.isHeld && state.clusterVersion > CLUSTER_VERSION_MIN)
      this.fail('the version rose despite a hold');
    for (const was of before.members) {
      const member = state.members.get(was.id);
      if (member === undefined) this.#isForgotten(was);
      else if (member.state === 'down' && was.state !== 'down') this.#isDown(member);
    }
    if (state.map === before.map) return;
    this.#isMapped(state.map);
    this.world.copies.mapped(state);
  }

  /** Notes the joins and placements of a state that no broker has had before. */
  #record({ appliedIndex, members, placements }: ControlState): void {
    if (appliedIndex <= this.#recordedIndex) return;
    this.#recordedIndex = appliedIndex;
    for (const { id, state, sinceMs } of members.values())
      if (!this.#joinedMs.has(id)) this.#joinedMs.set(id, state === 'active' ? sinceMs : 0);
    for (const [partition, { replicas, rising = [] }] of placements.entries())
      for (const id of [...replicas, ...rising]) this.#recordedVoters.add(`${partition} ${id}`);
  }

  /** Called when a broker applies an entry that marks a member down. */
  #isDown({ id, sinceMs }: ClusterMember): void {
    const { brokers, state, settings, nowMs, virtualMs } = this.world;
    // Skip repeats by other brokers, and old entries: the member may have returned while they were in flight.
    if (sinceMs <= this.#downMs || nowMs() - sinceMs > ENTRY_MS) return;
    this.#downMs = sinceMs;
    const ageMs = sinceMs - (this.#joinedMs.get(id) ?? 0);
    if (ageMs < settings.offlineMs) this.fail(`${id} is marked down ${ageMs} ms after it joined`);
    const others = Array.from(state().members.keys()).filter((other) => other !== id);
    const hearing = Array.from(brokers.values()).filter(({ member, contacts }) => {
      const silences = (contacts.get(id) ?? []).map((atMs) => virtualMs() - atMs);
      const isHeard = silences.some((ms) => ms > REPORT_MS && ms < settings.offlineMs / 2);
      return isHeard && others.includes(member.id);
    });
    if (hearing.length > others.length / 2) this.fail(`${id} is marked down although most others reach it`);
  }

  /** Called when a broker applies the removal of a member and stops connecting to it. */
  #isForgotten({ id, nodeId, state }: ClusterMember): void {
    const { control, partitions } = this.world;
    // A member that was down was not voting anyway.
    for (const group of state === 'leaving' ? [control, ...partitions] : partitions) {
      const groups = Array.from(this.world.brokers.values()).flatMap(({ node }) => node.group(group) ?? []);
      // Use the highest term, because an isolated old leader does not know that it was deposed.
      const [leader] = groups.filter(({ isLeader }) => isLeader).toSorted((a, b) => b.term - a.term);
      if (leader?.status().confState.voters.includes(nodeId) === true)
        this.fail(`${id} is removed but still a voter of group ${group}`);
    }
  }

  /** Called before a broker proposes a map that it computed from the given state. */
  isPlanned({ replicas }: Pick<PartitionMap, 'replicas'>, { members }: ControlState): void {
    const able = Array.from(members.values()).filter(({ state }) => state === 'active').length;
    const short = replicas.findIndex((ids) => ids.length < Math.min(able, REPLICAS));
    if (short >= 0) this.fail(`partition ${short} gets too few replicas although ${able} brokers are active`);
  }

  /** Called when a broker applies a map. */
  #isMapped({ epoch, replicas }: PartitionMap): void {
    const text = JSON.stringify(replicas);
    this.#maps[epoch] ??= text;
    if (this.#maps[epoch] !== text) this.fail(`there are two maps of epoch ${epoch}`);
  }

  /** Returns the reason why the cluster has not converged, or undefined if it has. */
  pendingReason(): string | undefined {
    const { brokers, partitions, settings, nowMs } = this.world;
    const state = this.world.state();
    const { members, map, placements: places } = state;
    for (const { id, nodeId, state: present } of members.values()) {
      const isUp = brokers.get(nodeId)?.node.isUp === true;
      if (this.destroyed.has(nodeId) && present === 'down') continue;
      if (!isUp || present !== 'active') return `${id} is ${present}, and ${isUp ? 'up' : 'not up'}`;
    }
    // Some proposals become due only after the hold-down time.
    if (dutiesOf(state, [], nowMs() + settings.holdDownMs, settings).length > 0)
      return 'proposals are pending';
    const nodesOf = (ids: readonly string[] = []): string =>
      sorted(ids.map((id) => members.get(id)?.nodeId ?? 0));
    for (const [partition, group] of partitions.entries()) {
      const groups = Array.from(brokers.values(), ({ node }) => node.group(group) ?? []).flat();
      const [leader] = groups.filter(({ isLeader }) => isLeader).toSorted((a, b) => b.term - a.term);
      if (leader === undefined) return `group ${group} has no leader`;
      const wanted = nodesOf(map.replicas[partition]);
      const { voters, learners } = leader.status().confState;
      if (sorted(voters) !== wanted) return `group ${group} is on ${voters.join()}, not ${wanted}`;
      const able = (map.replicas[partition] ?? []).flatMap((id) => members.get(id) ?? []);
      const first = (able.find(({ inMaintenance }) => inMaintenance !== true) ?? able[0])?.nodeId;
      if (leader.lead !== first) return `group ${group} is led by ${leader.lead}, not by ${first}`;
      const copies = state.copiesOf(partition).size;
      if (voters.length + learners.length !== copies) return `group ${group} does not have ${copies} members`;
      if (nodesOf(places[partition]?.replicas) !== wanted)
        return `the placement of group ${group} is not published`;
      const why = state.copies && this.world.copies.pendingReason(state, partition);
      if (why !== undefined) return why;
    }
    const why = this.#controlPendingReason();
    if (why === undefined)
      this.world.copies.converged(state, ({ node }) => this.destroyed.has(node.id) || this.lost.has(node.id));
    return why;
  }

  /** The control group has converged when it would survive the loss of one more machine. */
  #controlPendingReason(): string | undefined {
    const { brokers, control } = this.world;
    const groups = Array.from(brokers.values()).flatMap(({ node }) => node.group(control) ?? []);
    const [leader] = groups.filter(({ isLeader }) => isLeader).toSorted((a, b) => b.term - a.term);
    if (leader === undefined) return 'the control group has no leader';
    const dead = leader.status().confState.voters.find((id) => this.destroyed.has(id));
    return dead === undefined
      ? undefined
      : `node ${dead} is destroyed and still a voter of the control group`;
  }

  fail(message: string): void {
    this.violation ??= new Violation(message);
  }
}

function sorted(nodes: readonly NodeId[]): string {
  return nodes.toSorted((a, b) => a - b).join();
}
