/**
 * Three or five brokers with real Raft groups go through slow processes and disks, in a seeded order.
 *
 * 1. A slow broker loses its groups within {@link TAKEOVER_MS}, and the others name its resource.
 * 2. No other broker counts as slow, and equal load moves no leader.
 * 3. Leaders return after the fault, but ever more rarely to a broker that leading makes slow.
 */
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { RaftInvariants, Violation } from '../raft-simulation/raft-invariants.ts';
import { SimulatedNetwork } from '../raft-simulation/simulated-network.ts';
import { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { StallingBroker } from './stalling-broker.ts';

export const SLOW_SCENARIOS = [
  'hang',
  'hang-after-freeze',
  'throttle',
  'disk',
  'blocked-ports',
  'blocked-heartbeats',
  'equal-load',
  'freeze',
  'relapse',
] as const;
export type SlowScenario = (typeof SLOW_SCENARIOS)[number];

interface Pausable {
  pause(): void;
  resume(): void;
}

const GROUPS = [1, 2, 3];
const TAKEOVER_MS = 9_000;
/** Clients need the rest of the 5 s that a pause of writes may last. */
const QUICK_TAKEOVER_MS = 4_000;
const ELECTED_MS = 1_150;
const FAULT_MS = 30_000;
const RETURN_MS = 50_000;
const RELAPSES = { duringMs: 240_000, returnsMax: 3 };

/** @throws {Violation} */
export function simulateSlowness(seed: number, scenario: SlowScenario): Promise<void> {
  return new Simulation(seed).run(scenario);
}

class Simulation {
  readonly #time = new VirtualTime();
  readonly #random: SeededRandom;
  readonly #brokers: StallingBroker[] = [];
  readonly #invariants = new Map(GROUPS.map((id) => [id, new RaftInvariants()]));
  /** The broker that may count as slow. */
  #victim: StallingBroker | undefined;
  #isFaulty = false;

  constructor(seed: number) {
    const time = this.#time;
    const random = new SeededRandom(seed);
    this.#random = random;
    const conditions = {
      lossRatio: 0,
      doubledRatio: 0,
      delayMeanMs: 0.5 + 2 * random.next(),
      reorders: false,
    };
    const network = new SimulatedNetwork(time, random, conditions, () => undefined);
    const ids = Array.from({ length: 3 + 2 * randomBelow(random, 2) }, (_, i) => i + 1);
    const hooks = { count: () => undefined, onCrash: () => undefined, syncMs: () => 1, applyMs: () => 0 };
    const nodeWorld = { time, random, network, invariants: this.#invariants, limits: {}, ...hooks };
    const world = { time, brokers: this.#brokers, groups: GROUPS, preferredOf: (group: number) => group };
    for (const id of ids)
      this.#brokers.push(new StallingBroker(new SimulatedNode(id, nodeWorld, confStateOf(ids)), world));
  }

  async run(scenario: SlowScenario): Promise<void> {
    for (const broker of this.#brokers) this.#time.after(1_000 * this.#random.next(), () => broker.start());
    await this.#pass(20_000 + 1_000 * this.#random.next());
    this.#checkReturned();
    this.#isFaulty = true;
    if (scenario === 'equal-load' || scenario === 'freeze') await this.#slowAll(scenario);
    else if (scenario === 'blocked-heartbeats') await this.#blockHeartbeats();
    else if (scenario === 'hang-after-freeze') await this.#hangAfterFreeze(this.#chooseVictim());
    else if (scenario === 'relapse') await this.#relapse(this.#chooseVictim());
    else await this.#slowOne(this.#chooseVictim(), scenario);
  }

  get #elections(): number {
    return [...this.#invariants.values()].reduce((sum, { leaders }) => sum + leaders, 0);
  }

  #chooseVictim(): StallingBroker {
    this.#victim = this.#brokers[randomBelow(this.#random, GROUPS.length)] as StallingBroker;
    return this.#victim;
  }

  async #slowOne(victim: StallingBroker, scenario: SlowScenario): Promise<void> {
    const { main, node } = victim;
    if (scenario === 'hang') this.#stall([main], () => [TAKEOVER_MS + FAULT_MS, 1]);
    if (scenario === 'throttle') this.#stall([main, node], () => [900, 100]);
    const syncMs = 1_000 + 4_000 * this.#random.next();
    if (scenario === 'disk') this.#stall([node], () => [syncMs, 20]);
    if (scenario === 'blocked-ports') victim.blockedPorts = ['cluster', 'grpc'];
    if (scenario === 'disk') await this.#checkDeposed(victim, syncMs);
    // A stalled Raft thread needs three syncs to finish an election that it has begun, and may win it
    // briefly.
    await this.#pass(TAKEOVER_MS + (scenario === 'disk' ? 3 * syncMs : 0));
    const elections = this.#elections;
    const resource = scenario === 'disk' ? 'disk' : 'main-thread';
    for (let passedMs = 0; passedMs < FAULT_MS - 1_000; passedMs += 1_000) {
      for (const { monitor, node: peer } of this.#brokers.filter((broker) => broker !== victim)) {
        const named = monitor.slowResourceOf(node.id);
        if (named !== resource) throw new Violation(`${peer.id} names ${named} instead of ${resource}`);
        const isLed = (group: number): boolean => ![0, node.id].includes(peer.group(group)?.lead ?? 0);
        if (!GROUPS.every(isLed)) throw new Violation(`${peer.id} knows a group without a fast leader`);
      }
      await this.#pass(1_000);
    }
    if (this.#elections > elections) throw new Violation('leaders moved again during the fault');
    this.#isFaulty = false;
    victim.blockedPorts = [];
    await this.#pass(RETURN_MS);
    this.#checkReturned();
  }

  /** A sync that outlasts the elections costs the broker all of its groups, without a verdict. */
  async #checkDeposed({ node }: StallingBroker, syncMs: number): Promise<void> {
    await this.#pass(ELECTED_MS);
    const peers = this.#brokers.filter((broker) => broker.node !== node);
    const isKept = peers.some((peer) => GROUPS.some((id) => peer.node.group(id)?.lead === node.id));
    if (isKept && syncMs > ELECTED_MS) throw new Violation('a group still follows a broker whose sync hangs');
  }

  async #hangAfterFreeze(victim: StallingBroker): Promise<void> {
    const peers = this.#brokers.filter((broker) => broker !== victim);
    const { main, node } = peers[randomBelow(this.#random, peers.length)] as StallingBroker;
    const frozenMs = 2_000 + 4_000 * this.#random.next();
    this.#stall([main, node], () => [frozenMs, 2 * FAULT_MS]);
    await this.#pass(frozenMs + 3_000 * this.#random.next());
    victim.main.pause();
    await this.#pass(QUICK_TAKEOVER_MS);
    if (victim.ledGroups.length > 0)
      throw new Violation('a hung broker still leads after a freeze of its peer');
  }

  async #slowAll(scenario: SlowScenario): Promise<void> {
    const elections = this.#elections;
    const between = (low: number, high: number): number => low + (high - low) * this.#random.next();
    const frozenMs = between(2_000, 6_000);
    for (const { main, node } of this.#brokers) {
      if (scenario === 'freeze') this.#stall([main, node], () => [frozenMs, 12_000]);
      else this.#stall([main], () => [between(400, 1_200), between(20, 100)]);
    }
    await this.#pass(2 * FAULT_MS);
    if (this.#elections > elections)
      throw new Violation('leaders moved although all brokers were equally slow');
  }

  /** No broker is slow, so none may be blamed. */
  async #blockHeartbeats(): Promise<void> {
    (this.#brokers[0] as StallingBroker).blockedPorts = ['cluster'];
    await this.#pass(FAULT_MS);
    this.#checkReturned();
  }

  /** The victim is slow exactly while it leads. */
  async #relapse(victim: StallingBroker): Promise<void> {
    const elections = this.#elections;
    this.#stall([victim.main], () => [victim.ledGroups.length > 0 ? 900 : 0, 100]);
    await this.#pass(RELAPSES.duringMs);
    const returns = Math.floor((this.#elections - elections) / 2);
    if (returns === 0 || returns > RELAPSES.returnsMax)
      throw new Violation(`the leader returned ${returns} times`);
  }

  /** Pauses the threads again and again, until the fault ends. */
  #stall(threads: readonly Pausable[], next: () => readonly [pausedMs: number, runningMs: number]): void {
    if (!this.#isFaulty) return;
    const [pausedMs, runningMs] = next();
    for (const thread of threads) thread.pause();
    this.#time.after(pausedMs, () => {
      for (const thread of threads) thread.resume();
      this.#time.after(runningMs, () => this.#stall(threads, next));
    });
  }

  #checkReturned(): void {
    for (const group of GROUPS)
      if (this.#brokers[group - 1]?.ledGroups.includes(group) !== true)
        throw new Violation(`group ${group} has not returned to its preferred leader`);
  }

  async #pass(ms: number): Promise<void> {
    const endMs = this.#time.nowMs + ms;
    while (this.#time.step(endMs)) {
      // The monitors and heartbeats continue in microtasks.
      for (let i = 0; i < 4; i++) await Promise.resolve();
      this.#checkHealthy();
    }
  }

  #checkHealthy(): void {
    for (const { monitor, node } of this.#brokers) {
      const blamed = monitor.unfit.find((id) => id !== this.#victim?.node.id);
      if (blamed !== undefined) throw new Violation(`${node.id} blames the healthy broker ${blamed}`);
    }
  }
}
