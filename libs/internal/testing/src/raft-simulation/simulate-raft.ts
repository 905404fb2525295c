/**
 * Simulates a Raft cluster: the production driver on virtual time, with a faulty network, faulty disks and
 * clients that record a history. The first phase injects faults and checks safety. The second heals all
 * nodes, or only a majority, and checks liveness. The same seed gives the same run, event by event.
 */
import { randomBelow, type Clock, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import type { GroupId } from '@ringwatch/raft-node';
import { checkLinearizability } from '../linearizability/check-linearizability.ts';
import { History } from '../linearizability/history.ts';
import { keyValueModel } from '../linearizability/key-value-model.ts';
import type { KeyValueInput, KeyValueOutput } from '../linearizability/key-value-operation.ts';
import { FAULTS, Nemesis, type FaultKind } from './nemesis.ts';
import { RaftInvariants, Violation } from './raft-invariants.ts';
import { SimulatedClient } from './simulated-client.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import { SimulatedNode, type GroupLimits } from './simulated-node.ts';
import { VirtualTime } from './virtual-time.ts';

export interface SimulationOptions {
  readonly seed: number;
  /** Minimum number of events before the cluster is healed. Default 10,000. */
  readonly eventsMin?: number;
  /** Minimum number of client operations before the cluster is healed. Default 200. */
  readonly operationsMin?: number;
  /** The clock for the time budget of the linearizability check. */
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** Event counts of a run. */
export interface SimulationCounters {
  readonly events: number;
  readonly deliveries: number;
  readonly lostMessages: number;
  readonly operations: number;
  readonly answered: number;
  readonly elections: number;
  readonly truncations: number;
  readonly snapshotInstalls: number;
  readonly configurationChanges: number;
  readonly tornWrites: number;
  readonly oneWayCuts: number;
  readonly crashes: number;
  /** Process kills without a power loss, so that unsynced data stayed in the page cache. */
  readonly kills: number;
  readonly killsAfterFailedSync: number;
  /** Sectors evicted from the page cache after their sync had failed. */
  readonly evictions: number;
  /** Writes that found a disk full. */
  readonly fullDisks: number;
  /** Runs in which several groups shared one log. */
  readonly sharedLogs: number;
  /** Nodes that stayed down when the others were healed. */
  readonly leftDown: number;
  readonly lostNodes: number;
  readonly virtualMs: number;
  /** Hash of everything that any node applied. Identical runs have the same fingerprint. */
  readonly fingerprint: number;
}

/** The result of a run. The seed reproduces a violation. */
export interface SimulationResult {
  readonly seed: number;
  readonly counters: SimulationCounters;
  readonly violation: string | undefined;
}

const GROUPS_MAX = 3;
/** Probability that only a majority is healed. */
const PARTIAL_HEAL_RATIO = 0.5;
const VOTERS_MIN = 3;
const SAFETY_MS_MAX = 600_000;
const LIVENESS_MS_MAX = 60_000;
const HISTORY_BUDGET_MS = 60_000;
/** Several election timeouts. */
const CUT_OFF_MS = 5_000;
const SPARE_NODES_MAX = 2;
const APPLY_MS_MAX = 40;
/** Half of the clients write; the other half read from varying nodes. */
const CLIENTS = 6;

export function simulateRaft(options: SimulationOptions): SimulationResult {
  const simulation = new Simulation(options);
  let violation: string | undefined;
  try {
    simulation.run();
  } catch (error) {
    violation = error instanceof Violation ? error.message : String((error as Error).stack ?? error);
  }
  return { seed: options.seed, counters: simulation.counters(), violation };
}

/** The checkers of one group. */
interface Group {
  readonly invariants: RaftInvariants;
  readonly history: History<KeyValueInput, KeyValueOutput>;
}

function newGroup(): Group {
  return { invariants: new RaftInvariants(), history: new History() };
}

class Simulation {
  readonly #options: Required<SimulationOptions>;
  readonly #random: SeededRandom;
  readonly #time = new VirtualTime();
  readonly #network: SimulatedNetwork;
  readonly #groups: ReadonlyMap<GroupId, Group>;
  readonly #nodes: SimulatedNode[] = [];
  readonly #clients: SimulatedClient[];
  readonly #faults: readonly FaultKind[];
  readonly #nemesis: Nemesis;
  readonly #down = new Set<SimulatedNode>();
  #voters = VOTERS_MIN;
  #events = 0;
  #restarts = true;

  constructor(options: SimulationOptions) {
    this.#options = { eventsMin: 10_000, operationsMin: 200, ...options };
    const random = (this.#random = new SeededRandom(options.seed));
    const time = this.#time;
    const conditions = {
      lossRatio: random.next() < 0.3 ? 0 : random.next() * 0.2,
      doubledRatio: random.next() < 0.3 ? 0 : random.next() * 0.2,
      delayMeanMs: 0.5 + random.next() * 30,
      reorders: random.next() < 0.7,
    };
    this.#network = new SimulatedNetwork(time, random, conditions, () => this.#events++);
    const groups = Array.from({ length: 1 + randomBelow(random, GROUPS_MAX) }, (_, i) => i + 1);
    this.#groups = new Map(groups.map((id) => [id, newGroup()]));
    this.#addNodes();
    const nodes = this.#nodes;
    this.#clients = Array.from({ length: CLIENTS }, (_, i) => {
      const habits = {
        readRatio: i % 2 === 0 ? 0.3 : 0.95,
        roamRatio: i % 2 === 0 ? 0 : 0.5,
        patienceMs: 300 + random.next() * 2_700,
      };
      const group = groups[Math.floor(i / 2) % groups.length] as GroupId;
      const { history, invariants } = this.#groups.get(group) as Group;
      const world = { time, random, group, nodes, history, invariants, keys: 3, thinkMeanMs: 60 };
      return new SimulatedClient(i, world, habits);
    });
    const faults = (this.#faults = FAULTS.filter(() => random.next() < 0.7));
    const meanMs = 150 + random.next() * 600;
    this.#nemesis = new Nemesis({
      time,
      random,
      network: this.#network,
      nodes,
      groups,
      faults,
      meanMs,
    });
  }

  run(): void {
    for (const node of this.#nodes) node.start();
    const { eventsMin, operationsMin } = this.#options;
    while (this.#events < eventsMin || this.#operations < operationsMin) {
      if (!this.#time.step(SAFETY_MS_MAX)) throw new Violation('the simulation has no events left');
    }
    this.#heal();
    this.#live();
    this.#cutOff();
    this.#checkHistory();
  }

  counters(): SimulationCounters {
    const sum = (of: (node: SimulatedNode) => number): number =>
      this.#nodes.reduce((total, node) => total + of(node), 0);
    const inGroups = (of: (invariants: RaftInvariants) => number): number =>
      [...this.#groups.values()].reduce((total, { invariants }) => total + of(invariants), 0);
    const struck = (fault: FaultKind): number => this.#nemesis.counters[fault];
    return {
      events: this.#events,
      deliveries: this.#network.delivered,
      lostMessages: this.#network.lost,
      operations: this.#operations,
      answered: this.#clients.reduce((total, { counters }) => total + counters.answered, 0),
      elections: inGroups(({ leaders }) => leaders),
      truncations: inGroups(({ truncations }) => truncations),
      snapshotInstalls: inGroups(({ installs }) => installs),
      configurationChanges: inGroups(({ configurations }) => configurations),
      tornWrites: sum(({ disk }) => disk.counters.tornWrites),
      oneWayCuts: struck('one-way-cut'),
      crashes: sum(({ disk }) => disk.counters.crashes),
      kills: sum(({ kills }) => kills),
      killsAfterFailedSync: sum(({ killsAfterFailedSync }) => killsAfterFailedSync),
      evictions: sum(({ disk }) => disk.counters.evictions),
      fullDisks: sum(({ disk }) => disk.counters.fullErrors),
      sharedLogs: this.#groups.size > 1 ? 1 : 0,
      leftDown: this.#down.size,
      lostNodes: this.#nodes.filter(({ isLost }) => isLost).length,
      virtualMs: Math.round(this.#time.nowMs),
      fingerprint: inGroups(({ fingerprint }) => fingerprint),
    };
  }

  get #operations(): number {
    return this.#clients.reduce((total, { counters }) => total + counters.begun, 0);
  }

  #addNodes(): void {
    const random = this.#random;
    const voters = (this.#voters = VOTERS_MIN + 2 * randomBelow(random, 2));
    const spare = randomBelow(random, SPARE_NODES_MAX + 1);
    const members = confStateOf(Array.from({ length: voters }, (_, i) => i + 1));
    const world = {
      time: this.#time,
      random,
      network: this.#network,
      invariants: new Map([...this.#groups].map(([id, { invariants }]) => [id, invariants])),
      count: () => this.#events++,
      syncMs: () => 0.1 + random.next() * 2,
      applyMs: random.next() < 0.5 ? () => 0 : () => random.next() * APPLY_MS_MAX,
      limits: random.next() < 0.5 ? {} : smallLimits(random),
      onCrash: (node: SimulatedNode) => this.#restartLater(node),
    };
    for (let id = 1; id <= voters + spare; id++) {
      this.#nodes.push(new SimulatedNode(id, world, id <= voters ? members : undefined));
    }
  }

  #restartLater(node: SimulatedNode): void {
    if (!this.#restarts) return;
    this.#time.after(this.#random.next() * 3_000, () => {
      if (!this.#down.has(node)) node.start();
    });
  }

  /** Stops all faults and restarts every node that can start, except those chosen to stay down. */
  #heal(): void {
    this.#nemesis.stop();
    this.#network.heal();
    for (const node of this.#stayingDown()) {
      this.#down.add(node);
      node.kill();
    }
    for (const node of this.#nodes) {
      if (this.#down.has(node)) continue;
      node.disk.capacityBytes = Infinity;
      node.disk.failSyncs(0);
      node.disk.crashAfter(Infinity);
      node.slowDisk(0, 0);
      node.resume();
      node.start();
    }
  }

  /**
   * Chooses nodes to stay down so that every possible configuration keeps a majority: one node if membership
   * changed (each configuration has at least three voters), and otherwise up to a full minority.
   */
  #stayingDown(): SimulatedNode[] {
    const random = this.#random;
    if (random.next() >= PARTIAL_HEAL_RATIO) return [];
    // A node detects a flipped bit only at its next start, so it may not be lost yet.
    const isIntact = (node: SimulatedNode): boolean => node.disk.counters.bitFlips === 0;
    const lost = this.#nodes.filter((node) => !isIntact(node)).length;
    const voters = this.#faults.includes('membership') ? VOTERS_MIN : this.#voters;
    const most = Math.floor((voters - 1) / 2) - lost;
    const first = randomBelow(random, this.#nodes.length);
    const inTurn = [...this.#nodes.slice(first), ...this.#nodes.slice(0, first)];
    return inTurn.filter(isIntact).slice(0, Math.max(0, most));
  }

  /**
   * Checks liveness: within a few election timeouts there is a leader, and every node has caught up with it.
   */
  #live(): void {
    const untilMs = this.#time.nowMs + LIVENESS_MS_MAX;
    const quietMs = this.#time.nowMs + LIVENESS_MS_MAX / 4;
    while (this.#time.nowMs < quietMs && this.#time.step(untilMs));
    for (const client of this.#clients) client.stop();
    while (!this.#isSettled()) {
      if (!this.#time.step(untilMs))
        throw new Violation(`no convergence within ${LIVENESS_MS_MAX} ms after healing`);
    }
  }

  /**
   * Checks CheckQuorum and PreVote: an isolated leader steps down, and a node that rejoins does not change
   * the term of the others, provided that they have a quorum.
   */
  #cutOff(): void {
    const up = this.#nodes.filter(({ isUp }) => isUp);
    const node = up[randomBelow(this.#random, up.length)] as SimulatedNode;
    const isWhole = up.length === this.#nodes.length;
    const termsBefore = this.#termsOfOthers(node);
    this.#setCutOff(node, true);
    this.#pass(CUT_OFF_MS);
    for (const id of this.#groups.keys()) {
      if (node.group(id)?.isLeader === true)
        throw new Violation(`${node.id} still leads group ${id} while isolated`);
    }
    this.#setCutOff(node, false);
    this.#pass(CUT_OFF_MS);
    const termsAfter = this.#termsOfOthers(node);
    for (const [id, term] of termsBefore) {
      if (isWhole && termsAfter.get(id) !== term)
        throw new Violation(`${node.id} changed the term of group ${id} when it rejoined`);
    }
  }

  /** Returns the terms of the groups that a different node leads. */
  #termsOfOthers(node: SimulatedNode): Map<GroupId, number> {
    const terms = new Map<GroupId, number>();
    for (const id of this.#groups.keys()) {
      for (const other of this.#nodes) {
        const group = other === node ? undefined : other.group(id);
        if (group?.isLeader === true) terms.set(id, group.term);
      }
    }
    return terms;
  }

  #setCutOff(node: SimulatedNode, isCut: boolean): void {
    for (const { id } of this.#nodes) {
      this.#network.setCut(id, node.id, isCut);
      this.#network.setCut(node.id, id, isCut);
    }
  }

  #pass(ms: number): void {
    const untilMs = this.#time.nowMs + ms;
    while (this.#time.step(untilMs));
  }

  #isSettled(): boolean {
    return [...this.#groups].every(([id, group]) => this.#isGroupSettled(id, group));
  }

  #isGroupSettled(id: GroupId, { invariants }: Group): boolean {
    const leader = this.#nodes.map((node) => node.group(id)).find((group) => group?.isLeader === true);
    if (leader === undefined) return false;
    const { confState, hardState } = leader.status();
    const members = [...confState.voters, ...confState.learners];
    return this.#nodes.every((node) => {
      if (node.isLost || this.#down.has(node) || !members.includes(node.id)) return true;
      return node.group(id)?.applied === hardState.commit && hardState.commit === invariants.committed;
    });
  }

  #checkHistory(): void {
    const { clock } = this.#options;
    const options = { clock, budgetMs: HISTORY_BUDGET_MS };
    for (const [id, { history }] of this.#groups) {
      const { outcome } = checkLinearizability(keyValueModel, history.operations, options);
      if (outcome !== 'linearizable') throw new Violation(`the history of group ${id} is ${outcome}`);
    }
  }
}

/** Small limits on message size and in-flight messages, so that logs replicate in many small steps. */
function smallLimits(random: Random): GroupLimits {
  return {
    messageBytesMax: 1 + randomBelow(random, 200),
    inflightMessagesMax: 1 + randomBelow(random, 8),
    applyingBytesMax: 1 + randomBelow(random, 400),
  };
}
