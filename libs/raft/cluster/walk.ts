/**
 * A seeded random walk over a cluster. Each step is one event that can happen to a group, from a tick to a
 * crash during a write. The same seed replays the same walk.
 */
import { assert, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { NO_DATA, type ConfChangeType, type ConfChangeV2, type ConfState } from '../src/index.ts';
import type { Message, NodeId } from '../src/index.ts';
import { Cluster, type ClusterOptions } from './cluster.ts';

/** The possible events, with their relative weights. */
const ACTIONS: readonly (readonly [weight: number, act: (walk: Walk, id: NodeId) => void])[] = [
  [300, (walk, id) => walk.work(id)],
  [250, (walk) => walk.deliver(walk.anyMessage())],
  [80, (walk, id) => walk.cluster.tick(1, id)],
  [4, (walk) => walk.lose(walk.anyMessage())],
  [8, (walk) => walk.deliverAgain()],
  [20, (walk, id) => walk.propose(id)],
  [8, (walk, id) => walk.read(id)],
  [4, (walk, id) => walk.change(id)],
  [4, ({ cluster }, id) => cluster.member(id).compact()],
  [2, (walk, id) => walk.cluster.step(id, (node) => node.transferLeadership(walk.anyNode()))],
  [1, ({ cluster }, id) => cluster.step(id, (node) => node.campaign())],
  [1, ({ cluster }, id) => cluster.step(id, (node) => node.forgetLeader())],
  [1, (walk, id) => walk.cluster.step(id, (node) => node.reportUnreachable(walk.anyNode()))],
  [1, (walk, id) => walk.cluster.step(id, (node) => node.reportSnapshot(walk.anyNode(), false))],
  [1, ({ cluster }, id) => cluster.isolate(id)],
  [1, (walk, id) => walk.cluster.cut(id, walk.anyNode())],
  [2, ({ cluster }) => cluster.heal()],
  [1, ({ cluster }, id) => cluster.member(id).crash()],
  [1, ({ cluster }, id) => cluster.member(id).writeAndCrash()],
];
/** Each walk scales the weights at random, so that some walks have slow disks or frequent crashes. */
const FACTORS = [0.25, 0.5, 1, 1, 1, 2, 4];
/** Probability that a step restarts the crashed node that it picked. */
const RESTART_CHANCE = 0.02;

const CHANGES: readonly ConfChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeAddLearnerNode',
];
/** Maximum number of messages in flight. Excess messages are dropped, as in a real network. */
const NETWORK_MAX = 100;
/** Number of delivered messages retained for duplicate delivery. */
const PAST_MAX = 400;
/** Ticks allowed for recovery. Split votes may repeat, but not for this long. */
const RECOVERY_TICKS_MAX = 400;
/**
 * A group that shrinks from two voters to one can stall permanently: the remaining voter still needs the vote
 * of the removed voter, whose log may be longer. With `commitByVote` it learns that the removal is committed.
 * Half of the walks keep at least this many voters.
 */
const VOTERS_MIN = 3;

export class Walk {
  readonly cluster: Cluster;
  /** Whether the group can reach a state in which no node can be elected. */
  readonly mayStall: boolean;
  readonly #shrinks: boolean;
  readonly #random: SeededRandom;
  readonly #bag: readonly (typeof ACTIONS)[number][];
  /** The highest committed index at the time of each read request, keyed by the read's context. */
  readonly #reads = new Map<string, number>();
  readonly #past: Message[] = [];
  #delivered = 0;
  #proposed = 0;

  constructor(seed: number, options: ClusterOptions = {}) {
    this.#random = new SeededRandom(seed);
    this.#shrinks = this.#random.next() < 0.5;
    // A forwarded change could arrive after the group has shrunk, so only leaders may propose.
    const own = { seed, disableProposalForwarding: !this.#shrinks };
    const drawn = { ...optionsOf(this.#random), ...own, ...options };
    this.mayStall = this.#shrinks && drawn.commitByVote !== true;
    this.cluster = new Cluster(drawn);
    this.#bag = ACTIONS.flatMap((action) => {
      const weight = Math.ceil(action[0] * this.#pick(FACTORS));
      return new Array<typeof action>(weight).fill(action);
    });
  }

  /** Performs one random event. */
  step(): void {
    const { cluster } = this;
    const member = cluster.member(this.anyNode());
    if (member.up) this.#pick(this.#bag)[1](this, member.id);
    else if (this.#random.next() < RESTART_CHANCE) member.restart();
    while (cluster.network.length > NETWORK_MAX) this.lose(this.anyMessage());
  }

  /**
   * Clears all faults and ticks until every voter has applied a new proposal. Removed nodes are isolated,
   * because without pre-vote and check-quorum they would disrupt the group indefinitely (Raft §6).
   * @returns the number of ticks needed, or Infinity if the group did not recover.
   */
  recover(): number {
    const { cluster } = this;
    const { members } = cluster.heal();
    cluster.restart(...members.filter(({ up }) => !up).map(({ id }) => id)).settle();
    for (let tick = 0; tick < RECOVERY_TICKS_MAX; tick++) {
      const { leader } = cluster.pass(1);
      if (leader === undefined) continue;
      const { voters, votersOutgoing } = cluster.node(leader).status().confState;
      const removed = members.filter(({ id }) => !voters.includes(id) && !votersOutgoing.includes(id));
      cluster.heal();
      for (const { id } of removed) cluster.isolate(id);
      if (cluster.propose(leader, 'rest') === 'dropped') continue;
      cluster.settle();
      if (voters.every((id) => cluster.member(id).state.at(-1) === 'rest')) return tick;
    }
    return Infinity;
  }

  /** Performs one piece of pending work on the first node that has any, searching from `id`. */
  work(id: NodeId): void {
    const { cluster } = this;
    const count = cluster.members.length;
    for (let i = 0; i < count; i++) {
      const at = ((id - 1 + i) % count) + 1;
      const first = randomBelow(this.#random, 3);
      for (let j = 0; j < 3; j++) {
        const done = [cluster.handle, cluster.append, cluster.apply][(first + j) % 3]?.call(cluster, at);
        if (done !== true) continue;
        this.#checkReads(at);
        return;
      }
    }
  }

  lose(at: number): void {
    const { cluster } = this;
    const [message] = cluster.network.splice(at, 1);
    if (message?.type !== 'MsgSnap' || !cluster.member(message.from).up) return;
    cluster.step(message.from, (node) => node.reportSnapshot(message.to, false));
  }

  deliver(at: number): void {
    const message = this.cluster.network[at];
    if (message === undefined) return;
    this.#past[this.#delivered++ % PAST_MAX] = message;
    this.cluster.deliver(at);
  }

  /** Duplicates a delivered message, possibly from an earlier term. */
  deliverAgain(): void {
    if (this.#past.length > 0) this.cluster.send(this.#pick(this.#past));
  }

  propose(id: NodeId): void {
    this.cluster.propose(id, `${++this.#proposed}`);
  }

  read(id: NodeId): void {
    const context = `read-${this.#reads.size}`;
    this.#reads.set(context, this.cluster.safety.committed);
    this.cluster.read(id, context);
  }

  /** Proposes up to two changes. An empty change leaves a joint configuration, or else is rejected. */
  change(id: NodeId): void {
    const { voters }: ConfState = this.cluster.node(id).status().confState;
    const types = this.#shrinks || voters.length > VOTERS_MIN + 1 ? CHANGES : CHANGES.slice(0, 1);
    const changes = Array.from({ length: randomBelow(this.#random, 3) }, () => ({
      type: this.#pick(types),
      nodeId: this.anyNode(),
    }));
    const change: ConfChangeV2 = { kind: 'v2', transition: 'auto', changes, context: NO_DATA };
    this.cluster.change(id, change);
  }

  anyNode(): NodeId {
    return this.#pick(this.cluster.members).id;
  }

  /** Returns the index of a random message in flight. */
  anyMessage(): number {
    return randomBelow(this.#random, this.cluster.network.length);
  }

  /** Checks that each granted read covers every entry that was committed when it was requested. */
  #checkReads(id: NodeId): void {
    for (const granted of this.cluster.member(id).reads.splice(0)) {
      const [context, index] = granted.split('@') as [string, string];
      const needed = this.#reads.get(context) ?? Infinity;
      assert(Number(index) >= needed, `${context} got ${index}, but ${needed} was committed before it`);
    }
  }

  #pick<T>(items: readonly T[]): T {
    return items[randomBelow(this.#random, items.length)] as T;
  }
}

/** Draws group sizes, limits and flags that exercise different code paths. */
function optionsOf(random: SeededRandom): ClusterOptions {
  const flag = (): boolean => random.next() < 0.5;
  return {
    start: 3 + randomBelow(random, 3),
    outsiders: 1,
    asyncStorageWrites: flag(),
    preVote: flag(),
    checkQuorum: flag(),
    commitByVote: flag(),
    stepDownOnRemoval: flag(),
    electionTicks: 5,
    inflightMessagesMax: 1 + randomBelow(random, 4),
    messageBytesMax: flag() ? 40 : 4096,
    applyingBytesMax: flag() ? 40 : 4096,
    uncommittedBytesMax: flag() ? 10 : 4096,
  };
}
