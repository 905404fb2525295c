/**
 * Tracks the application's requests to a group until they complete. Proposals are batched until the group's
 * next turn and appended together. Reads in the same turn share one read-index request.
 */
import { Fault } from '@ringwatch/kernel';
import {
  encodeConfChange,
  NONE,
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
  notBytes,
  notLeader,
  queueFull,
  tooLarge,
  tooManyReads,
} from './group-refusals.ts';
import { Proposals, type LogPosition, type Proposal } from './proposals.ts';
import { Reads, type Reader } from './reads.ts';
import type { Timing } from '../timing.ts';

/** The parts of its group that the intake uses. */
export interface IntakeContext {
  readonly node: RawNode;
  readonly log: GroupLog;
  readonly settings: Pick<GroupSettings, 'queueBytesMax' | 'readsMax'>;
  readonly timing: Timing;
  readonly wake: () => void;
}

/** Approximate number of times that a read request is sent before it times out. */
const READ_REQUESTS = 8;
/** An entry up to this size that frees log space is accepted however full the log is. */
const SMALL_BYTES = 4_096;

export class GroupIntake {
  readonly #context: IntakeContext;
  readonly #proposals = new Proposals();
  readonly #reads: Reads;
  #queue: Proposal[] = [];
  #queuedBytes = 0;
  #ticks = 0;
  /** The ticks for which proposals have waited without a known leader. */
  #leaderlessTicks = 0;
  #failure: Fault | undefined;
  /** Number of proposals accepted since startup. */
  accepted = 0;

  constructor(context: IntakeContext) {
    this.#context = context;
    this.#reads = new Reads(context.timing.random);
  }

  /** Whether the core has a proposal or a read that is not complete. */
  get isWaiting(): boolean {
    return this.#proposals.count > 0 || this.#reads.count > 0;
  }

  propose(proposal: Proposal): void {
    const isBytes = (proposal.data as unknown) instanceof Uint8Array;
    const refusal = isBytes
      ? this.#refusal(proposal.data.length, proposal.relieves)
      : notBytes(proposal.data);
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
    const refusal = this.#failure ?? (full ? tooManyReads(this.#context.settings.readsMax) : undefined);
    if (refusal !== undefined) {
      reader.reject(refusal);
      return;
    }
    this.#reads.add(reader);
    this.#context.wake();
  }

  /** Passes the batched proposals and reads to the core. */
  turn(): void {
    const { node, timing } = this.#context;
    this.#propose();
    if (this.#reads.waiting === 0) return;
    node.readIndex(this.#reads.begin(this.#ticks + timing.readTicks));
  }

  /**
   * Resends the unconfirmed reads. Called after an election, because the request went to the old leader or to
   * none, and periodically, because a request or its response may be lost.
   */
  retryReads(): void {
    for (const context of this.#reads.unconfirmed()) this.#context.node.readIndex(context);
  }

  tick(): void {
    this.#ticks++;
    this.#expireProposals();
    this.#reads.expire(this.#ticks, () =>
      busy('linearizable read timed out: no quorum confirmed the leader; retry'),
    );
    if (this.#ticks % Math.ceil(this.#context.timing.readTicks / READ_REQUESTS) === 0) this.retryReads();
  }

  /** A deposed leader that is cut off never learns the outcomes, and its clients should try another node. */
  #expireProposals(): void {
    const { node, timing } = this.#context;
    const isLeaderless = this.#proposals.count > 0 && node.softState.lead === NONE;
    this.#leaderlessTicks = isLeaderless ? this.#leaderlessTicks + 1 : 0;
    const isCutOff = this.#leaderlessTicks >= (timing.leaderlessTicks ?? timing.proposalTicks);
    this.#proposals.expire(isCutOff ? Infinity : this.#ticks);
  }

  /** Handles the reads that the core has confirmed. */
  confirmed(states: readonly ReadState[], applied: number): void {
    if (states.length === 0) return;
    for (const state of states) this.#reads.confirmed(state);
    this.#reads.release(applied);
  }

  /** Completes the proposals and reads that waited for `entries` to be applied. */
  applied(entries: readonly Entry[]): void {
    this.#proposals.applied(entries);
    this.#reads.release(entries.at(-1)?.index ?? 0);
  }

  /** Handles the restore of a snapshot at `index`. */
  restored(index: number): void {
    this.#proposals.restored(index);
    this.#reads.release(index);
  }

  /** Rejects all pending and future requests with `fault`. */
  fail(fault: Fault): void {
    this.#failure = fault;
    for (const { reject } of this.#queue.splice(0)) reject(fault);
    this.#proposals.fail(fault);
    this.#reads.fail(fault);
  }

  #refusal(bytes: number, relieves = false): Fault | undefined {
    const { node, log, settings } = this.#context;
    if (this.#failure !== undefined) return this.#failure;
    if (!node.isLeader) return notLeader(node.softState.lead);
    if (bytes > log.entryBytesMax) return tooLarge(bytes, log.entryBytesMax);
    if (relieves ? bytes > SMALL_BYTES && log.refusesRelief : log.pinsOldest) return logFull();
    if (this.#queuedBytes + bytes > settings.queueBytesMax) {
      return queueFull(`${settings.queueBytesMax} bytes`);
    }
    return undefined;
  }

  /** Proposes all queued entries in one append. */
  #propose(): void {
    if (this.#queue.length === 0) return;
    const { node, log } = this.#context;
    let proposals = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    if (log.pinsOldest) {
      // The log has filled up since these proposals were queued.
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
      const fault = busy(
        'the leader dropped the proposal (leadership transfer, or too much uncommitted data); retry',
        'proposal_dropped',
      );
      for (const { reject } of proposals) reject(fault);
      return;
    }
    this.accepted += proposals.length;
    this.#proposals.add(proposals, first, node.term, this.#ticks + timing.proposalTicks);
  }
}

function changeFault(refusal: 'pending' | Fault | undefined): Fault | undefined {
  return refusal === 'pending' ? changePending() : refusal && changeImpossible(refusal);
}
