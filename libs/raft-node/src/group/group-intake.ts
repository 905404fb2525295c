/**
 * What applications ask of a group, from the call to the answer: proposals gather until the group's turn and
 * go into the log as one append, reads that gather share one request.
 */
import { Fault } from '@ringwatch/kernel';
import {
  encodeConfChange,
  type ConfChange,
  type ConfChangeV2,
  type Entry,
  type RawNode,
  type ReadState,
} from '@ringwatch/raft';
import type { GroupLog } from '../wal/group-log.ts';
import type { GroupSettings } from './group-options.ts';
import {
  busy,
  changeImpossible,
  changePending,
  logFull,
  noBytes,
  notLeader,
  tooLarge,
} from './group-refusals.ts';
import { Proposals, type LogPosition, type Proposal } from './proposals.ts';
import { Reads, type Reader } from './reads.ts';
import type { Timing } from '../timing.ts';

/** What the intake needs of its group. */
export interface IntakeContext {
  readonly node: RawNode;
  readonly log: GroupLog;
  readonly settings: Pick<GroupSettings, 'queueBytesMax' | 'readsMax'>;
  readonly timing: Timing;
  readonly wake: () => void;
}

/** A read is asked for about so often before it is given up. */
const READ_REQUESTS = 8;
/** An entry up to this size that frees the log is taken however full that is. */
const SMALL_BYTES = 4_096;

export class GroupIntake {
  readonly #context: IntakeContext;
  readonly #proposals = new Proposals();
  readonly #reads: Reads;
  #queue: Proposal[] = [];
  #queuedBytes = 0;
  #ticks = 0;
  #over: Fault | undefined;
  /** Proposals taken since the start. */
  taken = 0;

  constructor(context: IntakeContext) {
    this.#context = context;
    this.#reads = new Reads(context.timing.random);
  }

  propose(proposal: Proposal): void {
    const isBytes = (proposal.data as unknown) instanceof Uint8Array;
    const refusal = isBytes ? this.#refusal(proposal.data.length, proposal.relieves) : noBytes(proposal.data);
    if (refusal !== undefined) {
      proposal.reject(refusal);
      return;
    }
    this.#queue.push(proposal);
    this.#queuedBytes += proposal.data.length;
    this.#context.wake();
  }

  changeMembers(change: ConfChange | ConfChangeV2): Promise<LogPosition> {
    const { node, wake } = this.#context;
    return new Promise((resolve, reject) => {
      const { data } = encodeConfChange(change);
      const refusal = this.#refusal(0) ?? changeFault(node.changeRefusal(change));
      if (refusal !== undefined) throw refusal;
      this.#append([{ data, resolve, reject }], () => node.proposeConfChange(change));
      wake();
    });
  }

  read(reader: Reader): void {
    const full = this.#reads.count >= this.#context.settings.readsMax;
    const refusal = this.#over ?? (full ? busy('too many reads wait') : undefined);
    if (refusal !== undefined) {
      reader.reject(refusal);
      return;
    }
    this.#reads.add(reader);
    this.#context.wake();
  }

  /** Hands what has gathered to the core. */
  turn(): void {
    const { node, timing } = this.#context;
    this.#propose();
    if (this.#reads.waiting === 0) return;
    node.readIndex(this.#reads.begin(this.#ticks + timing.readTicks));
  }

  /**
   * Asks again for the reads that no leader has confirmed: after an election, for another member was asked,
   * or none; and every now and then, for a request or its answer may be lost on the way.
   */
  askAgain(): void {
    for (const context of this.#reads.unconfirmed()) this.#context.node.readIndex(context);
  }

  tick(): void {
    this.#ticks++;
    this.#proposals.expire(this.#ticks);
    this.#reads.expire(this.#ticks, () => busy('no majority confirmed the leader in time'));
    if (this.#ticks % Math.ceil(this.#context.timing.readTicks / READ_REQUESTS) === 0) this.askAgain();
  }

  /** The core has confirmed reads. */
  confirmed(states: readonly ReadState[], applied: number): void {
    if (states.length === 0) return;
    for (const state of states) this.#reads.confirmed(state);
    this.#reads.release(applied);
  }

  /** The state machine has applied `entries`. */
  applied(entries: readonly Entry[]): void {
    this.#proposals.applied(entries);
    this.#reads.release(entries.at(-1)?.index ?? 0);
  }

  /** The state machine is that of a snapshot after `index`. */
  restored(index: number): void {
    this.#proposals.restored(index);
    this.#reads.release(index);
  }

  /** Nothing is taken any more; proposals that wait are rejected with `fault`. */
  fail(fault: Fault): void {
    this.#over = fault;
    for (const { reject } of this.#queue.splice(0)) reject(fault);
    this.#proposals.fail(fault);
    this.#reads.fail(fault);
  }

  #refusal(bytes: number, relieves = false): Fault | undefined {
    const { node, log, settings } = this.#context;
    if (this.#over !== undefined) return this.#over;
    if (!node.isLeader) return notLeader(node.softState.lead);
    if (bytes > log.entryBytesMax) return tooLarge(bytes, log.entryBytesMax);
    if (relieves ? bytes > SMALL_BYTES && log.refusesRelief : log.pinsOldest) return logFull();
    if (this.#queuedBytes + bytes > settings.queueBytesMax) {
      return busy('too much waits for the log', 'log_queue_full');
    }
    return undefined;
  }

  /** Proposes everything that has gathered as one append. */
  #propose(): void {
    if (this.#queue.length === 0) return;
    const { node, log } = this.#context;
    let proposals = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    if (log.pinsOldest) {
      // Others have filled it since.
      for (const { relieves, reject } of proposals) if (relieves !== true) reject(logFull());
      proposals = proposals.filter(({ relieves }) => relieves);
      if (proposals.length === 0) return;
    }
    if (node.isLeader) {
      this.#append(proposals, () => node.propose(...proposals.map(({ data }) => data)));
    } else {
      for (const { reject } of proposals) reject(notLeader(node.softState.lead));
    }
  }

  #append(proposals: readonly Proposal[], propose: () => 'accepted' | 'dropped'): void {
    const { node, timing } = this.#context;
    const first = node.lastIndex + 1;
    if (propose() === 'dropped') {
      const fault = busy('the leader takes no proposals now', 'proposal_dropped');
      for (const { reject } of proposals) reject(fault);
      return;
    }
    this.taken += proposals.length;
    this.#proposals.add(proposals, first, node.term, this.#ticks + timing.proposalTicks);
  }
}

function changeFault(refusal: 'pending' | Fault | undefined): Fault | undefined {
  return refusal === 'pending' ? changePending() : refusal && changeImpossible(refusal);
}
