/**
 * Simulates a cluster whose brokers join and leave. It is the Raft simulation, with membership changes made
 * by the production code. In addition to Raft's invariants in every group, it checks:
 *
 * 1. Each control entry yields one cluster state, so each epoch has one partition map.
 * 2. A learner becomes a voter only when it is within a few entries of the commit index. A voter is demoted
 *    only when the group has as many other voters as the map requires (three, if there are enough members).
 * 3. A member that most others can reach is not marked down.
 * 4. After the faults stop, every partition converges on the map, and then nothing changes.
 * 5. The client history of every partition is linearizable.
 * 6. Every machine can be replaced by an empty one, in sequence, without an operator command.
 */
import {
  controlVotersOf,
  ControlState,
  initialGroupMembers,
  type Founding,
  type MemberProfile,
} from '@ringwatch/cluster';
import { profileOf } from '@ringwatch/cluster/fake';
import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { randomBelow, type Clock } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId, GroupOptions } from '@ringwatch/raft-node';
import { checkLinearizability } from '../linearizability/check-linearizability.ts';
import { History } from '../linearizability/history.ts';
import {
  keyValueModel,
  type KeyValueInput,
  type KeyValueOutput,
} from '../linearizability/key-value-model.ts';
import { Nemesis, type FaultKind } from '../raft-simulation/nemesis.ts';
import { RaftInvariants, Violation } from '../raft-simulation/raft-invariants.ts';
import { SimulatedClient } from '../raft-simulation/simulated-client.ts';
import { SimulatedNetwork } from '../raft-simulation/simulated-network.ts';
import { SimulatedNode, type NodeWorld } from '../raft-simulation/simulated-node.ts';
import { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { ClusterInvariants, type ClusterSettings } from './cluster-invariants.ts';
import { SimulatedBroker, type BrokerWorld } from './simulated-broker.ts';
import { SimulatedOperator, type OperatorCounts } from './simulated-operator.ts';

export type ClusterCounters = OperatorCounts & Readonly<Record<'promotions' | 'maps' | 'operations', number>>;

const CONTROL: GroupId = 1;
const FOUNDERS = 3;
const FAULTS: readonly FaultKind[] = [
  'crash',
  'kill',
  'pause',
  'partition',
  'one-way-cut',
  'clog',
  'slow-disk',
  'transfer',
  'snapshot',
];
const SETTINGS: ClusterSettings = { offlineMs: 8_000, holdDownMs: 10_000, forgetMs: 40_000, lagMax: 2 };
/** Every third seed replaces all machines. No member is removed meanwhile, as with the default of 24 h. */
const REPLACING_EVERY = 3;
const REPLACING_SETTINGS: ClusterSettings = { ...SETTINGS, forgetMs: 86_400_000 };
/** Probability that a new map is proposed a second time, later. */
const REPEATED_RATIO = 0.2;
const FAILING_MS = 180_000;
const SETTLING_MS_MAX = 240_000;
/** The cluster must stay unchanged for this long at the end. */
const QUIET_MS = 20_000;
const HISTORY_BUDGET_MS = 60_000;
/** Number of simulated events after which pending promises of the production code get to run. */
const EVENTS_PER_TURN = 8;

export async function simulateCluster({ seed, clock }: { readonly seed: number; readonly clock: Clock }) {
  const simulation = new Simulation(seed, clock);
  let violation: string | undefined;
  try {
    await simulation.run();
  } catch (error) {
    violation = error instanceof Violation ? error.message : String((error as Error).stack ?? error);
  }
  return { seed, counters: simulation.counters(), violation };
}

class Simulation {
  readonly #random: SeededRandom;
  readonly #time = new VirtualTime();
  readonly #network: SimulatedNetwork;
  readonly #founding: Founding;
  readonly #partitions: readonly GroupId[];
  readonly #invariants: ReadonlyMap<GroupId, RaftInvariants>;
  readonly #nodeWorld: NodeWorld;
  readonly #brokerWorld: BrokerWorld;
  readonly #brokers = new Map<NodeId, SimulatedBroker>();
  readonly #nodes: SimulatedNode[] = [];
  readonly #histories = new Map<GroupId, History<KeyValueInput, KeyValueOutput>>();
  readonly #clients: SimulatedClient[] = [];
  readonly #nemesis: Nemesis;
  readonly #rules: ClusterInvariants;
  readonly #operator: SimulatedOperator;
  readonly #isReplacing: boolean;

  constructor(
    seed: number,
    private readonly clock: Clock,
  ) {
    const random = (this.#random = new SeededRandom(seed));
    const time = this.#time;
    this.#isReplacing = seed % REPLACING_EVERY === 0;
    const settings = this.#isReplacing ? REPLACING_SETTINGS : SETTINGS;
    const conditions = {
      lossRatio: random.next() * 0.05,
      doubledRatio: random.next() * 0.05,
      delayMeanMs: 0.5 + random.next() * 5,
      reorders: random.next() < 0.5,
    };
    this.#network = new SimulatedNetwork(time, random, conditions, () => undefined);
    this.#partitions = Array.from({ length: 1 + randomBelow(random, 3) }, (_, i) => CONTROL + 1 + i);
    this.#invariants = new Map([CONTROL, ...this.#partitions].map((id) => [id, new RaftInvariants()]));
    const members = Array.from({ length: FOUNDERS }, (_, i) => profileOf(`b${i + 1}`));
    const { replicas } = nextMap(emptyMap(this.#partitions.length), members).map;
    this.#founding = { clusterId: 'simulated', partitions: this.#partitions.length, members, replicas };
    this.#nodeWorld = {
      time,
      random,
      network: this.#network,
      invariants: this.#invariants,
      count: () => undefined,
      syncMs: () => 0.1 + random.next() * 2,
      applyMs: () => 0,
      limits: {},
      onCrash: (node) => void time.after(random.next() * 3_000, () => this.#restart(node)),
      onStart: (node, { life, clock: own }) => this.#brokers.get(node.id)?.start(life, own),
      optionsOf: (node, group, onApplied) => this.#optionsOf(node, group, onApplied),
    };
    this.#rules = new ClusterInvariants({
      settings,
      control: CONTROL,
      partitions: this.#partitions,
      brokers: this.#brokers,
      state: () => this.#state,
      nowMs: () => time.nowMs,
    });
    this.#brokerWorld = {
      founding: this.#founding,
      control: CONTROL,
      partitions: this.#partitions,
      settings,
      nowMs: () => Math.round(time.nowMs),
      heardBy: (from) => this.#heardBy(from),
      rules: this.#rules,
      isRepeated: () => random.next() < REPEATED_RATIO,
    };
    this.#operator = this.#newOperator(settings);
    for (const [i, member] of members.entries()) this.#add(i + 1, member);
    for (const group of this.#partitions) this.#addClients(group);
    this.#nemesis = new Nemesis({
      time,
      random,
      network: this.#network,
      nodes: this.#nodes,
      groups: [CONTROL, ...this.#partitions],
      faults: FAULTS.filter(() => random.next() < 0.7),
      meanMs: 2_000 + random.next() * 10_000,
    });
  }

  async run(): Promise<void> {
    this.#listen();
    if (this.#isReplacing) this.#operator.replaceAll();
    else this.#operator.operateAtRandom();
    await this.#pass(FAILING_MS);
    this.#operator.stop();
    this.#nemesis.stop();
    this.#network.heal();
    for (const node of this.#nodes) {
      node.slowDisk(0, 0);
      node.resume();
      this.#restart(node);
    }
    await this.#settle();
    for (const client of this.#clients) client.stop();
    const { epoch } = this.#state.map;
    await this.#pass(QUIET_MS);
    if (this.#state.map.epoch !== epoch) throw new Violation('the map changed while the cluster was stable');
    for (const [group, { operations }] of this.#histories) {
      const options = { clock: this.clock, budgetMs: HISTORY_BUDGET_MS };
      const { outcome } = checkLinearizability(keyValueModel, operations, options);
      if (outcome !== 'linearizable') throw new Violation(`the history of group ${group} is ${outcome}`);
    }
  }

  counters(): ClusterCounters {
    const operations = this.#clients.reduce((sum, { counters }) => sum + counters.answered, 0);
    return {
      ...this.#operator.counts,
      promotions: this.#rules.promotions,
      maps: this.#state.map.epoch,
      operations,
    };
  }

  /** The newest cluster state that any broker has. */
  get #state(): ControlState {
    const states = Array.from(this.#brokers.values(), ({ machine }) => machine?.state);
    const known = states.filter((state) => state !== undefined);
    return known.reduce(
      (newest, state) => (state.appliedIndex > newest.appliedIndex ? state : newest),
      ControlState.founded(this.#founding),
    );
  }

  async #pass(ms: number): Promise<void> {
    const untilMs = this.#time.nowMs + ms;
    for (let events = 1; this.#time.step(untilMs); events++) {
      if (this.#rules.violation !== undefined) throw this.#rules.violation;
      if (events % EVENTS_PER_TURN === 0) await turn();
    }
  }

  async #settle(): Promise<void> {
    const untilMs = this.#time.nowMs + SETTLING_MS_MAX;
    const pendingReason = (): string | undefined => this.#rules.pendingReason() ?? this.#operator.pending();
    for (let why = pendingReason(); why !== undefined; why = pendingReason()) {
      if (this.#time.nowMs > untilMs)
        throw new Violation(`the cluster did not converge within ${SETTLING_MS_MAX} ms: ${why}`);
      await this.#pass(1_000);
    }
  }

  #newOperator(settings: ClusterSettings): SimulatedOperator {
    return new SimulatedOperator({
      settings,
      time: this.#time,
      random: this.#random,
      network: this.#network,
      brokers: this.#brokers,
      rules: this.#rules,
      state: () => this.#state,
      add: (id, member) => this.#add(id, member),
    });
  }

  #optionsOf(
    node: NodeId,
    group: GroupId,
    onApplied: (index: number, hash: number) => void,
  ): Partial<Pick<GroupOptions, 'machine' | 'members'>> {
    const founding = this.#founding;
    const voters =
      group === CONTROL
        ? controlVotersOf(ControlState.founded(founding))
        : (founding.replicas[group - CONTROL - 1] ?? []).map(
            (id) => founding.members.findIndex((one) => one.id === id) + 1,
          );
    const members = initialGroupMembers(founding, node, voters);
    return {
      ...(group === CONTROL && {
        machine: (this.#brokers.get(node) as SimulatedBroker).newMachine(onApplied),
      }),
      ...(members && { members }),
    };
  }

  #add(id: NodeId, member: MemberProfile): void {
    const node = new SimulatedNode(id, this.#nodeWorld, undefined);
    this.#nodes.push(node);
    this.#brokers.set(id, new SimulatedBroker(node, member, this.#brokerWorld));
    node.start();
  }

  #restart(node: SimulatedNode): void {
    if (!this.#operator.absent.has(node)) node.start();
  }

  #addClients(group: GroupId): void {
    const history = new History<KeyValueInput, KeyValueOutput>();
    this.#histories.set(group, history);
    const invariants = this.#invariants.get(group) as RaftInvariants;
    const world = {
      time: this.#time,
      random: this.#random,
      group,
      nodes: this.#nodes,
      history,
      invariants,
      keys: 3,
      thinkMeanMs: 400,
    };
    for (const readRatio of [0.1, 0.8]) {
      const habits = { readRatio, roamRatio: readRatio / 2, patienceMs: 2_000 };
      this.#clients.push(new SimulatedClient(this.#clients.length, world, habits));
    }
  }

  /** Brokers probe each other once a second. */
  #listen(): void {
    for (const broker of this.#brokers.values()) {
      const nowMs = this.#time.nowMs;
      for (const { member } of this.#heardBy(broker)) broker.heardMs.set(member.id, nowMs);
      // A peer's silence counts from when the broker first learns of that peer.
      for (const id of broker.machine?.state.members.keys() ?? [])
        if (!broker.heardMs.has(id)) broker.heardMs.set(id, nowMs);
      broker.silentMs = new Map(Array.from(broker.heardMs, ([id, atMs]) => [id, nowMs - atMs]));
    }
    this.#time.after(1_000, () => this.#listen());
  }

  #heardBy(from: SimulatedBroker): readonly SimulatedBroker[] {
    const isThere = ({ node }: SimulatedBroker): boolean => node.isUp && !node.isPaused;
    const isCut = (a: NodeId, b: NodeId): boolean => this.#network.isCut(a, b) || this.#network.isCut(b, a);
    if (!isThere(from)) return [];
    return [...this.#brokers.values()].filter(
      (other) => other === from || (isThere(other) && !isCut(from.node.id, other.node.id)),
    );
  }
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
