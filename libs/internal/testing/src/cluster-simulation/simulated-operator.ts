/** The operator of a simulated cluster, and the machine failures that the operator responds to. */
import {
  CLUSTER_VERSION,
  type ControlEntry,
  type ControlState,
  type MemberProfile,
} from '@ringwatch/cluster';
import { randomBelow, type Random } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { SimulatedNetwork } from '../raft-simulation/simulated-network.ts';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import type { BrokerProcess } from './broker-process.ts';
import type { ClusterInvariants, ClusterSettings } from './cluster-invariants.ts';
import { profileFor, type Scenario } from './scenario.ts';
import { ignoreFault, type SimulatedBroker } from './simulated-broker.ts';

/** `away` counts brokers that returned, `lost` those that did not, `replaced` those with a successor. */
const COUNTS = {
  joins: 0,
  leaves: 0,
  away: 0,
  lost: 0,
  replaced: 0,
  reweights: 0,
  rests: 0,
  cuts: 0,
  moveCrashes: 0,
  finalised: 0,
};
export type OperatorCounts = Readonly<typeof COUNTS>;

export interface OperatorWorld {
  readonly scenario: Scenario;
  readonly settings: ClusterSettings;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly brokers: ReadonlyMap<NodeId, SimulatedBroker<BrokerProcess>>;
  readonly rules: ClusterInvariants;
  /** The newest state that any broker has. */
  readonly state: () => ControlState;
  /** Starts a broker on an empty disk. */
  readonly add: (id: NodeId, member: MemberProfile) => void;
}

const MEMBERS_MIN = 3;
const OPERATE_MEAN_MS = 12_000;
/** A broker that stays away for longer may be removed from the cluster. */
const AWAY_MS_MAX = 35_000;
/** A replacement starts within this time: before or after its predecessor is marked down. */
const REPLACE_MS_MAX = 25_000;
const FINALISE_MS_MAX = 120_000;
const MOVE_CRASH_MEAN_MS = 4_000;
const POLL_MS = 1_000;

export class SimulatedOperator {
  readonly counts = { ...COUNTS };
  /** Brokers that must not restart, for now or for ever. */
  readonly absent = new Set<SimulatedNode>();
  #joining: MemberProfile | undefined;
  #toReplace: SimulatedNode[] = [];
  #isStopped = false;

  constructor(private readonly world: OperatorWorld) {}

  /** Operates the cluster as the scenario prescribes, until {@link stop}. */
  start(): void {
    const { scenario, time, random } = this.world;
    this.world.rules.isHeld = scenario.isHeld;
    if (scenario.isHeld) time.after(random.next() * FINALISE_MS_MAX, () => this.#finalise());
    if (scenario.hasDeadFounder) this.#lose(this.#nodes[scenario.founders - 1] as SimulatedNode);
    this.#crashMoves();
    if (scenario.isReplacing) this.#replaceAll();
    else this.#grow();
  }

  #grow(): void {
    const { scenario, brokers, time } = this.world;
    if (brokers.size >= scenario.growsTo) return this.#operateAtRandom();
    this.#join();
    time.after(POLL_MS, () => this.#grow());
  }

  #lose(node: SimulatedNode): void {
    this.counts.lost++;
    this.absent.add(node);
    this.world.rules.lost.add(node.id);
    node.kill();
  }

  #finalise(): void {
    this.world.rules.isHeld = false;
    if (this.world.state().clusterVersion === CLUSTER_VERSION) {
      this.counts.finalised++;
      return;
    }
    this.#propose({ kind: 'version', version: CLUSTER_VERSION });
    this.world.time.after(POLL_MS, () => this.#finalise());
  }

  /** Crashes brokers that are the target or the source of a move. */
  #crashMoves(): void {
    const { time, random, brokers } = this.world;
    time.after(-Math.log(1 - random.next()) * MOVE_CRASH_MEAN_MS, () => {
      if (this.#isStopped) return;
      const state = this.world.state();
      const partition = randomBelow(random, state.placements.length);
      const moving = [...brokers.values()].filter(({ member: { id }, copies }) => {
        const isSource = copies.has(partition) && state.copies?.isAssigned(partition, id) === false;
        return isSource || state.copiesOf(partition).get(id) === 'copying';
      });
      const node = moving[randomBelow(random, moving.length)]?.node;
      if (node?.isUp === true) this.counts.moveCrashes++;
      node?.crash();
      this.#crashMoves();
    });
  }

  /** Adds, removes, reweights, disconnects and kills brokers. */
  #operateAtRandom(): void {
    const { time, random } = this.world;
    time.after(-Math.log(1 - random.next()) * OPERATE_MEAN_MS, () => {
      if (this.#isStopped) return;
      this.#stopRemoved();
      this.#operateOnce();
      this.#operateAtRandom();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Destroys each current broker and starts an empty one, each time the cluster is at rest. */
  #replaceAll(): void {
    this.#toReplace = this.#nodes;
    this.#replaceNext();
  }

  /** Returns the operator's unfinished work, or undefined if there is none. */
  pending(): string | undefined {
    const { length } = this.#toReplace;
    return length === 0 ? undefined : `${length} brokers are not replaced yet`;
  }

  get #nodes(): SimulatedNode[] {
    return Array.from(this.world.brokers.values(), ({ node }) => node);
  }

  #replaceNext(): void {
    const { time, random, rules } = this.world;
    const node = this.#toReplace[randomBelow(random, this.#toReplace.length)] as SimulatedNode;
    // A member that is destroyed before it announces its upgrade blocks the next version until it is removed.
    const isUpgrading = [...this.world.state().members.values()].some((one) => one.version < CLUSTER_VERSION);
    if (isUpgrading || rules.pendingReason() !== undefined) {
      time.after(POLL_MS, () => this.#replaceNext());
      return;
    }
    this.absent.add(node);
    rules.destroyed.add(node.id);
    node.kill();
    const join = (): void => {
      if (!this.#join()) return void time.after(POLL_MS, join);
      this.counts.replaced++;
      this.#toReplace = this.#toReplace.filter((other) => other !== node);
      if (this.#toReplace.length > 0) this.#replaceNext();
    };
    time.after(random.next() * REPLACE_MS_MAX, join);
  }

  #operateOnce(): void {
    const { random, brokers, rules, time } = this.world;
    const members = [...this.world.state().members.values()];
    const staying = members.filter(({ state, nodeId }) => {
      const node = brokers.get(nodeId)?.node;
      return state !== 'leaving' && node !== undefined && !this.absent.has(node);
    });
    const one = members[randomBelow(random, members.length)];
    const node = brokers.get(one?.nodeId ?? 0)?.node;
    const chance = random.next();
    if (this.#joining !== undefined || (chance < 0.35 && members.length < this.world.scenario.membersMax))
      this.#join();
    else if (one === undefined || node === undefined) return;
    else if (chance < 0.5 && staying.length > MEMBERS_MIN) {
      this.counts.leaves++;
      this.#propose({ kind: 'state', id: one.id, state: 'leaving' });
    } else if (chance < 0.6) {
      this.counts.reweights++;
      this.#propose({ kind: 'weight', id: one.id, weight: 1 + randomBelow(random, 3) });
    } else if (chance < 0.66) {
      this.counts.rests++;
      this.#propose({ kind: 'maintenance', id: one.id, isOn: one.inMaintenance !== true });
    } else if (chance < 0.75) {
      this.counts.cuts++;
      this.#cut(node, this.#nodes[randomBelow(random, brokers.size)] as SimulatedNode);
    } else if (!this.#isAnyMemberAbsent() && rules.pendingReason() === undefined) {
      if (chance > 0.85 && staying.length > MEMBERS_MIN) return this.#lose(node);
      this.counts.away++;
      this.absent.add(node);
      node.kill();
      time.after(random.next() * AWAY_MS_MAX, () => this.#bringBack(node));
    }
  }

  /** Disconnects two brokers for longer than the failure detector waits. */
  #cut({ id }: SimulatedNode, { id: other }: SimulatedNode): void {
    const { network, time, settings } = this.world;
    const set = (isCut: boolean): void => {
      network.setCut(id, other, isCut);
      network.setCut(other, id, isCut);
    };
    set(true);
    time.after(2 * settings.offlineMs, () => set(false));
  }

  #isAnyMemberAbsent(): boolean {
    const members = Array.from(this.world.state().members.values());
    return Array.from(this.absent).some(({ id }) => members.some(({ nodeId }) => nodeId === id));
  }

  #bringBack(node: SimulatedNode): void {
    this.absent.delete(node);
    node.start();
  }

  /** Stops the brokers that the cluster has removed. */
  #stopRemoved(): void {
    const { members, nextNodeId } = this.world.state();
    const ids = new Set(Array.from(members.values(), ({ nodeId }) => nodeId));
    for (const node of this.#nodes) {
      if (node.id >= nextNodeId || ids.has(node.id)) continue;
      this.absent.add(node);
      node.kill();
    }
  }

  /** One attempt of a new broker to join. @returns true when it was admitted and has started. */
  #join(): boolean {
    const member = (this.#joining ??= profileFor(this.world.brokers.size + 1, this.world.scenario));
    const nodeId = this.world.state().members.get(member.id)?.nodeId;
    if (nodeId === undefined) {
      this.#propose({ kind: 'join', member });
      return false;
    }
    this.#joining = undefined;
    this.counts.joins++;
    this.world.add(nodeId, member);
    return true;
  }

  #propose(entry: ControlEntry): void {
    const up = [...this.world.brokers.values()].flatMap(({ process }) => process ?? []);
    const process = up[randomBelow(this.world.random, up.length)];
    process?.life.enter(() => void process.propose(entry).catch(ignoreFault));
  }
}
