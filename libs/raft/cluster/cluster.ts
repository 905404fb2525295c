/**
 * An in-process Raft group for tests. It has no clock or threads, and its only randomness is the seeded
 * election timeout. Messages stay in `network` until the test delivers them. The invariants of safety.ts are
 * checked after every step of a member, in every test.
 */
import { assert } from '@ringwatch/kernel';
import {
  confStateOf,
  describeMessage,
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
} from '../src/index.ts';
import type { Message, NodeId, RawNode, StepOutcome } from '../src/index.ts';
import { Member, type MemberOptions } from './member.ts';
import { Safety } from './safety.ts';

export interface ClusterOptions extends MemberOptions {
  /** Initial membership: a number of voters, with ids from 1, or a full configuration. Default 3. */
  readonly start?: number | ConfState;
  /** Initial log of each node, as the terms of its entries from index 2. Default: empty logs. */
  readonly logs?: readonly (readonly number[])[];
  /** Number of extra nodes outside the initial membership. Their ids follow the members' ids. Default 0. */
  readonly outsiders?: number;
  readonly seed?: number;
}

/** Upper bound on the rounds that a test cluster needs to become idle. */
const ROUNDS_MAX = 10_000;

export class Cluster {
  readonly members: readonly Member[];
  /** Messages in flight, oldest first. */
  readonly network: Message[] = [];
  /** Descriptions of the delivered messages. A test may clear the list. */
  readonly trace: string[] = [];
  readonly safety = new Safety(() => this.members);
  readonly #cut = new Set<string>();

  constructor({ start = 3, logs = [], outsiders = 0, seed = 1, ...options }: ClusterOptions = {}) {
    const voters = typeof start === 'number' ? Array.from({ length: start }, (_, i) => i + 1) : [];
    const confState = typeof start === 'number' ? confStateOf(voters) : start;
    const { voters: all, votersOutgoing, learners } = confState;
    const first = Math.max(...all, ...votersOutgoing, ...learners);
    this.members = Array.from({ length: first + outsiders }, (_, i) => {
      const setup = { id: i + 1, confState: i < first ? confState : undefined, log: logs[i] ?? [] };
      return new Member({ ...setup, options, seed: seed + i }, this.safety);
    });
  }

  member(id: NodeId): Member {
    const member = this.members[id - 1];
    assert(member !== undefined, `there is no node ${id}`);
    return member;
  }

  node(id: NodeId): RawNode {
    return this.member(id).node;
  }

  /** The leader with the highest term, or undefined if there is no leader. */
  get leader(): NodeId | undefined {
    const leaders = this.members.filter(({ up, node }) => up && node.isLeader);
    return leaders.toSorted((a, b) => b.node.term - a.node.term)[0]?.id;
  }

  /** Starts an election on node `id` and runs until the group is idle. */
  elect(id: NodeId): this {
    this.node(id).campaign();
    return this.settle();
  }

  propose(id: NodeId, data: string): StepOutcome {
    return this.step(id, (node) => node.propose(Buffer.from(data)));
  }

  change(id: NodeId, change: ConfChange | ConfChangeV2): StepOutcome {
    return this.step(id, (node) => node.proposeConfChange(change));
  }

  read(id: NodeId, context: string): StepOutcome {
    return this.step(id, (node) => node.readIndex(Buffer.from(context)));
  }

  /** Ticks the nodes `ids`, or all nodes, without delivering any message. */
  tick(ticks = 1, ...ids: readonly NodeId[]): this {
    for (const { id, up } of this.members) {
      if (!up || (ids.length > 0 && !ids.includes(id))) continue;
      for (let i = 0; i < ticks; i++) this.step(id, (node) => node.tick());
    }
    return this;
  }

  /** Ticks all nodes, and delivers all messages after each tick. */
  pass(ticks: number): this {
    for (let i = 0; i < ticks; i++) this.tick().settle();
    return this;
  }

  /** Processes all pending Readys, writes and apply batches of one node. */
  work(id: NodeId): this {
    while (this.handle(id) || this.append(id) || this.apply(id));
    return this;
  }

  /** Processes a node's `Ready`. Returns false if there is none. */
  handle(id: NodeId): boolean {
    return this.#runIfPending(
      id,
      ({ node }) => node.hasReady(),
      (member) => this.send(...member.work()),
    );
  }

  /** Performs a node's oldest asynchronous write. Returns false if there is none. */
  append(id: NodeId): boolean {
    return this.#runIfPending(
      id,
      (member) => member.appendWork.length > 0,
      (member) => this.send(...member.append()),
    );
  }

  /** Applies a node's oldest asynchronous apply batch. Returns false if there is none. */
  apply(id: NodeId): boolean {
    return this.#runIfPending(
      id,
      (member) => member.applyWork.length > 0,
      (member) => member.apply(),
    );
  }

  /** Processes Readys and delivers messages until the group is idle. */
  settle(): this {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      for (const { id } of this.members) this.work(id);
      if (this.network.length === 0) return this;
      this.deliverAll();
    }
    throw new Error(`the cluster is not idle after ${ROUNDS_MAX} rounds`);
  }

  /** Delivers one message at a time until `condition` holds. Fails if the group becomes idle first. */
  settleUntil(condition: () => boolean): this {
    for (let round = 0; round < ROUNDS_MAX && !condition(); round++) {
      for (const { id } of this.members) this.work(id);
      if (condition()) return this;
      assert(this.network.length > 0, 'the cluster became idle before the condition held');
      this.deliver();
    }
    return this;
  }

  /** Delivers all messages in flight, without processing any Ready. */
  deliverAll(): this {
    for (let left = this.network.length; left > 0; left--) this.deliver();
    return this;
  }

  /** Delivers the message at index `at`, by default the oldest. Drops it if its link is cut. */
  deliver(at = 0): void {
    const [message] = this.network.splice(at, 1);
    if (message === undefined) return;
    const { from, to, type } = message;
    const arrives = this.member(to).up && !this.#cut.has(`${from}>${to}`);
    if (arrives) {
      this.trace.push(describeMessage(message));
      this.step(to, (node) => node.step(message));
    }
    if (type === 'MsgSnap' && this.member(from).up) {
      this.step(from, (node) => node.reportSnapshot(to, arrives));
    }
  }

  /** Cuts the link from one node to another, in that direction only. */
  cut(from: NodeId, to: NodeId): this {
    this.#cut.add(`${from}>${to}`);
    return this;
  }

  /** Cuts all links of `id` to others, in both directions. */
  isolate(id: NodeId): this {
    for (const other of this.members) this.cut(id, other.id).cut(other.id, id);
    return this;
  }

  /** Restores all links. */
  heal(): this {
    this.#cut.clear();
    return this;
  }

  crash(...ids: readonly NodeId[]): this {
    for (const id of ids) this.member(id).crash();
    return this;
  }

  restart(...ids: readonly NodeId[]): this {
    for (const id of ids) this.member(id).restart();
    return this;
  }

  /** Adds messages to the network. */
  send(...messages: readonly Message[]): void {
    this.network.push(...messages);
  }

  /** Calls a node and then checks the safety invariants. */
  step<T>(id: NodeId, call: (node: RawNode) => T): T {
    const member = this.member(id);
    const result = call(member.node);
    this.safety.check(member);
    return result;
  }

  #runIfPending(id: NodeId, isPending: (member: Member) => boolean, work: (member: Member) => void): boolean {
    const member = this.member(id);
    if (!member.up || !isPending(member)) return false;
    work(member);
    this.safety.check(member);
    return true;
  }
}
