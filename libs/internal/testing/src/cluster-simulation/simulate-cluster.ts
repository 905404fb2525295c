/**
 * Simulates a cluster whose brokers join, leave and move partitions. It runs the production code of
 * libs/internal/runtime/cluster-node and the routed reader over the Raft simulation. In addition to Raft's
 * invariants in every group, it checks:
 *
 * 1. Each control entry yields one cluster state, so each epoch has one partition map.
 * 2. A learner becomes a voter only when it is within a few entries of the commit index, and the control
 *    group has recorded it. A voter is demoted only when the group has as many other voters as the map
 *    requires (three, if there are enough members).
 * 3. A member that most others can reach, or that joined less than `offlineMs` ago, is not marked down.
 * 4. No complete copy is deleted until three other copies are complete (fewer, if the map has had fewer).
 * 5. A read returns every write that was acknowledged before it began, or reports a gap that covers it.
 * 6. After the faults stop, every partition converges on three copies, in as many zones as possible. Each
 *    copy has every acknowledged write, every broker serves complete reads, and the map no longer changes.
 * 7. The client history of the first partitions is linearizable.
 * 8. Every machine can be replaced by an empty one, in sequence, without an operator command.
 */
import { CLUSTER_VERSION, ControlState, type MemberProfile } from '@ringwatch/cluster';
import { CONTROL_GROUP_ID, groupIdOf } from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId } from '@ringwatch/raft-node';
import { checkLinearizability } from '../linearizability/check-linearizability.ts';
import { History } from '../linearizability/history.ts';
import { keyValueModel } from '../linearizability/key-value-model.ts';
import type { KeyValueInput, KeyValueOutput } from '../linearizability/key-value-operation.ts';
import { Nemesis, type FaultKind } from '../raft-simulation/nemesis.ts';
import { RaftInvariants, Violation } from '../raft-simulation/raft-invariants.ts';
import { SimulatedClient } from '../raft-simulation/simulated-client.ts';
import { SimulatedNetwork } from '../raft-simulation/simulated-network.ts';
import { SimulatedNode, type NodeWorld } from '../raft-simulation/simulated-node.ts';
import { ProcessLife, SimulatedClock } from '../raft-simulation/simulated-process.ts';
import { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { BrokerProcess } from './broker-process.ts';
import { ClusterInvariants, type ClusterSettings } from './cluster-invariants.ts';
import { CopyInvariants } from './copy-invariants.ts';
import { foundingOf, profileFor, smallScenario, type Scenario } from './scenario.ts';
import { ignoreFault, SimulatedBroker, type BrokerWorld } from './simulated-broker.ts';
import { SimulatedOperator } from './simulated-operator.ts';
import { SimulatedWorkload } from './simulated-workload.ts';

export interface ClusterOptions {
  readonly seed: number;
  /** Limits the time of the linearizability check. */
  readonly clock: Clock;
  /** Default: a small cluster that depends on the seed. */
  readonly scenario?: Scenario | undefined;
}

const FAULTS: readonly FaultKind[] = [
  'crash',
  'kill',
  'crash-at-operation',
  'pause',
  'partition',
  'one-way-cut',
  'clog',
  'slow-disk',
  'full-disk',
  'transfer',
  'snapshot',
];
const SETTINGS: ClusterSettings = { offlineMs: 8_000, holdDownMs: 10_000, forgetMs: 40_000, lagMax: 2 };
/** While all machines are replaced, no member is removed, as with the default of 24 h. */
const REPLACING_SETTINGS: ClusterSettings = { ...SETTINGS, forgetMs: 86_400_000 };
/** Raft heartbeats are most of a run's events, so they are rarer than in production. */
const TIMING = { heartbeatMs: 400, electionMs: 1_200 };
/** Probability that a broker's proposal arrives a second time, later. */
const REPEATED_RATIO = 0.2;
/** The cluster must stay unchanged for this long at the end. */
const QUIET_MS = 20_000;
const LINEARIZED_PARTITIONS = 2;
const HISTORY_BUDGET_MS = 60_000;

export async function simulateCluster(options: ClusterOptions) {
  const simulation = new Simulation(options);
  let violation: string | undefined;
  try {
    await simulation.run();
  } catch (error) {
    violation = error instanceof Violation ? error.message : String((error as Error).stack ?? error);
  }
  return { seed: options.seed, counters: simulation.counters(), violation };
}

class Simulation {
  readonly #scenario: Scenario;
  readonly #world: BrokerWorld<BrokerProcess>;
  readonly #nodeWorld: NodeWorld;
  readonly #brokers = new Map<NodeId, SimulatedBroker<BrokerProcess>>();
  readonly #nodes: SimulatedNode[] = [];
  readonly #histories = new Map<GroupId, History<KeyValueInput, KeyValueOutput>>();
  readonly #clients: SimulatedClient[] = [];
  readonly #nemesis: Nemesis;
  readonly #operator: SimulatedOperator;
  readonly #workload: SimulatedWorkload;
  /** The newest cluster state that any broker has had. */
  #newest: ControlState;
  #isFailing = true;

  constructor(private readonly options: ClusterOptions) {
    const random = new SeededRandom(options.seed);
    const scenario = (this.#scenario = options.scenario ?? smallScenario(options.seed, random));
    const world = (this.#world = this.#newWorld(random));
    const { time, network, founding, raftInvariants: invariants } = world;
    this.#newest = ControlState.founded(founding);
    this.#nodeWorld = {
      time,
      random,
      network,
      invariants,
      timing: TIMING,
      count: () => undefined,
      syncMs: () => 0.1 + random.next() * 2,
      applyMs: () => 0,
      limits: {},
      onCrash: (node) => {
        this.#brokerOf(node).process = undefined;
        time.after(random.next() * 3_000, () => this.#restart(node));
      },
      openGroups: (node, life) => this.#startProcess(node, life),
    };
    const add = (id: NodeId, member: MemberProfile): void => this.#add(id, member);
    this.#operator = new SimulatedOperator({ ...world, scenario, state: () => this.#state, add });
    for (let id = 1; id <= scenario.founders; id++) this.#add(id, profileFor(id, scenario));
    for (let partition = 0; partition < Math.min(scenario.partitions, LINEARIZED_PARTITIONS); partition++)
      this.#addClients(groupIdOf(partition));
    this.#workload = new SimulatedWorkload(world, scenario.writeEveryMs);
    this.#nemesis = new Nemesis({
      time,
      random,
      network,
      nodes: this.#nodes,
      groups: [...invariants.keys()],
      faults: FAULTS.filter(() => random.next() < 0.7),
      meanMs: 2_000 + random.next() * 10_000,
    });
  }

  async run(): Promise<void> {
    this.#operator.start();
    await this.#pass(this.#scenario.failingMs);
    this.#heal();
    await this.#settle();
    this.#workload.stop();
    for (const client of this.#clients) client.stop();
    const { epoch } = this.#state.map;
    await this.#pass(QUIET_MS);
    if (this.#state.map.epoch !== epoch) throw new Violation('the map changed while the cluster was stable');
    this.#world.copies.checkNothingLost(this.#state);
    await this.#checkReadsComplete();
    for (const [group, { operations }] of this.#histories) {
      const options = { clock: this.options.clock, budgetMs: HISTORY_BUDGET_MS };
      const { outcome } = checkLinearizability(keyValueModel, operations, options);
      if (outcome !== 'linearizable') throw new Violation(`the history of group ${group} is ${outcome}`);
    }
  }

  counters() {
    const { rules, copies } = this.#world;
    return {
      ...this.#operator.counts,
      ...this.#workload.counts,
      ...copies.counts,
      promotions: rules.promotions,
      maps: this.#state.map.epoch,
      operations: this.#clients.reduce((sum, { counters }) => sum + counters.answered, 0),
    };
  }

  #newWorld(random: SeededRandom): BrokerWorld<BrokerProcess> {
    const time = new VirtualTime();
    const conditions = {
      lossRatio: random.next() * 0.05,
      doubledRatio: random.next() * 0.05,
      delayMeanMs: 0.5 + random.next() * 5,
      reorders: random.next() < 0.5,
    };
    const network = new SimulatedNetwork(time, random, conditions, () => undefined);
    const founding = foundingOf(this.#scenario);
    const settings = this.#scenario.isReplacing ? REPLACING_SETTINGS : SETTINGS;
    const partitions = founding.replicas.map((_, partition) => groupIdOf(partition));
    const raftInvariants = new Map([CONTROL_GROUP_ID, ...partitions].map((id) => [id, new RaftInvariants()]));
    const brokers = this.#brokers;
    const copies = new CopyInvariants({
      partitions: partitions.length,
      brokers,
      fail: (why) => rules.fail(why),
    });
    const wall = new SimulatedClock(time, new ProcessLife(), 1, () => undefined);
    const rules: ClusterInvariants = new ClusterInvariants({
      settings,
      control: CONTROL_GROUP_ID,
      controlInvariants: raftInvariants.get(CONTROL_GROUP_ID) as RaftInvariants,
      partitions,
      brokers,
      copies,
      state: () => this.#state,
      nowMs: () => wall.nowMs(),
      virtualMs: () => time.nowMs,
    });
    const isRepeated = (): boolean => this.#isFailing && random.next() < REPEATED_RATIO;
    return { founding, settings, time, random, network, brokers, raftInvariants, rules, copies, isRepeated };
  }

  get #state(): ControlState {
    for (const broker of this.#brokers.values()) {
      const state = broker.state?.();
      if (state !== undefined && state.appliedIndex > this.#newest.appliedIndex) this.#newest = state;
    }
    return this.#newest;
  }

  /** Advances virtual time. Before it moves on, the promises of the production code run to completion. */
  async #pass(ms: number): Promise<void> {
    const { time, rules } = this.#world;
    const untilMs = time.nowMs + ms;
    let settledMs = time.nowMs;
    while (time.step(untilMs)) {
      if (time.nextMs - settledMs >= 1) {
        await turn();
        settledMs = time.nextMs;
      }
      if (rules.violation !== undefined) throw rules.violation;
    }
  }

  #heal(): void {
    this.#isFailing = false;
    this.#operator.stop();
    this.#nemesis.stop();
    this.#world.network.heal();
    for (const node of this.#nodes) {
      node.slowDisk(0, 0);
      node.disk.crashAfter(Infinity);
      node.resume();
      this.#restart(node);
    }
  }

  async #settle(): Promise<void> {
    const { time, rules } = this.#world;
    const { settlingMsMax } = this.#scenario;
    const untilMs = time.nowMs + settlingMsMax;
    const pendingReason = (): string | undefined => {
      // This comes first, because a migration that is stuck also blocks all moves.
      if (this.#state.clusterVersion < CLUSTER_VERSION) return 'the cluster version has not risen yet';
      return rules.pendingReason() ?? this.#operator.pending();
    };
    for (let why = pendingReason(); why !== undefined; why = pendingReason()) {
      if (time.nowMs > untilMs)
        throw new Violation(`the cluster did not converge within ${settlingMsMax} ms: ${why}`);
      await this.#pass(1_000);
    }
  }

  async #checkReadsComplete(): Promise<void> {
    const { members } = this.#state;
    const active = [...this.#brokers.values()].filter(
      ({ member }) => members.get(member.id)?.state === 'active',
    );
    const waiting = new Set(active);
    for (const broker of active) {
      const read = this.#workload.read(broker.process as BrokerProcess);
      read.then((isComplete) => isComplete && waiting.delete(broker), ignoreFault);
    }
    for (let waitedMs = 0; waiting.size > 0 && waitedMs < QUIET_MS * 3; waitedMs += 1_000)
      await this.#pass(1_000);
    for (const { member } of waiting) throw new Violation(`${member.id} serves no complete read at the end`);
  }

  #brokerOf({ id }: SimulatedNode): SimulatedBroker<BrokerProcess> {
    return this.#brokers.get(id) as SimulatedBroker<BrokerProcess>;
  }

  #add(id: NodeId, member: MemberProfile): void {
    const node = new SimulatedNode(id, this.#nodeWorld, undefined);
    this.#nodes.push(node);
    this.#brokers.set(id, new SimulatedBroker(node, member, this.#world));
    node.start();
  }

  #startProcess(node: SimulatedNode, life: ProcessLife): void {
    new BrokerProcess(this.#brokerOf(node), life).start().catch((error: unknown) => {
      this.#world.rules.fail(`node ${node.id} cannot start: ${(error as Error).stack}`);
    });
  }

  #restart(node: SimulatedNode): void {
    if (!this.#operator.absent.has(node)) node.start();
  }

  #addClients(group: GroupId): void {
    const history = new History<KeyValueInput, KeyValueOutput>();
    this.#histories.set(group, history);
    const { time, random, raftInvariants } = this.#world;
    const invariants = raftInvariants.get(group) as RaftInvariants;
    const world = {
      time,
      random,
      group,
      nodes: this.#nodes,
      history,
      invariants,
      keys: 3,
      thinkMeanMs: 1_000,
    };
    for (const readRatio of [0.1, 0.8]) {
      const habits = { readRatio, roamRatio: readRatio / 2, patienceMs: 2_000 };
      this.#clients.push(new SimulatedClient(this.#clients.length, world, habits));
    }
  }
}

/** Resolves when the microtask queue is empty. */
function turn(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
